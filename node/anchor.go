package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/store/ledger"
)

// anchor records this node's latest position outside the data directory. If the data is behind the
// anchor, either it was replaced with an older copy or the disk has lost writes.
//
// The anchor cannot detect a rollback of the whole machine, which also rolls back the anchor. Peers
// can detect that (see verifyFreshness), but only if one of the leaders since the rollback point is
// reachable.
type anchor struct {
	dir string

	mu   sync.Mutex
	last ledger.Anchor
}

const headFile = "head"

// emptyAnchor returns an anchor without a position.
func emptyAnchor(dir string, self incarnation) *anchor {
	a := &anchor{dir: dir}
	a.reset(self)
	return a
}

func openAnchor(dir string, self incarnation) (*anchor, error) {
	a := emptyAnchor(dir, self)
	text, err := os.ReadFile(filepath.Join(dir, headFile))
	if errors.Is(err, os.ErrNotExist) {
		return a, nil
	}
	if err != nil {
		return nil, err
	}
	if a.last, err = ledger.ParseAnchor(text); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, headFile), err)
	}
	if a.last.Network != self.Network || a.last.Node != self.Node {
		return nil, fmt.Errorf("%s belongs to another node", filepath.Join(dir, headFile))
	}
	return a, nil
}

// readAnchoredPosition returns the last position of a stopped node, or zero if the anchor is unreadable.
func readAnchoredPosition(cfg *config.Config) ledger.Anchor {
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return ledger.Anchor{}
	}
	a, err := openAnchor(cfg.Anchor, self)
	if err != nil {
		return ledger.Anchor{}
	}
	return a.load()
}

// isEmpty reports whether the node has had no data in this incarnation. A new incarnation begins
// when the node has lost or discarded its data.
func (a *anchor) isEmpty() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last.Size == 0 && a.last.LogIndex == 0 && a.last.Term == 0
}

func (a *anchor) load() ledger.Anchor {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last
}

// advance moves the anchor forward and saves it. It never lowers a value.
func (a *anchor) advance(size uint64, root ledger.Hash, index, term uint64) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := a.last
	if size > next.Size {
		next.Size, next.Root = size, root
	}
	next.LogIndex, next.Term = max(next.LogIndex, index), max(next.Term, term)
	if next == a.last {
		return nil
	}
	text, err := next.MarshalBinary()
	if err != nil {
		return err
	}
	fault.Point("node: before the anchor")
	if err := replaceOrOverwrite(filepath.Join(a.dir, headFile), text); err != nil {
		return fmt.Errorf("anchor: %w", err)
	}
	fault.Point("node: after the anchor")
	a.last = next
	return nil
}

// reset clears the in-memory anchor for a new incarnation. The file is removed separately, by
// newIncarnation.
func (a *anchor) reset(self incarnation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last = ledger.Anchor{Network: self.Network, Node: self.Node, Root: ledger.EmptyRoot()}
}

// removeSavedPosition removes the anchor's head file.
func removeSavedPosition(dir string) error {
	if err := os.Remove(filepath.Join(dir, headFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return durable.SyncDir(dir)
}

// persistTerm saves a term in the anchor. Raft calls it before storing a higher term or a vote.
// Without it, a node restored from old data could vote twice in the same term.
func (r *recovery) persistTerm(term uint64) error { return r.anchor.advance(0, ledger.Hash{}, 0, term) }

// anchorInterval is how often a changed ledger head is saved. Entries added since the last save are
// not protected: if the data is rolled back to that save while the leader is unreachable, the loss
// goes undetected.
const anchorInterval = 250 * time.Millisecond

// runAnchor periodically saves the store's position in the anchor. It records only applied entries,
// because they are committed and no leader can replace them.
func (r *recovery) runAnchor(ctx context.Context) error {
	initial := r.anchor.load()
	verified := initial.Size == 0
	for {
		if !verified && r.store.Head().Size >= initial.Size {
			if err := r.compareHistory(initial); err != nil {
				return err
			}
			verified = true
		}
		err := r.saveAnchor()
		if r.disk.anchor.hasFailed.Store(isDiskFull(err)); err != nil && !isDiskFull(err) {
			return fmt.Errorf("this node stops: %w", err)
		}
		if !env.Pause(ctx, anchorInterval) {
			return nil
		}
	}
}

func (r *recovery) saveAnchor() error {
	index, head := r.store.Position().Index, r.store.Head()
	return r.anchor.advance(head.Size, ledger.Hash(head.Root), index, 0)
}

// compareHistory verifies that the ledger still has the anchored root at the anchored size. Comparing
// sizes is not enough, because a longer ledger could have a different history.
func (r *recovery) compareHistory(initial ledger.Anchor) error {
	if r.store.LedgerFrom() > 0 {
		return nil // the state was installed from a snapshot, which lacks the earlier hashes
	}
	root, err := ledger.RootAt(initial.Size, r.store.Hashes)
	if err != nil {
		return fmt.Errorf("root at %d: %w", initial.Size, err)
	}
	if root != initial.Root {
		return fmt.Errorf("this node stops: its ledger's root at size %d is now %x, but was previously %x, so one of the two histories is forged; preserve the directories %s and %s, and contact the hub", initial.Size, root, initial.Root, r.cfg.Data, r.cfg.Anchor)
	}
	return nil
}

// The anchor is a set of small files outside the data directory. It records the node's last log
// position, so that the node can detect that its data directory was replaced with an older copy.

// minAnchorBytes is the minimum free space on the anchor's disk.
const minAnchorBytes = 1 << 20

// anchorDisk monitors the free space on the anchor's disk.
type anchorDisk struct {
	dir       string
	minFree   uint64 // in bytes
	free      atomic.Uint64
	hasFailed atomic.Bool // the last write failed because the disk was full
}

func (a *anchorDisk) measure(readFreeBytes func(string) (uint64, error)) error {
	freeBytes, err := readFreeBytes(a.dir)
	if errors.Is(err, os.ErrNotExist) { // the directory is created later, at first start
		freeBytes, err = a.minFree, nil
	}
	if err == nil {
		a.free.Store(freeBytes)
	}
	return err
}

// fullError returns an error if the disk has too little free space for the anchor.
func (a *anchorDisk) fullError() error {
	if freeBytes := a.free.Load(); freeBytes < a.minFree || a.hasFailed.Load() {
		return alarmkind.DiskFull.Errorf("the disk of this node's anchor is full: %d bytes are free on the disk of %s, and %d are needed. Free some space; the node then resumes automatically", freeBytes, a.dir, a.minFree)
	}
	return nil
}

// isDiskFull reports whether err indicates a full disk or an exceeded quota.
func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// replaceOrOverwrite replaces a file atomically. If the disk has no room for a temporary file, it
// overwrites the file in place. A crash during the overwrite damages the anchor, and the node must
// then be rebuilt from its peers.
func replaceOrOverwrite(path string, data []byte) error {
	err := env.WriteFile(path, data)
	if err == nil || !isDiskFull(err) {
		return err
	}
	_ = os.Remove(path + ".new")
	f, overwriteErr := os.OpenFile(path, os.O_WRONLY, 0)
	if overwriteErr != nil {
		return err
	}
	if _, overwriteErr = f.WriteAt(data, 0); overwriteErr == nil {
		overwriteErr = f.Truncate(int64(len(data)))
	}
	if overwriteErr = errors.Join(overwriteErr, f.Sync(), f.Close()); overwriteErr != nil {
		return fmt.Errorf("%w; overwriting the old file failed too: %w", err, overwriteErr)
	}
	return nil
}
