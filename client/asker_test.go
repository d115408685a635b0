package client_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func TestConcurrentChecksAreBatched(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	t.Run("over TLS", func(t *testing.T) {
		_, listed, want := deviceFile(t, 500)
		p := newPKI(t)
		n := p.startNode(t, listed)
		a := newAsker(t, dialNode(t, p, n.address, ""), client.AskerConfig{Streams: 1})
		var group sync.WaitGroup
		for i := range want {
			q := deviceQuestion(t, fmt.Sprintf("d-%d", i))
			group.Go(func() {
				for range 10 {
					answer, err := a.Check(t.Context(), q)
					if got := fmt.Sprintf("%d %s", i+1, answer.GetAdvice()); got != want[i] {
						t.Errorf("got %q (%v), want %q", got, err, want[i])
					}
				}
			})
		}
		group.Wait()
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.checks != 5000 || n.batches > 2500 || n.rawValues != 0 {
			t.Errorf("%d checks in %d messages, %d of them raw", n.checks, n.batches, n.rawValues)
		}
	})
}

func TestSingleCheckIsSentWithoutDelay(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{})
		checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
		checkTimed(t.Context(), a, deviceQuestion(t, "good")).expect(t, "allow", codes.OK, 0)
	})
}

func TestAskerSkipsUnresponsiveNode(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{AnswerWithin: 300 * time.Millisecond, Streams: 1})
		w.net.SetUnresponsive(host(0), true)
		checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 300*time.Millisecond)
		for range 20 { // later checks do not wait for that node
			checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
			time.Sleep(100 * time.Millisecond)
		}
		w.net.SetUnresponsive(host(0), false)
		time.Sleep(10 * time.Second)
		before := w.nodes[0].answered()
		checkTimed(t.Context(), a, deviceQuestion(t, "good")).expect(t, "allow", codes.OK, 0)
		if w.nodes[0].answered() != before+1 {
			t.Error("our node has recovered, but was not asked")
		}
	})
}

func TestAskerHonorsRetryDelayOfBusyNode(t *testing.T) {
	busy := func(retryDelay time.Duration) error {
		s, err := status.New(codes.ResourceExhausted, "too many checks").WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(retryDelay)})
		if err != nil {
			t.Fatal(err)
		}
		return s.Err()
	}
	refuseFor := func(n *fakeNode, retryDelay, busyFor time.Duration) {
		begin := time.Now()
		n.setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error {
			if time.Since(begin) < busyFor {
				return busy(retryDelay)
			}
			return nil
		})
	}
	t.Run("with a single node", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			refuseFor(w.nodes[0], 200*time.Millisecond, 50*time.Millisecond)
			got := checkTimed(t.Context(), a, deviceQuestion(t, "bad"))
			if got.advice != "deny" || got.took < 100*time.Millisecond || got.took > 300*time.Millisecond {
				t.Errorf("got %+v", got)
			}
		})
	})
	t.Run("a check with MinSize, which is not batched", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			refuseFor(w.nodes[0], 200*time.Millisecond, 50*time.Millisecond)
			sized := deviceQuestion(t, "bad")
			sized.MinSize = 1
			if got := checkTimed(t.Context(), a, sized); got.advice != "deny" || got.took < 100*time.Millisecond || got.took > 300*time.Millisecond {
				t.Errorf("got %+v", got)
			}
		})
	})
	t.Run("the delay exceeds the timeout", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			refuseFor(w.nodes[0], 20*time.Second, time.Minute)
			checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "", codes.ResourceExhausted, 0)
		})
	})
	t.Run("for ever", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			refuseFor(w.nodes[0], 10*time.Millisecond, time.Hour)
			if got := checkTimed(t.Context(), a, deviceQuestion(t, "bad")); got.code != codes.ResourceExhausted || got.took > 100*time.Millisecond {
				t.Errorf("got %+v", got)
			}
		})
	})
	t.Run("and another answers", func(t *testing.T) {
		runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{})
			refuseFor(w.nodes[0], 5*time.Second, time.Minute)
			for range 5 {
				checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
			}
			if w.nodes[1].answered() != 5 {
				t.Errorf("the other has answered %d", w.nodes[1].answered())
			}
		})
	})
}

