// Package inbox stores the open tasks of an institution, which are called entries, at all of its nodes:
//
// - inbox.go: reads and changes entries
// - records.go: the formats of entries in memory and on disk
// - keeper.go: makes entries, and remembers how far it has read the ledger
// - ledger.go: finds commands in the ledger that concern the institution
// - imports.go: finds the commands that belong to one import
// - passedpayments.go: entries for payments whose payee was listed after the payment
// - payees.go: one such entry for a payee with several listings
// - releasedpayments.go: one entry for all stopped payments that can go on after a change of rules
// - undo.go: closes or reopens entries when reports are undone
// - weight.go: the entry that says that the institution's reports count less in checks than before
// - datause.go: the entries for changed purposes of the institution, and for new keys of auditors
// - departures.go: entries for partners that were suspended or have left
// - unneededexceptions.go: the entry for unneeded exceptions (the institution's own advice about subjects)
// - listedsubjects.go: one entry for all watched subjects that an import has listed
// - watchedsubjects.go: the watched subjects, which are the institution's own merchants and other customers
// - service.go: the API with which people and programs read and close entries
//
// An entry is about one merchant, one complaint or another single matter. It changes when the merchant's listings or
// the complaint change. Each change gives the entry a new cursor, a number that is higher than all earlier cursors. A
// reader that asks for the entries after the highest cursor that it knows misses no change.
//
// All nodes of the institution have the same entries, as records of package shared. Only the cursors differ between
// nodes. Each node makes the entries that follow from the ledger by itself.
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
	"github.com/risknet/risknet/internal/recordfile"
	"github.com/risknet/risknet/node/config"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/shared"
	"github.com/risknet/risknet/risk"
)

// The states of an entry.
const (
	New   = "new"
	Taken = "taken"
	Done  = "done"
)

const (
	// Keep is the time for which an entry is stored after its last change. KeepDone is this time for entries in the
	// state done.
	Keep, KeepDone = 180 * 24 * time.Hour, 30 * 24 * time.Hour
	// Most is the maximum number of entries. If there are more, the oldest done entries are deleted first,
	// then the oldest other entries.
	Most = 20_000
)

// Box is an open inbox. Any number of goroutines may use it.
type Box struct {
	now      func() time.Time
	path     string
	node     string // name of this node, for its counts of payments
	shared   *shared.Set
	ownStore *shared.Store // set only by [Open]; [Keeper] uses the node's store

	mu             sync.Mutex
	file           *recordfile.File             // has ledgerSize and alertCursor
	ledgerSize     uint64                       // this node has read the ledger up to this size
	alertCursor    uint64                       // this node has read the alerts up to this cursor
	entries        map[string]*keptEntry        // by id
	paymentsByNode map[string]map[string]uint32 // number of payments found, by entry id and node
	changed        chan struct{}                // closed with the next change
}

// Open opens an inbox that no other node shares.
func Open(path string, now func() time.Time) (*Box, error) {
	e := &env.Env{Config: &config.Config{Data: filepath.Dir(path)}, Now: now, Log: slog.New(slog.DiscardHandler), Nodes: func() ([]*risk.PutNode, error) { return nil, nil }}
	records := shared.New(e)
	b, err := openBox(e, path, records)
	if err != nil {
		return nil, errors.Join(err, records.Close())
	}
	b.ownStore = records
	return b, nil
}

func openBox(e *env.Env, path string, records *shared.Store) (*Box, error) {
	b := &Box{now: e.Now, path: path, node: e.ID.String(), entries: map[string]*keptEntry{}, paymentsByNode: map[string]map[string]uint32{}, changed: make(chan struct{})}
	var err error
	b.shared, err = records.Open(shared.Kind{Name: "inbox", MaxRecords: 50 * Most, MaxBytes: 1 << 30, RemovedRetention: 48 * time.Hour, OnChange: b.applyRecords})
	if err != nil {
		return nil, err
	}
	// The record with an entry's number of payments can come before the record of the entry, so read all records twice.
	for range 2 {
		for r := range b.shared.All() {
			b.applyRecord(&r)
		}
	}
	olderEntries, err := b.readFile()
	if err == nil {
		err = b.shared.Put(olderEntries...)
	}
	if err == nil {
		err = b.writeFile() // the old entries are in the shared records now
	}
	if err != nil {
		return nil, fmt.Errorf("inbox: %w", err)
	}
	return b, nil
}

