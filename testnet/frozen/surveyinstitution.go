package main

import (
	"crypto/ed25519"
	"encoding/hex"
	"fmt"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/risk"
)

// Types of facts that are local to the node. They are not replicated, so backups before
// protocol 9 do not contain them.
const (
	factHold                = "hold"
	factWarning             = "warning"
	factPartner             = "partner"
	factInbox               = "inbox"
	factOutcome             = "outcome"
	factDay                 = "day"
	factForwardedRequest    = "passed"
	factDraft               = "draft"
	factVerifiedPayerAdvice = "identified"
)

// readComplaints records the complaints, their decrypted texts, and the holidays that extend their
// deadlines.
func (s *surveyor) readComplaints() {
	var ids []string
	states := []string{"open", "more_papers", "confirmed", "referred", "conceded", "upheld", "amended", "overturned", "cancelled", "lapsed", "void"}
	_, err := s.hub.Complaints(s.ctx, &apiv1.ListComplaintsRequest{States: states}, func(page *apiv1.ListComplaintsResponse) error {
		for _, c := range page.Complaints {
			ids = append(ids, c.Id)
		}
		for i, period := range page.Closed { // holidays, which do not count towards deadlines
			s.addMessage(fmt.Sprintf("closed %d", i), period)
		}
		return nil
	})
	s.addError(err)
	for _, id := range ids {
		complaint, err := s.hub.Complaint(s.ctx, id, 0)
		if s.addError(err); err != nil {
			continue
		}
		s.addMessage("complaint "+id, complaint)
		for i, step := range complaint.Steps {
			content, err := s.hub.Profile().DecryptContent(step.Words) // Words is the step's encrypted text
			s.addError(err)
			s.addFact(fmt.Sprintf("words %s %d", id, i), content)
		}
	}
}

// readPermits records the product permits, the institution codes, and the requests that await the
// hub's answer.
func (s *surveyor) readPermits() {
	permits, err := s.hub.Permits(s.ctx, "", "")
	if s.addError(err); err == nil {
		s.addMessage("permits", permits)
	}
	codes, err := s.hub.InstitutionCodes(s.ctx)
	s.addError(err)
	s.addFact("codes", codes)
	pendingPermits, err := s.hub.WaitingPermits(s.ctx)
	s.addError(err)
	for _, w := range pendingPermits {
		s.addError(w.Err)
		s.addFact(factForwardedRequest+" "+w.ID, map[string]any{"by": w.Institution, "product": w.Product, "acquirer": w.Acquirer})
	}
	forwardedRequests, err := s.hub.PassedToHub(s.ctx) // from other institutions
	s.addError(err)
	for _, p := range forwardedRequests {
		s.addError(p.Err)
		s.addFact(factForwardedRequest+" "+p.ID, map[string]any{"by": p.Institution, "text": string(p.Text)})
	}
}

// readDailyTotals records the submitted daily totals, and whether the ledger contains their hashes.
func (s *surveyor) readDailyTotals(now time.Time) {
	from, to := now.AddDate(-1, 0, 0).Format(time.DateOnly), now.Format(time.DateOnly)
	encryptedDays, err := s.hub.KeptDays(s.ctx, from, to, false)
	s.addError(err)
	closedDays, unreadDays, err := days.DecryptDays(s.hub.Profile(), encryptedDays)
	s.addError(err)
	for _, remark := range unreadDays {
		s.addError(fmt.Errorf("failed to read a day's submitted totals: %+v", remark))
	}
	committed, err := s.hub.DayCommitments(s.ctx, from, to)
	s.addError(err)
	for _, day := range closedDays {
		s.addFact(fmt.Sprintf("%s %s %s", factDay, day.Institution, day.Date), map[string]any{"date": day.Date, "version": day.Version,
			"institution": day.Institution, "first_closed_at_ms": day.FirstClosed, "closed_at_ms": day.ClosedAt, "salt": day.Salt,
			"figures": day.Figures, "committed": committed[risk.CommitDay(day.CommitmentText())]})
	}
}

// readInstitutionData records the data of the node's own institution: hold requests, warnings,
// partners, the inbox and payment outcomes.
func (s *surveyor) readInstitutionData(localClient *client.Client) {
	s.addError(localClient.Holds(s.ctx, &apiv1.ListHoldsRequest{}, func(h *apiv1.Hold) error { s.addMessage(factHold+" "+h.Id, h); return nil }))
	s.addError(localClient.Warnings(s.ctx, &apiv1.ListWarningsRequest{}, func(w *apiv1.OrderWarning) error { s.addMessage(factWarning+" "+w.Id, w); return nil }))
	partners, err := localClient.Partners(s.ctx)
	s.addError(err)
	for _, p := range partners {
		s.addMessage(factPartner+" "+p.Institution, p)
	}
	s.addError(localClient.Inbox(s.ctx, 0, nil, func(e *apiv1.InboxEntry) error { s.addMessage(factInbox+" "+e.Id, e); return nil }))
	for _, outcome := range []string{"charged_back", "confirmed_good"} {
		_, err := localClient.Decisions(s.ctx, &apiv1.ListDecisionsRequest{Outcome: outcome}, func(page *apiv1.ListDecisionsResponse) error {
			for _, d := range page.Decisions {
				s.addMessage(factOutcome+" "+d.Id, d)
			}
			return nil
		})
		s.addError(err)
	}
	var q client.Question
	for field, value := range map[string]string{"payer.phone": verifiedPhone, "device": verifiedDevice, "payer.ip": listedIP} {
		s.addError(q.Set(field, value))
	}
	answer, err := localClient.Check(s.ctx, &q)
	if s.addError(err); err == nil {
		s.addFact(factVerifiedPayerAdvice, map[string]any{"advice": answer.Advice, "listed": answer.Listed})
	}
}

// readDrafts records the commands that await a signature. It cannot use client.Drafts, because that
// method timestamps its request with the real time rather than the node's time.
func (s *surveyor) readDrafts(now time.Time) {
	network, err := s.hub.Network(s.ctx)
	s.addError(err)
	_, keys, err := s.hub.Profile().Signers()
	if s.addError(err); s.err != nil {
		return
	}
	call, err := (&apiv1.DraftsCall{NetworkId: network.NetworkId, TimeMs: now.UnixMilli()}).MarshalVT()
	s.addError(err)
	publicKey := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [ed25519.PublicKeySize]byte(keys[0].Public().(ed25519.PublicKey))}
	req := &apiv1.KeepDraftsRequest{Call: call, Key: publicKey.ID().String(), Signature: ed25519.Sign(keys[0], append([]byte("risknet/v1 drafts\x00"), call...))}
	conn, err := s.hub.Conn(s.hub.Endpoint())
	if s.addError(err); err != nil {
		return
	}
	// KeepDrafts also returns all stored drafts.
	response, err := apiv1.NewDraftsClient(conn).KeepDrafts(s.ctx, req)
	s.addError(err)
	for _, stored := range response.GetDrafts() {
		draft, err := client.ParseCommandDraft(stored.Text)
		if s.addError(err); err == nil {
			s.addFact(factDraft+" "+stored.Id, map[string]any{"is": draft.ID().String(), "ends": draft.EndsAt().UnixMilli(), "text": hex.EncodeToString(stored.Text)})
		}
	}
}
