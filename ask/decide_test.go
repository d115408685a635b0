package ask

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestTwoHealthyNodesAnswerWhatOneDoes(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		network.nodes[0].delay, network.nodes[1].delay = 40*time.Millisecond, 40*time.Millisecond
		c := network.newClient(network.newConfig())
		const checks = 400
		for i := range checks {
			ctx, cancel := context.WithTimeout(t.Context(), 70*time.Millisecond)
			if _, _, err := checkPayment(ctx, c); err != nil {
				t.Errorf("check %d: %v", i, err)
			}
			cancel()
		}
		time.Sleep(time.Second)
		if hedged := network.nodes[1].requestCount(); hedged > 32+checks/20 {
			t.Errorf("%d of %d checks went to both nodes", hedged, checks)
		}
	})
}

func TestShadowQueueIsBoundedAndNeverWaits(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		config := network.newConfig()
		config.Mode = Shadow
		c := network.newClient(config)
		network.net.SetUnresponsive(hostName(0), true)
		began, counts := time.Now(), map[Status]int{}
		for range 2 * shadowCapacity {
			r := c.Decide(t.Context(), Payment{NoSubjects: true})
			if counts[r.Status]++; r.Action != OwnSystemDecides {
				t.Fatalf("got %+v", r)
			}
		}
		if time.Since(began) != 0 || counts[Queued] > shadowCapacity+shadowSenders || counts[Queued] < shadowCapacity {
			t.Errorf("got %v after %s", counts, time.Since(began))
		}
	})
}

func TestDecideNeedsAModeAndPrintsNoIdentifier(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		p := Payment{Subjects: []Subject{Payer("phone", "13800138000")}}
		r := network.newClient(network.newConfig()).Decide(t.Context(), p)
		if text := fmt.Sprintf("%v %+[1]v %#[1]v", p); r.Action != StepUp || r.Status != Refused || strings.Contains(text, "138") {
			t.Errorf("got %+v for %s", r, text)
		}
	})
}

func TestOnNoAnswerCannotAllow(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		config := network.newConfig()
		config.OnNoAnswer = Allow
		if _, err := New(config); err == nil || !strings.HasPrefix(err.Error(), "on_no_answer: ") {
			t.Errorf("got %v", err)
		}
	})
}

func TestAWarningReturnsOnlyAfterItsConditionHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w warnings
		var got []bool
		for _, pause := range []time.Duration{0, warningGap, warningGap, 2 * warningGap} {
			time.Sleep(pause)
			got = append(got, w.record("own/score"))
		}
		if want := []bool{true, false, false, true}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
