package client

import (
	"cmp"
	"context"
	"math/rand/v2"

	"github.com/risknet/risknet/internal/problem"
)

const (
	// defaultAskerCallers is the default number of goroutines that share the Asker in a load test.
	defaultAskerCallers = 256
	// fixedRateCallers is the default number of goroutines if Load.Rate is set. A scheduled check
	// waits until one of them is free.
	fixedRateCallers = 512
)

// defaultCallers returns the number of goroutines to use if Load.Callers is zero.
func (l Load) defaultCallers(withoutRate int) int {
	if l.Rate > 0 {
		return fixedRateCallers
	}
	return withoutRate
}

// runAskerLoadTest runs a load test through an [Asker]. Unlike the other modes, it hashes the identifiers
// and decodes the answers during the test, as a payment system does.
func (c *Client) runAskerLoadTest(ctx context.Context, l Load) (LoadResult, error) {
	if l.Raw || l.Address != "" {
		return LoadResult{}, problem.Errorf("load: the raw and address options are not supported in client mode, which hashes identifiers locally and uses the client's nodes")
	}
	l.Asker.Streams = cmp.Or(l.Asker.Streams, l.Streams)
	a, err := NewAsker(ctx, c, l.Asker)
	if err != nil {
		return LoadResult{}, err
	}
	defer a.Close()
	awaitCtx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	if err := a.Await(awaitCtx); err != nil {
		return LoadResult{}, err
	}
	random := rand.New(rand.NewPCG(1, 2))
	pool := make([]Question, loadPoolSize)
	for i := range pool {
		if pool[i], err = l.question(random); err != nil {
			return LoadResult{}, err
		}
	}
	callers := cmp.Or(l.Callers, l.defaultCallers(defaultAskerCallers))
	return l.measure(ctx, callers, 1, func(ctx context.Context, i int, p *pace, stats *loadStats) {
		drainCtx, cancel := withDrainTime(ctx)
		defer cancel()
		for ; ; i++ {
			started, ok := p.next(ctx)
			if !ok {
				return
			}
			if _, err := a.Check(drainCtx, &pool[i%len(pool)]); err == nil {
				stats.recordLatency(started, 1, 0)
			} else {
				stats.recordFailure(err, 1)
			}
		}
	})
}