// Close closes the files. b may be nil.
func (b *Box) Close() error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return errors.Join(b.file.Close(), b.ownStore.Close())
}

// applyRecords applies changes that were made at this node or at another one.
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
	// change changes the entry, and reports whether a person has to do something because of the event.
	change func(*apiv1.InboxEntry) (mustAct bool)
	// isDerived is true if the institution's other nodes find the same event by themselves. If a person has changed the
	// entry at another node, the person's change replaces the change of this event.
	isDerived bool
	// ledgerSizes has the size of the ledger before and after the event, or zeros if the event does not follow from the
	// ledger. An event is skipped if its entry was already changed by this event or a later one.
	ledgerSizes
	payments uint32 // number of payments that this event adds to the entry
}

// Put changes an entry, or adds an entry with this id. The entry gets the state new if change returns true, which means
// that a person has to do something. Put is for changes that each node of the institution makes by itself. Such a
// change does not replace a change that a person has made at another node. For a change that only this node makes, use
// [Keeper.Put].
func (b *Box) Put(id string, change func(*apiv1.InboxEntry) (mustAct bool)) error {
	return b.putEvents(event{id: id, change: change, isDerived: true})
}

func (b *Box) putEvents(events ...event) error {
	if len(events) == 0 {
		return nil
	}
	if err := b.shared.Change(func() ([]shared.Record, error) { return b.changedRecords(events), nil }); err != nil {
		return err
	}
	b.mu.Lock()
	hasTooManyEntries := len(b.entries) > 2*Most
	b.mu.Unlock()
	if !hasTooManyEntries {
		return nil
	}
	return b.shared.Remove(b.removeExpired()...)
}

// changedRecords applies events to copies of the entries, and returns the records of the changed copies.
func (b *Box) changedRecords(events []event) (records []shared.Record) {
	b.mu.Lock()
	defer b.mu.Unlock()
	changed, newPayments := map[string]*keptEntry{}, map[string]uint32{}
	var lastEvents []*event // the last event of each entry
	for i := range events {
		event := &events[i]
		previousEntry := b.entries[event.id]
		if previousEntry != nil && event.ledgerSizes != (ledgerSizes{}) && previousEntry.ledgerSize > event.sizeBefore {
			continue
		}
		previousEntry = cmp.Or(changed[event.id], previousEntry)
		changedEntry := keptEntry{entry: &apiv1.InboxEntry{Id: event.id}}
		if previousEntry != nil {
			changedEntry = *previousEntry
			changedEntry.entry = proto.CloneOf(previousEntry.entry)
		}
		mustAct := event.change(changedEntry.entry)
		if !mustAct && (previousEntry == nil || proto.Equal(previousEntry.entry, changedEntry.entry)) {
			continue
		}
		if mustAct {
			changedEntry.entry.State, changedEntry.entry.By, changedEntry.entry.Result, changedEntry.entry.AtMs = New, "", "", b.now().UnixMilli()
		}
		changedEntry.ledgerSize = max(changedEntry.ledgerSize, event.sizeAfter)
		if changed[event.id] == nil {
			lastEvents = append(lastEvents, event)
		}
		changed[event.id] = &changedEntry
		newPayments[event.id] += event.payments
	}
	for _, event := range lastEvents {
		kept, entryPayments := changed[event.id], newPayments[event.id]
		kept.earlierPayments = b.countPayments(event.id) + entryPayments - kept.entry.Payments
		r := b.entryRecord(kept)
		r.IsDerived = event.isDerived
		if entryPayments > 0 {
			records = append(records, b.countRecord(event.id, b.paymentsByNode[event.id][b.node]+entryPayments, r.EndsAt))
		}
		records = append(records, r)
	}
	return records
}

// ErrNoEntry is the error for an id that no entry has.
var ErrNoEntry = errors.New("id: there is no such entry; it may have expired, see risknet inbox tail")

