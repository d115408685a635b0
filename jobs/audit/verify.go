package audit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// Report contains the verified facts about a ledger.
type Report struct {
	Network   risk.Hash
	Origin    string
	Size      uint64
	Root      ledger.Hash
	Entries   uint64    // number of leaves that this audit applied and verified
	Before    uint64    // number of leaves verified by earlier audits; see Options.Keep
	Time      time.Time // the network's time as of the last verified leaf
	SignedBy  string    // the node that signed the checkpoint
	Signer    string    // the institution of that node
	Cosigners []Cosigner
	Missing   uint64 // number of item bodies that no node stores anymore
}

// Cosigner is another institution's node that also signed the checkpoint.
type Cosigner struct {
	Node        string
	Institution string
	Time        time.Time
}

// VerifyAt reads and verifies the first size leaves of a node's ledger: the checkpoint's signatures, every
// leaf with its signatures, refusal, outcomes and state digest, every tile, and the root. An invalid leaf
// or tile is reported as a [*BadLeaf] or [*BadTile]. On success, the caller must close the replica.
func VerifyAt(ctx context.Context, log *Log, signed *SignedCheckpoint, size uint64, o Options) (*Replica, *Report, error) {
	if size == 0 || size > signed.Size {
		return nil, nil, problem.Errorf("size: %d is out of range for this checkpoint; specify a value from 1 to %d", size, signed.Size)
	}
	r, err := NewReplica(log, o)
	if err != nil {
		return nil, nil, err
	}
	report, err := r.verify(ctx, signed, size)
	if err != nil {
		return nil, nil, errors.Join(err, r.Close())
	}
	return r, report, nil
}

func (r *Replica) verify(ctx context.Context, signed *SignedCheckpoint, size uint64) (*Report, error) {
	if r.options.Keep != "" {
		if err := r.verifySavedState(ctx, signed, size); err != nil {
			return nil, err
		}
	}
	if err := r.extendToSigned(ctx, signed, size); err != nil {
		return nil, err
	}
	net, err := r.store.Network()
	if err != nil {
		return nil, err
	}
	clock, err := r.store.Clock()
	if err != nil {
		return nil, err
	}
	head := r.Head()
	report := &Report{Network: net.ID, Origin: net.Origin, Size: head.Size, Root: ledger.Hash(head.Root), Entries: head.Size - r.startSize, Before: r.startSize,
		Time: time.UnixMilli(clock.Time), Missing: r.Missing}
	return report, r.verifySigners(signed, report)
}

// ErrBeforeNodeJoined means that [VerifyAt] stopped before any leaf had registered the node that
// signed the checkpoint.
var ErrBeforeNodeJoined = problem.Errorf("the profile's node had not joined the network at that point; choose a later point, or use the profile of an older node")

// verifySigners verifies the checkpoint's signatures with the keys in the node records.
func (r *Replica) verifySigners(signed *SignedCheckpoint, report *Report) error {
	nodes, err := r.store.Nodes()
	if err != nil {
		return err
	}
	var own *risk.NodeRecord
	for _, n := range nodes {
		plain, err := ledger.NewVerifier(report.Origin, n.LogKey.Bytes[:])
		if err != nil {
			return err
		}
		if _, _, err := ledger.OpenCheckpoint(signed.Note, report.Origin, plain); err == nil {
			own, report.SignedBy, report.Signer = n, n.Name, n.Institution
		}
	}
	for _, n := range nodes {
		if _, at, ok := cosignedBy(signed.Note, report.Origin, n); ok && own != nil && n.Institution != own.Institution {
			report.Cosigners = append(report.Cosigners, Cosigner{n.Name, n.Institution, at})
		}
	}
	if own == nil && report.Size < signed.Size {
		return ErrBeforeNodeJoined
	}
	if own == nil {
		return problem.Errorf("log_key: no node with this key is registered in the ledger's first %d leaves; ask the hub to identify the node", report.Size)
	}
	return nil
}

