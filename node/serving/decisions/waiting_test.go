package decisions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

// applyUntil applies the waiting outcomes, if the node has its siblings' checks before a time.
func (n *sibling) applyUntil(until int64, answering ...string) {
	n.t.Helper()
	err := n.ApplyWaiting(n.t.Context(), Waiting{
		CompleteUntil: until,
		IsLeftTo:      func(origin string) bool { return slices.Contains(answering, origin) },
		OnUnmatched: func(o *apiv1.PaymentOutcome, institution string, _ error) error {
			n.unmatched = append(n.unmatched, institution+" "+cmp.Or(o.TransactionId, o.DecisionId))
			return nil
		},
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

// catchUp copies the records of a sibling that answers again.
func (n *sibling) catchUp(other *sibling) {
	n.t.Helper()
	n.copyFrom(n.t, other.testNode)
	n.applyUntil(n.now, other.name)
}

// withoutSiblings is the time up to which the logs are complete once all siblings are removed.
const withoutSiblings = math.MaxInt64

func TestWaitingOutcomeSurvivesACrashAndIsAppliedOnce(t *testing.T) {
	for name, newOutcome := range map[string]func(id string) *apiv1.PaymentOutcome{
		"by transaction id": func(string) *apiv1.PaymentOutcome { return of42("declined") },
		"with a time":       func(string) *apiv1.PaymentOutcome { return timed(of42("declined", 1), 20) },
		"by decision id": func(id string) *apiv1.PaymentOutcome {
			return &apiv1.PaymentOutcome{DecisionId: id, Result: "declined"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			n1, n2 := newSiblings(t)
			id := n1.at(10).check()
			n2.at(20).mustWait(t, newOutcome(id))
			n2.crash()
			n2.at(60_000).applyUntil(0)
			n2.copyFrom(t, n1.testNode)
			n2.applyUntil(startTime + 20)
			n2.expectResults(t, id, "")

			n2.applyUntil(startTime + 21)
			n2.crash()
			n2.applyUntil(withoutSiblings)
			d, err := n2.FindWithOutcomes(t.Context(), id, "acme")
			if err != nil || len(d.Outcomes) != 1 || d.Outcomes[0].AtMs != startTime+20 {
				t.Errorf("got %v, %v; want one decline with the time of its report", d.GetOutcomes(), err)
			}
			expectEqual(t, "freed", n2.freed, id)
			expectEqual(t, "declines", n2.setbacks, id+"/0")
			expectEqual(t, "unmatched", n2.unmatched)
		})
	}
}

func TestDoubtfulOutcomeWaitsForASilentSibling(t *testing.T) {
	for name, c := range map[string]struct {
		known   string
		outcome *apiv1.PaymentOutcome
	}{
		"an approval after a decline": {"declined", of42("approved", 1)},
		"a decline after an approval": {"approved", of42("declined", 1)},
		"a fraud after a decline":     {"declined", of42("confirmed_fraud", 1)},
		"a fraud without a party":     {"approved", of42("confirmed_fraud")},
	} {
		t.Run(name, func(t *testing.T) {
			n1, n2 := newSiblings(t)
			first := n2.at(10).check()
			n2.at(20).mustStore(of42(c.known), 1)
			second := n1.at(5010).check(func(q *check.Query) { q.Payment.Amount /= 2 })
			want := c.outcome.Result
			if want == "confirmed_fraud" {
				n1.at(5015).mustStore(of42("approved"), 1)
				want = "approved " + want
			}
			n2.at(5020).mustWait(t, c.outcome)
			n2.at(60_000).catchUp(n1)
			n2.expectResults(t, first, c.known)
			n2.expectResults(t, second, want)
		})
	}
}

// The limit would stay open for as long as the approval waits.
func TestWaitingFraudEndsThePayersIdentityCheckAtOnce(t *testing.T) {
	n := newSibling(t, "n1")
	var suspected []string
	n.OnNewOutcomes = func(_ context.Context, _, frauds []*apiv1.Decision) {
		for _, d := range frauds {
			suspected = append(suspected, d.Id)
		}
	}
	id := n.at(10).check()
	n.at(20).mustWait(t, of42("confirmed_good"))
	expectEqual(t, "suspected after confirmed_good", suspected)
	n.at(30).mustWait(t, of42("confirmed_fraud"))
	expectEqual(t, "suspected", suspected, id)
	expectEqual(t, "counted findings", n.findings)
	n.expectResults(t, id, "")
}

func TestApprovalOfARetryDoesNotWaitAfterALateDecline(t *testing.T) {
	_, n2 := newSiblings(t)
	n2.at(10).check()
	retry := n2.at(3010).check()
	n2.at(5000).mustStore(of42("declined"), 2)
	n2.at(5010).mustStore(of42("approved"), 2)
	n2.expectResults(t, retry, "declined approved")
}

func TestWaitingOutcomeWithoutAPaymentIsUnmatchedOnce(t *testing.T) {
	n1, n2 := newSiblings(t)
	lost := n1.at(10).check()
	n2.at(20).mustWait(t, of42("approved"))
	n2.at(30).mustWait(t, &apiv1.PaymentOutcome{DecisionId: lost, Result: "charged_back"})
	n2.applyUntil(startTime)
	expectEqual(t, "unmatched while the sibling is silent", n2.unmatched)
	for range 2 {
		n2.applyUntil(withoutSiblings)
		n2.crash()
	}
	expectEqual(t, "unmatched", n2.unmatched, "acme 42", "acme "+lost)
}

func TestOutcomeGoesOnWaitingIfTheInboxFails(t *testing.T) {
	n, failure := newSibling(t, "n1"), errors.New("the disk is full")
	n.mustWait(t, of42("approved"))
	err := n.ApplyWaiting(t.Context(), Waiting{
		CompleteUntil: withoutSiblings, IsLeftTo: func(string) bool { return false },
		OnUnmatched: func(*apiv1.PaymentOutcome, string, error) error { return failure },
	})
	if !errors.Is(err, failure) {
		t.Errorf("got %v", err)
	}
	n.applyUntil(withoutSiblings)
	expectEqual(t, "unmatched", n.unmatched, "acme 42")
}

func TestManyWaitingOutcomesAreEachAppliedOnce(t *testing.T) {
	n := newSibling(t, "n1")
	var want []string
	for i := range 2*idsPerRecord + 1 {
		n.mustWait(t, &apiv1.PaymentOutcome{TransactionId: fmt.Sprint("T-", i), Result: "approved"})
		want = append(want, fmt.Sprint("acme T-", i))
	}
	for range 2 {
		n.applyUntil(withoutSiblings)
		n.crash()
	}
	expectEqual(t, "unmatched", n.unmatched, want...)
}

func TestWaitingFindingThatDescribesItsPaymentIsKeptWithoutADecision(t *testing.T) {
	n := newSibling(t, "n1").at(10 * dayMillis)
	n.mustWait(t, lateFinding("confirmed_fraud", 1, 1))
	n.applyUntil(withoutSiblings)
	if found := n.withOutcome(t, "confirmed_fraud"); len(found) != 1 || !found[0].OnlyFinding {
		t.Errorf("got the frauds %v", found)
	}
}

func TestSiblingAppliesTheWaitingOutcomesOfARemovedNode(t *testing.T) {
	n1, n2 := newSiblings(t)
	id := n1.at(10).check()
	n2.at(20).mustWait(t, of42("declined"))
	n1.at(30).catchUp(n2)
	n1.expectResults(t, id, "")
	n1.applyUntil(withoutSiblings)
	n1.expectResults(t, id, "declined")
}

func TestWaitingDeclineLeavesALaterRetryAlone(t *testing.T) {
	for _, isByID := range []bool{false, true} {
		for _, retryResult := range []string{"", "approved"} {
			t.Run(fmt.Sprint("by decision id: ", isByID, ", retry: ", retryResult), func(t *testing.T) {
				n1, n2 := newSiblings(t)
				first, decline := n1.at(10).check(), of42("declined")
				if isByID {
					decline = &apiv1.PaymentOutcome{DecisionId: first, Result: "declined"}
				}
				n2.at(20).mustWait(t, decline)
				n2.at(2020).mustWait(t, decline)
				retry := n2.at(5010).check()
				if retryResult != "" {
					n2.at(5020).mustStore(of42(retryResult), 1)
				}
				n2.at(60_000).catchUp(n1)
				n2.expectResults(t, first, "declined")
				n2.expectResults(t, retry, retryResult)
				expectEqual(t, "freed", n2.freed)
				expectEqual(t, "declines", n2.setbacks, first+"/0")
			})
		}
	}
}

func TestWaitingOutcomeIgnoresLaterPaymentsWithItsID(t *testing.T) {
	for _, result := range []string{"approved", "declined", "confirmed_fraud"} {
		for _, shop := range []int{1, 2} {
			for _, o := range []*apiv1.PaymentOutcome{of42(result), timed(of42(result), 15)} {
				t.Run(fmt.Sprint(result, " shop ", shop, " time ", o.AtMs), func(t *testing.T) {
					n1, n2 := newSiblings(t)
					id := n1.at(10).check()
					n2.at(20).mustWait(t, o)
					later := n2.at(5010).check(atShop(shop))
					n2.at(60_000).catchUp(n1)
					n2.expectResults(t, id, result)
					n2.expectResults(t, later, "")
				})
			}
		}
	}
}

func TestWaitingOutcomeOfALostCheckDoesNotLandOnTheRetry(t *testing.T) {
	for _, o := range []*apiv1.PaymentOutcome{of42("declined"), timed(of42("declined"), 15)} {
		n := newSibling(t, "n2")
		n.at(20).mustWait(t, o)
		retry := n.at(5010).check()
		n.applyUntil(withoutSiblings)
		n.expectResults(t, retry, "")
		expectEqual(t, "unmatched", n.unmatched, "acme 42")
	}
}

func TestWaitingOutcomeAllowsForASiblingsFastClock(t *testing.T) {
	for name, prepare := range map[string]func(*sibling){
		"the only check": func(*sibling) {},
		"another shop":   func(n *sibling) { n.at(10).check(atShop(2)) },
		"a declined attempt": func(n *sibling) {
			n.at(10).check(func(q *check.Query) { q.Payment.Amount *= 2 })
			n.at(20).mustStore(of42("declined"), 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n1, n2 := newSiblings(t)
			prepare(n2)
			id := n1.at(9010).check()
			n2.at(5020).mustWait(t, of42("approved", 1))
			n2.at(60_000).catchUp(n1)
			n2.expectResults(t, id, "approved")
		})
	}
}

func TestOutcomeThatWaitsAtTwoNodesIsOne(t *testing.T) {
	n1, n2 := newSiblings(t)
	id := n1.at(10).check()
	n1.at(20).mustWait(t, of42("confirmed_fraud"))
	n2.at(2020).mustWait(t, of42("confirmed_fraud"))
	for range 3 {
		exchange(n1.at(60_000), n2.at(60_000))
		n1.applyUntil(n1.now, "n2")
		n2.applyUntil(n2.now, "n1")
	}
	for _, n := range []*sibling{n1, n2} {
		n.expectResults(t, id, "confirmed_fraud")
		if n.MayLackFindings(parseFilter(t, &apiv1.ListDecisionsRequest{Outcome: "confirmed_fraud"})) {
			t.Errorf("a finding still waits at %s", n.name)
		}
	}
}

func TestWaitingOutcomeThatIsResentToTheDecidingNodeIsOne(t *testing.T) {
	for _, isCopiedFirst := range []bool{true, false} {
		n1, n2 := newSiblings(t)
		id := n1.at(10).check()
		n2.at(20).mustWait(t, of42("declined"))
		n2.at(3000).copyFrom(t, n1.testNode)
		n1.at(3010).mustStore(of42("declined"), 1)
		if isCopiedFirst {
			exchange(n1, n2)
		}
		n2.at(3020).applyUntil(startTime+3000, "n1")
		exchange(n1, n2)
		n1.expectResults(t, id, "declined")
		expectEqual(t, "declines", distinct(n1.setbacks, n2.setbacks), id+"/0")
	}
}

func TestSearchForFraudsKnowsOfAWaitingCorrection(t *testing.T) {
	n1, n2 := newSiblings(t)
	n1.at(10).check()
	mayLack := func(result string) bool {
		return n2.MayLackFindings(parseFilter(t, &apiv1.ListDecisionsRequest{Outcome: result}))
	}
	n2.at(20).mustWait(t, of42("approved"))
	got := []bool{mayLack("confirmed_fraud")}
	n2.at(30).mustWait(t, of42("confirmed_good"))
	got = append(got, mayLack("confirmed_fraud"), mayLack("declined"))
	expectEqual(t, "before a restart", got, false, true, false)
	n2.crash()
	n2.applyUntil(0)
	expectEqual(t, "after a restart", []bool{mayLack("confirmed_fraud")}, true)
	n2.at(60_000).catchUp(n1)
	expectEqual(t, "after the sibling's return", []bool{mayLack("confirmed_fraud")}, false)
}