// An overloaded node can refuse a single batch. The stream stays open and its other checks continue, but the asker
// pauses before it sends new checks on that stream.
func TestAskerHonorsRetryDelayInAnswer(t *testing.T) {
	refusal := func(retryDelay time.Duration) func(*apiv1.CheckResponse) {
		return func(out *apiv1.CheckResponse) {
			*out = apiv1.CheckResponse{Error: "too many", ErrorCode: uint32(codes.ResourceExhausted), RetryAfterMs: retryDelay.Milliseconds()}
		}
	}
	t.Run("and another answers", func(t *testing.T) {
		runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			w.nodes[0].setAnswerChange(refusal(4 * time.Second))
			for range 5 {
				checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
			}
			if asked := w.nodes[0].answered(); asked != 1 {
				t.Errorf("the node was asked %d times while it wants to be left alone", asked)
			}
			w.nodes[0].setAnswerChange(nil)
			time.Sleep(6 * time.Second) // with jitter, the pause is at most 1.5 times the delay
			checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
			if asked := w.nodes[0].answered(); asked != 2 {
				t.Errorf("the own node takes checks again, and was asked %d times", asked)
			}
		})
	})
	t.Run("and there is no other for a new check", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			w.nodes[0].setAnswerChange(refusal(4 * time.Second))
			for range 2 { // the first is refused, and the second arrives during the pause
				short, leave := context.WithTimeout(t.Context(), time.Second)
				checkTimed(short, a, deviceQuestion(t, "bad")).expect(t, "", codes.ResourceExhausted, 0)
				leave()
			}
			if asked := w.nodes[0].answered(); asked != 1 {
				t.Errorf("the node was asked %d times", asked)
			}
		})
	})
	t.Run("with a single node", func(t *testing.T) {
		runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			begin := time.Now()
			w.nodes[0].setAnswerChange(func(out *apiv1.CheckResponse) {
				if time.Since(begin) < 50*time.Millisecond {
					refusal(200 * time.Millisecond)(out)
				}
			})
			if got := checkTimed(t.Context(), a, deviceQuestion(t, "bad")); got.advice != "deny" || got.took < 100*time.Millisecond || got.took > 320*time.Millisecond {
				t.Errorf("got %+v", got)
			}
		})
	})
}

// A huge RetryAfterMs overflows when it is converted to nanoseconds. That once crashed the caller's process.
func TestExtremeRetryDelayDoesNotPanic(t *testing.T) {
	for _, ms := range []int64{1 << 58, 1 << 62, math.MaxInt64, 1} {
		runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1})
			w.nodes[0].setAnswerChange(func(out *apiv1.CheckResponse) {
				*out = apiv1.CheckResponse{Error: "too many", ErrorCode: uint32(codes.ResourceExhausted), RetryAfterMs: ms}
			})
			checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
		})
	}
}

func TestHedgingToSecondNodeLowersWorstLatency(t *testing.T) {
	const callers = 30
	worst := func(hedge client.Hedge) (worst time.Duration) {
		runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{AnswerWithin: 400 * time.Millisecond, Hedge: hedge})
			for range 20 * callers { // only a fraction of all checks may be hedged, so build up a budget
				checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
			}
			w.net.SetUnresponsive(host(0), true)
			took := make([]time.Duration, callers)
			var group sync.WaitGroup
			for i := range callers {
				group.Go(func() {
					time.Sleep(time.Duration(i) * time.Millisecond)
					got := checkTimed(t.Context(), a, deviceQuestion(t, "bad"))
					got.expect(t, "deny", codes.OK, got.took)
					took[i] = got.took
				})
			}
			group.Wait()
			for _, one := range took {
				worst = max(worst, one)
			}
		})
		return worst
	}
	if got := worst(client.Hedge{}); got != 400*time.Millisecond {
		t.Errorf("without a hedge the worst took %s", got)
	}
	if got := worst(client.Hedge{On: true, After: 10 * time.Millisecond}); got != 10*time.Millisecond {
		t.Errorf("with one the worst took %s", got)
	}
}

