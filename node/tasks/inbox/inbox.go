// Package inbox stores an institution's open tasks, called entries, and replicates them across its nodes:
//
// - inbox.go: reads and changes entries
// - records.go: the formats of entries in memory and on disk
// - flood.go: drops entries when the inbox is full
// - keeper.go: creates entries and tracks the read position in the ledger
// - ledger.go: finds commands in the ledger that concern the institution
// - imports.go: finds the commands that belong to one import
// - passedpayments.go: entries for payments whose payee was listed after the payment
// - payees.go: one entry for the payments to a payee, even if several institutions blacklist it
// - releasedpayments.go: one entry for all stopped payments that may proceed after a rule change
// - undo.go: closes or reopens entries when reports are undone
// - weight.go: the entry for a drop in the credibility (weight) of the institution's reports
// - datause.go: entries for changes to the permitted uses of data, and for new auditor keys
// - departures.go: entries for partners that were suspended or have left
// - allowexceptions.go: entries for allow exceptions that hide a later report, or are no longer needed
// - listedsubjects.go: one entry for all customers that an import has blacklisted
// - watchedsubjects.go: the watched subjects, which are the institution's own merchants and other customers
// - movedlistings.go: finds the subjects and imports whose listings have moved to a new token
// - settlement.go: adds settlement advice to the entries of listed subjects
// - owndata.go: puts the read positions into backups
// - cursor.go: converts cursors for API clients
// - service.go: the API with which people and programs read and close entries
//
// An entry tracks a single matter, such as a complaint, and is updated as the matter develops. Each
// change assigns the entry a new cursor, which is higher than all earlier cursors. A reader
// therefore misses no change if it resumes after the highest cursor it has seen.
//
// The entries are replicated to all nodes of the institution through a [shared.Set]. Only the
// cursors differ between nodes. Each node independently derives the entries that result from ledger
// commands.
package inbox

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/recordfile"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// The states of an entry.
const (
	StateNew     = "new"
	StateClaimed = "taken"
	StateDone    = "done"
)

const (
	// Retention is how long an entry is retained after its last change. DoneRetention applies instead to
	// entries in state StateDone.
	Retention, DoneRetention = 180 * 24 * time.Hour, 30 * 24 * time.Hour
	// MaxEntries is the maximum number of entries. See flood.go for those that are dropped.
	MaxEntries = 20_000
)

// Box holds the entries of an inbox. It is safe for concurrent use.
type Box struct {
	// OnOwnEvents, if not nil, is called with the ids of the entries that were opened by events which
	// only this node has seen. Set it before the first change.
	OnOwnEvents func(ids []string)

	now          func() time.Time
	deletionTime func() int64 // see [env.Env.DeletionTime]
	path         string
	node         string // id of this node, used in its payment count records
	shared       *shared.Set
	privateStore *shared.Store // set only by [Open]; [Keeper] uses the node's store

	mu             sync.Mutex
	file           *recordfile.File             // persists ledgerSize and alertCursor
	ledgerSize     uint64                       // read position in the ledger
	alertCursor    uint64                       // read position in the alerts
	lastPosition   uint64                       // the highest cursor of any record
	entries        map[string]*storedEntry      // by id
	paymentsByNode map[string]map[string]uint32 // number of payments found, by entry id and node
	changed        chan struct{}                // closed on the next change
}

// Open opens an inbox that no other node shares.
func Open(path string, now func() time.Time) (*Box, error) {
	e := &env.Env{Config: &config.Config{Data: filepath.Dir(path)}, Now: now, Log: slog.New(slog.DiscardHandler), Nodes: func() ([]*risk.NodeRecord, error) { return nil, nil }}
	records := shared.New(e)
	b, err := openBox(e, path, records)
	if err != nil {
		return nil, errors.Join(err, records.Close())
	}
	b.privateStore = records
	return b, nil
}

