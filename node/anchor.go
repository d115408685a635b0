package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/risknet/risknet/fault"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/env"
)

// anchor remembers, outside of the data directory, how far this node has come. If the data directory has
// less than that, it is not the one that the node left: it is a backup or a copy, or a broken disk has
// lost writes.
//
// The anchor cannot notice that a whole machine went back in time, with anchor and data. The other nodes
// can (see verifyFreshness), as long as one of them that has led since is in reach.
type anchor struct {
	dir string

	mu   sync.Mutex
	last ledger.Anchor
}

const headFile = "head"

func openAnchor(dir string, self incarnation) (*anchor, error) {
	a := &anchor{dir: dir, last: ledger.Anchor{Network: self.Network, Node: self.Node, Root: ledger.EmptyRoot()}}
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

// isEmpty reports whether this incarnation has never had any data.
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

// raise saves the values that are higher than before. It never lowers a value.
func (a *anchor) raise(size uint64, root ledger.Hash, index, term uint64) error {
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

// reset begins the anchor of a new incarnation. newIncarnation removes the file.
func (a *anchor) reset(self incarnation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last = ledger.Anchor{Network: self.Network, Node: self.Node, Root: ledger.EmptyRoot()}
}

// removeSavedPosition removes the saved head.
func removeSavedPosition(dir string) error {
	if err := os.Remove(filepath.Join(dir, headFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return durable.SyncDir(dir)
}

// persistTerm is called by raft before it stores a higher term or a vote. Otherwise, a node that gets back
// old data could vote a second time in the same term.
func (r *recovery) persistTerm(term uint64) error { return r.anchor.raise(0, ledger.Hash{}, 0, term) }

// anchorInterval is how often the head is saved while it moves. So the anchor may lack the newest
// entries. The node could lose these unnoticed, if it gets back a copy of its directory that is as new as
// the anchor, and the leader cannot be asked.
const anchorInterval = 250 * time.Millisecond

// runAnchor saves how far the state has come. It counts only applied entries, because these were
// committed, and no leader replaces them.
func (r *recovery) runAnchor(ctx context.Context) error {
	began := r.anchor.load()
	compared := began.Size == 0
	for {
		if !compared && r.store.Head().Size >= began.Size {
			if err := r.compareHistory(began); err != nil {
				return err
			}
			compared = true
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
	return r.anchor.raise(head.Size, ledger.Hash(head.Root), index, 0)
}

// compareHistory verifies that the ledger still has the anchored root at the anchored size. A longer
// ledger may have another history.
func (r *recovery) compareHistory(began ledger.Anchor) error {
	if r.store.LedgerFrom() > 0 {
		return nil // the state came as a snapshot, without earlier hashes
	}
	root, err := ledger.RootAt(began.Size, r.store.Hashes)
	if err != nil {
		return fmt.Errorf("root at %d: %w", began.Size, err)
	}
	if root != began.Root {
		return fmt.Errorf("this node stops: at %d leaves its ledger has root %x, but earlier it had root %x, so one of the two histories is forged; keep both directories, %s and %s, and ask the hub", began.Size, root, began.Root, r.cfg.Data, r.cfg.Anchor)
	}
	return nil
}
