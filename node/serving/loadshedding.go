package serving

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/socketwait"
	"github.com/risknet/risknet/node/base/wire"
)

// loadShedder refuses checks that would wait longer than the setting limits.check_wait. The
// remaining checks are then answered in time, and a refused caller can try another node at once.
// There are three points at which a check can be refused:
//
//	on arrival of its headers, if the queue will probably take too long
//	when it is dequeued, if it waited too long or its caller gave up
//	between the checks of a batch, if the caller gave up
//
// A check in JSON has already waited when its headers are read; see [jsonQueue]. After a pause of the
// process, the caller may have left unnoticed; see [loadShedder.requireCaller].
//
// Nothing is refused while the queue is short, so that a brief stall of the machine causes no
// refusals. Calls other than checks are never refused.
//
// The counters are updated without a lock. They may be slightly stale, but every call corrects
// them.
type loadShedder struct {
	maxWait time.Duration // limits.check_wait; zero means that no check is refused
	clock   func() int64  // monotonic, in nanoseconds

	lastAcceptedSerial atomic.Int64 // serial number of the last accepted call
	lastStartedSerial  atomic.Int64 // serial number of the last started call
	lastStart          atomic.Int64 // time when the last call started
	callCost           atomic.Int64 // estimated delay per queued call, in ns

	started [startedSlots]atomic.Int64 // serial numbers of the calls that started last

	json   jsonQueue
	pauses pauseDetector

	queuedBytes atomic.Int64 // bytes of queued messages on all streams

	refusedOnArrival, refusedLate, expired prometheus.Counter

	errOverloaded error  // the error for a refused call
	refusedAnswer []byte // the encoded answer for a refused check on a stream
}

const (
	// minQueueToShed is the queue length below which no call is refused.
	minQueueToShed = 64
	startedSlots   = 16 * minQueueToShed
	// A refused caller is told to retry after retryDelayFactor * maxWait.
	retryDelayFactor = 5
	// When a call is refused on arrival, gRPC retains a 300-byte timer until the call's deadline.
	// To save that memory, a call whose deadline is more than maxTimeLeftForEarlyRefusal away is
	// refused later, when it is dequeued.
	maxTimeLeftForEarlyRefusal = 5 * time.Second
	// cancellationPollInterval is the number of checks in a batch between tests for cancellation.
	cancellationPollInterval = 8
)

func newLoadShedder(maxWait time.Duration, clock func() int64, counters *prometheus.CounterVec) *loadShedder {
	retryDelay := retryDelayFactor * maxWait
	text := fmt.Sprintf("checks: this node is overloaded: a check would wait longer than limits.check_wait (%s). Retry after %s, or use another node. If this happens often, add CPU cores to this node", maxWait, retryDelay)
	refusal, err := status.New(codes.ResourceExhausted, text).WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(retryDelay)})
	if err != nil {
		refusal = status.New(codes.ResourceExhausted, text)
	}
	var answer wire.RawResponse
	answer.Add(&apiv1.CheckResponse{Error: text, ErrorCode: uint32(codes.ResourceExhausted), RetryAfterMs: retryDelay.Milliseconds()})
	return &loadShedder{maxWait: maxWait, clock: clock, errOverloaded: refusal.Err(), refusedAnswer: answer.Data,
		// The label "door" means refused on arrival.
		refusedOnArrival: counters.WithLabelValues("door"), refusedLate: counters.WithLabelValues("late"), expired: counters.WithLabelValues("expired")}
}

// newMonotonicClock returns a clock for a loadShedder.
func newMonotonicClock() func() int64 {
	started := time.Now()
	return func() int64 { return int64(time.Since(started)) }
}

// arrival is a call's context, extended with data about its arrival.
type arrival struct {
	context.Context
	arrivedAt int64
	serial    int64 // number of the call in the order of arrival
	ahead     int64 // number of calls that were waiting when it arrived

	refused bool // makes loadShedder.start refuse the call
}

type arrivalKey struct{}

func (c *arrival) Value(key any) any {
	if key == (arrivalKey{}) {
		return c
	}
	return c.Context.Value(key)
}