func openBox(e *env.Env, path string, records *shared.Store) (*Box, error) {
	b := &Box{now: e.Now, deletionTime: e.DeletionTime, path: path, node: e.ID.String(),
		entries: map[string]*storedEntry{}, paymentsByNode: map[string]map[string]uint32{},
		changed: make(chan struct{})}
	var err error
	b.shared, err = records.Open(shared.Kind{Name: "inbox", MaxRecords: 50 * MaxEntries, MaxBytes: 1 << 30, TombstoneRetention: 48 * time.Hour,
		OnChange: b.applyRecords, Count: b.countEntries})
	if err != nil {
		return nil, err
	}
	// The record with an entry's payment count can come before the entry's own record, so apply all
	// records twice.
	for range 2 {
		for r := range b.shared.Retained() {
			b.applyRecord(&r)
		}
	}
	legacyRecords, err := b.readFile()
	if err == nil {
		err = b.shared.Put(legacyRecords...)
	}
	if err == nil {
		err = b.writeFile() // drops the legacy entries, which are now in b.shared
	}
	if err != nil {
		return nil, fmt.Errorf("inbox: %w", err)
	}
	b.registerPosition(e.OwnData)
	return b, nil
}

// Close closes the files. b may be nil.
func (b *Box) Close() error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return errors.Join(b.file.Close(), b.privateStore.Close())
}

// applyRecords applies local and replicated changes.
func (b *Box) applyRecords(records []shared.Record) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range records {
		b.applyRecord(&records[i])
	}
	close(b.changed)
	b.changed = make(chan struct{})
}

// event is a change to an entry.
type event struct {
	id string
	// change modifies the entry and reports whether it now needs a person's attention.
	change func(*apiv1.InboxEntry) (mustAct bool)
	// isDerived is true if every node of the institution computes this event independently. A
	// person's change at another node takes precedence over a derived event.
	isDerived bool
	// ledgerRange is the part of the ledger that caused the event. It is zero if the event does not
	// come from the ledger. The event is skipped if its entry already reflects that part.
	ledgerRange
	payments  uint32 // number of payments that this event adds to the entry
	mayRepeat bool   // see [store.Alert.MayRepeat]
}

// Put applies change to the entry with the given id. If change returns true, the entry needs a
// person's attention: it is created if necessary, and its state is set to StateNew.
//
// Use Put for changes that every node of the institution makes independently. They never overwrite
// a person's change at another node. For changes that only this node makes, use [Keeper.Put].
func (b *Box) Put(id string, change func(*apiv1.InboxEntry) (mustAct bool)) error {
	return b.putEvents(event{id: id, change: change, isDerived: true})
}

func (b *Box) putEvents(events ...event) error {
	if len(events) == 0 {
		return nil
	}
	var openedIDs []string
	if err := b.shared.Change(func() (records []shared.Record, _ error) {
		records, openedIDs = b.changedRecords(events)
		return records, nil
	}); err != nil {
		return err
	}
	if len(openedIDs) > 0 && b.OnOwnEvents != nil {
		b.OnOwnEvents(openedIDs)
	}
	b.mu.Lock()
	hasTooManyEntries := len(b.entries) > 2*MaxEntries
	b.mu.Unlock()
	if !hasTooManyEntries {
		return nil
	}
	return b.trim()
}

