package serving

import (
	"context"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/socketwait"
)

const (
	heartbeatInterval = 20 * time.Millisecond
	// minPause is the gap between two heartbeats that counts as a pause. By default, the libraries fail over after 125 ms.
	minPause = 100 * time.Millisecond
	// cancellationDelay is how long checks wait after a pause. A cancellation is behind its request in the socket, and
	// gRPC does not say when it has read that far.
	cancellationDelay = 20 * time.Millisecond
	// maxRetransmitDelay is TCP's longest wait before it sends lost data again.
	maxRetransmitDelay = 2 * time.Minute
)

// pauseDetector notices that the process has not run for a while, as after SIGSTOP or in a paused virtual machine.
// The kernel's timestamps would not do, because a paused machine receives its requests only when it resumes.
//
// The times are from the clock of the loadShedder.
type pauseDetector struct {
	lastHeartbeat atomic.Int64 // zero unless WatchPauses is running
	holdUntil     atomic.Int64 // checks wait for their cancellations until then
	lateUntil     atomic.Int64 // requests from the pause can arrive until then
}

// WatchPauses lets the service notice pauses of the process, until ctx ends.
func (s *Service) WatchPauses(ctx context.Context) {
	defer s.shedder.pauses.lastHeartbeat.Store(0)
	heartbeats := loop.Schedule{Every: heartbeatInterval}
	for range heartbeats.Rounds(ctx) {
		s.shedder.pauses.recordHeartbeat(s.shedder.clock())
	}
}

func (p *pauseDetector) recordHeartbeat(now int64) {
	if pause := p.pauseBefore(now); pause > 0 {
		// TCP doubles its wait, so a request that was lost in the pause can take as long again.
		retransmitDelay := min(pause+time.Second, maxRetransmitDelay)
		p.lateUntil.Store(max(p.lateUntil.Load(), now+int64(retransmitDelay)))
		p.holdUntil.Store(now + int64(cancellationDelay))
	}
	p.lastHeartbeat.Store(now)
}

// pauseBefore returns the length of a pause that no heartbeat has recorded yet, or zero.
func (p *pauseDetector) pauseBefore(now int64) time.Duration {
	last := p.lastHeartbeat.Load()
	if last == 0 || now-last < int64(minPause) {
		return 0
	}
	return time.Duration(now - last)
}

// RequireCaller returns an error if the caller has given up. Its request must then be neither counted nor recorded,
// because the payment may have gone on at another node: a late check would look like a retry, and a late decline would
// land on one.
func (s *Service) RequireCaller(ctx context.Context) error {
	return s.shedder.requireCaller(ctx, s.shedder.clock())
}

// requireCaller implements [Service.RequireCaller]. Read now after the check has got its timestamp, so that no pause
// goes unnoticed between the two.
//
// The socket is examined only after a pause. That costs a system call, and a caller that has closed only its sending
// side looks like one that has left.
func (l *loadShedder) requireCaller(ctx context.Context, now int64) error {
	if l.pauses.pauseBefore(now) > 0 { // this goroutine has resumed before the heartbeat
		l.pauses.recordHeartbeat(now)
	}
	isLate := now < l.pauses.lateUntil.Load()
	if isLate {
		time.Sleep(time.Duration(l.pauses.holdUntil.Load() - now))
	}
	err := ctx.Err()
	if isLate && socketwait.IsClosedByPeer(ctx) {
		err = context.Canceled
	}
	if err != nil {
		l.expired.Inc()
		return status.FromContextError(err).Err()
	}
	return nil
}
