package load

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestLatencyExcludesTheTimerButNoWaitForTheNode(t *testing.T) {
	// One caller sends all messages, and all times are in microseconds. The first message needs no sleep.
	for name, c := range map[string]struct {
		every, timerDelay int64
		node, want        []int64
	}{
		"an exact timer":                     {4000, 0, []int64{100, 200, 300}, []int64{100, 200, 300}},
		"a late timer":                       {4000, 700, []int64{100, 200, 300}, []int64{100, 200, 300}},
		"a generator that gets no core":      {4000, 6000, []int64{100, 100, 100}, []int64{100, 5100, 2200}},
		"a node that hangs":                  {4000, 700, []int64{100, 10_000, 100, 100, 100}, []int64{100, 10_000, 6800, 2900, 100}},
		"a short wait for the node":          {4000, 700, []int64{4300, 100}, []int64{4300, 400}},
		"several messages due within a tick": {250, 700, []int64{10, 10, 10, 10, 10}, []int64{10, 10, 20, 30, 10}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPace(time.Now(), time.Second, 1e6/float64(c.every))
				p.sleep = func(_ context.Context, wait time.Duration) bool {
					time.Sleep(wait + time.Duration(c.timerDelay)*time.Microsecond)
					return true
				}
				var got []int64
				for _, micros := range c.node {
					started, _ := p.next(t.Context())
					time.Sleep(time.Duration(micros) * time.Microsecond)
					got = append(got, time.Since(started).Microseconds())
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("the latencies are %d, want %d", got, c.want)
				}
			})
		})
	}
}
