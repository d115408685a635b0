package serving

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/risknet/risknet/node/base/wire"
)

// endlessStream is a stream whose client never stops sending and never reads an answer.
type endlessStream struct {
	ctx   context.Context
	bytes int
}

func (e endlessStream) Context() context.Context { return e.ctx }

func (e endlessStream) RecvMsg(m any) error {
	m.(*wire.RawRequest).Data = make([]byte, e.bytes)
	return e.ctx.Err()
}

// The memory for queued messages is bounded, however many streams there are. Still, each stream can
// queue one message, so that none starves.
func TestMemoryOfWaitingMessagesIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const streamCount, messageBytes = 200, 100_000
		ctx, cancel := context.WithCancel(t.Context())
		shedder, queues := &loadShedder{clock: func() int64 { return 0 }}, []*streamQueue(nil)
		for range streamCount {
			queues = append(queues, newStreamQueue(endlessStream{ctx, messageBytes}, shedder))
		}
		synctest.Wait()
		if queuedBytes := shedder.queuedBytes.Load(); queuedBytes < maxTotalQueueBytes/2 || queuedBytes > maxTotalQueueBytes+streamCount*2*messageBytes {
			t.Errorf("got %d queued bytes, want about maxTotalQueueBytes", queuedBytes)
		}
		for i, q := range queues {
			if m, err := q.next(); err != nil || len(m.Data) != messageBytes {
				t.Fatalf("stream %d: %v", i, err)
			}
		}
		cancel()
		for _, q := range queues {
			close(q.handlerDone)
		}
		synctest.Wait()
		if queuedBytes := shedder.queuedBytes.Load(); queuedBytes != 0 {
			t.Errorf("got %d queued bytes after all streams ended, want 0", queuedBytes)
		}
	})
}
