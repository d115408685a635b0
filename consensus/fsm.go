package consensus

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/sys/fault"
)

// fsmAdapter passes committed entries and images (snapshots from other servers) to the state
// machine. Its methods run on raft's state machine goroutine, unless noted otherwise.
type fsmAdapter struct {
	machine Machine
	mu      sync.Mutex // ApplyBatch and Install never overlap

	applied atomic.Uint64 // index of the last applied entry
	synced  atomic.Uint64 // the state is known to be durable up to this index
	// superseded is set when an image has replaced the state. Raft may then delete the whole log,
	// because each entry is either covered by the image or conflicts with it.
	superseded atomic.Bool
	stopped    atomic.Bool // see stopApplying

	counts imageCounts

	onCommitted func(index, term uint64) // called before committed entries are applied; may be nil

	firstErr       atomic.Pointer[error]
	failedSignal   chan struct{} // closed on the first failure
	failureReports chan error    // receives only the first failure
}

var _ raft.BatchingFSM = (*fsmAdapter)(nil)

func newFSMAdapter(machine Machine, at Position) *fsmAdapter {
	d := &fsmAdapter{machine: machine, failedSignal: make(chan struct{}), failureReports: make(chan error, 1)}
	d.applied.Store(at.Index)
	return d
}

// applyFailure is the result for an entry that the machine could not apply.
type applyFailure struct{ err error }

