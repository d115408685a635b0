package consensus

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/fault"
)

// delivery passes committed entries and images to the machine. Its methods run on raft's state
// machine goroutine, unless their comments say otherwise.
type delivery struct {
	machine Machine
	mu      sync.Mutex // ApplyBatch and Install never overlap

	applied atomic.Uint64 // index of the last entry in the machine
	synced  atomic.Uint64 // everything up to here is known to be on disk
	// superseded is set when an image has replaced the state. Raft may then delete the whole
	// log, because the image contains or contradicts its entries.
	superseded atomic.Bool

	counts imageCounts

	committed func(index, term uint64) // is called before the entries of a commit are applied; may be nil

	broken  atomic.Pointer[error]
	down    chan struct{} // closed with the first failure
	failure chan error    // holds at most one
}

var _ raft.BatchingFSM = (*delivery)(nil)

func newDelivery(machine Machine, at Position) *delivery {
	d := &delivery{machine: machine, down: make(chan struct{}), failure: make(chan error, 1)}
	d.applied.Store(at.Index)
	return d
}

// undelivered is the result for an entry that the machine could not apply.
type undelivered struct{ err error }

// ApplyBatch always returns one result for each entry.
func (d *delivery) ApplyBatch(logs []*raft.Log) []any {
	entries := make([]Entry, len(logs))
	for i, l := range logs {
		entries[i] = entryOf(l)
	}
	if last := logs[len(logs)-1]; d.committed != nil {
		d.committed(last.Index, last.Term)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	results, err := d.apply(entries)
	if err == nil {
		return results
	}
	results = make([]any, len(logs))
	for i := range results {
		results[i] = undelivered{err}
	}
	return results
}

// entryOf converts an entry of one of the two kinds that machines get.
func entryOf(l *raft.Log) Entry {
	e := Entry{Index: l.Index, Term: l.Term, Kind: Command, Data: l.Data}
	if l.Type == raft.LogConfiguration {
		e.Kind = Configuration
	}
	return e
}

// Apply is ApplyBatch for one entry. Raft uses ApplyBatch.
func (d *delivery) Apply(l *raft.Log) any { return d.ApplyBatch([]*raft.Log{l})[0] }

// apply applies entries. After the first error, it applies nothing more, because the later entries
// need the missing one.
func (d *delivery) apply(entries []Entry) ([]any, error) {
	if err := d.broken.Load(); err != nil {
		return nil, *err
	}
	last := entries[len(entries)-1].Index
	results, err := d.machine.ApplyBatch(entries)
	if err == nil && len(results) != len(entries) {
		err = fmt.Errorf("the machine gave %d results for %d entries", len(results), len(entries))
	}
	if err != nil {
		return nil, d.fail(fmt.Errorf("apply entries %d to %d: %w", entries[0].Index, last, err))
	}
	d.applied.Store(last)
	d.counts.continued()
	return results, nil
}

// fail records the first failure and reports it through Replica.Failed.
func (d *delivery) fail(err error) error {
	if d.broken.CompareAndSwap(nil, &err) {
		d.failure <- err
		close(d.down)
	}
	return err
}

// Snapshot is called when raft wants to cut its log. Nothing is copied; see syncUpTo.
func (d *delivery) Snapshot() (raft.FSMSnapshot, error) {
	if err := d.broken.Load(); err != nil {
		return nil, *err
	}
	return localSnapshot{d}, nil
}

// syncUpTo makes the state durable at least up to an index that raft has delivered. If the last
// entry is a barrier of raft, the machine has not got it. It then gets the index, because its
// position must not be before the beginning of the remaining log. This runs on raft's snapshot
// goroutine.
func (d *delivery) syncUpTo(index, term uint64) error {
	if err := d.moveTo(index, term); err != nil {
		return err
	}
	// If we crash here, the state may go back to its last Sync. The log still has the
	// missing entries.
	fault.Point("consensus: before sync")
	if err := d.machine.Sync(); err != nil {
		// The next sync may succeed, although data of this one is lost.
		return d.fail(fmt.Errorf("%w: sync the state at %d: %w; check the disk, then restart the node", ErrDisk, index, err))
	}
	// If we crash here, raft has not cut its log yet.
	fault.Point("consensus: after sync")
	d.raiseSynced(index)
	return nil
}

// raiseSynced never lowers the index, because an image may have arrived meanwhile.
func (d *delivery) raiseSynced(index uint64) {
	for {
		old := d.synced.Load()
		if index <= old || d.synced.CompareAndSwap(old, index) {
			return
		}
	}
}

func (d *delivery) moveTo(index, term uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.applied.Load() >= index {
		return nil
	}
	_, err := d.apply([]Entry{{Index: index, Term: term, Kind: Barrier}})
	return err
}

// errOlderImage means that an image is older than the state. A restart would not help: either the
// next image is newer, or its sender has another history.
var errOlderImage = errors.New("the state never goes back")

// Restore replaces the state by a staged image.
func (d *delivery) Restore(rc io.ReadCloser) error {
	for {
		wrapper, ok := rc.(raft.ReadCloserWrapper)
		if !ok {
			break
		}
		rc = wrapper.WrappedReadCloser()
	}
	staged, ok := rc.(*stagedImage)
	if !ok {
		return errors.New("restore: only an image that another server sent can be installed")
	}
	err := d.install(staged)
	if vain := d.counts.attempted(err); vain != nil {
		return errors.Join(err, d.fail(vain))
	}
	return err
}

func (d *delivery) install(staged *stagedImage) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.broken.Load(); err != nil {
		return *err
	}
	want := staged.at
	if at := d.applied.Load(); want.Index < at {
		return fmt.Errorf("restore image at %d: %w: it is at %d already", want.Index, errOlderImage, at)
	}
	if err := staged.staging.Install(want); err != nil {
		return fmt.Errorf("restore image at %d: %w", want.Index, err)
	}
	// If we crash here, the log ends before the image or contradicts it. The next start
	// deletes it.
	fault.Point("consensus: image installed")
	if at := d.machine.Position(); at.Index != want.Index || at.Term != want.Term {
		return d.fail(fmt.Errorf("restore image at %d: the machine is at %d afterwards", want.Index, at.Index))
	}
	d.applied.Store(want.Index)
	d.raiseSynced(want.Index)
	d.superseded.Store(true)
	return nil
}

// localSnapshot is raft's view of a snapshot of this server.
type localSnapshot struct{ d *delivery }

// Persist writes nothing, because the machine itself takes the place of the snapshot.
func (s localSnapshot) Persist(sink raft.SnapshotSink) error {
	in, ok := sink.(*incoming)
	if !ok {
		return fmt.Errorf("snapshot: the sink is a %T", sink)
	}
	in.local = true
	return s.d.syncUpTo(in.at.Index, in.at.Term)
}

func (localSnapshot) Release() {}
