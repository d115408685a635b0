package check

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
)

func hasReason(v *risk.Verdict, rule string) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == rule })
}

func TestAnswersSayIfOwnControlsAreMissingOrOld(t *testing.T) {
	now := time.UnixMilli(startTime)
	for name, tc := range map[string]struct {
		state             OwnControlsState
		isForeign         bool
		isStale, isMarked bool
	}{
		"complete":                   {},
		"old from a later time":      {state: OwnControlsState{OldFrom: now.Add(time.Millisecond)}},
		"old":                        {state: OwnControlsState{OldFrom: now}, isMarked: true},
		"missing":                    {state: OwnControlsState{AreMissing: true}, isStale: true},
		"both, for another's caller": {state: OwnControlsState{AreMissing: true, OldFrom: now}, isForeign: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckerWithListedPayee(t, now, newPayerQuery(1, 2, 3, 4), nil)
			q := newPayerQuery(1, 2, 3, 5)
			saveIdentityCheck(c, q, 1000, farFuture) // it must not answer the step_up of a stale node
			if tc.isForeign {
				q.Foreign = &ForeignDetails{}
			}
			c.SetOwnControlsState(tc.state)
			v, want := finalVerdict(t, c, q), risk.Allow
			if tc.isStale {
				want = risk.StepUp
			}
			if v.Advice != want || v.Stale != tc.isStale || hasReason(v, risk.ReasonOwnControlsOld) != tc.isMarked {
				t.Errorf("got %+v", v)
			}
			if _, isStale, err := c.Member(q, &risk.Verdict{}); isStale != tc.isStale || err != nil {
				t.Errorf("the membership is stale: %t, %v", isStale, err)
			}
		})
	}
}

func setOwnList(c *Checker, subject *Subject, advice risk.Advice) {
	entry := ExceptionChange{Tokens: []risk.Token{subject.Asked[0].Token}}
	entry.Kind, entry.Advice, entry.Expires, entry.Comment = subject.Kind, advice, farFuture, "here-1"
	c.SetOwnLists([]ExceptionChange{entry})
}

// The reference is a node with the same own controls, fresh data, and neither listings nor rules of the hub.
func TestSuspendedInstitutionGetsTheAdviceOfItsOwnControlsAlone(t *testing.T) {
	conditions := []string{"payment.amount > 3", "payment.amount < 7", "payment.amount == 5", "9 / (payment.amount - 2) > 4"}
	now, bound, unbound := time.UnixMilli(startTime), 0, 0
	for seed := range uint64(tier.Count(100, 400)) {
		rng := rand.New(rand.NewPCG(seed, 85))
		suspended := newCheckerWithListedPayee(t, now, newPayerQuery(1, 2, 3, 4), func(l *risk.ListingDetail) {
			l.Body.Action = risk.Observe + risk.Advice(rng.IntN(6))
		})
		reference := newCheckerWithListedPayee(t, now, newPayerQuery(1, 2, 3, 9), nil)
		hubSet := setHead + ruleLines(drawRules(rng, conditions)...)
		suspended.ApplyBatch(Batch{Version: suspended.Load().Version, Protocol: 9, Rules: []RuleSet{{2, []byte(hubSet)}}})
		emptySet := setHead + ruleLines("payment.amount > 1000, advice: deny")
		reference.ApplyBatch(Batch{Version: reference.Load().Version, Protocol: 9, Rules: []RuleSet{{2, []byte(emptySet)}}})
		own := OwnRules{Program: ownProgram(t, 1, drawRules(rng, conditions)...)}
		listAdvice := risk.Observe + risk.Advice(rng.IntN(6))
		for _, c := range []*Checker{suspended, reference} {
			c.SetOwnRules(own)
			setOwnList(c, &newPayerQuery(1, 2, 3, 4).Subjects[0], listAdvice)
			saveIdentityCheck(c, newPayerQuery(6, 2, 3, 4), 1000, farFuture)
		}
		if rng.IntN(2) == 0 {
			suspended.viewCompleteAt.Store(new(now.Add(-time.Hour)))
		}
		for range 20 {
			phone, amount := []int{1, 6, 7}[rng.IntN(3)], rng.Int64N(10)
			ask := func(c *Checker, isSuspended bool) *risk.Verdict {
				q := newPayerQuery(phone, 2, 3, 4)
				q.Payment.Amount, q.IsSuspended = amount, isSuspended
				q.OwnFacts = []risk.Fact{{Name: "f0", Value: "1"}}
				return finalVerdict(t, c, q)
			}
			got, want := ask(suspended, true), ask(reference, false)
			if want.Advice <= risk.Observe {
				if unbound++; !reflect.DeepEqual(got, ask(suspended, false)) {
					t.Fatalf("seed %d: an answer that no own control stops has changed: %+v", seed, got)
				}
				continue
			}
			bound++
			isSame := got.Advice == want.Advice && got.Settlement == want.Settlement && got.Limit == want.Limit
			if !isSame || !got.IsOwnAlone || got.Stale || hasReason(got, "") {
				t.Fatalf("seed %d: got\n%+v\nwant\n%+v", seed, got, want)
			}
		}
	}
	if bound < 100 || unbound < 100 {
		t.Errorf("only %d answers bind, and %d do not", bound, unbound)
	}
}

// A hold lets the payment go on, so that of an own list must not replace a step_up. An exception may.
func TestCommentOfAnExceptionDoesNotChangeTheAdvice(t *testing.T) {
	var advice []risk.Advice
	for _, comment := range []string{"case 17", "on an own list of our bank"} {
		q := newPayerQuery(1, 2, 3, 4)
		c := newCheckerWithListedPayee(t, time.UnixMilli(startTime), q, nil)
		device := q.Subjects[2].Asked[0]
		override := tokenException{Kind: device.Kind, Token: device.Token, Advice: risk.HoldFunds, Expires: farFuture, Comment: comment}
		c.setTokenExceptions([]tokenException{override})
		advice = append(advice, finalVerdict(t, c, q).Advice)
	}
	if advice[0] != advice[1] {
		t.Errorf("got %v", advice)
	}
}
