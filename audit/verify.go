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

	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Report has the verified facts about a ledger.
type Report struct {
	Network   risk.Hash
	Origin    string
	Size      uint64
	Root      ledger.Hash
	Entries   uint64    // leaves that were read, applied and matched their digests
	Before    uint64    // leaves that an earlier audit has read; see Options.Retention
	Time      time.Time // the network's clock at that size
	SignedBy  string    // the node that signed the checkpoint
	Signer    string    // the institution of that node
	Cosigners []Cosigner
	Missing   uint64 // bodies that no node keeps any more
}

// Cosigner is a node of another institution that had the same root.
type Cosigner struct {
	Node        string
	Institution string
	Time        time.Time
}

// Verify reads and verifies the whole ledger of a node: the checkpoint's signatures, every leaf
// with its signatures, refusal, outcomes and state digest, every tile, and the root. The error is a
// [*BadLeaf] or [*BadTile] if it is due to one of them. The caller has to close the replica, which
// is nil after an error.
func Verify(ctx context.Context, log *Log, o Options) (*Replica, *Report, error) {
	signed, err := log.Checkpoint(ctx)
	if err != nil {
		return nil, nil, err
	}
	return VerifyAt(ctx, log, signed, signed.Size, o)
}

// VerifyAt is [Verify] for the first leaves of a checkpoint's ledger, up to the given size.
func VerifyAt(ctx context.Context, log *Log, signed *SignedCheckpoint, size uint64, o Options) (*Replica, *Report, error) {
	if size == 0 || size > signed.Size {
		return nil, nil, fmt.Errorf("size: %d is out of range for this checkpoint; give 1 to %d", size, signed.Size)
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
		if err := r.resume(ctx, signed, size); err != nil {
			return nil, err
		}
	}
	if err := r.extend(ctx, signed, size); err != nil {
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
	return report, r.signers(signed, report)
}

// signers verifies the checkpoint's signatures with the keys in the node records.
func (r *Replica) signers(signed *SignedCheckpoint, report *Report) error {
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
	if own == nil {
		return fmt.Errorf("log_key: does not belong to any node in the ledger at %d leaves; ask the hub which node this is", report.Size)
	}
	return nil
}

// NodeReport has the result for the state of one node.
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

// wrongState marks an error in data that a node has sent.
type wrongState struct{ error }

func (e wrongState) Unwrap() error { return e.error }

func isWrong(err error) bool {
	_, state := errors.AsType[wrongState](err)
	_, record := errors.AsType[*BadRecord](err)
	return state || record
}

// States compares the records of every node with the digest in the leaves, and lets each node
// verify itself. Addresses and keys of the nodes come from their records in the ledger. If a node
// has more leaves than the replica, the replica is extended.
func (r *Replica) States(ctx context.Context, config *tls.Config) ([]NodeReport, error) {
	nodes, err := r.store.Nodes()
	if err != nil {
		return nil, err
	}
	reports := make([]NodeReport, len(nodes))
	var wait sync.WaitGroup
	var read atomic.Int64
	for i, n := range nodes {
		verifier, err := ledger.NewVerifier(r.log.origin, n.LogKey.Bytes[:])
		if err != nil {
			return nil, err
		}
		report := &reports[i]
		report.Name, report.Institution = n.Name, n.Institution
		wait.Go(func() {
			log := newLog(n.HTTP, verifier, config)
			defer log.Close()
			if report.Err = r.state(ctx, log, report); report.Err == nil {
				report.Err = log.VerifyItself(ctx)
			}
			report.Wrong = isWrong(report.Err)
			if n := read.Add(1); r.options.Checked != nil {
				r.options.Checked(int(n), len(nodes))
			}
		})
	}
	wait.Wait()
	return reports, ctx.Err()
}

// BadRecord names a wrong record in a node's state.
type BadRecord struct {
	Key    []byte
	Reason string
}

func (e *BadRecord) Error() string { return fmt.Sprintf("record %x: %s", e.Key, e.Reason) }

// state reads the records of one node and compares their digest with that in the leaf. If the two
// differ, it reads the records again to find the wrong one.
func (r *Replica) state(ctx context.Context, log *Log, report *NodeReport) error {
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
	r.one.Lock() // one node at a time uses the replica
	defer r.one.Unlock()
	want, err := r.digestAt(ctx, head)
	if err != nil {
		return err
	}
	if want == sum.Digest() {
		return nil
	}
	wrong := error(wrongState{fmt.Errorf("at %d leaves its %d records give digest %s, leaf %d says %s", head.Size, report.Records, sum.Digest(), head.Size-1, want)})
	if r.isStateOnly() {
		return fmt.Errorf("%w; to find the record, run an audit that does not keep its state on disk", wrong) // this replica has no leaves to find it
	}
	return cmp.Or(r.firstBadRecord(ctx, log), wrong)
}

// digestAt extends the replica up to a node's head, verifies the head, and returns the state digest
// that the ledger has there.
func (r *Replica) digestAt(ctx context.Context, head risk.Head) (risk.Hash, error) {
	if head.Size == 0 {
		return risk.Hash{}, errors.New("has no state yet")
	}
	if err := r.reach(ctx, head.Size); err != nil {
		return risk.Hash{}, err
	}
	root, err := ledger.RootAt(head.Size, r.tree(ctx))
	if err != nil {
		return risk.Hash{}, err
	}
	if root != ledger.Hash(head.Root) {
		return risk.Hash{}, wrongState{fmt.Errorf("at %d leaves it has root %x, the ledger of %s has %x: one of the two has diverged or is forged", head.Size, head.Root, r.log.address, root)}
	}
	leaf, err := r.leafAt(ctx, head.Size-1)
	if err != nil {
		return risk.Hash{}, err
	}
	return leaf.State, nil
}

// tree returns a reader for the hashes of the ledger. If the replica has only the state, they are
// read from the node.
func (r *Replica) tree(ctx context.Context) ledger.HashReader {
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

// reach extends the replica up to the size of another node's ledger. It waits until our own node
// has a checkpoint of that size.
func (r *Replica) reach(ctx context.Context, size uint64) error {
	for r.Head().Size < size {
		signed, err := r.log.Checkpoint(ctx)
		if err != nil {
			return err
		}
		if signed.Size > r.Head().Size {
			if err := r.extend(ctx, signed, signed.Size); err != nil {
				return err
			}
			continue
		}
		if err := wait(ctx, 200*time.Millisecond); err != nil {
			return fmt.Errorf("checkpoint of %d leaves: %w", size, err)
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

// firstBadRecord reads a node's records again, and compares them one by one with a state that is
// made from the same leaves.
func (r *Replica) firstBadRecord(ctx context.Context, log *Log) error {
	var own *walk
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
		own, err = r.walkAt(ctx, head.Size)
		return err
	}, func(key, value []byte) error { return own.compare(key, value) })
	if err != nil {
		return err
	}
	return own.rest()
}

// walk visits the records of a state that is made from the leaves.
type walk struct {
	records chan [2][]byte
	failed  chan error
	stop    context.CancelFunc
	remove  func()
}

func (w *walk) close() {
	w.stop()
	for range w.records { // until the walk has ended
	}
	w.remove()
}

// compare compares the node's next record with ours.
func (w *walk) compare(key, value []byte) error {
	own, more := <-w.records
	switch {
	case !more:
		return errors.Join(<-w.failed, &BadRecord{key, "is not in the state that the leaves give"})
	case bytes.Compare(own[0], key) < 0:
		return &BadRecord{own[0], "is missing"}
	case bytes.Compare(own[0], key) > 0:
		return &BadRecord{key, "is not in the state that the leaves give"}
	case !bytes.Equal(own[1], value):
		return &BadRecord{key, fmt.Sprintf("holds %x, the leaves give %x", value, own[1])}
	}
	return nil
}

// rest returns an error if the node lacks records at the end.
func (w *walk) rest() error {
	own, more := <-w.records
	if !more {
		return <-w.failed
	}
	return &BadRecord{own[0], "is missing"}
}