// changedRecords applies events to copies of the entries, and returns the records of the changed copies.
// openedIDs names the entries that need attention because of an event that is not derived. Only their records
// can replace a person's change at another node.
func (b *Box) changedRecords(events []event) (records []shared.Record, openedIDs []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	updatedEntries, newPayments := map[string]*storedEntry{}, map[string]uint32{}
	isOpened := map[string]bool{}
	var changedIDs []string
	for i := range events {
		event := &events[i]
		previousEntry := b.entries[event.id]
		if previousEntry != nil && event.ledgerRange != (ledgerRange{}) && previousEntry.ledgerSize > event.sizeBefore {
			continue
		}
		if event.mayRepeat && event.payments > 0 && b.isLevelWithSiblings(event.id, newPayments[event.id]) {
			continue // the siblings have returned this node's earlier count, which includes the payment
		}
		newPayments[event.id] += event.payments
		if _, highest := b.countPayments(event.id); previousEntry != nil && event.payments > 0 && b.foundHere(event.id)+newPayments[event.id] <= highest {
			continue // a sibling has found as many, and a person may have closed the entry since
		}
		previousEntry = cmp.Or(updatedEntries[event.id], previousEntry)
		changedEntry := storedEntry{entry: &apiv1.InboxEntry{Id: event.id}}
		if previousEntry != nil {
			changedEntry = *previousEntry
			changedEntry.entry = proto.CloneOf(previousEntry.entry)
		}
		mustAct := event.change(changedEntry.entry)
		if !mustAct && (previousEntry == nil || proto.Equal(previousEntry.entry, changedEntry.entry)) {
			continue
		}
		if mustAct {
			changedEntry.entry.State, changedEntry.entry.By, changedEntry.entry.Result, changedEntry.entry.AtMs = StateNew, "", "", b.now().UnixMilli()
			isOpened[event.id] = isOpened[event.id] || !event.isDerived
		}
		changedEntry.ledgerSize = max(changedEntry.ledgerSize, event.sizeAfter)
		if updatedEntries[event.id] == nil {
			changedIDs = append(changedIDs, event.id)
		}
		updatedEntries[event.id] = &changedEntry
	}
	for _, id := range slices.Sorted(maps.Keys(newPayments)) {
		if stored := cmp.Or(updatedEntries[id], b.entries[id]); newPayments[id] > 0 {
			endsAt := b.now().UnixMilli() + retentionMillis(stored.entry)
			records = append(records, paymentCountRecord(id, b.node+ofAllNodes, b.foundHere(id)+newPayments[id], endsAt))
		}
	}
	for _, id := range changedIDs {
		// The nodes' counts never decrease, so a reset is stored as an offset to subtract from their total.
		stored := updatedEntries[id]
		earlier, highest := b.countPayments(id)
		total := earlier + max(highest, b.foundHere(id)+newPayments[id])
		stored.paymentsBeforeReset = total - min(total, stored.entry.Payments)
		r := b.entryRecord(stored)
		r.IsDerived = !isOpened[id]
		if !r.IsDerived {
			openedIDs = append(openedIDs, id)
		}
		records = append(records, r)
	}
	return records, openedIDs
}

// ErrNoEntry is returned for an unknown entry id.
var ErrNoEntry = problem.Errorf("id: there is no such entry; it may have expired (see risknet inbox tail)")

// Handle assigns, closes or reopens an entry, even if a colleague has claimed or closed it.
func (b *Box) Handle(id, state, by, result string) (*apiv1.InboxEntry, error) {
	return b.HandleRequest(&apiv1.HandleEntryRequest{Id: id, State: state, By: by, Result: result, Anyway: true})
}

// ColleagueConflictError is returned if a colleague has already claimed the entry, or closed it with a different
// result.
type ColleagueConflictError struct{ action *i18n.Text } // a pointer keeps the type comparable

func (e *ColleagueConflictError) Error() string { return e.withRemedy().Error() }

func (e *ColleagueConflictError) withRemedy() error {
	return problem.Exists.Errorf("id: %s; ask your colleague, or %s", e.action, problem.Remedy("use --anyway", "press “Do it anyway”"))
}

