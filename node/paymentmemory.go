package node

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/env"
)

const (
	memoryCheckInterval = time.Second
	// memoryAlarmPause keeps a rate near the limit from logging its alarm again and again.
	memoryAlarmPause = 10 * time.Minute
)

// paymentMemory raises an alarm if the memory of the velocity counters is too small for the active rules.
type paymentMemory struct {
	*base
	checker       *check.Checker
	tooSmallAlarm atomic.Pointer[error] // nil if the memory is large enough

	wasFull     bool
	loggedAt    time.Time
	loggedBytes int64
}

func (m *paymentMemory) run(ctx context.Context) error {
	if m.checker.VelocityCounters() == nil {
		return nil
	}
	m.alarmIfTooSmall() // the first sample of the rate
	for env.Pause(ctx, memoryCheckInterval) {
		m.alarmIfTooSmall()
	}
	return nil
}

// alarmIfTooSmall ignores forgotten habits, because a large acquirer always forgets some idle customers.
func (m *paymentMemory) alarmIfTooSmall() {
	forecast, isFull := m.checker.ForecastMemory(), m.checker.FindMemoryShortage().LacksCounts
	var err error
	switch {
	case isFull:
		err = alarmkind.PaymentsForgotten.Errorf("the memory for payments is full and some were evicted, so active rules undercount payments; raise dynamics.bytes in node.yaml")
	case forecast.WillRunOut:
		err = alarmkind.CountersFilling.Errorf("the memory for payments will run out at the current rate, and active rules will then undercount payments; raise dynamics.bytes in node.yaml")
	default:
		m.tooSmallAlarm.Store(nil)
		return
	}
	isNew := m.tooSmallAlarm.Swap(&err) == nil && time.Since(m.loggedAt) > memoryAlarmPause
	hasGrown := forecast.NeededBytes > m.loggedBytes*3/2 // the first estimates are too low
	if !isNew && !hasGrown && isFull == m.wasFull {
		return
	}
	m.wasFull, m.loggedAt, m.loggedBytes = isFull, time.Now(), forecast.NeededBytes
	logged := err
	if forecast.NeededBytes > forecast.Bytes { // other institutions see the alarm, and this figure reveals our volume
		logged = fmt.Errorf("%w; the current rate needs dynamics.bytes: %d", err, forecast.NeededBytes)
	}
	m.log.Error("alarm", "error", logged)
}

// status returns nil if the node counts nothing.
func (m *paymentMemory) status(fills *apiv1.CounterFills) *apiv1.CounterMemory {
	f := m.checker.ForecastMemory()
	if f == nil {
		return nil
	}
	shortage := m.checker.FindMemoryShortage()
	return &apiv1.CounterMemory{
		Bytes: f.Bytes, WindowMs: f.Window.Milliseconds(), NeededBytes: f.NeededBytes, RepeatsMs: f.Repeats.Milliseconds(),
		TooSmall: f.WillRunOut || shortage.LacksCounts, HabitsMs: shortage.Habits.Milliseconds(), Fills: fills,
	}
}
