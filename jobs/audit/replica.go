package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// Options configures an audit.
type Options struct {
	// Network is the network's id. Another network's ledger is rejected. If Network is zero, any
	// network is accepted, and the audit proves only that the ledger is internally consistent.
	Network risk.Hash
	// Bodies makes the replica fetch the contents (bodies) of items, unless they have been erased.
	// The replica can then answer payment checks. The profile needs permission to read bodies.
	Bodies bool
	// Dir is the directory for a temporary replica. It defaults to the system's temporary
	// directory.
	Dir string
	// Keep is a directory in which the replica's state is saved, so that the next audit reads only
	// new ledger entries (leaves). Bodies are never saved. If Keep is "", nothing is saved.
	//
	// A stored hash detects changes to the state, but an attacker could recompute it. Protect the
	// directory as carefully as the client profile.
	Keep string
	// Ledger makes the replica also save the leaves and the whole Merkle tree in Keep.
	Ledger bool
	// Anew deletes the replica in Keep, and starts over from the first leaf.
	Anew bool
	// Progress, if set, is called periodically with the number of leaves applied and the total.
	Progress func(done, total uint64)
	// Checked, if set, is called with the number of nodes whose records were read and the total.
	Checked func(done, total int)
	// Visit, if set, is called with each leaf after it was applied.
	Visit func(index uint64, leaf []byte)
}

// Replica is a local copy of the network's state, rebuilt from the ledger's leaves.
type Replica struct {
	options            Options
	log                *Log
	dir                string
	store              *store.Store
	storeMu            sync.Mutex
	startSize          uint64            // number of leaves applied by earlier audits
	verifiedCheckpoint ledger.Checkpoint // the last checkpoint that leaves were verified against
	signed             *SignedCheckpoint // the same checkpoint, if a node has signed it
	lock               *os.File          // nil if the replica is not kept
	// Missing is the number of bodies that no node stores anymore.
	Missing uint64
}

// BadLeaf is the error for a leaf that failed verification.
type BadLeaf struct {
	Leaf   uint64
	Reason string

	chinese string // the translation of Reason
}

func newBadLeaf(leaf uint64, reason i18n.Text) *BadLeaf {
	return &BadLeaf{Leaf: leaf, Reason: reason.String(), chinese: reason.Chinese()}
}

func (e *BadLeaf) Error() string { return fmt.Sprintf("leaf %d: %s", e.Leaf, e.Reason) }

// Chinese is like Error, but in Chinese.
func (e *BadLeaf) Chinese() string {
	return i18n.Textf("leaf %d: %s", e.Leaf, cmp.Or(e.chinese, e.Reason)).Chinese()
}

// BadTile is the error for a tile (a block of Merkle tree hashes) that failed verification.
type BadTile struct {
	Tile   ledger.Tile
	Reason string

	chinese string // the translation of Reason
}

func newBadTile(tile ledger.Tile, reason i18n.Text) *BadTile {
	return &BadTile{Tile: tile, Reason: reason.String(), chinese: reason.Chinese()}
}

func (e *BadTile) Error() string { return e.Tile.Path() + ": " + e.Reason }

// Chinese is like Error, but in Chinese.
func (e *BadTile) Chinese() string {
	return i18n.Textf("tile %s: %s", e.Tile.Path(), cmp.Or(e.chinese, e.Reason)).Chinese()
}

// NewReplica opens the replica in the directory [Options.Keep]. If Keep is not set, it creates an
// empty, temporary replica.
func NewReplica(log *Log, o Options) (*Replica, error) {
	if o.Progress == nil {
		o.Progress = func(uint64, uint64) {}
	}
	if o.Keep != "" {
		return openSavedReplica(log, o)
	}
	dir, err := os.MkdirTemp(o.Dir, "risknet-audit-")
	if err != nil {
		return nil, err
	}
	r := &Replica{options: o, log: log, dir: dir}
	r.store, err = store.Open(filepath.Join(dir, "state"), store.Options{Network: o.Network, Logger: discardLogger})
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return r, nil
}

// Close closes the replica, and deletes it if it is temporary.
func (r *Replica) Close() error {
	if r.options.Keep != "" {
		return r.closeSavedReplica()
	}
	return errors.Join(r.store.Close(), os.RemoveAll(r.dir))
}

// Head returns the size and the root of the applied ledger.
func (r *Replica) Head() risk.Head { return r.store.Head() }

// Extend applies leaves until the replica has the given size. Each leaf is first verified against
// the checkpoint's root, because applying a leaf cannot be undone.
func (r *Replica) Extend(ctx context.Context, c ledger.Checkpoint, size uint64) error {
	from := r.Head().Size
	r.verifiedCheckpoint = c
	err := r.log.Leaves(ctx, from, size, func(first uint64, leaves [][]byte) error {
		if err := r.log.verifyLeaves(ctx, c, first, leaves); err != nil {
			return err
		}
		if err := r.apply(ctx, first, leaves); err != nil {
			return err
		}
		r.options.Progress(first+uint64(len(leaves)), size)
		return nil
	})
	if replayErr, ok := errors.AsType[*store.ReplayError](err); ok {
		err = newBadLeaf(replayErr.Leaf, i18n.Pair(replayErr.Reason, replayErr.ReasonInChinese))
	}
	if err != nil {
		return err
	}
	if err := r.verifyFounding(); err != nil {
		return err
	}
	return r.verifyRoot(ctx, c)
}

func (r *Replica) apply(ctx context.Context, first uint64, leaves [][]byte) error {
	batch := make([]store.Replayed, len(leaves))
	for i, leaf := range leaves {
		batch[i].Leaf = leaf
	}
	if r.options.Bodies {
		if err := r.addBodies(ctx, first, batch); err != nil {
			return err
		}
	}
	if err := r.store.Replay(batch); err != nil {
		return err
	}
	if r.options.Visit != nil {
		for i, leaf := range leaves {
			r.options.Visit(first+uint64(i), leaf)
		}
	}
	return nil
}

// verifyFounding verifies that the first leaf creates the expected network.
func (r *Replica) verifyFounding() error {
	net, err := r.store.Network()
	if err != nil {
		return err
	}
	if net == nil {
		return newBadLeaf(0, i18n.Textf("the ledger's first command does not create a network"))
	}
	if want := r.options.Network; !want.IsZero() && net.ID != want {
		return newBadLeaf(0, i18n.Textf("the ledger belongs to network %s, not %s", net.ID, want))
	}
	if net.Origin != r.log.origin {
		return newBadLeaf(0, i18n.Textf("the ledger is named %q, not %q", net.Origin, r.log.origin))
	}
	return nil
}

// verifyRoot verifies that the replica's root matches the checkpoint's tree at the same size.
func (r *Replica) verifyRoot(ctx context.Context, c ledger.Checkpoint) error {
	head := r.Head()
	root := c.Root
	if head.Size < c.Size {
		var err error
		if root, err = ledger.RootAt(head.Size, r.log.Hashes(ctx, c)); err != nil {
			return fmt.Errorf("failed to compute the root of the checkpoint's first %d leaves: %w", head.Size, err)
		}
	}
	if root == ledger.Hash(head.Root) {
		return nil
	}
	return problem.Errorf("the %d leaves have root %x, but the checkpoint requires %x", head.Size, head.Root, root)
}

// tileOf returns the tile that contains a leaf's hash, in a tree of the given size.
func tileOf(leaf, size uint64) ledger.Tile {
	n := leaf / ledger.TileWidth
	return ledger.Tile{Index: n, Width: int(min(ledger.TileWidth, size-n*ledger.TileWidth))}
}
