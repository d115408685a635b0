package serving

import (
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/cores"
)

// One goroutine applies the ledger, so hundreds of busy callers leave it next to no CPU time. While the node is
// catching up, busy callers therefore get only the first half of each period. A light load never waits.
const (
	catchUpPeriod = 16 * time.Millisecond
	// lightLoad is the number of checks for each core in a period that need not wait: 5,000 a second.
	lightLoad = 80
)

type catchUpShare struct {
	period, checks atomic.Int64 // the number of the present period, and its checks so far
}

// admit counts a check at a time of the monotonic clock, and returns how long it must wait.
func (c *catchUpShare) admit(now time.Duration) time.Duration {
	if period := int64(now / catchUpPeriod); c.period.Swap(period) != period {
		c.checks.Store(0)
	}
	left := catchUpPeriod - now%catchUpPeriod
	if c.checks.Add(1) <= int64(lightLoad*cores.Count()) || left > catchUpPeriod/2 {
		return 0
	}
	return left
}

func (s *Service) yieldToCatchUp() {
	if s.config.IsCatchingUp != nil && s.config.IsCatchingUp.Load() {
		time.Sleep(s.catchUp.admit(time.Duration(s.shedder.clock())))
	}
}
