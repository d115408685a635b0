package store

import (
	"context"
	"sync"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
)

// inForceCounter counts the listings that are in force. Each applied command updates
// the count, but listings also expire as time passes. Finding expired listings requires a full
// scan, which takes about a second per million listings. So a recount runs only on demand, and for
// no more than about 1% of the time.
type inForceCounter struct {
	mu           sync.Mutex
	lastCount    inForceCount  // lastCount.at is 0 until a count completes
	runningCount *inForceCount // the recount in progress, or nil
	done         chan struct{} // closed when runningCount is complete
}

// inForceCount records that n listings are in force at a given time, in Unix milliseconds.
type inForceCount struct{ at, n int64 }

// recountMillis returns how old a count may get before a recount is due, in milliseconds, given the
// number of listings in the state.
func recountMillis(listings uint64) int64 { return int64(listings / 10) }

// inForceChange holds a listing's [risk.InForceUntil] time before and after a change.
type inForceChange struct{ old, new int64 }

func newInForceChange(ch *risk.Change) inForceChange {
	return inForceChange{risk.InForceUntil(ch.Old), risk.InForceUntil(ch.New)}
}

func (c *inForceCount) update(change inForceChange) {
	if change.old > c.at {
		c.n--
	}
	if change.new > c.at {
		c.n++
	}
}

// publish makes m the newest state, and applies changes to the counts.
func (s *Store) publish(m *meta, changes []inForceChange) {
	f := &s.inForce
	f.mu.Lock()
	defer f.mu.Unlock()
	s.committed.Store(m)
	for _, change := range changes {
		f.lastCount.update(change)
		if f.runningCount != nil {
			f.runningCount.update(change)
		}
	}
}

// reset discards the counts. It is called when the state is replaced.
func (f *inForceCounter) reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lastCount, f.runningCount = inForceCount{}, nil
}

// CountInForce returns the number of listings in force at the given time, in Unix milliseconds. If
// the last applied command has a later time, that time is used instead. Listings that take effect
// later are included.
//
// If a recount is due, CountInForce waits until the recount finishes or ctx is done, and then returns
// the latest count. Until the first count completes, known is false.
//
// The count may include recently expired listings. It lags by at most 0.1 ms per listing in the
// state, or 100 seconds for a million listings.
func (s *Store) CountInForce(ctx context.Context, at int64) (n uint64, known bool) {
	isCallerWaiting := func() bool { return ctx.Err() == nil }
	select {
	case <-s.recount(pace.HurryWhile(context.WithoutCancel(ctx), isCallerWaiting), at):
	case <-ctx.Done():
	}
	s.inForce.mu.Lock()
	defer s.inForce.mu.Unlock()
	return uint64(max(0, s.inForce.lastCount.n)), s.inForce.lastCount.at != 0
}

var closedChannel = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// recount starts a scan if the last count is too old. The returned channel is closed when the count
// is ready.
func (s *Store) recount(ctx context.Context, at int64) <-chan struct{} {
	f := &s.inForce
	f.mu.Lock()
	defer f.mu.Unlock()
	m := s.committed.Load()
	at = max(at, m.latestTimestamp, 1)
	select {
	case <-s.closingSignal:
		return closedChannel
	default:
	}
	if f.runningCount != nil {
		return f.done
	}
	if age := max(at-f.lastCount.at, f.lastCount.at-at); f.lastCount.at != 0 && age <= recountMillis(m.listings) {
		return closedChannel
	}
	newCount, done := &inForceCount{at: at}, make(chan struct{})
	f.runningCount, f.done = newCount, done
	s.backgroundTasks.Go(func() {
		defer close(done)
		scanned, err := s.countAt(ctx, m, at)
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.runningCount != newCount {
			return // the state was replaced during the scan
		}
		if f.runningCount = nil; err == nil {
			f.lastCount = inForceCount{at, newCount.n + scanned}
		} // on error, the next caller retries
	})
	return done
}

// countAt scans all listings of a state and returns how many are in force at the given time.
func (s *Store) countAt(ctx context.Context, m *meta, at int64) (n int64, err error) {
	numRead := uint64(0)
	err = m.gen.pacedScan(ctx, m.version(), func(ctx context.Context, txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
			select {
			case <-s.closingSignal:
				return context.Canceled
			default:
			}
			numRead++
			return visitItemRecord(item, func(_, record []byte) error {
				if risk.InForceUntil(record) > at {
					n++
				}
				return pace.Step(ctx)
			})
		})
	})
	if err == nil && numRead != m.listings {
		err = damageErrorf("only %d of %d listings can be read", numRead, m.listings)
	}
	return n, err
}
