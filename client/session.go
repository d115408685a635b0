package client

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// session is one stream of a lane, from its opening to its end. One goroutine sends and one receives.
type session struct {
	lane        *lane
	stream      grpc.ClientStream
	answerTimer *time.Timer   // ends the stream if an answer takes too long
	slots       chan *message // messages that can be filled

	mu       sync.Mutex // never held while something is sent or received
	inFlight []*message // sent and not answered, in order
}

// message has the checks that are sent together.
type message struct {
	calls  []*call
	data   []byte
	sentAt time.Duration
}

// runSession opens the stream, and uses it until it breaks. It returns the pause before the next stream.
func (l *lane) runSession() (rest time.Duration, err error) {
	ctx, cancel := context.WithCancelCause(l.asker.ctx)
	defer cancel(nil)
	s := &session{lane: l}
	s.answerTimer = time.AfterFunc(l.asker.cfg.AnswerWithin, func() { cancel(errAnswerTimeout) })
	defer s.answerTimer.Stop()
	ready := make(chan time.Time)
	go func() {
		defer close(ready)
		err = s.open(ctx)
	}()
	l.failQueued(ready, errNotRead)
	<-ready
	if err != nil {
		err = streamError(ctx, err)
		return l.startPause(false, err), err
	}
	l.markUsable()
	err = s.serve(ctx, cancel)
	l.state.Store(laneDown)
	l.oldestSentAt.Store(0)
	if status.Code(err) == codes.FailedPrecondition {
		l.asker.renewKeys(l.asker.keys.Load()) // before another check uses the old keys
	}
	rest = l.startPause(len(s.inFlight) > 0, err) // without a message in flight, no request is the cause
	s.fail(err)
	return rest, err
}

// streamError returns the cause if this program has ended the stream.
func streamError(ctx context.Context, err error) error {
	switch {
	case errors.Is(context.Cause(ctx), errAnswerTimeout):
		return errAnswerTimeout
	case ctx.Err() == nil && status.Code(err) == codes.Canceled:
		return status.Error(codes.Unavailable, "the node abandoned the stream")
	}
	return streamEndError(err)
}

// open opens the stream, and waits for the answer to an empty message. A node that hangs still accepts
// connections, but does not answer.
func (s *session) open(ctx context.Context) error {
	s.lane.conn.ResetConnectBackoff()
	stream, err := s.lane.conn.NewStream(ctx, &apiv1.Checks_ServiceDesc.Streams[0], apiv1.Checks_CheckStream_FullMethodName, batchOption)
	if err != nil {
		return err
	}
	s.stream = stream
	_ = stream.SendMsg(&rawBatch{}) // RecvMsg returns the reason if it fails
	err = stream.RecvMsg(&rawAnswers{})
	s.answerTimer.Stop()
	return err
}

// serve sends and receives messages until the stream breaks, and returns the reason.
func (s *session) serve(ctx context.Context, cancel context.CancelCauseFunc) error {
	s.slots = make(chan *message, s.lane.asker.cfg.Window)
	for range cap(s.slots) {
		s.slots <- &message{}
	}
	var sender sync.WaitGroup
	sender.Go(func() { s.send(ctx) })
	err := streamError(ctx, s.receive())
	cancel(err)
	sender.Wait()
	return err
}

// send sends the checks that have come since the last message. It ignores errors, because the receiver finds
// out why a stream has ended.
func (s *session) send(ctx context.Context) {
	for {
		var f *message
		select {
		case f = <-s.slots:
		case <-ctx.Done():
			return
		}
		select {
		case one := <-s.lane.queue:
			s.fillMessage(f, one)
		case <-ctx.Done():
			return
		}
		s.addInFlight(f)
		_ = s.stream.SendMsg(&rawBatch{f.data})
	}
}

// maxBatchBytes is the size from which on no check is added to a message. A node accepts larger ones.
const maxBatchBytes = 1 << 20

// fillMessage adds the waiting checks to a message, without waiting for more.
func (s *session) fillMessage(f *message, one attempt) {
	limit := s.lane.asker.cfg.Batch
	if s.lane.state.Load() == laneRecovering {
		limit = 1
	}
	f.calls, f.data = append(f.calls[:0], one.call), append(f.data[:0], one.request...)
	for len(f.calls) < limit && len(f.data) < maxBatchBytes {
		select {
		case one := <-s.lane.queue:
			f.calls, f.data = append(f.calls, one.call), append(f.data, one.request...)
		default:
			return
		}
	}
}

// addInFlight records a message before it is sent, so that it is not lost if the stream breaks in between.
func (s *session) addInFlight(f *message) {
	f.sentAt = s.lane.asker.timeSinceStart()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inFlight = append(s.inFlight, f)
	if len(s.inFlight) == 1 {
		s.resetTimer()
	}
}

// removeAnswered removes the oldest message, to which an answer has come, and returns it. It returns nil if
// there is none.
func (s *session) removeAnswered() *message {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.inFlight) == 0 {
		return nil
	}
	f := s.inFlight[0]
	s.inFlight = slices.Delete(s.inFlight, 0, 1)
	s.resetTimer()
	return f
}

// resetTimer starts the time limit for the answer to the oldest message.
func (s *session) resetTimer() {
	if len(s.inFlight) == 0 {
		s.lane.oldestSentAt.Store(0)
		s.answerTimer.Stop()
		return
	}
	s.lane.oldestSentAt.Store(int64(s.inFlight[0].sentAt))
	s.answerTimer.Reset(s.lane.asker.cfg.AnswerWithin)
}

// receive passes the answers to the checks until the stream breaks. It also waits while no check is in flight,
// so it notices a broken stream before the next check.
func (s *session) receive() error {
	answers := &rawAnswers{}
	for {
		if err := s.stream.RecvMsg(answers); err != nil {
			return err
		}
		f := s.removeAnswered()
		if f == nil {
			return status.Error(codes.Internal, "the node has sent an answer without a request; use the same version for client and node")
		}
		if len(answers.checks) != len(f.calls) {
			err := status.Errorf(codes.Internal, "the node has sent %d answers to %d requests; use the same version for client and node", len(answers.checks), len(f.calls))
			f.fail(s.lane, err)
			return err
		}
		for i, c := range f.calls {
			c.outcomes <- outcome{lane: s.lane, answer: answers.checks[i]}
		}
		s.lane.recordAnswer()
		s.slots <- f
	}
}

// fail returns an error for each message in flight after the stream has broken. If the node has refused a
// message, that is the first one. The node has not read the others, so they can be sent again.
func (s *session) fail(err error) {
	for _, f := range s.inFlight {
		f.fail(s.lane, err)
		if !retryable(err) {
			err = errNotRead
		}
	}
}

func (f *message) fail(l *lane, err error) {
	for _, c := range f.calls {
		c.outcomes <- outcome{lane: l, err: err, retryAlone: len(f.calls) > 1}
	}
}
