package inbox

import (
	"context"
	"errors"
	"path/filepath"
	"sort"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/importrun"
	"github.com/risknet/risknet/node/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// State has the shared data that the keeper reads to make entries. [store.Store] implements it.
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

// Alerts has the look-back alerts, which are messages about earlier payments. Most alerts are about a payment that
// passed a check before its payee was listed. Package lookback implements this interface.
type Alerts interface {
	// Alerts returns the alerts after a cursor, and the number of deleted alerts before them.
	Alerts(after uint64, limit int) (list []store.Alert, lost uint64, err error)
	// MoreAlerts returns a channel that is closed when there are more alerts than now.
	MoreAlerts() <-chan struct{}
}

// Keeper fills the institution's inbox. It makes entries because of commands in the ledger, listings of the
// institution's merchants and other customers (its watched subjects), and alerts.
type Keeper struct {
	apiv1.UnimplementedInboxServer
	*env.Env
	*Box
	state      State
	checker    *check.Checker
	alerts     Alerts
	reporterID func() risk.ID // the institution's reporter id; zero if not known yet
	wakeSignal chan struct{}  // makes Run fill the inbox now; has capacity 1
	// membersSignal tells watchDepartures that institutions or nodes have changed. It has capacity 1.
	membersSignal chan struct{}

	watchedSet      *shared.Set // the subjects that all nodes of the institution watch
	mu              sync.Mutex
	watched         map[store.Key]watchedSubject
	watchLists      map[risk.Kind]watchList
	changedSubjects map[store.Key]struct{} // watched subjects whose listings have changed
	absorbedSize    uint64                 // size of the ledger at the last call of Absorb

	// undoneReports has the undone reports whose subjects updateWatched has not seen yet, by their listing.
	// Only Run uses this field.
	undoneReports map[risk.ListingID]undoneReport
	// imports has the known imports, by the index of each command that belongs to them. fills is the number of calls of
	// fill. Only Run uses these two fields.
	imports map[uint64]*knownImport
	fills   int
	// exceptionsAt is the time when unneededExceptionEvents last counted the unneeded exceptions, in Unix milliseconds.
	// Only Run uses this field.
	exceptionsAt int64
	knownAlerts  alertIndex // only Run uses this field
}

// OpenKeeper opens the inbox that all nodes of the institution share.
func OpenKeeper(e *env.Env, records *shared.Store, state State, checker *check.Checker, alerts Alerts, reporterID func() risk.ID) (*Keeper, error) {
	k := newKeeper(e)
	k.state, k.checker, k.alerts, k.reporterID = state, checker, alerts, reporterID
	var err error
	if k.Box, err = openBox(e, filepath.Join(e.Config.Data, "inbox"), records); err != nil {
		return nil, err
	}
	return k, k.openWatched(records)
}

func newKeeper(e *env.Env) *Keeper {
	return &Keeper{Env: e, wakeSignal: make(chan struct{}, 1), membersSignal: make(chan struct{}, 1),
		watched: map[store.Key]watchedSubject{}, watchLists: map[risk.Kind]watchList{}, changedSubjects: map[store.Key]struct{}{}, undoneReports: map[risk.ListingID]undoneReport{}, imports: map[uint64]*knownImport{}}
}

// Absorb records the watched subjects whose listings a transaction has changed. It must be quick, because the node
// applies no further commands until Absorb returns.
func (k *Keeper) Absorb(transaction *store.Cut) {
	if k == nil {
		return // the node is still opening its state
	}
	k.mu.Lock()
	k.absorbedSize = transaction.Head.Size
	if len(k.watched) > 0 {
		for _, list := range [][]store.Touched{transaction.Linked, transaction.Unlinked} {
			for i := range list {
				if _, ok := k.watched[list[i].Key]; ok {
					k.changedSubjects[list[i].Key] = struct{}{}
				}
			}
		}
	}
	k.mu.Unlock()
	k.wakeUp()
	if transaction.InstitutionsChanged || transaction.NodesChanged {
		select {
		case k.membersSignal <- struct{}{}:
		default: // a signal is pending
		}
	}
}

const (
	// fillInterval is the maximum time between two calls of fill. It is short, because fill also looks at deadlines.
	fillInterval = time.Minute
	// alertsPerRead is the number of alerts that are read at a time.
	alertsPerRead = 256
	// eventsPerWrite is the number of events that are written together, because each write waits
	// for the disk.
	eventsPerWrite = 1_000
)

// Run fills the inbox whenever there is something new, until the context ends. After an error, it reads the same data
// again.
func (k *Keeper) Run(ctx context.Context) error {
	var departures sync.WaitGroup
	departures.Go(func() { k.watchDepartures(ctx) }) // it waits for other nodes, which must not delay other entries
	defer departures.Wait()
	tick := time.NewTicker(fillInterval)
	defer tick.Stop()
	for {
		moreAlerts := k.alerts.MoreAlerts()
		if err := k.fill(ctx); err != nil && ctx.Err() == nil {
			k.Log.Warn("cannot add new events to the inbox; the node tries again", "error", err)
		}
		select {
		case <-k.wakeSignal:
		case <-moreAlerts:
		case <-tick.C:
			k.scheduleListedSubjects()
		case <-ctx.Done():
			return nil
		}
	}
}

// fill changes the inbox because of everything that has happened since the last call.
func (k *Keeper) fill(ctx context.Context) error {
	k.prepareImports()
	size, alertCursor := k.Seen()
	changes := k.takeChangedSubjects()
	size, view, err := k.readLedger(ctx, size)
	errs := []error{err, k.updateWatched(view, changes)}
	weightEvents, err := k.weightEvents(view)
	errs = append(errs, err, k.putEvents(weightEvents...))
	keyEvents, err := k.auditorKeyEvents(view)
	errs = append(errs, err, k.putEvents(keyEvents...))
	exceptionEvents, err := k.unneededExceptionEvents(view)
	errs = append(errs, err, k.putEvents(exceptionEvents...))
	alertCursor, err = k.readAlerts(alertCursor)
	errs = append(errs, err, k.remind(ledgerSizes{size, size}), k.See(size, alertCursor))
	return errors.Join(errs...)
}

// readLedger reads all commands that the ledger has got since it had the given size. It returns the size up to which it
// has read, and the view (the state after so many commands). If readLedger stops because of an error, the view contains
// commands that readLedger has not read yet.
func (k *Keeper) readLedger(ctx context.Context, size uint64) (uint64, *check.View, error) {
	view := k.checker.Load()
	switch {
	case size == 0:
		size = k.findFirstOfLastDay(view.Head.Size)
	case size > view.Head.Size: // older data has replaced the data of this node
		size = view.Head.Size
	}
	for size < view.Head.Size && ctx.Err() == nil {
		events, err := k.readLeaf(size)
		if errors.Is(err, store.ErrNotHeld) { // this node does not have these commands
			size = view.Head.Size - 1
			events, err = k.openComplaintEvents(ctx, ledgerSizes{size + 1, size + 1})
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

// findFirstOfLastDay returns the index of the first command that this node has and that is at most a day old. size is
// the size of the ledger. A new node begins to read at this command, because nobody has to act on older ones any more.
func (k *Keeper) findFirstOfLastDay(size uint64) uint64 {
	since := k.Now().Add(-24 * time.Hour).UnixMilli()
	return uint64(sort.Search(int(size), func(i int) bool {
		leaf, _, err := importrun.Read(k.state, uint64(i))
		return err == nil && leaf != nil && leaf.At >= since
	}))
}

// reminderHours has the number of hours before its deadline at which an entry becomes new again, by the entry's field
// What. A hold is money that an institution does not pay out yet, because a partner has asked for that.
var reminderHours = map[string][]uint32{"complaint_waits": {6, 24, 48}, "hold_asked": {1}, "hold_allowed": {1}, "hold_longer": {6, 24}, "hold_ending": {6}}

// remind makes entries new again when their deadline is near, unless somebody has taken them. If the
// deadline of a complaint has passed, remind reads the complaint again, because the state of a complaint
// also changes if somebody does not answer in time.
func (k *Keeper) remind(sizes ledgerSizes) error {
	list, _ := k.After(0, Most, nil)
	now := k.Now().UnixMilli()
	var events []event
	for _, entry := range list {
		if entry.Complaint != "" && entry.DueMs != 0 && now >= entry.DueMs {
			id, err := risk.ParseID(entry.Complaint)
			if err != nil {
				return err
			}
			complaintEvents, err := k.complaintEvents(id, sizes)
			if err != nil {
				return err
			}
			events = append(events, complaintEvents...)
			continue
		}
		if entry.State == Done {
			continue
		}
		for _, hours := range reminderHours[entry.What] {
			if entry.DueMs-now > int64(hours)*time.Hour.Milliseconds() || entry.HoursLeft != 0 && entry.HoursLeft <= hours {
				continue
			}
			events = append(events, event{id: entry.Id, isDerived: true, change: func(e *apiv1.InboxEntry) bool {
				e.HoursLeft = hours
				return e.State == New
			}})
			break
		}
	}
	return k.putEvents(events...)
}
