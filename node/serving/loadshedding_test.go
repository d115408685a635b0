package serving

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

const maxQueueTime = 10 * time.Millisecond

// testShedder is a loadShedder with a settable clock.
type testShedder struct {
	*loadShedder
	t   *testing.T
	now time.Duration
}

func newTestShedder(t *testing.T) *testShedder {
	shedder := &testShedder{t: t, now: time.Hour}
	shedder.loadShedder = newLoadShedder(maxQueueTime, func() int64 { return int64(shedder.now) }, NewMetrics(prometheus.NewRegistry()).refused)
	return shedder
}

var checkCallInfo = &tap.Info{FullMethodName: apiv1.Checks_Check_FullMethodName}

// arriveAll simulates the arrival of n calls, and fails the test if any is refused.
func (shedder *testShedder) arriveAll(ctx context.Context, n int) (calls []context.Context) {
	shedder.t.Helper()
	for i := range n {
		call, err := shedder.arrive(ctx, checkCallInfo)
		if err != nil {
			shedder.t.Fatalf("call %d of %d is refused on arrival: %v", i, n, err)
		}
		calls = append(calls, call)
	}
	return calls
}

func TestCallsThatWaitedTooLongAreRefused(t *testing.T) {
	expired, stop := context.WithDeadline(context.Background(), time.Unix(1, 0))
	defer stop()
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	for _, test := range []struct {
		name         string
		caller       context.Context
		queuedBehind int // number of calls that arrive after this one
		wait         time.Duration
		want         codes.Code
	}{
		{"a call that starts at once", context.Background(), 0, 0, codes.OK},
		{"the maximum wait with a long queue", context.Background(), minQueueToShed, maxQueueTime, codes.OK},
		{"an excessive wait with a short queue", context.Background(), minQueueToShed - 1, time.Second, codes.OK},
		{"an excessive wait with a long queue", context.Background(), minQueueToShed, maxQueueTime + 1, codes.ResourceExhausted},
		{"a call after its deadline", expired, 0, 0, codes.DeadlineExceeded},
		{"a call whose caller has gone", canceled, 0, 0, codes.Canceled},
	} {
		t.Run(test.name, func(t *testing.T) {
			shedder := newTestShedder(t)
			call := shedder.arriveAll(test.caller, 1)[0]
			shedder.arriveAll(context.Background(), test.queuedBehind)
			shedder.now += test.wait
			if got := status.Code(shedder.start(call)); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestCallThatFewCallersOvertookIsAnswered(t *testing.T) {
	shedder := newTestShedder(t)
	heldUp := shedder.arriveAll(t.Context(), 1)[0]
	for range 30 {
		shedder.startAll(shedder.arriveAll(t.Context(), 49), 50*time.Microsecond)
	}
	shedder.arriveAll(t.Context(), 49)
	if err := shedder.start(heldUp); err != nil {
		t.Error(err)
	}
}

// startAll starts the calls in order, advancing the clock by duration before each.
func (shedder *testShedder) startAll(calls []context.Context, duration time.Duration) {
	for _, call := range calls {
		shedder.now += duration
		_ = shedder.start(call)
	}
}

func TestCallsAreRefusedOnArrivalOnlyUnderOverload(t *testing.T) {
	shedder := newTestShedder(t)
	const callDuration = 50 * time.Microsecond
	waiting := shedder.arriveAll(context.Background(), 100)
	shedder.startAll(waiting[:40], callDuration) // shows the shedder how long a call takes
	waiting = waiting[40:]
	refused := 0
	for range 1000 { // no call starts meanwhile
		call, err := shedder.arrive(context.Background(), checkCallInfo)
		if err != nil {
			refused++
			continue
		}
		waiting = append(waiting, call)
	}
	if wait := time.Duration(len(waiting)) * callDuration; refused == 0 || wait > 2*maxQueueTime || len(waiting) < minQueueToShed {
		t.Fatalf("got %d queued calls (a wait of %v) and %d refused; want some refusals and a bounded queue", len(waiting), wait, refused)
	}
	shedder.startAll(waiting, callDuration)
	if n := testutil.ToFloat64(shedder.refusedLate); n > float64(len(waiting))/2 {
		t.Errorf("%v of %d accepted calls were refused when dequeued, want at most half", n, len(waiting))
	}
	shedder.arriveAll(context.Background(), minQueueToShed)
	if n := testutil.ToFloat64(shedder.refusedOnArrival); int(n) != refused {
		t.Errorf("%v refused calls are counted, want %d", n, refused)
	}
}

// A call never starts if its caller disconnects before the request is read. Here 10,000 such calls
// appear to be queued. The shedder must recover and accept new calls.
func TestCallsThatNeverStartDoNotBlockOthers(t *testing.T) {
	shedder := newTestShedder(t)
	shedder.startAll(shedder.arriveAll(context.Background(), 100), time.Millisecond)
	shedder.lastAcceptedSerial.Add(10_000)
	if _, err := shedder.arrive(context.Background(), checkCallInfo); status.Code(err) != codes.ResourceExhausted {
		t.Fatalf("a call is accepted although 10,000 calls seem to wait (%v)", err)
	}
	shedder.now += maxQueueTime
	shedder.startAll(shedder.arriveAll(context.Background(), 1), 0)
	shedder.arriveAll(context.Background(), minQueueToShed)
}

// If a call is refused on arrival, gRPC keeps a timer until its deadline. To save that memory, a
// call with a long deadline is refused later.
func TestLongDeadlineCallsAreRefusedWhenDequeued(t *testing.T) {
	shedder := newTestShedder(t)
	shedder.startAll(shedder.arriveAll(context.Background(), 100), time.Millisecond)
	shedder.lastAcceptedSerial.Add(10_000)
	for timeout, isRefusedOnArrival := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		call, err := shedder.arrive(ctx, checkCallInfo)
		if (err != nil) != isRefusedOnArrival {
			t.Errorf("deadline %v: unexpected result on arrival: %v", timeout, err)
		}
		if err == nil {
			err = shedder.start(call)
		}
		if status.Code(err) != codes.ResourceExhausted {
			t.Errorf("deadline %v: got %v, want ResourceExhausted", timeout, err)
		}
	}
}

// Commands and other calls that are not checks are accepted, no matter how many calls wait.
func TestOnlyChecksAreRefusedUnderLoad(t *testing.T) {
	shedder := newTestShedder(t)
	shedder.startAll(shedder.arriveAll(context.Background(), 100), time.Millisecond)
	shedder.lastAcceptedSerial.Add(10_000)
	for _, method := range []string{apiv1.Checks_Check_FullMethodName, apiv1.Checks_CheckBatch_FullMethodName, apiv1.Checks_CheckStream_FullMethodName,
		apiv1.Commands_Submit_FullMethodName, apiv1.Registry_Network_FullMethodName, apiv1.Peers_ReadIndex_FullMethodName, healthpb.Health_Check_FullMethodName} {
		call := &tap.Info{FullMethodName: method}
		isCheck := call.FullMethodName == apiv1.Checks_Check_FullMethodName || call.FullMethodName == apiv1.Checks_CheckBatch_FullMethodName
		if ctx, err := shedder.arrive(context.Background(), call); (err != nil) != isCheck || shedder.start(ctx) != nil {
			t.Errorf("%s: %v", method, err)
		}
	}
}

func TestOverloadErrorHasRetryDelay(t *testing.T) {
	checks := newFixture(t, func(c *Config, _ *check.Config) { c.CheckWait = maxQueueTime }).Service
	shedder := checks.shedder
	shedder.clock = func() int64 { return int64(time.Hour) }
	shedder.lastStart.Store(int64(time.Hour))
	shedder.lastAcceptedSerial.Store(1000)
	shedder.callCost.Store(int64(time.Millisecond))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(checks.ServerOptions()...)
	checks.Register(server)
	healthpb.RegisterHealthServer(server, health.NewServer())
	serverErr := make(chan error, 1)
	go func() { serverErr <- server.Serve(listener) }()
	defer func() {
		server.Stop()
		if err := <-serverErr; err != nil {
			t.Error(err)
		}
	}()
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = apiv1.NewChecksClient(conn).Check(t.Context(), &apiv1.CheckRequest{})
	got := status.Convert(err)
	if got.Code() != codes.ResourceExhausted || !strings.Contains(got.Message(), "limits.check_wait") || len(got.Details()) != 1 {
		t.Fatalf("got error %v, want ResourceExhausted with retry details", err)
	}
	if hint, ok := got.Details()[0].(*errdetails.RetryInfo); !ok || hint.RetryDelay.AsDuration() != retryDelayFactor*maxQueueTime {
		t.Errorf("the error has the details %v", got.Details())
	}
	if _, err := healthpb.NewHealthClient(conn).Check(t.Context(), &healthpb.HealthCheckRequest{}); err != nil {
		t.Errorf("health check: got %v, want success", err)
	}
}

// messageStream is a fake stream. It delivers its first message at once, and all the rest while
// the first answer is being sent.
type messageStream struct {
	ctx           context.Context
	messages      [][]byte
	allRead       chan struct{} // closed once all messages have been read
	isSending     chan struct{} // closed when the first answer is being sent
	nextIndex     int
	onFirstAnswer func() // called when the first answer is sent
	answers       []*apiv1.CheckBatchResponse
}

func (stream *messageStream) Context() context.Context { return stream.ctx }

func (stream *messageStream) RecvMsg(m any) error {
	if stream.nextIndex == 1 {
		<-stream.isSending
	}
	if stream.nextIndex == len(stream.messages) {
		close(stream.allRead)
		return io.EOF
	}
	m.(*wire.RawRequest).Data = stream.messages[stream.nextIndex]
	stream.nextIndex++
	return nil
}

func (stream *messageStream) SendMsg(m any) error {
	answer := &apiv1.CheckBatchResponse{}
	if err := answer.UnmarshalVT(append([]byte(nil), m.(*wire.RawResponse).Data...)); err != nil {
		return err
	}
	if stream.answers = append(stream.answers, answer); len(stream.answers) == 1 {
		close(stream.isSending)
		<-stream.allRead
		stream.onFirstAnswer()
	}
	return nil
}

// Every message but the first waits too long. Those are refused, except for the last few, which
// have only a short queue behind them. The answers stay in order.
func TestStreamRefusesMessagesThatWaitedTooLong(t *testing.T) {
	s := newFixture(t)
	now := int64(0)
	s.shedder = newLoadShedder(maxQueueTime, func() int64 { return now }, s.metrics.refused)
	const messageCount, checksPerMessage = 100, 2
	stream := &messageStream{ctx: t.Context(), allRead: make(chan struct{}), isSending: make(chan struct{}), onFirstAnswer: func() { now = int64(maxQueueTime) + 1 }}
	batch := &apiv1.CheckBatchRequest{}
	for range checksPerMessage {
		// A huge ScopesVersion claims that the client has computed all the tokens that are needed.
		batch.Checks = append(batch.Checks, &apiv1.CheckRequest{ScopesVersion: 1 << 40, Subjects: []*apiv1.Subject{{Kind: "phone"}}})
	}
	data, err := batch.MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	for range messageCount {
		stream.messages = append(stream.messages, data)
	}
	if err := s.answerStream(stream); err != nil {
		t.Fatal(err)
	}
	refused := 0
	for i, answer := range stream.answers {
		if len(answer.Checks) != checksPerMessage {
			t.Fatalf("answer %d has %d checks", i, len(answer.Checks))
		}
		isRefused := answer.Checks[0].ErrorCode == uint32(codes.ResourceExhausted) && answer.Checks[0].RetryAfterMs == (retryDelayFactor*maxQueueTime).Milliseconds()
		if queuedBehind := messageCount - 1 - i; isRefused != (i > 0 && queuedBehind*checksPerMessage >= minQueueToShed) {
			t.Fatalf("answer %d, with %d messages after it: %v", i, queuedBehind, answer.Checks[0])
		}
		if isRefused {
			refused++
		}
	}
	if n := testutil.ToFloat64(s.shedder.refusedLate); len(stream.answers) != messageCount || int(n) != refused {
		t.Errorf("%d answers; %v messages counted as refused, want %d", len(stream.answers), n, refused)
	}
}

// The second check has a forbidden purpose, and the third is invalid. The other two must still be
// answered.
func TestForbiddenCheckDoesNotFailItsBatch(t *testing.T) {
	s, response := newFixture(t), &wire.RawResponse{}
	s.config.Stage.Set(&risk.Institution{Stage: risk.StageLive, Purposes: risk.PurposeScreening})
	phone := []*apiv1.Subject{{Kind: "phone", Value: "13800138000"}}
	request, err := (&apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{
		{Payment: &apiv1.Payment{Purpose: "transaction_screening"}, Subjects: phone},
		{Payment: &apiv1.Payment{Purpose: "aml"}, Subjects: phone},
		{Subjects: []*apiv1.Subject{{Kind: "phone"}}},
		{Payment: &apiv1.Payment{Purpose: "transaction_screening"}, Subjects: phone},
	}}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Batch(t.Context(), request, nodeCaller, response); err != nil {
		t.Fatal(err)
	}
	answers := &apiv1.CheckBatchResponse{}
	if err := answers.UnmarshalVT(response.Data); err != nil {
		t.Fatal(err)
	}
	var got []codes.Code
	for _, a := range answers.Checks {
		if got = append(got, codes.Code(a.ErrorCode)); (a.Error == "") != (a.ErrorCode == 0) || (a.Error == "") != (a.Advice != "") {
			t.Errorf("an answer with advice %q, error %q", a.Advice, a.Error)
		}
	}
	if want := []codes.Code{codes.OK, codes.PermissionDenied, codes.InvalidArgument, codes.OK}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestBatchStopsWhenCanceled(t *testing.T) {
	s := newFixture(t)
	var request []byte
	singleCheck, err := (&apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{{Subjects: []*apiv1.Subject{{Kind: "phone", Value: "13800138000"}}}}}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	for range 5 * cancellationPollInterval {
		request = append(request, singleCheck...)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	count, err := s.Batch(ctx, request, nodeCaller, &wire.RawResponse{})
	if status.Code(err) != codes.Canceled || count > cancellationPollInterval {
		t.Errorf("%d checks were answered (%v)", count, err)
	}
	if _, err := s.Batch(t.Context(), request, nodeCaller, &wire.RawResponse{}); err != nil {
		t.Errorf("the same batch with a live context: got %v, want success", err)
	}
}

func BenchmarkLoadShedder(b *testing.B) {
	shedder := newLoadShedder(maxQueueTime, newMonotonicClock(), NewMetrics(prometheus.NewRegistry()).refused)
	b.ReportAllocs()
	for b.Loop() {
		ctx, err := shedder.arrive(context.Background(), checkCallInfo)
		if err != nil || shedder.start(ctx) != nil {
			b.Fatal("refused")
		}
	}
}
