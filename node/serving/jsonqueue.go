package serving

import (
	"sync/atomic"
	"time"
)

// jsonQueue detects overload at the JSON endpoint. Each connection has its own goroutine, which reads a request only
// once it gets CPU time. So nobody sees the waiting requests, and the queue can only be reconstructed afterwards, from
// the times at which the kernel received the latest requests.
//
// Like the counters of loadShedder, the entries are updated without a lock.
type jsonQueue struct {
	count  atomic.Uint64
	latest [startedSlots]struct{ arrivedAt, startedAt atomic.Int64 }
}

// start records a call that starts at time now, and reports whether to refuse it.
//
// At most every second call is refused. Reading a request and refusing it costs more than half as much as answering
// it, so callers that retry at once could otherwise keep the node busy with refusals alone.
func (q *jsonQueue) start(now int64, waited, maxWait time.Duration) (isRefused bool) {
	serial, arrivedAt := q.count.Add(1), now-int64(waited)
	call := &q.latest[serial%startedSlots]
	call.arrivedAt.Store(arrivedAt)
	call.startedAt.Store(now)
	return waited > maxWait && serial%2 == 0 && q.hasWaitedBehindOthers(serial, arrivedAt, now-int64(maxWait))
}

// hasWaitedBehindOthers reports whether a late call arrived behind at least minQueueToShed others, and the node has been
// working through that queue since before busySince. So fewer callers are never refused, however slow the machine is.
// Nor is a backlog after a stall, if it is cleared within limits.check_wait.
func (q *jsonQueue) hasWaitedBehindOthers(serial uint64, arrivedAt, busySince int64) bool {
	ahead := 0
	for back := uint64(1); back < startedSlots; back++ {
		other := &q.latest[(serial-back)%startedSlots]
		startedAt := other.startedAt.Load()
		if startedAt <= arrivedAt {
			return false
		}
		if other.arrivedAt.Load() <= arrivedAt {
			ahead++
		}
		if ahead >= minQueueToShed && startedAt < busySince {
			return true
		}
	}
	return ahead >= minQueueToShed
}
