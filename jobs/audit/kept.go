package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// An audit rebuilds the network's state by applying the ledger's entries (leaves) to a replica. If
// the replica is kept on disk, the next audit reads only new leaves. The directory contains:
//
//	state/      the state after the last leaf, and the hashes needed to extend the Merkle tree
//	seal        the state's fingerprint (a hash) when it was closed; see Store.Fingerprint
//	checkpoint  the newest signed checkpoint that covers the leaves, for `audit prove --since`
//	last        the inclusion proof of the last leaf for that checkpoint
//	contradicts a signed checkpoint that contradicts the saved one; see [ChangedError]
//	signers     the nodes registered in the ledger, for `audit messages`
//	lock        locked while an audit uses the directory
//
// When a saved replica is opened, its state is compared with the fingerprint. The replica is also
// compared with the ledger before new leaves are applied.
const (
	stateDirName      = "state"
	fingerprintFile   = "seal"
	checkpointFile    = "checkpoint"
	lastProofFile     = "last"
	contradictionFile = "contradicts"
)

// SavedStateError means that the files of an earlier audit are unusable. It is not evidence against a
// node. Run a full audit to find out whether a node is at fault.
type SavedStateError struct {
	Dir    string
	Reason string

	chinese string // the translation of Reason
}

func newSavedStateError(dir string, reason i18n.Text) *SavedStateError {
	return &SavedStateError{Dir: dir, Reason: reason.String(), chinese: reason.Chinese()}
}

func (e *SavedStateError) Error() string { return fmt.Sprintf("%s %s", e.Dir, e.Reason) }

// Chinese is like Error, but in Chinese.
func (e *SavedStateError) Chinese() string {
	return i18n.Textf("{saved audit}%s %s", e.Dir, cmp.Or(e.chinese, e.Reason)).Chinese()
}

// isStateOnly reports whether the replica is saved in a directory (Options.Keep) without its
// leaves. Such a replica stores only the state and the hashes needed to extend the Merkle tree.
func (r *Replica) isStateOnly() bool { return r.options.Keep != "" && !r.options.Ledger }

// openSavedReplica opens the replica of an earlier audit in the directory o.Keep, or creates a replica
// there. It refuses to store bodies. A body is the erasable part of a listing. If the network later
// erased a body, a copy in this directory would survive.
func openSavedReplica(log *Log, o Options) (r *Replica, err error) {
	if o.Bodies {
		return nil, problem.Errorf("cannot keep listing contents in a replica on disk, because the network may have to erase those contents later")
	}
	if err := os.MkdirAll(o.Keep, 0o700); err != nil {
		return nil, err
	}
	r = &Replica{options: o, log: log, dir: o.Keep}
	r.lock, err = durable.Lock(o.Keep, 0)
	if errors.Is(err, durable.ErrLocked) {
		return nil, problem.Errorf("%s is in use by another audit; wait for it to finish", o.Keep)
	}
	if err != nil {
		return nil, err
	}
	if err := r.openState(); err != nil {
		return nil, errors.Join(err, r.lock.Close())
	}
	r.startSize = r.Head().Size
	return r, nil
}

func (r *Replica) openState() (err error) {
	stateDir := filepath.Join(r.dir, stateDirName)
	if r.options.Anew { // discard the earlier audit
		if err := errors.Join(os.RemoveAll(stateDir), removeIfExists(filepath.Join(r.dir, fingerprintFile))); err != nil {
			return err
		}
	}
	r.store, err = store.Open(stateDir, store.Options{Network: r.options.Network, Logger: discardLogger, StateOnly: r.isStateOnly()})
	if errors.Is(err, store.ErrDamaged) {
		return newSavedStateError(r.dir, i18n.Textf("is damaged"))
	}
	if err != nil {
		return err
	}
	if err := r.verifyFingerprint(); err != nil {
		return errors.Join(err, r.store.Close())
	}
	return nil
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// verifyFingerprint compares the state with its saved fingerprint. If that is missing or stale, as
// after a crash, verifyFingerprint recomputes the state's digest from all records instead.
func (r *Replica) verifyFingerprint() error {
	if r.Head().Size == 0 {
		return nil
	}
	saved, err := os.ReadFile(filepath.Join(r.dir, fingerprintFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	fingerprint, err := r.store.Fingerprint()
	if err != nil || strings.TrimSpace(string(saved)) == fingerprint.String() {
		return err
	}
	digest, err := r.store.Rescan()
	if err == nil && digest != r.store.Digest() {
		err = newSavedStateError(r.dir, i18n.Textf("has been modified since it was verified"))
	}
	return err
}

// closeSavedReplica closes the state and writes its fingerprint. A crash in between leaves a stale
// fingerprint, which only makes the next audit slower.
func (r *Replica) closeSavedReplica() error {
	fingerprint, err := r.store.Fingerprint()
	if err = errors.Join(err, r.store.Close()); err == nil {
		err = durable.ReplaceFile(filepath.Join(r.dir, fingerprintFile), []byte(fingerprint.String()+"\n"))
	}
	return errors.Join(err, r.lock.Close())
}

// saveCheckpoint writes signed to the directory of a kept replica. It must be called before leaves
// are applied, so that the saved checkpoint always covers all applied leaves.
func (r *Replica) saveCheckpoint(signed *SignedCheckpoint) error {
	if r.options.Keep == "" {
		return nil
	}
	return durable.ReplaceFile(filepath.Join(r.dir, checkpointFile), signed.Note)
}

// verifySavedState verifies that the replica matches a new checkpoint. The ledger must begin with the leaves
// that the replica has applied, and the last of those leaves must contain the digest of the
// replica's state.
func (r *Replica) verifySavedState(ctx context.Context, signed *SignedCheckpoint, size uint64) error {
	head := r.Head()
	if head.Size == 0 {
		return nil
	}
	if size < head.Size {
		return &ShorterError{Size: size, Before: head.Size}
	}
	tree := r.log.Hashes(ctx, signed.Checkpoint)
	root, err := ledger.RootAt(head.Size, tree)
	if err != nil {
		return fmt.Errorf("failed to compute the root of the checkpoint's first %d leaves: %w", head.Size, err)
	}
	if root != ledger.Hash(head.Root) {
		err := &ChangedError{Before: head.Size, dir: r.dir, currentCheckpoint: signed}
		return errors.Join(err, durable.ReplaceFile(filepath.Join(r.dir, contradictionFile), signed.Note))
	}
	last, err := r.log.leafAt(ctx, signed.Checkpoint, head.Size-1)
	if err != nil {
		return err
	}
	if last.State != r.store.Digest() {
		return newSavedStateError(r.dir, i18n.Textf("contains a state that does not match the ledger"))
	}
	return nil
}

// leafAt reads one leaf and verifies it against a checkpoint.
func (l *Log) leafAt(ctx context.Context, c ledger.Checkpoint, index uint64) (leaf *risk.Leaf, err error) {
	err = l.Leaves(ctx, index, index+1, func(first uint64, leaves [][]byte) (err error) {
		if err = l.verifyLeaves(ctx, c, first, leaves); err == nil {
			leaf, _, err = readLeaf(first, leaves[0])
		}
		return err
	})
	return leaf, err
}
