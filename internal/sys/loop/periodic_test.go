package loop

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// round is the second in which a round began, and why.
type round struct {
	second int
	cause  Cause
}

// wantRounds runs a schedule for 33 seconds, and calls work in each round.
func wantRounds(t *testing.T, schedule *Schedule, work func(Cause), want ...round) {
	t.Helper()
	const runTime = 33 * time.Second
	ctx, cancel := context.WithTimeout(t.Context(), runTime)
	defer cancel()
	start := time.Now()
	var got []round
	for cause := range schedule.Rounds(ctx) {
		got = append(got, round{int(time.Since(start).Seconds()), cause})
		work(cause)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the rounds are %v, want %v", got, want)
	}
	if took := time.Since(start); took != runTime {
		t.Errorf("the loop ended after %s, but its context after %s", took, runTime)
	}
}

func TestRoundsBeginOnSchedule(t *testing.T) {
	const period = 10 * time.Second
	for name, c := range map[string]struct {
		schedule Schedule
		wakeAt   time.Duration
		want     []round
	}{
		"ticks ignore the time of the work": {
			schedule: Schedule{Every: period},
			want:     []round{{0, Started}, {10, Due}, {20, Due}, {30, Due}},
		},
		"a pause follows the work": {
			schedule: Schedule{Pause: period},
			want:     []round{{0, Started}, {12, Due}, {24, Due}},
		},
		"the first tick is awaited": {
			schedule: Schedule{Every: period, WaitFirst: true},
			want:     []round{{10, Due}, {20, Due}, {30, Due}},
		},
		"the first pause is awaited": {
			schedule: Schedule{Pause: period, WaitFirst: true},
			want:     []round{{10, Due}, {22, Due}},
		},
		"a wake moves no tick": {
			schedule: Schedule{Every: period},
			wakeAt:   5 * time.Second,
			want:     []round{{0, Started}, {5, Woken}, {10, Due}, {20, Due}, {30, Due}},
		},
		"a wake starts the pause again": {
			schedule: Schedule{Pause: period},
			wakeAt:   5 * time.Second,
			want:     []round{{0, Started}, {5, Woken}, {17, Due}, {29, Due}},
		},
		"a wake during a round is not lost": {
			schedule: Schedule{Pause: period},
			wakeAt:   time.Second,
			want:     []round{{0, Started}, {2, Woken}, {14, Due}, {26, Due}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if c.wakeAt > 0 {
					wake := make(chan struct{}, 1)
					time.AfterFunc(c.wakeAt, func() { wake <- struct{}{} })
					c.schedule.Wake = wake
				}
				wantRounds(t, &c.schedule, func(Cause) { time.Sleep(2 * time.Second) }, c.want...)
			})
		})
	}
}

func TestMissedTicksCauseOneRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slowAtFirst := func(cause Cause) {
			if cause == Started {
				time.Sleep(25 * time.Second)
			}
		}
		wantRounds(t, &Schedule{Every: 10 * time.Second}, slowAtFirst, round{0, Started}, round{25, Due}, round{30, Due})
	})
}

func TestRoundCanBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		schedule := &Schedule{Pause: 2 * time.Second}
		double := func(Cause) { schedule.Pause *= 2 }
		wantRounds(t, schedule, double, round{0, Started}, round{4, Due}, round{12, Due}, round{28, Due})
	})
}

func TestRoundCanWaitForAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		schedule := &Schedule{Pause: 20 * time.Second}
		subscribe := func(cause Cause) {
			changed := make(chan struct{})
			schedule.Changed = changed
			if cause == Started {
				time.AfterFunc(3*time.Second, func() { close(changed) })
			}
		}
		wantRounds(t, schedule, subscribe, round{0, Started}, round{3, Woken}, round{23, Due})
	})
}

func TestNoRoundBeginsAfterTheContextIsDone(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	alwaysAwake := make(chan struct{})
	close(alwaysAwake)
	schedule := &Schedule{Wake: alwaysAwake}
	rounds := 0
	for range 100 {
		for range schedule.Rounds(ctx) {
			rounds++
			cancel()
		}
	}
	if rounds != 1 {
		t.Errorf("%d rounds ran, but the first one ended the context", rounds)
	}
}

func TestRoundCanEndTheLoopWithoutAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		schedule := &Schedule{Every: time.Hour}
		for cause := range schedule.Rounds(t.Context()) {
			if cause == Due {
				break
			}
		}
		if took := time.Since(start); took != time.Hour {
			t.Errorf("two rounds took %s, want an hour", took)
		}
	})
}

func TestPauseEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		start := time.Now()
		if !Pause(ctx, 2*time.Second) || time.Since(start) != 2*time.Second {
			t.Errorf("a pause of 2s was interrupted, or took %s", time.Since(start))
		}
		if Pause(ctx, time.Hour) || time.Since(start) != 3*time.Second {
			t.Errorf("a pause ignored that its context ended after 3s; it ended after %s", time.Since(start))
		}
	})
}