// Handle assigns, closes or reopens an entry, even if a colleague has taken or closed it.
func (b *Box) Handle(id, state, by, result string) (*apiv1.InboxEntry, error) {
	return b.Follow(&apiv1.HandleEntryRequest{Id: id, State: state, By: by, Result: result, Anyway: true})
}

// OtherError is the error for a request about an entry that another person (a colleague) has taken, or has closed with
// another result.
type OtherError struct{ colleague, action string }

func (e *OtherError) Error() string {
	return fmt.Sprintf("id: %s has %s; ask your colleague, or use --anyway", cmp.Or(e.colleague, "somebody else"), e.action)
}

// Follow assigns, closes or reopens an entry, as a request says. If a colleague has taken or closed the entry, Follow
// returns an [OtherError], unless req.Anyway is set. A dry run changes nothing, and only returns the entry as the
// request would change it.
func (b *Box) Follow(req *apiv1.HandleEntryRequest) (e *apiv1.InboxEntry, err error) {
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
		if e.Acted = true; req.State == New {
			e.By = ""
		}
		if req.State == Done && previousEntry.entry.State == Done {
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

// findConflict returns an [OtherError] if a request would undo a colleague's decision.
func findConflict(previous *apiv1.InboxEntry, req *apiv1.HandleEntryRequest) error {
	isColleague := req.By != "" && req.By != previous.By
	switch {
	case previous.State == Taken && isColleague:
		return &OtherError{previous.By, "taken the entry"}
	case previous.State != Done:
		return nil
	case req.State == Done && req.Result != "" && previous.Result != "" && req.Result != previous.Result:
		return &OtherError{previous.By, "settled the entry as " + previous.Result}
	case req.State == Taken, isColleague && previous.By != "":
		return &OtherError{previous.By, "settled the entry"}
	}
	return nil
}

// Get returns an entry, or nil if there is none.
func (b *Box) Get(id string) *apiv1.InboxEntry {
	b.mu.Lock()
	defer b.mu.Unlock()
	if kept := b.entries[id]; kept != nil {
		return kept.entry
	}
	return nil
}

// After returns the entries after a cursor that have one of the states, ordered by cursor. Without states, it returns
// entries in any state. more is true if there are more entries than limit.
func (b *Box) After(cursor uint64, limit int, states []string) (list []*apiv1.InboxEntry, more bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, kept := range b.entries {
		if kept.entry.Cursor > cursor && (len(states) == 0 || slices.Contains(states, kept.entry.State)) {
			list = append(list, kept.entry)
		}
	}
	slices.SortFunc(list, func(a, b *apiv1.InboxEntry) int { return cmp.Compare(a.Cursor, b.Cursor) })
	if len(list) > limit {
		return list[:limit], true
	}
	return list, false
}

// Changed returns a channel that is closed with the next change.
func (b *Box) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}

// Seen returns the ledger size and the cursor of the alerts up to which this node has read. Both are zero at first.
func (b *Box) Seen() (size, alertCursor uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ledgerSize, b.alertCursor
}

// See saves what this node has read: the size of the ledger and the cursor of the last alert. It also deletes expired
// entries.
func (b *Box) See(size, alertCursor uint64) error {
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
	return b.shared.Remove(b.removeExpired()...)
}

// removeExpired deletes expired entries from memory. If more than Most entries remain, it returns the ids of the
// entries that the caller must also delete.
func (b *Box) removeExpired() (idsOverLimit []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.now().UnixMilli()
	maps.DeleteFunc(b.entries, func(id string, kept *keptEntry) bool { return kept.expiresAt <= now })
	if len(b.entries) <= Most {
		return nil
	}
	remaining := slices.Collect(maps.Values(b.entries))
	slices.SortFunc(remaining, func(a, b *keptEntry) int {
		if done := a.entry.State == Done; done != (b.entry.State == Done) {
			if done {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.entry.Cursor, b.entry.Cursor)
	})
	for _, kept := range remaining[:len(remaining)-Most] {
		idsOverLimit = append(idsOverLimit, kept.entry.Id)
	}
	return idsOverLimit
}
