package ask

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	shadowCapacity = 10_000
	shadowSenders  = 16
	// drainTimeout is how long Close waits for the queue.
	drainTimeout = 5 * time.Second
)

// shadowQueue has the checks of shadow.
type shadowQueue struct {
	mu       sync.RWMutex
	payments chan Payment // nil if it is closed
	senders  sync.WaitGroup
}

func (q *shadowQueue) start(c *Client) {
	payments := make(chan Payment, shadowCapacity)
	q.payments = payments
	for range shadowSenders {
		q.senders.Go(func() {
			for p := range payments {
				if c.ctx.Err() == nil {
					c.decide(c.ctx, p)
				}
			}
		})
	}
}

func (q *shadowQueue) offer(p Payment) Status {
	p.Subjects, p.Facts = slices.Clone(p.Subjects), maps.Clone(p.Facts) // the caller may reuse them
	q.mu.RLock()
	defer q.mu.RUnlock()
	select {
	case q.payments <- p:
		return Queued
	default:
		return Dropped
	}
}

func (q *shadowQueue) drain() {
	q.mu.Lock()
	payments := q.payments
	q.payments = nil
	q.mu.Unlock()
	if payments == nil {
		return
	}
	close(payments)
	ctx, done := context.WithTimeout(context.Background(), drainTimeout)
	go func() {
		q.senders.Wait()
		done()
	}()
	<-ctx.Done()
}
