package escrows

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
	"github.com/risknet/risknet/store/ledger"
)

const (
	// maxEscrows and maxOrders limit what an institution stores, including ended escrows and their orders.
	maxEscrows = 2_000
	maxOrders  = 100_000
	// maxEscrowEvents is the maximum number of changes that people can make to one escrow. An escrow
	// at the limit can still be ended.
	maxEscrowEvents = 200
	// maxConfirmations is the maximum number of delivery confirmations stored by a buyer's institution.
	maxConfirmations = 100_000

	maxPageSize  = 1_000
	maxWait      = 30 * time.Second
	tickInterval = time.Second
	callTimeout  = 5 * time.Second
)

// Inbox holds the entries that the institution's staff read.
type Inbox interface {
	Get(id string) *apiv1.InboxEntry
	// Put adds or changes an entry. change returns true if a person has to act.
	Put(id string, change func(*apiv1.InboxEntry) (needsAction bool)) error
	After(cursor uint64, limit int, states []string) (list []*apiv1.InboxEntry, more bool)
}

// Holds provides access to holds. A hold is another institution's request not to pay out an order.
// Package partners implements this interface.
type Holds interface {
	ReceivedHolds(order string) []*apiv1.Hold
	OrdersWithChangedHolds(after uint64) (orders []string, next uint64)
	MayLackApproval(order string) bool
	RefreshHolds(context.Context)
}

// Dependencies holds the other parts of the node that a [Service] uses.
type Dependencies struct {
	Merchants Merchants
	Inbox     Inbox
	Holds     Holds
	// LedgerName returns the name of the network's ledger.
	LedgerName func() (string, error)
	// Signer returns a signer that uses the node's log key. origin is the name of the ledger.
	Signer func(origin string) (ledger.Signer, error)
	// IsLive reports whether the hub has admitted the institution to live operation, and the
	// institution has not left the network.
	IsLive func() bool
	// Ready returns an error if the node's data or its clock may be wrong.
	Ready func() error
	// IsPaused reports whether orders must have no to_do, because they were restored from a backup and may
	// have been paid since. It may be nil.
	IsPaused func() bool
}

// Service stores escrows and serves their API.
type Service struct {
	apiv1.UnimplementedEscrowsServer
	apiv1.UnimplementedEscrowNodesServer
	*env.Env
	Dependencies

	events *shared.Set
	book   *escrowBook

	confirmations *shared.Set
	pendingIDs    sync.Map // ids of the confirmations that no acquirer has answered
	busyAcquirers sync.Map // names of the acquirers to which Run is sending

	// Only Run uses the following fields.
	inboxCursor uint64
	// escrowCandidates holds the institution's listed merchants, which may need an escrow.
	// The key is the id of the merchant's "escrow_possible" inbox entry.
	escrowCandidates map[string]*candidate
}

// Open reads the escrows and confirmations in the node's data directory.
func Open(e *env.Env, records *shared.Store, deps Dependencies) (s *Service, err error) {
	s = &Service{Env: e, Dependencies: deps, book: newBook(deps.Holds), escrowCandidates: map[string]*candidate{}}
	s.book.mustPause = deps.IsPaused
	// These limits are deliberately too high to reach, because recording a payment must never fail for lack of space.
	// maxOrders and the limits in package escrow bound the real size.
	if s.events, err = records.Open(shared.Kind{Name: "escrows", MaxRecords: 64 * maxOrders, MaxBytes: 1<<31 - 1, TombstoneRetention: escrow.Retention,
		OnChange: s.book.applyRecords, Count: s.book.countEscrows}); err != nil {
		return nil, err
	}
	s.book.applyRecords(slices.Collect(s.events.All()))
	if s.confirmations, err = records.Open(shared.Kind{Name: "confirmations", MaxRecords: maxConfirmations, MaxBytes: 1 << 30, TombstoneRetention: escrow.Retention, OnChange: s.updatePendingIDs}); err != nil {
		return nil, err
	}
	s.updatePendingIDs(slices.Collect(s.confirmations.Retained()))
	return s, nil
}

// Run updates the escrows as listings and holds change, fills the inbox, and sends confirmations,
// until the context ends.
func (s *Service) Run(ctx context.Context) error {
	var senders sync.WaitGroup
	defer senders.Wait()
	lastError := ""
	schedule := loop.Schedule{Pause: tickInterval}
	for range schedule.Rounds(ctx) {
		s.sendPending(ctx, &senders)
		err := s.tick()
		if err == nil {
			lastError = ""
		} else if ctx.Err() == nil && err.Error() != lastError {
			lastError = err.Error()
			s.Log.Warn("failed to update escrows; retrying every second", "error", err)
		}
	}
	return nil
}

