package trials

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
)

var testAnonymizer = Anonymizer{Secret: []byte("of one institution")}

// newCount returns a count whose payments are spread evenly over the payees.
func newCount(payments, payees int) *apiv1.Count {
	c := &apiv1.Count{}
	for i := range payments {
		addPayment(c, uint64(i+1)*0x9e3779b97f4a7c15, uint8(i%payees))
	}
	return c
}

func TestSmallCountIsReportedAsFew(t *testing.T) {
	for name, c := range map[string]struct {
		count   *apiv1.Count
		wantFew bool
	}{
		"no payments":                   {&apiv1.Count{}, true},
		"one payment":                   {newCount(1, 1), true},
		"19 payments":                   {newCount(19, 19), true},
		"1,000 payments to four payees": {newCount(1000, 4), true},
		"1,000 payments to 100 payees":  {newCount(1000, 100), false},
	} {
		testAnonymizer.blurCount(c.count)
		// Few is the number of institutions that hid their count because it was small.
		if isFew := c.count.Few == 1 && c.count.Payments == 0; isFew != c.wantFew {
			t.Errorf("%s: got unexpected count %v", name, c.count)
		}
	}
	dominated := newCount(1000, 100)
	for i := range 2000 {
		addPayment(dominated, uint64(i), 7)
	}
	if testAnonymizer.blurCount(dominated); dominated.Few != 1 {
		t.Errorf("count dominated by one payee: got %v, want few", dominated)
	}
}

func TestCountIsRepeatableAndInexact(t *testing.T) {
	reported := map[uint64]int{}
	for n := 2_000; n < 2_400; n++ {
		a, b := newCount(n, 100), newCount(n, 100)
		testAnonymizer.blurCount(a)
		testAnonymizer.blurCount(b)
		if !proto.Equal(a, b) {
			t.Fatalf("%d payments: got %v and %v, want equal results", n, a, b)
		}
		if a.Payments%roundTo != 0 || len(a.Payees) > 0 || a.Sum != 0 {
			t.Fatalf("%d payments: got %v, want a rounded count without details", n, a)
		}
		reported[a.Payments]++
	}
	if len(reported) < 10 {
		t.Errorf("400 counts: got %d distinct results, want at least 10: %v", len(reported), reported)
	}
	if otherCount := newCount(2_000, 100); true {
		Anonymizer{Secret: []byte("of another")}.blurCount(otherCount)
		ourCount := newCount(2_000, 100)
		if testAnonymizer.blurCount(ourCount); otherCount.Payments == ourCount.Payments {
			t.Error("two institutions add the same noise to a count, so each could remove it from the other's count")
		}
	}
}

// Comparing two counts must not reveal whether a payee is included. So the count with the payee
// must often come out lower than the count without.
func TestDifferenceOfCountsHidesPayee(t *testing.T) {
	lowerCount := 0
	const attempts = 1_000
	for i := range attempts {
		c := Anonymizer{Secret: fmt.Append(nil, i)}
		withoutPayee, withPayee := newCount(2_000, 100), newCount(2_000, 100)
		for k := range 20 { // as many payments as each of the other payees
			addPayment(withPayee, uint64(k+1)*77, 200)
		}
		c.blurCount(withoutPayee)
		c.blurCount(withPayee)
		if withPayee.Payments < withoutPayee.Payments {
			lowerCount++
		}
	}
	if lowerCount < attempts/5 || lowerCount > attempts/2 {
		t.Errorf("the count with the extra payee was lower in %d of %d cases, want 20%% to 50%%", lowerCount, attempts)
	}
}

func TestAnonymizedTrialContainsOnlyCounts(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		trial := New(compileRules(t, "odd deny payment.amount == 1000"), compileRules(t, "large deny payment.amount >= 500000", "secret deny payment.mcc == \"7995\""), 5, withoutCounters(t))
		for i := range rapid.IntRange(0, 300).Draw(rt, "payments") {
			if err := trial.Add(newDecision(i, fmt.Sprint("secret-", i), rapid.Int64Range(0, 1000).Draw(rt, "amount"), rapid.Byte().Draw(rt, "payee"))); err != nil {
				rt.Fatal(err)
			}
		}
		result := trial.Result()
		result.Reach.Missing = []*apiv1.Missing{{Name: "secret-node", Why: "cannot be reached"}} // Reach describes what the trial covered
		testAnonymizer.AnonymizeTrial(result, 0)
		if text := prototext.Format(result); strings.Contains(text, "secret-") || strings.Contains(text, "payees") || strings.Contains(text, "sum") {
			rt.Fatal(text)
		}
		for _, c := range []*apiv1.Change{result.Stopped, result.Released} {
			for _, tallies := range [][]*apiv1.Tally{{c.All}, c.ByRule, c.ByAdvice, c.ByChannel, c.ByAmount} {
				for _, tally := range tallies {
					for _, n := range append(outcomeCounts(tally), tally.All) {
						if n != nil && (n.Payments < minPayments) != (n.Few == 1) {
							rt.Fatalf("%s: %v", tally.Name, n)
						}
					}
				}
			}
		}
	})
}