func TestPausedNodeLearnsThatItsCheckWasAbandoned(t *testing.T) {
	for name, c := range map[string]struct {
		hedge    client.Hedge
		deadline time.Duration
	}{
		"hedged":   {client.Hedge{On: true, After: 10 * time.Millisecond}, time.Second},
		"given up": {client.Hedge{}, 50 * time.Millisecond},
	} {
		runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
			a := w.startAsker(client.AskerConfig{Streams: 1, Hedge: c.hedge})
			for range 40 { // builds up a budget for hedges
				checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0)
			}
			errOnResume := make(chan error, 1)
			w.nodes[0].setBeforeAnswer(func(ctx context.Context, _ *apiv1.CheckRequest) error {
				time.Sleep(150 * time.Millisecond)
				errOnResume <- ctx.Err()
				return nil
			})
			ctx, cancel := context.WithTimeout(t.Context(), c.deadline)
			defer cancel()
			checkTimed(ctx, a, deviceQuestion(t, "bad"))
			if <-errOnResume == nil {
				t.Errorf("%s: the node would count the check when it resumes", name)
			}
		})
	}
}

func TestFractionOfHedgedChecksIsLimited(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{Streams: 1, Hedge: client.Hedge{On: true, After: time.Millisecond, Share: 0.1}})
		w.nodes[0].setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error {
			time.Sleep(5 * time.Millisecond)
			return nil
		})
		for range 1000 {
			got := checkTimed(t.Context(), a, deviceQuestion(t, "bad"))
			got.expect(t, "deny", codes.OK, got.took)
			time.Sleep(10 * time.Millisecond)
		}
		if hedges := w.nodes[1].answered(); hedges < 95 || hedges > 100 {
			t.Errorf("%d of 1000 checks were asked twice", hedges)
		}
	})
}

func TestCheckFailsImmediatelyIfQueueIsFull(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{Streams: 1, Window: 1, Batch: 1, Queue: 2})
		gate := make(chan struct{})
		w.nodes[0].setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error { <-gate; return nil })
		var group sync.WaitGroup
		for range 3 { // one is on its way, two wait
			group.Go(func() { checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 0) })
			synctest.Wait()
		}
		got := checkTimed(t.Context(), a, deviceQuestion(t, "bad"))
		got.expect(t, "", codes.ResourceExhausted, 0)
		if !strings.Contains(fmt.Sprint(got.err), "2 checks wait") {
			t.Errorf("got %v", got.err)
		}
		close(gate)
		group.Wait()
	})
}

func TestTimeoutReturnsErrorOrFallbackAdvice(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{Timeout: 3 * time.Second})
		cautious := w.startAsker(client.AskerConfig{NoAnswer: risk.HoldFunds})
		w.net.SetUnresponsive(host(0), true)
		checkTimed(t.Context(), a, deviceQuestion(t, "good")).expect(t, "", codes.DeadlineExceeded, 3*time.Second)
		short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		checkTimed(short, a, deviceQuestion(t, "good")).expect(t, "", codes.DeadlineExceeded, 50*time.Millisecond)

		answer, err := cautious.Check(t.Context(), deviceQuestion(t, "good"))
		if err != nil || answer.Advice != "hold_funds" || !answer.Stale || answer.Reasons[0].Rule != "no_answer" {
			t.Errorf("got %v (%v)", answer, err)
		}
		gone, leave := context.WithCancel(t.Context())
		time.AfterFunc(time.Millisecond, leave)
		if answer, err := cautious.Check(gone, deviceQuestion(t, "good")); !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled check: got %v (%v), want context.Canceled", answer, err)
		}
	})
}