func (s *Service) tick() error {
	s.book.update()
	if s.Ready() != nil { // stale listings or a wrong clock must not end an escrow
		return nil
	}
	return errors.Join(s.syncAllWithListings(), s.saveRefundEvents(), s.removeExpired(),
		s.reportConflicts(), s.updateEntries(), s.updateEscrowSuggestions())
}

func (s *Service) now() int64 { return s.Now().UnixMilli() }

// refresh fetches the changes made at the institution's other nodes.
func (s *Service) refresh(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { s.Holds.RefreshHolds(ctx) })
	s.events.Refresh(ctx)
	wg.Wait()
}

// saveEvents calls decide, then timestamps and saves the returned events. Changes on this node are
// serialized. While decide runs, s.book is locked and up to date.
func (s *Service) saveEvents(decide func() ([]*escrow.Event, error)) error {
	return s.events.Change(func() (records []shared.Record, err error) {
		s.book.lock()
		defer s.book.mu.Unlock()
		events, err := decide()
		if err != nil {
			return nil, withStatus(err)
		}
		now := s.now()
		for _, e := range events {
			e.AtMs = max(now, s.book.latestEventTime(e)+1) // another node's clock may be ahead
			data, err := e.MarshalVT()
			if err != nil {
				return nil, env.InternalError(err)
			}
			hash := sha256.Sum256(data)
			records = append(records, shared.Record{ID: hex.EncodeToString(hash[:16]), Value: string(data)})
		}
		return records, nil
	})
}

// withStatus gives an error that has no status code the code of its kind, or else InvalidArgument.
func withStatus(err error) error {
	if _, hasStatus := status.FromError(err); hasStatus {
		return err
	}
	return rpcerror.From(err, problem.Invalid)
}

func (s *Service) requireLiveInstitution() error {
	if !s.IsLive() {
		return rpcerror.Errorf(problem.WrongState, "your institution cannot start escrows or confirm deliveries because it is not live or has left the network; contact the hub")
	}
	return nil
}

// institutions returns the names of all institutions that have a node, including this one.
func (s *Service) institutions() ([]string, error) {
	nodes, err := s.Nodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	names := []string{s.Institution()}
	for _, record := range nodes {
		names = append(names, record.Institution)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// findName returns the element of names that equals input, ignoring case, or "" if there is none.
func findName(names []string, input string) string {
	if slices.Contains(names, input) {
		return input
	}
	if i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, strings.TrimSpace(input)) }); i >= 0 {
		return names[i]
	}
	return ""
}

func joinNamesTruncated(names []string) string {
	return strings.Join(names[:min(len(names), 20)], ", ")
}

// isPersonal reports whether text as a whole is a phone number, an e-mail address or a personal ID
// number. It does not look for card and account numbers, because many order numbers resemble them.
func isPersonal(text string) bool {
	found := mask.Find(text)
	return len(found) == 1 && found[0].From == 0 && found[0].To == len(text) && slices.Contains([]risk.Kind{risk.KindPerson, risk.KindPhone, risk.KindEmail}, found[0].Kind)
}

// validateOrderNumbers checks the number of orders, and rejects duplicate or malformed order numbers.
func validateOrderNumbers(orders []string, maxCount int) error {
	if len(orders) == 0 || len(orders) > maxCount {
		return rpcerror.Errorf(problem.Invalid, "orders: got %d orders; specify 1 to %d per call", len(orders), maxCount)
	}
	isSeen := make(map[string]bool, len(orders))
	for _, order := range orders {
		var err error
		switch {
		case serving.IsMissingTransactionID(order):
			err = problem.Errorf("order: an order number is required")
		case isPersonal(order):
			err = problem.Errorf("order: the value looks like a phone number or other personal data and cannot be stored; use the order number")
		case isSeen[order]:
			err = problem.Errorf("order: %s appears more than once; remove the duplicate", order)
		default:
			err = partner.ValidateOrderNumber(order)
		}
		if isSeen[order] = true; err != nil {
			return rpcerror.From(err, problem.Invalid)
		}
	}
	return nil
}
