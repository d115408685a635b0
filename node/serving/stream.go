package serving

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/node/wire"
)

// streamQueue reads the messages of one stream as soon as they arrive, and records when they have arrived. So
// the node can refuse a message that has waited too long.
type streamQueue struct {
	*loadShedder
	messages    chan *queuedMessage
	freed       chan struct{} // gets a value when the queue has space again
	handlerDone chan struct{} // closed when the handler has ended
	streamBytes atomic.Int64  // total size of the waiting messages
	waiting     atomic.Int64  // number of these messages, and of one that is being added
	err         error         // why the stream has ended; set when messages is closed
}

type queuedMessage struct {
	wire.RawRequest
	arrivedAt int64
}

const (
	// If a stream has maxQueueMessages or maxQueueBytes in its queue, the node reads no further messages, and the
	// flow control of HTTP/2 stops the caller.
	maxQueueMessages = 256
	maxQueueBytes    = 1 << 20
	// maxBytesOfAllQueues is the maximum size of all queues together. If it is reached, each stream can
	// still have one message in its queue.
	maxBytesOfAllQueues = 64 << 20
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

// newStreamQueue starts the goroutine that reads the stream. The goroutine ends after the handler
// has ended, and frees the remaining messages.
func newStreamQueue(stream receiver, l *loadShedder) *streamQueue {
	q := &streamQueue{loadShedder: l, messages: make(chan *queuedMessage, maxQueueMessages), freed: make(chan struct{}, 1), handlerDone: make(chan struct{})}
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

// reserveBytes adds the size of a message to the counters. It returns false if the queues are full. But if a stream
// has no other message in its queue, its message is always accepted.
func (q *streamQueue) reserveBytes(m *queuedMessage) bool {
	size := int64(cap(m.Data))
	streamBytes, allBytes := q.streamBytes.Add(size), q.queuedBytes.Add(size)
	if q.waiting.Load() > 1 && (streamBytes > maxQueueBytes || allBytes > maxBytesOfAllQueues) {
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

// isTooLate reports whether a message has waited too long and must be refused. checks is the number of checks in a
// message. No message is refused if few checks wait behind it, because the machine may only have stopped for a
// moment. No message is refused if only one message waits behind it, because a client is always allowed to send one
// message before it has the last answer.
func (q *streamQueue) isTooLate(m *queuedMessage, checks int) bool {
	behind := q.waiting.Load()
	return q.maxWait > 0 && behind > 1 && behind*int64(checks) >= minWaiting && q.clock()-m.arrivedAt > int64(q.maxWait)
}

// serve answers the messages of a stream, in their order.
func (s *Service) serve(stream interface {
	receiver
	SendMsg(m any) error
}) error {
	caller, response, lastChecks := s.config.CallerOf(stream.Context()), &wire.RawResponse{}, 1
	isShort := wantsShortAnswers(stream.Context())
	queue := newStreamQueue(stream, s.load)
	defer close(queue.handlerDone)
	for {
		m, err := queue.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		// The number of checks in this message is not known yet, so isTooLate gets the number of the last message.
		if queue.isTooLate(m, lastChecks) {
			err = s.load.refuse(m.Data, response)
		} else {
			lastChecks, err = s.answerBatch(stream.Context(), m.Data, caller, isShort, response)
		}
		m.release()
		if err != nil {
			return err
		}
		if err := stream.SendMsg(response); err != nil {
			return err
		}
	}
}