func TestMissingOrStaleAnswerNeverAllowsPayment(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		for _, cfg := range []client.AskerConfig{{NoAnswer: risk.Allow}, {NoAnswer: 200}, {Stale: 9}, {Batch: 2000}, {Queue: -1}, {MostNodes: 65}, {Hedge: client.Hedge{Share: 2}}} {
			if a, err := client.NewAsker(t.Context(), w.client(), cfg); err == nil {
				a.Close()
				t.Errorf("%+v was taken", cfg)
			}
		}
		a := w.startAsker(client.AskerConfig{})
		w.nodes[0].setAnswerChange(func(out *apiv1.CheckResponse) { out.Stale = true })
		if answer, err := a.Check(t.Context(), deviceQuestion(t, "good")); err == nil {
			t.Errorf("a stale answer with the advice allow was accepted: %v", answer)
		}
	})
}

func TestStaleAnswerPolicies(t *testing.T) {
	stale := func(n *fakeNode, age int64) {
		n.setAnswerChange(func(out *apiv1.CheckResponse) { out.Advice, out.Stale, out.AgeMs = "step_up", true, age })
	}
	const ageAtStartup = int64(9_223_372_036_854) // reported until a node has compared its data with the leader's
	for _, c := range []struct {
		name   string
		policy client.StalePolicy
		own    int64 // age of the own node's answer; 0 for 9 seconds
		other  int64 // age of the other node's answer; 0 for fresh
		want   string
		age    int64
	}{
		{"taken", client.StaleTake, 0, 0, "step_up", 9000},
		{"the own node is cut off", client.StaleTake, 30_000, 0, "allow", 0},
		{"the own node has just started", client.StaleTake, ageAtStartup, 0, "allow", 0},
		{"the own node has just started, and the other one is stale", client.StaleTake, ageAtStartup, 4000, "step_up", 4000},
		{"both have just started", client.StaleTake, ageAtStartup, ageAtStartup, "step_up", ageAtStartup},
		{"another is fresh", client.StaleAskAnother, 0, 0, "allow", 0},
		{"the least old is taken", client.StaleAskAnother, 0, 4000, "step_up", 4000},
		{"refused, but another is fresh", client.StaleRefuse, 0, 0, "allow", 0},
		{"refused", client.StaleRefuse, 0, 4000, "", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
				var asked atomic.Int64
				w.nodes[0].setBeforeAnswer(func(_ context.Context, in *apiv1.CheckRequest) error { asked.Store(in.MaxAgeMs); return nil })
				stale(w.nodes[0], cmp.Or(c.own, 9000))
				if c.other > 0 {
					stale(w.nodes[1], c.other)
				}
				a := w.startAsker(client.AskerConfig{Stale: c.policy, MaxAge: 2 * time.Second})
				answer, err := a.Check(t.Context(), deviceQuestion(t, "good"))
				if answer.GetAdvice() != c.want || answer.GetAgeMs() != c.age || (err != nil) != (c.want == "") || err != nil && !errors.Is(err, client.ErrStale) {
					t.Errorf("got %v (%v)", answer, err)
				}
				if asked.Load() != 2000 {
					t.Errorf("max_age_ms was %d", asked.Load())
				}
			})
		})
	}
}

func TestKeyringIsRefreshedDuringConcurrentChecks(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{})
		done, wrong := make(chan struct{}), atomic.Int64{}
		var group sync.WaitGroup
		for i := range 40 {
			value, want := "good", "allow"
			if i%2 == 0 {
				value, want = "bad", "deny"
			}
			q := deviceQuestion(t, value)
			group.Go(func() {
				for {
					select {
					case <-done:
						return
					default:
					}
					if got := checkTimed(t.Context(), a, q); got.advice != want {
						wrong.Add(1)
						t.Errorf("got %+v", got)
					}
					time.Sleep(time.Millisecond)
				}
			})
		}
		for version := uint64(2); version < 12; version++ {
			time.Sleep(100 * time.Millisecond)
			for _, n := range w.nodes {
				n.mu.Lock()
				n.keyring = keyringResponse(version, &apiv1.Scope{Family: 1, Length: uint32(version)})
				n.mu.Unlock()
			}
		}
		time.Sleep(100 * time.Millisecond)
		close(done)
		group.Wait()
		if w.nodes[0].answered() < 10_000 {
			t.Errorf("only %d were answered", w.nodes[0].answered())
		}
	})
}