// arrive is called when a call's headers arrive. It must be fast, because it runs on the
// connection's reader goroutine.
func (l *loadShedder) arrive(ctx context.Context, call *tap.Info) (context.Context, error) {
	if call.FullMethodName != apiv1.Checks_Check_FullMethodName && call.FullMethodName != apiv1.Checks_CheckBatch_FullMethodName {
		return ctx, nil
	}
	now := l.clock()
	if waited, isKnown := socketwait.Waited(ctx); isKnown && l.maxWait > 0 && l.json.start(now, waited, l.maxWait) {
		l.refusedLate.Inc()
		return ctx, l.errOverloaded
	}
	ahead := l.lastAcceptedSerial.Load() - l.lastStartedSerial.Load()
	if l.isOverloaded(now, ahead) {
		l.refusedOnArrival.Inc()
		if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) > maxTimeLeftForEarlyRefusal {
			return &arrival{Context: ctx, refused: true}, nil
		}
		return ctx, l.errOverloaded
	}
	return &arrival{Context: ctx, arrivedAt: now, serial: l.lastAcceptedSerial.Add(1), ahead: ahead}, nil
}

// isOverloaded reports whether an arriving call must be refused. That is the case if the calls
// ahead of it will probably take more than half of maxWait. The other half is a margin for later
// delays.
//
// If no call has started for maxWait, the estimate is stale: the queued callers may be gone, or the
// process may have stalled. New calls are then accepted, and the next call to start corrects the
// estimate.
func (l *loadShedder) isOverloaded(now, ahead int64) bool {
	return l.maxWait > 0 && ahead >= minQueueToShed && ahead*l.callCost.Load() > int64(l.maxWait)/2 && now-l.lastStart.Load() < int64(l.maxWait)
}

// start is called when a call is dequeued. It returns an error if the call must be dropped.
func (l *loadShedder) start(ctx context.Context) error {
	call, ok := ctx.Value(arrivalKey{}).(*arrival)
	if !ok {
		return nil
	}
	if call.refused {
		return l.errOverloaded
	}
	now := l.clock()
	waited := now - call.arrivedAt
	l.lastStart.Store(now)
	l.started[call.serial%startedSlots].Store(call.serial)
	for last := l.lastStartedSerial.Load(); last < call.serial; last = l.lastStartedSerial.Load() {
		l.lastStartedSerial.CompareAndSwap(last, call.serial)
	}
	if call.ahead >= minQueueToShed/8 { // a short queue says little about the cost per call
		cost := l.callCost.Load()
		l.callCost.Store(cost + (waited/call.ahead-cost)/8)
	}
	switch {
	case ctx.Err() != nil:
		l.expired.Inc()
		return status.FromContextError(ctx.Err()).Err()
	case l.maxWait > 0 && waited > int64(l.maxWait) && l.hasQueueBehind(call.serial):
		l.refusedLate.Inc()
		return l.errOverloaded
	}
	return nil
}

// hasQueueBehind reports whether at least minQueueToShed later calls are still waiting. Later arrivals alone are no
// sign of overload. Each thread has its own queue of goroutines, so while the operating system or the garbage
// collector holds up one thread, hundreds of calls from a few callers overtake the calls in its queue.
func (l *loadShedder) hasQueueBehind(serial int64) bool {
	newest, waiting := l.lastAcceptedSerial.Load(), 0
	for later := newest; later > max(serial, newest-startedSlots) && waiting < minQueueToShed; later-- {
		if l.started[later%startedSlots].Load() < later {
			waiting++
		}
	}
	return waiting == minQueueToShed
}

// refuse answers every check in a stream message with the overload error.
func (l *loadShedder) refuse(request []byte, response *wire.RawResponse) error {
	l.refusedLate.Inc()
	response.Data = response.Data[:0]
	fields := fieldReader{messageName: "CheckBatchRequest", rest: request}
	for count := 0; fields.next(); count++ {
		if fields.number != 1 {
			fields.failUnknownField()
			break
		}
		if count == maxBatch {
			return errTooManyChecks
		}
		response.Data = append(response.Data, l.refusedAnswer...)
	}
	if fields.err != nil {
		return rpcerror.From(fields.err, problem.Invalid)
	}
	return nil
}

var errTooManyChecks = rpcerror.Errorf(problem.Invalid, "checks: the message has more than %d checks; at most %d are allowed", maxBatch, maxBatch)
