package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// session is one stream of a lane, from its opening to its end. One goroutine sends and one receives.
type session struct {
	lane        *lane
	stream      grpc.ClientStream
	isOwnNode   bool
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
	l.session.Store(s)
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
	stream, err := s.lane.conn.NewStream(ctx, &apiv1.Checks_ServiceDesc.Streams[0], apiv1.Checks_CheckStream_FullMethodName)
	if err != nil {
		return err
	}
	s.stream = stream
	_ = stream.SendMsg(&rawBatch{}) // RecvMsg returns the reason if it fails
	err = stream.RecvMsg(&rawAnswers{})
	s.answerTimer.Stop()
	s.isOwnNode = s.lane.asker.client.isOwnNode(stream)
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
	f.calls, f.data = append(f.calls[:0], one.call), one.appendTo(f.data[:0], s.isOwnNode)
	for len(f.calls) < limit && len(f.data) < maxBatchBytes {
		select {
		case one := <-s.lane.queue:
			f.calls, f.data = append(f.calls, one.call), one.appendTo(f.data, s.isOwnNode)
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

// abandonedAnswerWithin is the shortest pause that a node notices.
const abandonedAnswerWithin = 100 * time.Millisecond

// noteAbandonedCheck shortens the time limit after a check has ended without this node's answer. The payment goes on
// elsewhere, so a paused node must not count the check when it resumes, and only the end of the stream tells it that.
func (s *session) noteAbandonedCheck() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.lane.asker; len(s.inFlight) > 0 {
		s.answerTimer.Reset(s.inFlight[0].sentAt + min(abandonedAnswerWithin, a.cfg.AnswerWithin) - a.timeSinceStart())
	}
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
			c.outcomes <- outcome{lane: s.lane, isOwnNode: s.isOwnNode, answer: answers.checks[i]}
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

// This file encodes the checks of an Asker and splits their answers. Each goroutine that calls
// Asker.Check encodes its own question and decodes its own answer. So the goroutines that send and
// receive on a stream only move bytes, and do not become a bottleneck.

// rawBatch is an encoded CheckBatchRequest. In a unary call, it is an encoded CheckRequest.
type rawBatch struct{ data []byte }

// rawAnswers holds the encoded CheckResponses of one CheckBatchResponse. In a unary call, single is
// set, and the message is one CheckResponse.
type rawAnswers struct {
	single bool
	checks [][]byte
}

// appendCheck appends q to an encoded CheckBatchRequest. It writes the same bytes as the generated
// code, but avoids allocating about forty messages and slices. scratch is a buffer for tokens, and
// is returned for reuse. The field numbers are from check.proto and common.proto.
func (q *Question) appendCheck(data []byte, k *Keyring, scratch []risk.TokenLookup) ([]byte, []risk.TokenLookup) {
	data, check := openField(data, 1) // CheckBatchRequest.checks
	if q.Payment != nil {             // field 1 of CheckRequest
		size := q.Payment.SizeVT()
		data = protowire.AppendVarint(protowire.AppendTag(data, 1, protowire.BytesType), uint64(size))
		data = append(data, make([]byte, size)...)
		_, _ = q.Payment.MarshalToSizedBufferVT(data[len(data)-size:]) // fails only if the buffer is too small
	}
	for i := range q.subjects {
		data, scratch = k.appendSubject(data, &q.subjects[i], scratch)
	}
	data = appendNumber(data, 3, q.MinSize)
	data = appendNumber(data, 4, uint64(q.maxAgeMillis()))
	data = appendNumber(data, 5, k.version)
	if q.Explain {
		data = appendNumber(data, 6, 1)
	}
	if q.NoSubjects {
		data = appendNumber(data, 7, 1)
	}
	if q.IsPast {
		data = appendNumber(data, 8, 1)
	}
	if q.IsLookUp {
		data = appendNumber(data, 10, 1)
	}
	return closeField(appendText(data, 11, q.history), check), scratch
}

func (k *Keyring) appendSubject(
	data []byte, s *questionSubject, scratch []risk.TokenLookup,
) ([]byte, []risk.TokenLookup) {
	data, subject := openField(data, 2) // CheckRequest.subjects
	data = appendText(data, 1, s.subject.Kind.String())
	data = appendText(data, 2, s.role)
	if !k.sendsTokens(s) {
		return closeField(appendText(data, 5, s.invalidReason), subject), scratch
	}
	scratch = k.tokensForPayment(s.subject, scratch)
	for i := range scratch {
		lookup := &scratch[i]
		var token int
		data, token = openField(data, 4) // Subject.tokens
		if lookup.Kind != s.subject.Kind {
			data = appendText(data, 1, lookup.Kind.String())
		}
		if lookup.Scope != (risk.Scope{}) {
			var scope int
			data, scope = openField(data, 2) // AskedToken.scope
			data = appendNumber(data, 1, uint64(lookup.Scope.Family))
			data = appendNumber(data, 2, uint64(lookup.Scope.Length))
			data = closeField(data, scope)
		}
		data = appendNumber(data, 3, uint64(lookup.Epoch))
		data = append(protowire.AppendTag(data, 4, protowire.BytesType), byte(len(lookup.Token)))
		data = closeField(append(data, lookup.Token[:]...), token)
	}
	data = appendText(data, 5, s.invalidReason)
	data = appendText(data, 6, acquirerToSend(s.role, s.subject))
	isName, isPlaceholder := marksOf(s.subject)
	data = appendNumber(data, 7, protowire.EncodeBool(isName))
	data = appendNumber(data, 8, protowire.EncodeBool(isPlaceholder))
	return closeField(data, subject), scratch
}

// openField begins an embedded message, and reserves one byte for its length, which is not known
// yet. It returns the new data and the offset of the message's content, for closeField.
func openField(data []byte, number protowire.Number) ([]byte, int) {
	data = append(protowire.AppendTag(data, number, protowire.BytesType), 0)
	return data, len(data)
}

// closeField writes the length of the embedded message whose content begins at offset start. If the
// length needs more than one byte, closeField moves the content to make space.
func closeField(data []byte, start int) []byte {
	size := len(data) - start
	if extraBytes := protowire.SizeVarint(uint64(size)) - 1; extraBytes > 0 {
		data = append(data, make([]byte, extraBytes)...)
		copy(data[start+extraBytes:], data[start:start+size])
	}
	protowire.AppendVarint(data[:start-1], uint64(size))
	return data
}

// appendNumber appends a varint field. It omits a zero value, as proto3 does.
func appendNumber(data []byte, number protowire.Number, value uint64) []byte {
	if value == 0 {
		return data
	}
	return protowire.AppendVarint(protowire.AppendTag(data, number, protowire.VarintType), value)
}

func appendText(data []byte, number protowire.Number, text string) []byte {
	if text == "" {
		return data
	}
	return protowire.AppendString(protowire.AppendTag(data, number, protowire.BytesType), text)
}

// singleCheck converts an encoded batch of one check into a CheckRequest, by removing the field's
// tag and length.
func singleCheck(data []byte) []byte {
	_, _, tagSize := protowire.ConsumeTag(data)
	value, _ := protowire.ConsumeBytes(data[tagSize:])
	return value
}

// read splits data into answers. The answers are slices of data, not copies.
func (a *rawAnswers) read(data []byte) error {
	a.checks = a.checks[:0]
	if a.single {
		a.checks = append(a.checks, data)
		return nil
	}
	for len(data) > 0 {
		number, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return protowire.ParseError(n)
		}
		data = data[n:]
		if number != 1 || kind != protowire.BytesType {
			return fmt.Errorf("CheckBatchResponse contains unknown field %d", number)
		}
		answer, n := protowire.ConsumeBytes(data)
		if n < 0 {
			return protowire.ParseError(n)
		}
		a.checks, data = append(a.checks, answer), data[n:]
	}
	return nil
}

// EncodeRaw returns the bytes without copying them. This is safe, because they do not change until
// the answer has arrived, and by then gRPC no longer uses them.
func (b *rawBatch) EncodeRaw() mem.BufferSlice { return mem.BufferSlice{mem.SliceBuffer(b.data)} }

// DecodeRaw copies the data once, because the answers outlive the transport's buffers.
func (a *rawAnswers) DecodeRaw(data mem.BufferSlice) error { return a.read(data.Materialize()) }
