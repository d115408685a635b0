package partners

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// A hold stops a partner's payout for an order. An institution may request holds because it has
// reported a merchant. If it then loses a complaint against that report, its nodes withdraw the
// holds. Any of its nodes can find them from the ledger and the stored messages, even after a
// restart, so no extra state is saved.
//
// The withdrawal looks like one sent by a person: it mentions neither the complaint nor the
// listing, and its timestamp differs from the complaint's. Otherwise it would reveal the
// institution's pseudonymous reporter id to the partner.

// turnLength is how long each node of the institution has to withdraw the holds before the next
// node takes over. The nodes take turns, so that the partner gets each withdrawal only once. No
// node acts during the first turn. This leaves time for the program that conceded the complaint to
// call WithdrawConcededHolds.
const turnLength = 3 * time.Second

// complaintScan is the private state of handleNewComplaints.
type complaintScan struct {
	size       uint64  // size of the ledger at the last scan
	reporter   risk.ID // the institution's reporter id at the last scan
	nextScan   time.Time
	complaints map[risk.ID]*successfulComplaint
}

// successfulComplaint is a complaint that caused the disputed listing to end.
type successfulComplaint struct {
	*risk.Complaint
	foundAt   time.Time
	isHandled bool
}

// handleNewComplaints handles the complaints that have ended a listing since the last call.
func (s *Service) handleNewComplaints(ctx context.Context, scan *complaintScan) error {
	hasOwnHolds, earliestAdded := s.schedule.pollOwnHolds(s.Now().UnixMilli())
	reporter := s.ReporterID()
	for _, c := range scan.complaints {
		if reporter != scan.reporter || earliestAdded != 0 && earliestAdded <= c.StateSince() { // e.g. a request older than the complaint arrived late
			c.isHandled = false
		}
	}
	if scan.reporter = reporter; !hasOwnHolds {
		return nil
	}
	errs := []error{s.scanComplaints(ctx, scan)}
	for _, c := range scan.complaints {
		if c.isHandled || c.Reporter == reporter && !s.isOwnTurn(c.foundAt) {
			continue
		}
		_, err := s.handleComplaint(ctx, c.Complaint)
		c.isHandled, errs = err == nil, append(errs, err)
	}
	return errors.Join(errs...)
}

// scanComplaints reads all complaints if the ledger has grown. Scans are spaced out to take at most 5% of
// the wall time.
func (s *Service) scanComplaints(ctx context.Context, scan *complaintScan) error {
	size, start, now := s.Complaints.Head().Size, time.Now(), s.Now().UnixMilli()
	if size == scan.size || start.Before(scan.nextScan) {
		return nil
	}
	maps.DeleteFunc(scan.complaints, func(_ risk.ID, c *successfulComplaint) bool { return !hasRecentlyEndedListing(c.Complaint, now) })
	err := s.Complaints.Complaints(ctx, func(c *risk.Complaint) {
		if hasRecentlyEndedListing(c, now) && scan.complaints[c.ID] == nil {
			scan.complaints[c.ID] = &successfulComplaint{Complaint: c, foundAt: start}
		}
	})
	if scan.nextScan = start.Add(20 * time.Since(start)); err == nil {
		scan.size = size
	}
	return err
}

// isOwnTurn reports whether this node's turn has come, which is after the turns of the
// institution's nodes with lower ids. Nodes that seem to be down still get a turn. Otherwise nodes
// that start together would consider each other down, and would all act at once.
func (s *Service) isOwnTurn(since time.Time) bool {
	siblings, _ := s.Siblings() // without the list, a withdrawal may be sent twice, which is harmless
	precedingNodes := slices.DeleteFunc(siblings, func(n *risk.NodeRecord) bool { return n.Node.String() > s.ID.String() })
	return time.Since(since) >= time.Duration(1+len(precedingNodes))*turnLength
}

// WithdrawConcededHolds withdraws the holds affected by a lost complaint, without waiting for this node's turn.
func (s *Service) WithdrawConcededHolds(ctx context.Context, req *apiv1.WithdrawConcededHoldsRequest) (*apiv1.WithdrawConcededHoldsResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, withInvalidArgument(err)
	}
	c, err := s.readComplaint(req.Complaint)
	if err != nil {
		return nil, err
	}
	s.copyMessagesFromOwnNodes(ctx)
	affected, err := s.handleComplaint(ctx, c)
	if err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.WithdrawConcededHoldsResponse{Withdrawn: affected.conceded, Kept: affected.keptByAuthority, Unmatched: affected.merchantUnknown}, nil
}

