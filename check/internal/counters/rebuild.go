package counters

import (
	"slices"
	"sync"
)

// Rebuild merges counters that were rebuilt from the stored decisions into a store that goes on counting.
//
// Merging keeps the larger of two buckets, which is right only if one has all payments of the other. So the store
// notes its changes while the end of the history is read, and the rebuilt counters get them before they are merged.
type Rebuild struct {
	live, rebuilt *Store
	// Done ends the noting of changes. Further calls do nothing.
	Done func()

	mu   sync.Mutex
	late []lateChange
}

// lateChange is a change that the history may lack. Applying it twice changes nothing.
type lateChange struct {
	kind event
	Payment
}

// These kinds stand for calls of [Store.Add] and [Store.Approve]. They never enter a feed.
const lateCheck, lateApproval event = 254, 255

// maxLateChanges take about 64 MB. Further ones are not noted.
const maxLateChanges = 1 << 19

// StartRebuild begins to note the changes of s. It waits until any other Rebuild is done.
func (s *Store) StartRebuild(rebuilt *Store) *Rebuild {
	s.rebuilding.Lock()
	r := &Rebuild{live: s, rebuilt: rebuilt}
	r.Done = sync.OnceFunc(func() {
		s.rebuild.Store(nil)
		s.rebuilding.Unlock()
	})
	s.rebuild.Store(r)
	return r
}

// noteLate needs the lock of the subject's shard.
func (s *Store) noteLate(kind event, p *Payment) {
	if r := s.rebuild.Load(); r != nil {
		r.note(kind, p)
	}
}

func (r *Rebuild) note(kind event, p *Payment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.late) < maxLateChanges {
		r.late = append(r.late, lateChange{kind, *p})
	}
}

// catchUp gives the rebuilt counters the changes that were noted since its last call.
func (r *Rebuild) catchUp() {
	r.mu.Lock()
	late := r.late
	r.late = nil
	r.mu.Unlock()
	for i := range late {
		switch c := &late[i]; {
		case !r.rebuilt.isKnown(c.Subject): // there is nothing to merge
		case c.kind == lateCheck:
			r.rebuilt.Add(&c.Payment)
		case c.kind == lateApproval:
			r.rebuilt.Approve(&c.Payment)
		default:
			r.rebuilt.apply(c.kind, &c.Payment)
		}
	}
}

// Merge must follow the last record of the history, and calls Done. The offset says when a day begins.
//
// The rebuilt counters may lack declines and retries that came even later. So each payment in the store keeps its
// paid or unpaid state.
func (r *Rebuild) Merge(now func() int64, utcOffsetMinutes int16) error {
	defer r.Done()
	loader := r.live.TakeCopy(now())
	defer loader.Done()
	loader.isRebuilt = true
	r.rebuilt.loads.Add(1) // from here on, no subject becomes busy in either store
	load := func(from, to int) error {
		var portion []byte
		for from%(r.rebuilt.GroupCount()+1) < to {
			r.catchUp()
			loader.SetTime(now(), utcOffsetMinutes)
			if portion, from = r.rebuilt.AppendCopy(portion[:0], from, loader.clock.Now); len(portion) == 0 {
				continue
			}
			if err := loader.Add(portion, loader.clock.Now); err != nil {
				return err
			}
		}
		return nil
	}
	// The tables of payments are slow to copy. They go first only if a sibling's event can arrive after its stored decision.
	early := r.rebuilt.GroupCount()
	if r.live.HasFeed() {
		early = r.rebuilt.firstGroups[ofAttempts]
	}
	if err := load(early, r.rebuilt.GroupCount()); err != nil {
		return err
	}
	for _, subject := range slices.Concat(r.rebuilt.busySubjects(), r.live.busySubjects()) {
		loader.SetTime(now(), utcOffsetMinutes)
		r.mergeBusy(subject, loader)
	}
	r.Done()
	return load(0, early)
}

func (s *Store) busySubjects() (subjects []uint64) {
	s.eachShard(func(sh *shard) {
		for _, ref := range sh.counts.busy {
			if ref != 0 {
				subjects = append(subjects, sh.counts.pool.at(ref).subject)
			}
		}
	})
	return subjects
}

// mergeBusy merges a subject that is busy in either store. No payment can come between catching up and merging.
func (r *Rebuild) mergeBusy(subject uint64, loader *Restorer) {
	if !r.rebuilt.isKnown(subject) {
		return
	}
	r.catchUp() // most of it needs no lock
	sh := r.live.lock(subject)
	defer sh.mu.Unlock()
	r.catchUp()
	counts := &r.rebuilt.shardOf(subject).counts // only this goroutine uses that store
	b := counts.find(subject).buckets()
	if b == nil {
		b = &busySubject{}
		for _, e := range counts.copyPayments(subject) {
			b.add(&e, &loader.clock)
		}
	}
	if !loader.bounds.isExpired(b.last) && !r.live.isCovered(sh, subject, b.last) && !sh.isInherited(subject, b.last) {
		r.live.mergeBusy(sh, subject, b, &loader.clock, true)
	}
}
