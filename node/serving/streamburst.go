package serving

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/wire"
)

// A burst is a run of messages that are already queued on a stream. The node answers all of them
// before it sends the first response. This amortizes the per-request setup and keeps the checking
// code in the CPU cache. A burst never waits for more messages.
const (
	maxBurstMessages = 16
	maxBurstChecks   = 64 // a burst ends once it has at least this many checks
)

// checkStream is the part of a gRPC stream that serve needs.
type checkStream interface {
	receiver
	SendMsg(m any) error
}

// streamHandler answers the messages of one stream.
type streamHandler struct {
	service   *Service
	stream    checkStream
	queue     *streamQueue
	caller    identity.Identity
	shortener *answerShortener
	file      check.FileRows // a client sends a file over one stream

	lastCheckCount int              // checks in the last message that was answered
	response       wire.RawResponse // the response that is being built
	unsent         []byte           // finished responses, one after the other
	unsentEnds     []int            // end offset of each response in unsent
	outgoing       wire.RawResponse // the response that is being sent
}

// answerStream answers the messages of a stream in order.
func (s *Service) answerStream(stream checkStream) error {
	ctx := stream.Context()
	h := &streamHandler{service: s, stream: stream, queue: newStreamQueue(stream, s.shedder), caller: s.config.CallerOf(ctx),
		shortener: newAnswerShortener(ctx), lastCheckCount: 1}
	defer close(h.queue.handlerDone)
	for {
		first, err := h.queue.next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		answerErr := h.answerBurst(ctx, first)
		if err := h.flush(); err != nil { // earlier messages get their responses even after an error
			return err
		}
		if answerErr != nil {
			return answerErr
		}
	}
}

// answerBurst answers m and the messages that are queued behind it. The caller must call flush.
func (h *streamHandler) answerBurst(ctx context.Context, m *queuedMessage) (err error) {
	s := h.service
	scratch := s.takeScratch(h.caller)
	defer s.releaseScratch(scratch)
	started, answeredMessages, checks := s.shedder.clock(), 0, 0
	if err := s.shedder.requireCaller(ctx, started); err != nil {
		m.release()
		return err
	}
	scratch.stream, scratch.query.File = h, &h.file
	for {
		// This message has not been decoded yet, so use the previous message's number of checks as
		// an estimate.
		if h.queue.hasWaitedTooLong(m, h.lastCheckCount) {
			err = s.shedder.refuse(m.Data, &h.response)
		} else if h.lastCheckCount, err = s.answerBatch(ctx, scratch, m.Data, h.shortener, &h.response); err == nil && h.lastCheckCount > 0 {
			answeredMessages, checks = answeredMessages+1, checks+h.lastCheckCount
		}
		m.release()
		if err != nil {
			break
		}
		h.holdResponse()
		if len(h.unsentEnds) == maxBurstMessages || checks >= maxBurstChecks || len(h.queue.messages) == 0 {
			break
		}
		if m, err = h.queue.next(); err != nil { // does not block, because the queue is not empty
			break
		}
	}
	elapsed := time.Duration(s.shedder.clock() - started)
	for range answeredMessages {
		s.metrics.observeLatency(elapsed, checks)
	}
	return err
}

// holdResponse adds h.response to the unsent responses.
func (h *streamHandler) holdResponse() {
	if len(h.unsent) == 0 { // swap the buffers, to avoid copying a large batch
		h.unsent, h.response.Data = h.response.Data, h.unsent
	} else {
		h.unsent = append(h.unsent, h.response.Data...)
	}
	h.unsentEnds = append(h.unsentEnds, len(h.unsent))
}

// flush sends the finished responses.
func (h *streamHandler) flush() error {
	data, ends, start := h.unsent, h.unsentEnds, 0
	h.unsent, h.unsentEnds = data[:0], ends[:0]
	for _, end := range ends {
		h.outgoing.Data, start = data[start:end], end
		if err := h.stream.SendMsg(&h.outgoing); err != nil {
			return err
		}
	}
	return nil
}