// NodeReport is the result of verifying one node's state.
type NodeReport struct {
	Name        string
	Institution string // the institution that runs the node
	Size        uint64
	Records     uint64
	Err         error
	// Wrong means that the node stores records that contradict the ledger. If it is false, Err says
	// why the records could not be read.
	Wrong bool
}

// wrongStateError means that a node's data is incorrect, as opposed to unavailable.
type wrongStateError struct{ error }

func (e wrongStateError) Unwrap() error { return e.error }

func isIncorrectState(err error) bool {
	_, isWrongState := errors.AsType[wrongStateError](err)
	_, isBadRecord := errors.AsType[*BadRecord](err)
	return isWrongState || isBadRecord
}

// States compares each node's stored records with the state digest in the ledger, and asks each
// node to verify itself. The nodes' addresses and keys come from the ledger. If a node
// has more leaves than the replica, the replica is extended.
func (r *Replica) States(ctx context.Context, config *tls.Config) ([]NodeReport, error) {
	nodes, err := r.store.Nodes()
	if err != nil {
		return nil, err
	}
	reports := make([]NodeReport, len(nodes))
	var group sync.WaitGroup
	var done atomic.Int64
	for i, n := range nodes {
		verifier, err := ledger.NewVerifier(r.log.origin, n.LogKey.Bytes[:])
		if err != nil {
			return nil, err
		}
		report := &reports[i]
		report.Name, report.Institution = n.Name, n.Institution
		group.Go(func() {
			log := newLog(n.HTTP, verifier, config)
			defer log.Close()
			if report.Err = r.verifyState(ctx, log, report); report.Err == nil {
				report.Err = log.VerifyItself(ctx)
			}
			report.Wrong = isIncorrectState(report.Err)
			if n := done.Add(1); r.options.Checked != nil {
				r.options.Checked(int(n), len(nodes))
			}
		})
	}
	group.Wait()
	return reports, ctx.Err()
}

// BadRecord is the error for an incorrect or missing record in a node's state.
type BadRecord struct {
	Key    []byte
	Reason string

	chinese string // the translation of Reason
}

func newBadRecord(key []byte, reason i18n.Text) *BadRecord {
	return &BadRecord{Key: key, Reason: reason.String(), chinese: reason.Chinese()}
}

func (e *BadRecord) Error() string { return fmt.Sprintf("record %x: %s", e.Key, e.Reason) }

// Chinese is like Error, but in Chinese.
func (e *BadRecord) Chinese() string {
	return i18n.Textf("record %x: %s", e.Key, cmp.Or(e.chinese, e.Reason)).Chinese()
}

// verifyState reads one node's records and compares their digest with the digest in the ledger. If
// the digests differ, it rereads the records to find the first incorrect one.
func (r *Replica) verifyState(ctx context.Context, log *Log, report *NodeReport) error {
	sum := store.NewSum()
	var head risk.Head
	err := log.Records(ctx, func(h risk.Head) error { head = h; return nil }, func(key, value []byte) error {
		sum.Add(key, value)
		report.Records++
		return nil
	})
	if err != nil {
		return err
	}
	report.Size = head.Size
	r.storeMu.Lock() // one node at a time uses the replica
	defer r.storeMu.Unlock()
	want, err := r.digestAt(ctx, head)
	if err != nil {
		return err
	}
	if want == sum.Digest() {
		return nil
	}
	wrong := error(wrongStateError{problem.Errorf("at ledger size %d, the node's %d records have digest %s, but leaf %d specifies %s", head.Size, report.Records, sum.Digest(), head.Size-1, want)})
	if r.isStateOnly() {
		return problem.Errorf("%w; to find the incorrect record, run an audit that does not keep its state on disk", wrong) // the search needs stored leaves
	}
	return cmp.Or(r.firstBadRecord(ctx, log), wrong)
}

