package audit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// walkAt walks the state that the leaves up to a size give. Leaves and bodies are
// our own.
func (r *Replica) walkAt(ctx context.Context, size uint64) (*walk, error) {
	st, remove, err := r.again(size)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	w := &walk{records: make(chan [2][]byte, 256), failed: make(chan error, 1), stop: stop, remove: remove}
	go func() {
		defer close(w.records)
		w.failed <- st.Records(ctx, func(risk.Head) error { return nil }, func(key, value []byte) error {
			select {
			case w.records <- [2][]byte{key, value}:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	return w, nil
}

// again applies the replica's own leaves once more, up to a size.
func (r *Replica) again(size uint64) (st *store.Store, remove func(), err error) {
	if size == r.Head().Size {
		return r.store, func() {}, nil
	}
	dir := filepath.Join(r.dir, fmt.Sprintf("at-%d", size))
	if st, err = store.Open(dir, store.Options{Network: r.options.Network, Logger: quiet}); err != nil {
		return nil, nil, err
	}
	remove = func() { _ = errors.Join(st.Close(), os.RemoveAll(dir)) }
	if err := r.feed(st, size); err != nil {
		remove()
		return nil, nil, err
	}
	return st, remove, nil
}

func (r *Replica) feed(to *store.Store, size uint64) error {
	var batch []store.Replayed
	for index := uint64(0); index < size; index++ {
		leaf, err := r.store.Leaf(index)
		if err != nil {
			return err
		}
		if batch = append(batch, store.Replayed{Leaf: leaf}); len(batch) == 256 || index == size-1 {
			if err := to.Replay(batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return nil
}

// Past answers checks as of the replica's own size. Keys are the token keys; the replica must have
// been made with bodies. If listings have lost their words since, answers may be wrong;
// [Replica.StateAt] recognises them.
func (r *Replica) Past(ctx context.Context, keys []node.TokenKey) (*node.Past, error) {
	clock, err := r.store.Clock()
	if err != nil {
		return nil, err
	}
	return node.NewPast(ctx, r.store, keys, time.UnixMilli(clock.Time))
}

// PastState is a [node.Past] with the keyring that makes tokens for it, and with the listings that have
// lost their words since.
type PastState struct {
	*node.Past
	Keyring *client.Keyring
	replica *Replica
	lost    *lostListings
}

// Close closes the replica.
func (t *PastState) Close() error { return t.replica.Close() }

// StateAt is [Replica.Past] for those who have questions with identifiers. The time is that of the
// checks; zero, or one before the replica's last leaf, is the time of that leaf.
func (r *Replica) StateAt(ctx context.Context, keys []node.TokenKey, at time.Time) (*PastState, error) {
	clock, err := r.store.Clock()
	if err != nil {
		return nil, err
	}
	now := max(clock.Time, at.UnixMilli())
	past, err := node.NewPast(ctx, r.store, keys, time.UnixMilli(now))
	if err != nil {
		return nil, err
	}
	said, err := past.Keyring()
	if err != nil {
		return nil, err
	}
	ring, err := client.NewKeyring(said)
	if err != nil {
		return nil, err
	}
	lost, err := r.findLost(ctx, now)
	return &PastState{past, ring, r, lost}, err
}

// Check answers one question. If the answer of that time is not known any more, Check returns a
// [*UnknownAnswerError] and also a response, which is based on the listings whose words are still kept.
// The receiver is a value because released programs use it so.
func (t PastState) Check(ctx context.Context, req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
	answer, err := t.Past.Check(ctx, req)
	if err != nil {
		return nil, err
	}
	return answer, t.lost.errorFor(req)
}

// CheckQuestion is [PastState.Check] for a question with identifiers.
func (t *PastState) CheckQuestion(ctx context.Context, q *client.Question) (*apiv1.CheckResponse, error) {
	var notKnown error
	answer, err := q.AskOffline(ctx, t.Keyring, func(ctx context.Context, req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
		notKnown = t.lost.errorFor(req)
		return t.Past.Check(ctx, req)
	})
	if err != nil {
		return nil, err
	}
	return answer, notKnown
}
