package inbox

import (
	"context"
	"errors"
	"path/filepath"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/importrun"
	"github.com/risknet/risknet/node/base/moves"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// State is the replicated data from which a Keeper creates entries. [store.Store] implements it.
type State interface {
	Leaf(index uint64) ([]byte, error)
	Head() risk.Head
	Network() (*risk.Network, error)
	Institution(reporter risk.ID) (*risk.Institution, error)
	Institutions() ([]*risk.Institution, error)
	SealingKeys() ([]*risk.SealingKey, error)
	RulesHead() (risk.RulesHead, error)
	ReporterOf(risk.ListingID) (string, error)
	Reputation(reporter risk.ID) (risk.Reputation, error)
	Complaint(risk.ID) (c *risk.Complaint, words [][]byte, err error)
	Complaints(context.Context, func(*risk.Complaint)) error
	Reader() *store.Reader
}

// Alerts provides alerts about earlier payments. A typical alert concerns a payment that passed a
// check before its payee was listed. Package lookback implements this interface.
type Alerts interface {
	// Alerts returns the alerts after a cursor, and the number of alerts missed due to deletion.
	Alerts(after uint64, limit int) (entries []store.Alert, lost uint64, err error)
	// MoreAlerts returns a channel that is closed when new alerts arrive.
	MoreAlerts() <-chan struct{}
}

// Keeper keeps the institution's inbox up to date. It creates entries from ledger commands and from
// alerts. It also creates an entry when a watched subject is blacklisted. Watched subjects are the
// institution's merchants and other customers.
type Keeper struct {
	apiv1.UnimplementedInboxServer
	*env.Env
	*Box
	state      State
	checker    *check.Checker
	alerts     Alerts
	reporterID func() risk.ID // the institution's reporter id; zero if not known yet
	wakeSignal chan struct{}  // makes Run update the inbox now; has capacity 1
	// membershipChanged notifies watchDepartures that institutions or nodes have changed. It has
	// capacity 1.
	membershipChanged chan struct{}
	hubWatch          hubWatch

	watchedSet         *shared.Set // the watched subjects, replicated across the institution's nodes
	mu                 sync.Mutex
	watched            map[store.Key]watchedSubject
	related            relatedTokens
	watchLists         map[risk.Kind]watchList
	changedSubjects    map[store.Key]struct{} // watched subjects whose listings have changed
	notifiedLedgerSize uint64                 // size of the ledger at the last call of HandleTransaction

	// undoneReports holds the listings that an undo command has reverted. They stay here until
	// updateWatched has processed their subjects. Only Run uses this field.
	undoneReports map[risk.ListingID]undoneReport
	// imports maps the ledger index of a command to its import. updateCount counts the calls to
	// updateEntries. Only Run uses these two fields.
	imports     map[uint64]*knownImport
	updateCount int
	moves       *moves.Detector // only Run uses this field
	// exceptionsCountedAt is when allowExceptionEvents last counted the exceptions, in Unix
	// milliseconds. Only Run uses this field.
	exceptionsCountedAt int64
	isAllowedReported   atomic.Bool // a listing of a subject with an allow exception has changed
	hidden              hiddenKeys
	seenAlerts          alertIndex // only Run uses this field
	// mustUpdatePayments makes updatePaymentEntries read the listings of all entries. endedImports holds, by entry id,
	// the listing that was chosen when none of an import's listings was in force. Only Run uses these two fields.
	mustUpdatePayments bool
	endedImports       map[string]string
}

// OpenKeeper opens the inbox that all nodes of the institution share.
func OpenKeeper(e *env.Env, records *shared.Store, state State, checker *check.Checker, alerts Alerts, reporterID func() risk.ID) (*Keeper, error) {
	k := newKeeper(e)
	k.state, k.checker, k.alerts, k.reporterID = state, checker, alerts, reporterID
	k.moves = moves.NewDetector(state, e.Converter)
	k.hidden.isPending = map[check.HiddenKey]bool{}
	checker.OnHiddenKey(k.addHiddenKey)
	var err error
	if k.Box, err = openBox(e, filepath.Join(e.Config.Data, "inbox"), records); err != nil {
		return nil, err
	}
	return k, k.openWatched(records)
}

func newKeeper(e *env.Env) *Keeper {
	return &Keeper{Env: e, wakeSignal: make(chan struct{}, 1), membershipChanged: make(chan struct{}, 1), hubWatch: hubWatch{changed: make(chan struct{}, 1)},
		watched: map[store.Key]watchedSubject{}, watchLists: map[risk.Kind]watchList{}, changedSubjects: map[store.Key]struct{}{}, undoneReports: map[risk.ListingID]undoneReport{}, imports: map[uint64]*knownImport{},
		endedImports: map[string]string{}, related: relatedTokens{map[store.Key]store.Key{}, map[store.Key][]store.Key{}}}
}

// HandleTransaction records which watched subjects are affected by a store transaction. It must be fast,
// because the node applies no further commands until it returns.
func (k *Keeper) HandleTransaction(transaction *store.TransactionChanges) {
	if k == nil {
		return // the node is still opening its state
	}
	k.mu.Lock()
	k.notifiedLedgerSize = transaction.Head.Size
	if len(k.watched) > 0 {
		for _, tokenChanges := range [][]store.TokenChange{transaction.Linked, transaction.Unlinked} {
			for i := range tokenChanges {
				if subject, ok := k.subjectOf(tokenChanges[i].Key); ok {
					k.changedSubjects[subject] = struct{}{}
				}
			}
		}
	}
	k.mu.Unlock()
	if hasAllowedSubject(k.checker.Load(), transaction.Linked) {
		k.isAllowedReported.Store(true)
	}
	k.wakeUp()
	k.hubWatch.handleTransaction(transaction)
	if transaction.InstitutionsChanged || transaction.NodesChanged {
		select {
		case k.membershipChanged <- struct{}{}:
		default: // a signal is pending
		}
	}
}

const (
	// updateInterval is the maximum time between calls to updateEntries. It is short because
	// updateEntries also monitors deadlines.
	updateInterval = time.Minute
	alertsPerRead  = 256
	// eventsPerWrite is the batch size for events. Each write waits for the disk.
	eventsPerWrite = 1_000
)

// Run keeps the inbox up to date until ctx is canceled. After an error, it retries from the same
// position.
func (k *Keeper) Run(ctx context.Context) error {
	var watchers sync.WaitGroup
	watchers.Go(func() { k.watchDepartures(ctx) }) // runs separately because it waits for other nodes
	watchers.Go(func() { k.watchAsHub(ctx) })      // runs separately because it scans all listings
	defer watchers.Wait()
	schedule := loop.Schedule{Every: updateInterval, Wake: k.wakeSignal}
	for cause := range schedule.Rounds(ctx) {
		if cause == loop.Due {
			k.scheduleSubjectRecheck()
			k.hidden.forgetHandled()
			k.mustUpdatePayments = true // listings expire without a command
		}
		schedule.Changed = k.alerts.MoreAlerts()
		if err := k.updateEntries(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("failed to update the inbox; will retry", "error", err)
		}
	}
	return nil
}

// updateEntries updates the inbox with everything that happened since the last call.
func (k *Keeper) updateEntries(ctx context.Context) error {
	k.expireImportCache()
	size, alertCursor := k.ReadPosition()
	changes, isAllowedReported := k.takeChangedSubjects(), k.isAllowedReported.Swap(false)
	size, view, err := k.readLedger(ctx, size)
	errs := []error{err, k.updateWatched(view, changes)}
	credibilityEvents, err := k.credibilityEvents(view)
	errs = append(errs, err, k.putEvents(credibilityEvents...))
	keyEvents, err := k.auditorKeyEvents(view)
	errs = append(errs, err, k.putEvents(keyEvents...))
	exceptionEvents, err := k.allowExceptionEvents(view, isAllowedReported)
	errs = append(errs, err, k.putEvents(exceptionEvents...))
	hiddenEvents, err := k.hiddenKeyEvents()
	errs = append(errs, err, k.putEvents(hiddenEvents...))
	alertCursor, err = k.readAlerts(ctx, alertCursor)
	errs = append(errs, err, k.updatePaymentEntries(view), k.remind(ledgerRange{size, size}), k.SaveReadPosition(size, alertCursor)) // no command causes a reminder, so its range is empty
	return errors.Join(errs...)
}

// readLedger processes the commands from index size to the end of the ledger. It returns the new
// read position and the latest view of the state. After an error, the view includes commands that have
// not been processed yet.
func (k *Keeper) readLedger(ctx context.Context, size uint64) (uint64, *check.View, error) {
	view := k.checker.Load()
	switch {
	case size == 0:
		size = k.findFirstRecentLeaf(view.Head.Size)
	case size > view.Head.Size: // the node was restored from older data
		size = view.Head.Size
	}
	for size < view.Head.Size && ctx.Err() == nil {
		events, err := k.readLeaf(size)
		if errors.Is(err, store.ErrNotHeld) { // this node does not have these commands
			size = view.Head.Size - 1
			// It is unknown which commands changed the complaints, so use an empty range.
			events, err = k.openComplaintEvents(ctx, ledgerRange{size + 1, size + 1})
		}
		if err == nil {
			err = k.putEvents(events...)
		}
		view = k.checker.Load()
		if err != nil {
			return size, view, err
		}
		size++
	}
	return size, view, nil
}

// findFirstRecentLeaf returns the index of the first locally stored command from the last 24 hours.
// A new node starts reading there, because older commands no longer need action.
func (k *Keeper) findFirstRecentLeaf(size uint64) uint64 {
	since := k.Now().Add(-24 * time.Hour).UnixMilli()
	return uint64(sort.Search(int(size), func(i int) bool {
		leaf, _, err := importrun.Read(k.state, uint64(i))
		return err == nil && leaf != nil && leaf.At >= since
	}))
}

// reminderHours maps an entry's type (its What field) to its reminder times, in hours before the
// deadline.
var reminderHours = map[string][]uint32{"complaint_waits": {6, 24, 48}, "hold_asked": {1}, "hold_allowed": {1}, "hold_longer": {6, 24}, "hold_ending": {6}}

// remind notifies the staff again as an entry's deadline approaches, unless someone is working on
// it. remind also reloads complaints whose deadline has passed, because a missed deadline changes a
// complaint's state.
func (k *Keeper) remind(cause ledgerRange) error {
	entries, _ := k.After(0, MaxEntries, nil)
	now := k.Now().UnixMilli()
	var events []event
	for _, entry := range entries {
		if entry.Complaint != "" && entry.DueMs != 0 && now >= entry.DueMs {
			id, err := risk.ParseID(entry.Complaint)
			if err != nil {
				return err
			}
			complaintEvents, err := k.complaintEvents(id, cause)
			if err != nil {
				return err
			}
			events = append(events, complaintEvents...)
			continue
		}
		if entry.State == StateDone {
			continue
		}
		for _, hours := range reminderHours[entry.What] {
			if entry.DueMs-now > int64(hours)*time.Hour.Milliseconds() || entry.HoursLeft != 0 && entry.HoursLeft <= hours {
				continue
			}
			events = append(events, event{id: entry.Id, isDerived: true, change: func(e *apiv1.InboxEntry) bool {
				e.HoursLeft = hours
				return e.State == StateNew
			}})
			break
		}
	}
	return k.putEvents(events...)
}
