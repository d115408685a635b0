package node

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/env"
)

const (
	// habitGrowthInterval is how often to make room for more habits. A habit is the usual range of
	// payment amounts of one subject, such as a card or a merchant.
	habitGrowthInterval = time.Second
	// memoryCheckInterval is how often to check that the counters retain as much history as the
	// active rules need.
	memoryCheckInterval = time.Minute
)

// paymentMemory monitors the in-memory counters of each subject's recent payments. The counters
// grow with the number of subjects. When they reach their memory limit, old payments are evicted.
// paymentMemory raises an alarm if an active rule needs the evicted payments.
type paymentMemory struct {
	*base
	checker       *check.Checker
	tooSmallAlarm atomic.Pointer[error] // the alarm; nil if the memory is large enough
}

func (m *paymentMemory) run(ctx context.Context) error {
	counters := m.checker.VelocityCounters()
	if counters == nil {
		return nil
	}
	var lastComparison time.Time
	for env.Pause(ctx, habitGrowthInterval) {
		counters.GrowHabits()
		if now := m.now(); now.Sub(lastComparison).Abs() >= memoryCheckInterval {
			lastComparison = now
			m.alarmIfTooSmall()
		}
	}
	return nil
}

// alarmIfTooSmall raises the alarm if the memory is too small for the active rules.
func (m *paymentMemory) alarmIfTooSmall() {
	shortage := m.checker.FindMemoryShortage()
	if shortage == nil {
		m.tooSmallAlarm.Store(nil)
		return
	}
	setting := "dynamics.subjects"
	if shortage.ReadsHabits {
		setting = "dynamics.habits"
	}
	err := fmt.Errorf("the memory for payments is full: each subject's payments are remembered for %s, so active rules undercount payments; raise %s in node.yaml, or give the node more memory", shortage, setting)
	if m.tooSmallAlarm.Swap(&err) == nil {
		m.log.Error("alarm", "error", err)
	}
}
