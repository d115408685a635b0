package simulation

import (
	"cmp"
	"container/heap"
	"iter"
	"math"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk/blame"
)

// checkedPayment is a payment with what its check has found.
type checkedPayment struct {
	*history.Payment
	knownAt    int64 // when its institution learns the outcome
	stop       blame.Stop
	hasPassed  bool // the payment was not stopped
	makesPayer bool // see [fraudReporter.addPayer]

	step  queuedStep // after stepLearn, knownAt is when the step is due
	order int        // in the queue
}

// queuedStep is what an institution does next about a queued payment.
type queuedStep uint8

const (
	stepLearn  queuedStep = iota // record the outcome
	stepReport                   // report the fraud
	stepReview                   // judge the payee again, or extend its listing
)

// fraudQueue holds the frauds and stopped payments whose outcome their institutions do not know yet.
type fraudQueue struct {
	frauds fraudHeap
	added  int
}

func (q *fraudQueue) add(fraud checkedPayment) {
	q.added++
	fraud.order = q.added
	heap.Push(&q.frauds, fraud)
}

// knownBy removes and yields the frauds that are known at a time, in the order in which they became known.
func (q *fraudQueue) knownBy(at int64) iter.Seq[checkedPayment] {
	return func(yield func(checkedPayment) bool) {
		for len(q.frauds) > 0 && q.frauds[0].knownAt <= at {
			if !yield(heap.Pop(&q.frauds).(checkedPayment)) {
				return
			}
		}
	}
}

// nextTime returns when the next fraud becomes known.
func (q *fraudQueue) nextTime() int64 {
	if len(q.frauds) == 0 {
		return math.MaxInt64
	}
	return q.frauds[0].knownAt
}

// fraudHeap implements [heap.Interface].
type fraudHeap []checkedPayment

func (h fraudHeap) Len() int      { return len(h) }
func (h fraudHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *fraudHeap) Push(x any)   { *h = append(*h, x.(checkedPayment)) }

func (h fraudHeap) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(h[i].knownAt, h[j].knownAt), cmp.Compare(h[i].order, h[j].order)) < 0
}

func (h *fraudHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
