package fills

import (
	"bufio"
	"context"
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

// CopyCounter sends a sibling a filled counter.
func (k *Keeper) CopyCounter(req *apiv1.CopyCounterRequest, stream grpc.ServerStreamingServer[apiv1.CopyCounterResponse]) error {
	k.mu.Lock()
	c := k.counters[req.Id]
	k.mu.Unlock()
	if c == nil || c.Stage() != check.CounterReady {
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

// copyFrom returns nil if the copy fails. The counter is then tried again after a pause.
func (k *Keeper) copyFrom(ctx context.Context, s *sibling, c *counter) *start {
	copied := &start{lacksFrom: math.MaxInt64, source: fromSibling}
	copyCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	reader := &partReader{silence: time.AfterFunc(maxCopySilence, cancel)}
	defer reader.silence.Stop()
	client, err := k.dial(s)
	if err == nil {
		reader.stream, err = client.CopyCounter(copyCtx, &apiv1.CopyCounterRequest{Id: c.ID})
	}
	if err == nil {
		copied.store, err = check.LoadCounter(reader, &copied.note)
	}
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