// digestAt extends the replica up to a node's head, verifies the head, and returns the state digest
// recorded in the head's last leaf.
func (r *Replica) digestAt(ctx context.Context, head risk.Head) (risk.Hash, error) {
	if head.Size == 0 {
		return risk.Hash{}, problem.Errorf("the node has no state yet")
	}
	if err := r.extendTo(ctx, head.Size); err != nil {
		return risk.Hash{}, err
	}
	root, err := ledger.RootAt(head.Size, r.hashReader(ctx))
	if err != nil {
		return risk.Hash{}, err
	}
	if root != ledger.Hash(head.Root) {
		return risk.Hash{}, wrongStateError{problem.Errorf("at ledger size %d, this node has root %x, but %s has root %x: one of the two ledgers has diverged or is forged", head.Size, head.Root, r.log.address, root)}
	}
	leaf, err := r.leafAt(ctx, head.Size-1)
	if err != nil {
		return risk.Hash{}, err
	}
	return leaf.State, nil
}

// hashReader returns a reader for the hashes of the ledger. If the replica has only the state, they are
// read from the node.
func (r *Replica) hashReader(ctx context.Context) ledger.HashReader {
	if r.isStateOnly() {
		return r.log.Hashes(ctx, r.verifiedCheckpoint)
	}
	return r.store.Hashes
}

func (r *Replica) leafAt(ctx context.Context, index uint64) (*risk.Leaf, error) {
	if r.isStateOnly() {
		return r.log.leafAt(ctx, r.verifiedCheckpoint, index)
	}
	encoded, err := r.store.Leaf(index)
	if err != nil {
		return nil, err
	}
	return risk.DecodeLeaf(encoded)
}

// extendTo extends the replica to at least the given size. If necessary, it waits until our own
// node has a checkpoint that large.
func (r *Replica) extendTo(ctx context.Context, size uint64) error {
	for r.Head().Size < size {
		signed, err := r.log.Checkpoint(ctx)
		if err != nil {
			return err
		}
		if signed.Size > r.Head().Size {
			if err := r.extendToSigned(ctx, signed, signed.Size); err != nil {
				return err
			}
			continue
		}
		if err := wait(ctx, 200*time.Millisecond); err != nil {
			return problem.Errorf("waiting for a checkpoint of %d leaves: %w", size, err)
		}
	}
	return nil
}

func wait(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// firstBadRecord reads a node's records again, and compares them one by one with the state
// rebuilt from the ledger.
func (r *Replica) firstBadRecord(ctx context.Context, log *Log) error {
	var own *recordIterator
	defer func() {
		if own != nil {
			own.close()
		}
	}()
	err := log.Records(ctx, func(head risk.Head) error {
		if _, err := r.digestAt(ctx, head); err != nil {
			return err
		}
		var err error
		own, err = r.iterateRecordsAt(ctx, head.Size)
		return err
	}, func(key, value []byte) error { return own.compare(key, value) })
	if err != nil {
		return err
	}
	return own.checkExhausted()
}

// recordIterator iterates over the records of a state rebuilt from the ledger.
type recordIterator struct {
	records chan [2][]byte // key and value
	failed  chan error
	stop    context.CancelFunc
	remove  func()
}

func (w *recordIterator) close() {
	w.stop()
	for range w.records { // drain until the producer exits
	}
	w.remove()
}

// compare compares the node's next record with ours.
func (w *recordIterator) compare(key, value []byte) error {
	own, more := <-w.records
	switch {
	case !more:
		return errors.Join(<-w.failed, newBadRecord(key, i18n.Textf("the ledger does not produce this record")))
	case bytes.Compare(own[0], key) < 0:
		return newBadRecord(own[0], i18n.Textf("is missing"))
	case bytes.Compare(own[0], key) > 0:
		return newBadRecord(key, i18n.Textf("the ledger does not produce this record"))
	case !bytes.Equal(own[1], value):
		return newBadRecord(key, i18n.Textf("the node stores %x, but the ledger produces %x", value, own[1]))
	}
	return nil
}

// checkExhausted returns an error if we have records beyond the node's last one.
func (w *recordIterator) checkExhausted() error {
	own, more := <-w.records
	if !more {
		return <-w.failed
	}
	return newBadRecord(own[0], i18n.Textf("is missing"))
}
