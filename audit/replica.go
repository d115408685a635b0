package audit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Options say how to audit a ledger.
type Options struct {
	// Network is the network's id. A ledger of another network is refused. If it is zero, any
	// network is accepted, and the audit only proves that the ledger is consistent in itself.
	Network risk.Hash
	// Bodies also fetches and applies the bodies of items, as far as they are kept. The replica can
	// then answer checks. The profile must have the right to read bodies.
	Bodies bool
	// Dir is the directory for a temporary replica. If it is empty, the system's directory for
	// temporary files is used.
	Dir string
	// Keep is a directory in which the replica stays after Close. The next replica with the same
	// directory continues from there, and reads only new leaves. Changes by others are noticed,
	// unless they also make a new seal. So protect the directory like the profile. It has the
	// state, without the ledger and the bodies. If Keep is empty, nothing is kept.
	Keep string
	// Ledger also stores the leaves and the whole tree in Keep.
	Ledger bool
	// Anew deletes the replica in Keep, and begins again from the founding.
	Anew bool
	// Progress, if set, is called from time to time with the number of applied leaves, and the
	// number of all leaves.
	Progress func(done, of uint64)
	// Checked, if set, is called with the number of nodes whose records were read, and the number
	// of all nodes.
	Checked func(done, of int)
	// Visit, if set, is called with each leaf after it was applied.
	Visit func(index uint64, leaf []byte)
}

// Replica is a ledger with its state, made only from the leaves.
type Replica struct {
	options            Options
	log                *Log
	dir                string
	store              *store.Store
	one                sync.Mutex
	startSize          uint64            // leaves that an earlier audit has applied
	verifiedCheckpoint ledger.Checkpoint // the last checkpoint that leaves were verified against
	signed             *SignedCheckpoint // the same checkpoint, if a node has signed it
	lock               *os.File          // nil if the replica is not kept
	// Missing is the number of bodies that no node keeps any more.
	Missing uint64
}

// BadLeaf names a wrong leaf, and the reason.
type BadLeaf struct {
	Leaf   uint64
	Reason string
}

func (e *BadLeaf) Error() string { return fmt.Sprintf("leaf %d: %s", e.Leaf, e.Reason) }

// BadTile names a wrong tile, and the reason.
type BadTile struct {
	Tile   ledger.Tile
	Reason string
}

func (e *BadTile) Error() string { return e.Tile.Path() + ": " + e.Reason }

// NewReplica opens the replica in [Options.Retention]. Without Keep, it makes an empty replica, which
// Close removes.
func NewReplica(log *Log, o Options) (*Replica, error) {
	if o.Progress == nil {
		o.Progress = func(uint64, uint64) {}
	}
	if o.Keep != "" {
		return openKept(log, o)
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

// Close removes the replica, unless it is kept.
func (r *Replica) Close() error {
	if r.options.Keep != "" {
		return r.closeKept()
	}
	return errors.Join(r.store.Close(), os.RemoveAll(r.dir))
}

// Head returns the size and the root of the applied ledger.
func (r *Replica) Head() risk.Head { return r.store.Head() }

// Extend applies the leaves of a checkpoint's ledger up to the size until. Each leaf is verified
// against the checkpoint's root before it is applied, because it cannot be removed afterwards.
func (r *Replica) Extend(ctx context.Context, c ledger.Checkpoint, until uint64) error {
	from := r.Head().Size
	r.verifiedCheckpoint = c
	err := r.log.Leaves(ctx, from, until, func(first uint64, leaves [][]byte) error {
		if err := r.log.verifyLeaves(ctx, c, first, leaves); err != nil {
			return err
		}
		if err := r.apply(ctx, first, leaves); err != nil {
			return err
		}
		r.options.Progress(first+uint64(len(leaves)), until)
		return nil
	})
	if wrong, ok := errors.AsType[*store.ReplayError](err); ok {
		err = &BadLeaf{wrong.Leaf, wrong.Reason}
	}
	if err != nil {
		return err
	}
	if err := r.founded(); err != nil {
		return err
	}
	return r.lead(ctx, c)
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

// founded verifies that the first leaf founds the expected network.
func (r *Replica) founded() error {
	net, err := r.store.Network()
	if err != nil {
		return err
	}
	if net == nil {
		return &BadLeaf{0, "does not found a network"}
	}
	if want := r.options.Network; !want.IsZero() && net.ID != want {
		return &BadLeaf{0, fmt.Sprintf("founds network %s and not %s", net.ID, want)}
	}
	if net.Origin != r.log.origin {
		return &BadLeaf{0, fmt.Sprintf("founds the ledger %q and not %q", net.Origin, r.log.origin)}
	}
	return nil
}

// lead verifies that the applied leaves lead to the root of a checkpoint.
func (r *Replica) lead(ctx context.Context, c ledger.Checkpoint) error {
	head := r.Head()
	root := c.Root
	if head.Size < c.Size {
		var err error
		if root, err = ledger.RootAt(head.Size, r.log.Hashes(ctx, c)); err != nil {
			return fmt.Errorf("the tree of the checkpoint at %d leaves: %w", head.Size, err)
		}
	}
	if root == ledger.Hash(head.Root) {
		return nil
	}
	return fmt.Errorf("the %d leaves have root %x, the checkpoint's is %x", head.Size, head.Root, root)
}

// tileOf returns the tile with the hash of a leaf, in a tree of the given size.
func tileOf(leaf, size uint64) ledger.Tile {
	n := leaf / ledger.TileWidth
	return ledger.Tile{Index: n, Width: int(min(ledger.TileWidth, size-n*ledger.TileWidth))}
}
