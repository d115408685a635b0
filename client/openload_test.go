package client_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/load"
)

// slowOnce has a node take a millisecond for a check, and hang for a second in the
// middle of a load of four.
func slowOnce(n *fakeNode) {
	begin, hung := time.Now(), atomic.Bool{}
	n.setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error {
		time.Sleep(time.Millisecond)
		if time.Since(begin) > 2*time.Second && hung.CompareAndSwap(false, true) {
			time.Sleep(time.Second)
		}
		return nil
	})
}

func TestALoadSeesWhatItDidNotAskWhileTheNodeHung(t *testing.T) {
	config := load.Config{Mode: "stream", Duration: 4 * time.Second, Subjects: 1, Callers: 1, Streams: 1}
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		slowOnce(w.nodes[0])
		got, err := load.Run(t.Context(), w.client(), config)
		if err != nil {
			t.Fatal(err)
		}
		if measured, corrected := got.Percentile(99), got.Corrected().ValueAtPercentile(90); measured > 5*time.Millisecond || corrected < 400_000 {
			t.Errorf("p99 as measured %s, p90 corrected %d us", measured, corrected)
		}
	})
	for _, mode := range load.Modes {
		t.Run(mode, func(t *testing.T) {
			runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
				slowOnce(w.nodes[0])
				one := config
				one.Mode, one.Rate, one.Callers = mode, 200, 2000
				if mode == "batch" {
					one.Rate = 1000
				}
				one.Asker = client.AskerConfig{AnswerWithin: 5 * time.Second, Timeout: 10 * time.Second, Streams: 1}
				got, err := load.Run(t.Context(), w.client(), one)
				if err != nil {
					t.Fatal(err)
				}
				if got.Checks != int64(4*one.Rate)/64*64 && mode == "batch" || got.Checks != 800 && mode != "batch" || got.Errors+got.Refused+got.Unsent != 0 {
					t.Errorf("%d checks, %d errors, %d refused, %d unsent", got.Checks, got.Errors, got.Refused, got.Unsent)
				}
				// A quarter of all came while it hung, and waited half a second on average.
				if p := got.Percentile(87.5); mode != "unary" && p < 400*time.Millisecond {
					t.Errorf("p87.5 is %s", p)
				}
			})
		})
	}
}

func TestALoadCountsWhatWasRefusedOrCameTooLate(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		w.nodes[0].setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error {
			time.Sleep(50 * time.Millisecond)
			return nil
		})
		got, err := load.Run(t.Context(), w.client(), load.Config{Mode: "unary", Duration: time.Second, Subjects: 1, Callers: 2, Rate: 100})
		if err != nil {
			t.Fatal(err)
		}
		if got.Checks < 38 || got.Checks > 42 || got.Checks+got.Unsent != 100 || got.Percentile(50) < 250*time.Millisecond {
			t.Errorf("%d checks, %d unsent, p50 %s", got.Checks, got.Unsent, got.Percentile(50))
		}
		w.nodes[0].setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error {
			return status.Error(codes.ResourceExhausted, "too many checks")
		})
		for _, mode := range load.Modes {
			got, err := load.Run(t.Context(), w.client(), load.Config{Mode: mode, Duration: time.Second, Subjects: 1, Rate: 640})
			if err != nil {
				t.Fatal(err)
			}
			if got.Refused == 0 || got.Errors != 0 || got.Checks != 0 {
				t.Errorf("%s: %d checks, %d errors, %d refused", mode, got.Checks, got.Errors, got.Refused)
			}
		}
	})
}
