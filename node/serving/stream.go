package serving

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/node/base/wire"
)

// streamQueue reads a stream's messages as soon as they arrive and timestamps them, so that the
// node can refuse a message that has waited too long.
type streamQueue struct {
	*loadShedder
	messages    chan *queuedMessage
	freed       chan struct{} // signalled when the queue has space again
	handlerDone chan struct{} // closed when the handler returns
	streamBytes atomic.Int64  // total size of the waiting messages
	waiting     atomic.Int64  // queued messages, including one being added
	err         error         // why the stream ended; valid once messages is closed
}

type queuedMessage struct {
	wire.RawRequest
	arrivedAt int64
}

const (
	// Once a stream's queue reaches either limit, the node stops reading, and HTTP/2 flow control
	// blocks the caller.
	maxQueueMessages = 256
	maxQueueBytes    = 1 << 20
	// maxTotalQueueBytes limits all queues together. Each stream can always queue one message, even
	// beyond this limit.
	maxTotalQueueBytes = 64 << 20
)

var messagePool = sync.Pool{New: func() any { return &queuedMessage{} }}

func (m *queuedMessage) release() {
	m.Free()
	messagePool.Put(m)
}

// receiver is the part of a stream that a streamQueue needs.
type receiver interface {
	Context() context.Context
	RecvMsg(m any) error
}

// newStreamQueue starts the goroutine that reads the stream. After handlerDone is closed, that
// goroutine frees the remaining messages and exits.
func newStreamQueue(stream receiver, shedder *loadShedder) *streamQueue {
	q := &streamQueue{loadShedder: shedder, messages: make(chan *queuedMessage, maxQueueMessages), freed: make(chan struct{}, 1), handlerDone: make(chan struct{})}
	go func() {
		q.read(stream)
		close(q.messages)
		<-q.handlerDone
		for m := range q.messages {
			q.releaseBytes(m)
			m.release()
		}
	}()
	return q
}

func (q *streamQueue) read(stream receiver) {
	done := stream.Context().Done()
	for {
		m := messagePool.Get().(*queuedMessage)
		if q.err = stream.RecvMsg(&m.RawRequest); q.err != nil {
			m.release()
			return
		}
		m.arrivedAt = q.clock()
		q.waiting.Add(1)
		for !q.reserveBytes(m) {
			select {
			case <-q.freed:
			case <-done:
				q.err = stream.Context().Err()
				m.release()
				return
			}
		}
		if len(q.messages) < cap(q.messages) { // cannot block, and is cheaper than a select
			q.messages <- m
			continue
		}
		select {
		case q.messages <- m:
		case <-done:
			q.err = stream.Context().Err()
			q.releaseBytes(m)
			m.release()
			return
		}
	}
}

// reserveBytes reserves queue space for m. It returns false if a limit would be exceeded. It always
// succeeds if no other message of the stream is queued.
func (q *streamQueue) reserveBytes(m *queuedMessage) bool {
	size := int64(cap(m.Data))
	streamBytes, allBytes := q.streamBytes.Add(size), q.queuedBytes.Add(size)
	if q.waiting.Load() > 1 && (streamBytes > maxQueueBytes || allBytes > maxTotalQueueBytes) {
		q.releaseBytes(m)
		return false
	}
	return true
}

func (q *streamQueue) releaseBytes(m *queuedMessage) {
	q.streamBytes.Add(-int64(cap(m.Data)))
	q.queuedBytes.Add(-int64(cap(m.Data)))
}

// next waits for the next message, which the caller must release. The error is io.EOF if the client has ended the
// stream.
func (q *streamQueue) next() (*queuedMessage, error) {
	m, ok := <-q.messages
	if !ok {
		return nil, q.err
	}
	q.waiting.Add(-1)
	q.releaseBytes(m)
	select {
	case q.freed <- struct{}{}:
	default:
	}
	return m, nil
}

// hasWaitedTooLong reports whether m must be refused. checksPerMessage is the estimated number of
// checks in each queued message.
//
// It returns false if few checks are queued, because the machine may only have stalled briefly. It
// also returns false if only one message is behind m, because clients normally send one ahead.
func (q *streamQueue) hasWaitedTooLong(m *queuedMessage, checksPerMessage int) bool {
	queuedBehind := q.waiting.Load()
	waitingSince := max(m.arrivedAt, q.pauses.holdUntil.Load()) // the wait after a pause is no overload
	return q.maxWait > 0 && queuedBehind > 1 && queuedBehind*int64(checksPerMessage) >= minQueueToShed && q.clock()-waitingSince > int64(q.maxWait)
}
