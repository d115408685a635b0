package serving

import (
	"container/heap"
	"slices"
	"testing"
	"time"
)

// requestTimes is a heap of the times at which requests reach the kernel.
type requestTimes []time.Duration

func (h *requestTimes) Len() int           { return len(*h) }
func (h *requestTimes) Less(i, j int) bool { return (*h)[i] < (*h)[j] }
func (h *requestTimes) Swap(i, j int)      { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }
func (h *requestTimes) Push(at any)        { *h = append(*h, at.(time.Duration)) }
func (h *requestTimes) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// jsonScenario simulates callers who each have one request at a time, and a node with one core.
type jsonScenario struct {
	callers    int
	answerCost time.Duration // a refusal costs half
	think      time.Duration // a caller's pause after an answer
	retryDelay time.Duration // and after a refusal
	stall      time.Duration // the node stalls for so long after every 2,000 requests
}

func (s jsonScenario) play() (answered, refused int, p99 time.Duration) {
	var queue jsonQueue
	var waits []time.Duration
	now, requests := time.Hour, make(requestTimes, s.callers)
	for i := range requests {
		requests[i] = now + s.think*time.Duration(i)/time.Duration(s.callers)
	}
	for i := range 20_000 {
		if i%2000 == 0 {
			now += s.stall
		}
		arrivedAt := heap.Pop(&requests).(time.Duration)
		now = max(now, arrivedAt)
		if queue.start(int64(now), now-arrivedAt, maxQueueTime) {
			refused++
			now += s.answerCost / 2
			heap.Push(&requests, now+s.retryDelay)
			continue
		}
		waits = append(waits, now-arrivedAt)
		now += s.answerCost
		heap.Push(&requests, now+s.think)
	}
	waits = waits[len(waits)/2:] // the steady state
	slices.Sort(waits)
	return 20_000 - refused, refused, waits[len(waits)*99/100]
}

func TestJSONChecksAreNotRefusedWithoutOverload(t *testing.T) {
	for name, s := range map[string]jsonScenario{
		"fifty callers at a slow node":              {callers: 50, answerCost: 5 * time.Millisecond},
		"fifty callers at a node that stalls":       {callers: 50, answerCost: time.Millisecond, stall: time.Second},
		"many callers within the capacity":          {callers: 1000, answerCost: 50 * time.Microsecond, think: 60 * time.Millisecond},
		"a backlog that is cleared within the wait": {callers: 1000, answerCost: 50 * time.Microsecond, think: time.Second, stall: 150 * time.Millisecond},
	} {
		if _, refused, _ := s.play(); refused > 0 {
			t.Errorf("%s: %d checks were refused", name, refused)
		}
	}
}

func TestExcessJSONChecksAreRefused(t *testing.T) {
	s := jsonScenario{callers: 1000, answerCost: 50 * time.Microsecond, retryDelay: retryDelayFactor * maxQueueTime}
	withoutRefusals := time.Duration(s.callers) * s.answerCost
	if _, refused, p99 := s.play(); refused == 0 || p99 > withoutRefusals/2 {
		t.Errorf("got %d refusals and a p99 wait of %s, want less than half of %s", refused, p99, withoutRefusals)
	}
	s.retryDelay = 0
	if answered, refused, _ := s.play(); answered < refused {
		t.Errorf("callers who retry at once got %d answers and %d refusals, want at least half answered", answered, refused)
	}
}