// handleComplaint creates inbox entries for the holds that a complaint affects. If this institution
// lost the complaint, it first withdraws the conceded holds. Staff must review a hold if it may
// concern a different merchant, or if this institution did not lose the complaint.
func (s *Service) handleComplaint(ctx context.Context, c *risk.Complaint) (complaintHolds, error) {
	affected, err := s.findComplaintHolds(ctx, c)
	if err != nil {
		return affected, err
	}
	if slices.ContainsFunc(affected.conceded, func(h *apiv1.Hold) bool { return !h.Withdrawn }) {
		s.copyWithdrawals(ctx, affected.conceded)
		if err := s.withdrawConceded(&affected); err != nil {
			return affected, err
		}
	}
	// A crash here loses no entries, because the next start finds the withdrawn holds again.
	return affected, errors.Join(s.putComplaintEntry("holds_conceded", c, affected, affected.conceded), s.putComplaintEntry("holds_kept", c, affected, affected.keptByAuthority),
		s.putComplaintEntry("holds_unmatched", c, affected, affected.merchantUnknown), s.putComplaintEntry("holds_doubted", c, affected, affected.toReview))
}

// copyWithdrawals fetches any withdrawals that another node of the institution has already sent.
// The partners' nodes have these withdrawals even if the sending node is now down.
func (s *Service) copyWithdrawals(ctx context.Context, holds []*apiv1.Hold) {
	s.copyMessagesFromOwnNodes(ctx)
	if err := s.copyMessagesFromPartners(ctx, func(record *risk.NodeRecord) bool {
		return slices.ContainsFunc(holds, func(h *apiv1.Hold) bool { return h.Partner == record.Institution })
	}); err != nil {
		s.Log.Debug("failed to copy holds from another node, so a withdrawal may be sent twice", "error", err)
	}
}

// withdrawConceded withdraws the conceded holds. It reads each hold again, because it may have changed meanwhile.
func (s *Service) withdrawConceded(affected *complaintHolds) error {
	s.outgoingLock.Lock()
	defer s.outgoingLock.Unlock()
	var withdrawals []*apiv1.PartnerMessage
	for _, h := range affected.conceded {
		thread := s.messageStore.Thread(h.Id, s.Institution()).Messages
		hold := partner.HoldOf(thread, s.Now().UnixMilli())
		switch {
		case hold == nil || !hold.IsOpen() || hold.Withdrawn:
		case hold.Longer != "": // the police or a court have asked to extend the hold
			affected.keptByAuthority = append(affected.keptByAuthority, hold.ViewFor(s.Institution()))
		default:
			m := &apiv1.PartnerMessage{About: h.Id, From: s.Institution(), To: hold.Holder, What: partner.Withdraw}
			s.setTime(m, thread)
			withdrawals = append(withdrawals, m)
		}
	}
	if err := s.signAndStore(withdrawals...); err != nil {
		return err
	}
	var withdrawn []*apiv1.Hold
	for _, h := range affected.conceded {
		if current, err := s.findHold(h.Id); err == nil && current.Withdrawn {
			withdrawn = append(withdrawn, current)
		}
	}
	affected.conceded = withdrawn
	return nil
}

// putComplaintEntry creates or updates the inbox entry about the holds that a complaint concerns.
// If a person has closed the entry, it is reopened only if more holds are found.
func (s *Service) putComplaintEntry(kind string, c *risk.Complaint, affected complaintHolds, holds []*apiv1.Hold) error {
	if len(holds) == 0 {
		return nil
	}
	return s.Inbox.Put(kind+"-"+c.ID.String(), func(e *apiv1.InboxEntry) bool {
		if len(holds) <= int(e.Count) {
			return false
		}
		e.What, e.Complaint, e.Outcome, e.Code, e.Count = kind, c.ID.String(), c.State.String(), affected.code, uint32(len(holds))
		e.Kind, e.Token = risk.KindMerchant.String(), affected.merchant
		e.Amount, e.Currency = partner.Sum(holds)
		return true
	})
}