// ApplyBatch always returns one result for each entry.
func (d *fsmAdapter) ApplyBatch(logs []*raft.Log) []any {
	entries := make([]Entry, len(logs))
	for i, l := range logs {
		entries[i] = entryOf(l)
	}
	if last := logs[len(logs)-1]; d.onCommitted != nil {
		d.onCommitted(last.Index, last.Term)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	results, err := d.apply(entries)
	if err == nil {
		return results
	}
	results = make([]any, len(logs))
	for i := range results {
		results[i] = applyFailure{err}
	}
	return results
}

// entryOf converts a raft command or configuration entry to an Entry.
func entryOf(l *raft.Log) Entry {
	e := Entry{Index: l.Index, Term: l.Term, Kind: Command, Data: l.Data}
	if l.Type == raft.LogConfiguration {
		e.Kind = Configuration
	}
	return e
}

// Apply implements raft.FSM. In practice, raft calls ApplyBatch instead.
func (d *fsmAdapter) Apply(l *raft.Log) any { return d.ApplyBatch([]*raft.Log{l})[0] }

// errNotApplied must not wrap ErrStopped, which would tell a proposer that nothing was proposed.
var errNotApplied = errors.New("the server stopped before it applied the entry")

// stopApplying rejects all further entries. It may run on any goroutine, and must precede raft's
// Shutdown. During Shutdown, raft drops or delivers each batch at random, so a later batch or a
// snapshot could advance the state past entries that it never received. Rejected entries stay in the
// log and are applied after the next start.
func (d *fsmAdapter) stopApplying() { d.stopped.Store(true) }

// rejection returns the reason why entries are no longer applied, or nil.
func (d *fsmAdapter) rejection() error {
	if err := d.firstErr.Load(); err != nil {
		return *err
	}
	if d.stopped.Load() {
		return errNotApplied
	}
	return nil
}

// apply passes entries to the machine. After a failure or a stop, it rejects all later entries,
// because they may depend on an entry that was not applied.
func (d *fsmAdapter) apply(entries []Entry) ([]any, error) {
	if err := d.rejection(); err != nil {
		return nil, err
	}
	last := entries[len(entries)-1].Index
	results, err := d.machine.ApplyBatch(entries)
	if err == nil && len(results) != len(entries) {
		err = fmt.Errorf("the state machine returned %d results for %d entries", len(results), len(entries))
	}
	if err != nil {
		return nil, d.fail(fmt.Errorf("apply entries %d to %d: %w", entries[0].Index, last, err))
	}
	d.applied.Store(last)
	d.counts.recordProgress()
	return results, nil
}

// fail records the first failure and reports it through Replica.Failed.
func (d *fsmAdapter) fail(err error) error {
	if d.firstErr.CompareAndSwap(nil, &err) {
		d.failureReports <- err
		close(d.failedSignal)
	}
	return err
}

// Snapshot is called when raft wants to compact its log. Nothing is copied; see syncUpTo.
func (d *fsmAdapter) Snapshot() (raft.FSMSnapshot, error) {
	if err := d.firstErr.Load(); err != nil {
		return nil, *err
	}
	return localSnapshot{d}, nil
}

// syncUpTo makes the state durable at least up to index. Raft does not deliver its barrier entries,
// so the machine may be behind index. In that case, syncUpTo first advances the machine, so that
// compaction leaves no gap between the state and the log. It runs on raft's snapshot goroutine.
func (d *fsmAdapter) syncUpTo(index, term uint64) error {
	if err := d.advanceMachineTo(index, term); err != nil {
		return err
	}
	// If we crash here, the state may revert to its last Sync. The later entries are still in the
	// log.
	fault.Point("consensus: before sync")
	if err := d.machine.Sync(); err != nil {
		// Do not retry: a later sync could succeed even though this data was lost.
		return d.fail(fmt.Errorf("%w: sync the state at %d: %w; check the disk, then restart the node", ErrDisk, index, err))
	}
	// If we crash here, raft has not compacted its log yet.
	fault.Point("consensus: after sync")
	d.raiseSynced(index)
	return nil
}

// raiseSynced advances d.synced to index. It never lowers d.synced, because a newer image may have
// been installed in the meantime.
func (d *fsmAdapter) raiseSynced(index uint64) {
	for {
		old := d.synced.Load()
		if index <= old || d.synced.CompareAndSwap(old, index) {
			return
		}
	}
}

func (d *fsmAdapter) advanceMachineTo(index, term uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.applied.Load() >= index {
		return nil
	}
	_, err := d.apply([]Entry{{Index: index, Term: term, Kind: Barrier}})
	return err
}

// errOlderImage is returned for an image that would move the state backward. A restart would not
// help: either a newer image will follow, or the sender's history has diverged from ours.
var errOlderImage = errors.New("the image is older than the state")

// Restore replaces the state with an image that has been received but not yet installed.
func (d *fsmAdapter) Restore(rc io.ReadCloser) error {
	for {
		wrapper, ok := rc.(raft.ReadCloserWrapper)
		if !ok {
			break
		}
		rc = wrapper.WrappedReadCloser()
	}
	staged, ok := rc.(*stagedImage)
	if !ok {
		return errors.New("restore: only images received from another server can be installed")
	}
	err := d.install(staged)
	if stuckErr := d.counts.recordInstall(err); stuckErr != nil {
		return errors.Join(err, d.fail(stuckErr))
	}
	return err
}

func (d *fsmAdapter) install(staged *stagedImage) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.firstErr.Load(); err != nil {
		return *err
	}
	want := staged.at
	if at := d.applied.Load(); want.Index < at {
		return fmt.Errorf("restore image at %d: %w, which is already at entry %d", want.Index, errOlderImage, at)
	}
	if err := staged.staging.Install(want); err != nil {
		return fmt.Errorf("restore image at %d: %w", want.Index, err)
	}
	// If we crash here, the log may end before the image or conflict with it. Such a log is deleted
	// at the next startup.
	fault.Point("consensus: image installed")
	if at := d.machine.Position(); at.Index != want.Index || at.Term != want.Term {
		return d.fail(fmt.Errorf("restore image at %d: after installation, the state machine is at entry %d", want.Index, at.Index))
	}
	d.applied.Store(want.Index)
	d.raiseSynced(want.Index)
	d.superseded.Store(true)
	return nil
}

// localSnapshot is raft's view of a snapshot of this server.
type localSnapshot struct{ fsm *fsmAdapter }

// Persist writes nothing, because the machine itself takes the place of the snapshot.
func (s localSnapshot) Persist(sink raft.SnapshotSink) error {
	in, ok := sink.(*snapshotSink)
	if !ok {
		return fmt.Errorf("snapshot: unexpected sink type %T", sink)
	}
	in.local = true
	return s.fsm.syncUpTo(in.at.Index, in.at.Term)
}

func (localSnapshot) Release() {}
