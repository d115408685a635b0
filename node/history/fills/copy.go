package fills

import (
	"bufio"
	"context"
	"io"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
)

const (
	// maxCopySilence ends a copy that makes no progress.
	maxCopySilence = 30 * time.Second
	partBytes      = 256 << 10
)

// CopyCounter sends a sibling a filled counter, or the table of payments for the id 0.
func (k *Keeper) CopyCounter(req *apiv1.CopyCounterRequest, stream grpc.ServerStreamingServer[apiv1.CopyCounterResponse]) error {
	k.mu.Lock()
	c := k.counters[req.Id]
	k.mu.Unlock()
	if k.velocity == nil || req.Id != 0 && (c == nil || c.Stage() != check.CounterReady) {
		return rpcerror.Errorf(problem.NotFound, "id: this node has not filled that counter")
	}
	w := bufio.NewWriterSize(partWriter{stream}, partBytes)
	if _, err := k.write(w, c); err != nil {
		return err
	}
	return w.Flush()
}

type partWriter struct {
	stream grpc.ServerStreamingServer[apiv1.CopyCounterResponse]
}

func (w partWriter) Write(data []byte) (int, error) {
	for part := range slices.Chunk(data, partBytes) {
		if err := w.stream.Send(&apiv1.CopyCounterResponse{Data: slices.Clone(part)}); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}

type partReader struct {
	stream  grpc.ServerStreamingClient[apiv1.CopyCounterResponse]
	silence *time.Timer
	unread  []byte
}

func (r *partReader) Read(into []byte) (int, error) {
	for len(r.unread) == 0 {
		part, err := r.stream.Recv()
		if err != nil {
			return 0, err
		}
		r.unread = part.Data
		r.silence.Reset(maxCopySilence)
	}
	n := copy(into, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// copyCheckpoint passes a sibling's checkpoint to load.
func (k *Keeper) copyCheckpoint(ctx context.Context, s *sibling, id uint64, load func(io.Reader) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reader := &partReader{silence: time.AfterFunc(maxCopySilence, cancel)}
	defer reader.silence.Stop()
	client, err := k.dial(s)
	if err == nil {
		reader.stream, err = client.CopyCounter(ctx, &apiv1.CopyCounterRequest{Id: id})
	}
	if err != nil {
		return err
	}
	return load(reader)
}

// copyPayments lets the node recognize the payments that a copied counter has, even if the log lacks them.
func (k *Keeper) copyPayments(ctx context.Context, s *sibling) error {
	err := k.copyCheckpoint(ctx, s, 0, k.checker.AddPayments)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.payments.isOutdated = true
	return err
}

// copyFrom returns nil if the copy fails. The counter is then tried again after a pause.
func (k *Keeper) copyFrom(ctx context.Context, s *sibling, c *counter) *start {
	copied := &start{lacksFrom: math.MaxInt64, source: fromSibling, sibling: s}
	err := k.copyCheckpoint(ctx, s, c.ID, func(r io.Reader) (err error) {
		copied.store, err = check.LoadCounter(r, &copied.note)
		return err
	})
	if err == nil {
		return copied
	}
	if ctx.Err() == nil {
		k.env.Log.Warn("failed to copy from another node of this institution", "kind", "counters", "node", s.id, "error", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	c.retryAt = time.Now().Add(retryPause)
	return nil
}