// HandleRequest assigns, closes or reopens an entry as specified by req. If a colleague has claimed or
// closed the entry, HandleRequest returns a [ColleagueConflictError], unless req.Anyway is set. A dry run returns the
// resulting entry without saving it.
func (b *Box) HandleRequest(req *apiv1.HandleEntryRequest) (e *apiv1.InboxEntry, err error) {
	err = b.shared.Change(func() ([]shared.Record, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		previousEntry := b.entries[req.Id]
		if previousEntry == nil {
			return nil, ErrNoEntry
		}
		if err := findConflict(previousEntry.entry, req); err != nil && !req.Anyway {
			return nil, err
		}
		changedEntry := *previousEntry
		e = proto.CloneOf(previousEntry.entry)
		e.State, e.By, e.Result = req.State, cmp.Or(req.By, e.By), req.Result
		if e.Acted = true; req.State == StateNew {
			e.By = ""
		}
		if req.State == StateDone && previousEntry.entry.State == StateDone {
			e.Result = cmp.Or(req.Result, previousEntry.entry.Result)
		}
		if req.DryRun {
			return nil, nil
		}
		changedEntry.entry = e
		return []shared.Record{b.entryRecord(&changedEntry)}, nil
	})
	if err != nil {
		return nil, err
	}
	if !req.DryRun {
		e = b.Get(req.Id)
	}
	return e, nil
}

// findConflict returns a [ColleagueConflictError] if a request would undo a colleague's decision.
func findConflict(previous *apiv1.InboxEntry, req *apiv1.HandleEntryRequest) error {
	isColleague := req.By != "" && req.By != previous.By && req.By != mask.Text(previous.By) // older nodes did not mask
	var colleague any = previous.By
	if previous.By == "" {
		colleague = i18n.Textf("somebody else")
	}
	switch {
	case previous.State == StateClaimed && isColleague:
		return &ColleagueConflictError{new(i18n.Textf("the entry is assigned to %s", colleague))}
	case previous.State != StateDone:
		return nil
	case req.State == StateDone && req.Result != "" && previous.Result != "" && req.Result != previous.Result:
		return &ColleagueConflictError{new(i18n.Textf("%s has closed the entry with result %s", colleague, previous.Result))}
	case req.State == StateClaimed, isColleague && previous.By != "":
		return &ColleagueConflictError{new(i18n.Textf("%s has closed the entry", colleague))}
	}
	return nil
}

// Get returns an entry, or nil if there is none.
func (b *Box) Get(id string) *apiv1.InboxEntry {
	b.mu.Lock()
	defer b.mu.Unlock()
	if stored := b.entries[id]; stored != nil && stored.expiresAt > b.now().UnixMilli() {
		return stored.entry
	}
	return nil
}

// After returns up to limit entries that follow cursor, in cursor order, and reports whether more
// remain. If states is not empty, it returns only entries in those states.
func (b *Box) After(cursor uint64, limit int, states []string) (entries []*apiv1.InboxEntry, hasMore bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now().UnixMilli()
	for _, stored := range b.entries {
		if stored.expiresAt <= now {
			continue
		}
		if stored.entry.Cursor > cursor && (len(states) == 0 || slices.Contains(states, stored.entry.State)) {
			entries = append(entries, stored.entry)
		}
	}
	slices.SortFunc(entries, func(a, b *apiv1.InboxEntry) int { return cmp.Compare(a.Cursor, b.Cursor) })
	if len(entries) > limit {
		return entries[:limit], true
	}
	return entries, false
}

// Changed returns a channel that is closed on the next change.
func (b *Box) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}

// ReadPosition returns this node's read positions in the ledger and in the alerts. Both start at zero.
func (b *Box) ReadPosition() (size, alertCursor uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ledgerSize, b.alertCursor
}

// SaveReadPosition saves this node's read positions in the ledger and in the alerts. Positions never move
// backward. If either has advanced, SaveReadPosition also deletes expired entries.
func (b *Box) SaveReadPosition(size, alertCursor uint64) error {
	b.mu.Lock()
	isUnchanged := size <= b.ledgerSize && alertCursor <= b.alertCursor
	b.ledgerSize, b.alertCursor = max(b.ledgerSize, size), max(b.alertCursor, alertCursor)
	var err error
	if !isUnchanged && b.file.RecordCount > 1_000 {
		err = b.writeFile()
	} else if !isUnchanged {
		err = b.file.Append([]byte(encode(&apiv1.InboxRecord{Size: b.ledgerSize, Alert: b.alertCursor})))
	}
	b.mu.Unlock()
	if err != nil || isUnchanged {
		return err
	}
	return b.trim()
}