func TestRejectedCheckDoesNotFailItsBatch(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		w.nodes[0].setBeforeAnswer(func(_ context.Context, in *apiv1.CheckRequest) error {
			if in.Payment.GetPurpose() == "aml" {
				return status.Error(codes.PermissionDenied, "purpose: aml is not for you")
			}
			time.Sleep(time.Millisecond)
			return nil
		})
		a := w.startAsker(client.AskerConfig{Streams: 1})
		var group sync.WaitGroup
		for i := range 50 {
			q, want, code := deviceQuestion(t, "bad"), "deny", codes.OK
			switch {
			case i%10 == 3:
				q.Payment = &apiv1.Payment{Purpose: "aml"}
				want, code = "", codes.PermissionDenied
			case i%10 == 5:
				q.Payment = &apiv1.Payment{Currency: "XXX"}
				want, code = "", codes.InvalidArgument
			}
			group.Go(func() {
				got := checkTimed(t.Context(), a, q)
				got.expect(t, want, code, got.took)
			})
		}
		group.Wait()
	})
}

func TestOtherInstitutionsAreAskedWhereThatIsAllowed(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		other := w.add(w.pki.certificate(t, "net/rival/node/n1"))
		ownOnly, withOthers := w.startAsker(client.AskerConfig{Timeout: time.Second}), w.startAsker(client.AskerConfig{OtherInstitutions: true})
		w.net.SetUnresponsive(host(0), true)
		checkTimed(t.Context(), ownOnly, deviceQuestion(t, "bad")).expect(t, "", codes.DeadlineExceeded, time.Second)
		if other.answered() > 0 {
			t.Errorf("%d questions went to another institution", other.answered())
		}
		checkTimed(t.Context(), withOthers, deviceQuestion(t, "bad")).expect(t, "deny", codes.OK, 500*time.Millisecond)
	})
}

// Another institution's node may answer a Network call during an outage. That must not make it one of our nodes.
func TestFailoverNodeIsNotTreatedAsOwnNode(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		rival := w.add(w.pki.certificate(t, "net/rival/node/n1"))
		rival.institution, rival.peers = "rival", []string{w.nodes[0].address}
		c := w.client()
		for _, isOwnNodeDown := range []bool{false, true} { // in the second round, only the rival answers
			w.net.SetUnresponsive(host(0), isOwnNodeDown)
			if _, err := c.Network(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		w.net.SetUnresponsive(host(0), false)
		a := newAsker(t, c, client.AskerConfig{Timeout: time.Second})
		synctest.Wait()
		w.net.SetUnresponsive(host(0), true)
		checkTimed(t.Context(), a, deviceQuestion(t, "bad")).expect(t, "", codes.DeadlineExceeded, time.Second)
		if rival.answered() > 0 {
			t.Errorf("%d questions went to another institution", rival.answered())
		}
	})
}

func TestCloseFailsPendingChecks(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, w *fakeNodes) {
		a := w.startAsker(client.AskerConfig{NoAnswer: risk.Deny})
		w.net.SetUnresponsive(host(0), true)
		var group sync.WaitGroup
		for range 5 {
			group.Go(func() {
				if answer, err := a.Check(t.Context(), deviceQuestion(t, "bad")); !errors.Is(err, client.ErrAskerClosed) {
					t.Errorf("got %v (%v)", answer, err)
				}
			})
		}
		synctest.Wait()
		a.Close()
		group.Wait()
		if _, err := a.Check(t.Context(), deviceQuestion(t, "bad")); !errors.Is(err, client.ErrAskerClosed) {
			t.Errorf("after the end: %v", err)
		}
	})
}
