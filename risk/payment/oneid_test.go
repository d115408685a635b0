package payment

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk/outcome"
)

// expectEach describes all payments of each case, counted or not. numbers has the position of each check in time.
func expectEach(t *testing.T, cases map[string]string, describe func(p *Payment[struct{}], numbers map[*testCheck]int) string) {
	t.Helper()
	for steps, want := range cases {
		checks := play(steps)
		slices.SortStableFunc(checks, func(a, b *testCheck) int { return int(a.AtMs - b.AtMs) })
		numbers := map[*testCheck]int{}
		for i, c := range checks {
			numbers[c] = i + 1
		}
		var texts []string
		for _, p := range GroupAll(checks) {
			texts = append(texts, describe(p, numbers))
		}
		if got := strings.Join(texts, " | "); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", steps, got, want)
		}
	}
}

// expectGroups compares the numbers of each payment's checks. Those of refunds begin with "r".
func expectGroups(t *testing.T, cases map[string]string) {
	t.Helper()
	expectEach(t, cases, func(p *Payment[struct{}], numbers map[*testCheck]int) string {
		var words []string
		for _, c := range p.AllChecks() {
			words = append(words, fmt.Sprint(numbers[c]))
		}
		for _, c := range p.Refunds {
			words = append(words, fmt.Sprint("r", numbers[c]))
		}
		return strings.Join(words, " ")
	})
}

func TestRefundGoesToThePaymentThatItCanReturn(t *testing.T) {
	expectGroups(t, map[string]string{
		"post 100 refund":                                                  "",
		"in 100 refund":                                                    "",
		"pre 600, post 100 refund currency=USD":                            "1",
		"pre 600 card=1, pre 900 card=2, post 600 refund":                  "1 r3 | 2",
		"pre 600 card=1, pre 100 card=2, post 300 refund":                  "1 r3 | 2",
		"pre 600 card=1, pre 600 card=2 deny, post 100 refund":             "1 r3 | 2",
		"pre 600 card=1, approved, pre 600 card=2, post 100 refund":        "1 r3 | 2",
		"pre 600 card=1, pre 700 card=2, post 600 refund, post 600 refund": "1 r3 | 2",
		"pre 600 card=1, post 200 refund, pre 300 card=2, post 400 refund": "1 r2 r4 | 3",
		"pre 500 card=1, pre 600 card=2, post 400 refund, post 300 refund": "1 r4 | 2 r3",
		"pre 600, post 100 refund, hours 25, post 100 refund":              "1 r2 r3",
	})
}

func TestLaterCheckJoinsTheLikeliestPayment(t *testing.T) {
	expectGroups(t, map[string]string{
		"post 600, pre 600":                                  "1 | 2",
		"pre 600, post 500":                                  "1 2",
		"pre 600, post 600 currency=USD":                     "1 | 2",
		"pre 600, post 600 currency=":                        "1 2",
		"pre 600 currency=, post 600":                        "1 2",
		"pre 600, hours 25, post 500":                        "1 | 2",
		"pre 600, hours 25, post 600":                        "1 2",
		"pre 600, hours 25, post 500, post":                  "1 3 | 2",
		"pre 600 card=1, pre 700 card=2, post 600":           "1 3 | 2",
		"pre 600 card=1, hours 25, pre 700 card=2, post 600": "1 | 2 3",
		"pre 600 card=1, approved, pre 600 card=2, post 600": "1 3 | 2",
		"pre 600, post finding":                              "1 2",
		"post finding, pre 600":                              "2 1",
		"pre 600, hours 25, post finding":                    "1 | 2",

		"pre 600 card=1 charged_back=9, pre 600 card=2, post 600 charged_back=9": "1 3 | 2",
	})
}

func TestRepeatEndsWithAnApprovalOrAfterADay(t *testing.T) {
	expectGroups(t, map[string]string{
		"pre 600, approved, in 600":                      "1 2",
		"pre 600, approved, in 500":                      "1 | 2",
		"pre 600, hours 26, in 500":                      "1 2",
		"pre 600, hours 170, in 600":                     "1 | 2",
		"pre 0 currency=, in 600":                        "1 2",
		"pre 600, reversed, pre 600":                     "1 | 2",
		"pre 600, approved at=3 early=1, pre 600":        "1 | 2",
		"pre 600, approved at=3, pre 600":                "1 2",
		"pre 600, approved at=-5 early=1, pre 600":       "1 | 2",
		"pre 600, approved at=-5 early=2, pre 600":       "1 2",
		"pre 600, approved second=3, in 600":             "1 2",
		"pre 600, approved second=3, pre 600":            "1 | 2",
		"pre 600, approved at=3 early=1, in 500":         "1 | 2",
		"pre 600, in 600, pre 600, in 500":               "1 2 3 | 4",
		"pre 600, in 500, pre 600, in 500":               "1 2 3 4",
		"pre 500, in 900 deny, pre 900":                  "1 2 | 3",
		"pre, in":                                        "1 2",
		"pre 600, ms 86400000, pre 600":                  "1 2",
		"pre 600, ms 86400001, pre 600":                  "1 | 2",
		"pre 600 at=1, hours 25, pre 600 at=8641":        "1 2",
		"pre 600 at=1, pre 600 at=-8640":                 "1 | 2",
		"pre 600 at=-9000, ms 86400000, pre 600":         "1 2",
		"pre 600, pre 600 at=-9000":                      "1 2",
		"pre 600, hours 25, pre 600 file":                "1 2",
		"pre 600, hours 25, pre 600 file at=9003":        "1 | 2",
		"pre 600 merchant=1, pre 600 merchant=1 phone=1": "1 2",
	})
}

func TestEachCheckWithoutAnIDIsAPayment(t *testing.T) {
	const order = "pre 600 id= card=1 merchant=1"
	expectGroups(t, map[string]string{
		order + ", " + order:                       "1 | 2",
		order + ", in 600 id= card=1 merchant=1":   "1 | 2",
		order + ", post 600 id= card=1 merchant=1": "1 | 2",
	})
}

func TestRepeatedNotificationIsNoPayment(t *testing.T) {
	expectGroups(t, map[string]string{
		"pre 600, in 600, approved, in 600":          "1 2 3",
		"pre 700, in 650, approved, in 650":          "1 2 3",
		"pre 700, in 650, approved, in 700":          "1 2 | 3",
		"in 600, approved, in 600":                   "1 | 2",
		"pre 600, in 600, approved, pre 500, in 600": "1 2 | 3 4",
	})
}

func TestCountersKeepTheLargestAmountThatMayBeCharged(t *testing.T) {
	expectEach(t, map[string]string{
		"pre 700, in 650":                               "650 counts 700",
		"pre 600, in 700":                               "700 counts 700",
		"pre 600, in":                                   "600 counts 600",
		"pre 600, in 900 deny":                          "600 counts 600",
		"pre 900 deny, in 500":                          "500 counts 500",
		"pre 900 deny, pre 900, in 500":                 "500 counts 900",
		"pre 900 limit, in 500":                         "500 counts 900",
		"pre 900 limit above, in 500":                   "500 counts 500",
		"pre 900, declined, in 500":                     "500 counts 500",
		"pre 900, declined at=-9, in 500":               "500 counts 500",
		"pre 900, declined, pre 900, in 500":            "500 counts 900",
		"pre 900, in 500, declined, in 500":             "500 counts 500",
		"pre 700, in 650, pre 700 deny":                 "650 counts 700",
		"pre 900 declined=2, pre 900, in 500":           "500 counts 500", // the retry's node has missed the decline
		"pre 900 declined=0, pre 900, in 500":           "500 counts 900",
		"pre 900 declined=0, pre 900, in 500, pre 900":  "900 counts 900",
		"pre 900 file, declined, in 500 file, pre 1000": "900 counts 900 | 1000 counts 1000",
	}, func(p *Payment[struct{}], _ map[*testCheck]int) string {
		return fmt.Sprint(p.Amount, " counts ", p.CountedAmount)
	})
}

func TestPaymentIsPaidUnlessDeclinedOrRefused(t *testing.T) {
	expectEach(t, map[string]string{
		"pre 9 observe":                   "paid",
		"pre 9 step_up above":             "paid stopped",
		"pre 9 limit":                     "paid stopped",
		"pre 9 limit above":               "unpaid stopped",
		"pre 9 deny":                      "unpaid stopped",
		"pre 9 deny shadow":               "paid stopped",
		"pre 9 deny, approved":            "paid stopped",
		"pre 9, declined":                 "unpaid",
		"pre 9, declined, charged_back":   "paid",
		"pre 9 approved=1, pre 9 at=1":    "paid | paid",
		"pre 9 declined=9, pre 9":         "unpaid",
		"pre 9, confirmed_good, declined": "unpaid",
		"post 9 deny":                     "paid",
		"post 9, declined":                "unpaid",
	}, func(p *Payment[struct{}], _ map[*testCheck]int) string {
		text := "unpaid"
		if p.IsPaid() {
			text = "paid"
		}
		if p.IsStopped() {
			text += " stopped"
		}
		return text
	})
}

// A decline releases a lowered amount only if the check in phase in has tried in vain to raise it again.
func TestDeclineLeavesOtherAttemptsAlone(t *testing.T) {
	const declined = "1200 declined stopped"
	expectPayments(t, map[string]string{
		"pre 1200 deny, pre 1000, pre 1200 deny, declined":                     declined + ", 1000",
		"pre 1200, pre 1000, in 1200 deny, declined":                           declined + ", 1000",
		"pre 1000, pre 1200 deny, in 1200 deny, declined":                      "1000, " + declined,
		"pre 1200 deny, in 1200 deny, pre 1000, declined at=2":                 declined + ", 1000",
		"pre 1200 deny, pre 1000, approved, in 1200 deny, declined":            declined + ", 1000 approved",
		"pre 1200 deny, pre 1000 deny, in 1200 deny, declined":                 declined + ", 1000 stopped",
		"pre 1200 deny, pre 1000, in 1000, in 1200 deny, declined":             declined + ", 1000",
		"pre 1200 deny, pre 1500, in 1200 deny, declined":                      declined + ", 1500",
		"pre 1200 deny card=1, pre 1000 card=2, in 1200 deny card=1, declined": declined + ", 1000",
		"pre 1000, pre 1200 deny, declined":                                    "1000, " + declined,
	})
}

func TestAuthorizationGoesToTheAttemptBeforeIt(t *testing.T) {
	const twoCards = "pre 400 card=1, declined, pre 400 card=2, "
	expectPayments(t, map[string]string{
		twoCards + "approved at=3 early=2001":                        "400 declined, 400 approved", // a slow clock
		twoCards + "approved at=3 early=2002":                        "400 approved, 400",
		twoCards + "declined, approved at=3 early=1000":              "400 approved, 400 declined",
		"pre 400 card=1, pre 400 card=2, approved at=2 early=2":      "400 approved, 400",
		"pre 400 card=1, pre 400 card=2, approved at=2 early=1":      "400, 400 approved",
		"pre 400 card=1, pre 400 card=2, approved second=2":          "400, 400 approved",
		"pre 400 card=1 declined=5, pre 400 card=2, declined at=5":   "400 declined, 400",
		"pre 600, pre 700 deny shadow, approved":                     "600, 700 approved stopped",
		"pre 600 card=1, pre 600 card=2, declined, approved":         "600, 600 approved",
		"post 600, pre 700 deny, approved":                           "700 approved stopped",
		"pre 600 card=1, pre 600 card=2, declined, approved at=1":    "600 approved, 600 declined",
		"pre 600, approved, pre 600, approved":                       "600 approved, 600 approved",
		"pre 600 card=1, pre 600 card=2, approved at=1, approved":    "600 approved, 600 approved",
		"pre 9 card=1 file at=-9, pre 9 card=2 file, approved at=-8": "9 approved, 9",
	})
}

func TestFindingGoesToTheDisputedAttempt(t *testing.T) {
	expectPayments(t, map[string]string{
		"pre 9 card=1, approved, pre 9 card=2, confirmed_fraud":                   "9 approved confirmed_fraud, 9",
		"pre 9 card=1, pre 9 card=2 deny, confirmed_fraud":                        "9, 9 confirmed_fraud stopped",
		"pre 9, hours 48, pre 9, confirmed_fraud at=1":                            "9 confirmed_fraud, 9",
		"pre 9, hours 48, pre 9, confirmed_fraud at=8643 early=1":                 "9, 9 confirmed_fraud",
		"pre 9 card=1, charged_back at=2, pre 9 card=2, charged_back at=2":        "9 charged_back, 9",
		"pre 9 card=1, charged_back at=2, pre 9 card=2, charged_back at=4":        "9 charged_back, 9 charged_back",
		"pre 9 card=1, charged_back, pre 9 card=2, confirmed_fraud at=4":          "9 confirmed_fraud, 9",
		"pre 9 card=1, confirmed_fraud, pre 9 card=2, approved, confirmed_good":   "9 confirmed_good, 9 approved",
		"pre 9 card=1, confirmed_fraud, pre 9 card=2, approved, charged_back":     "9 confirmed_fraud, 9 approved charged_back",
		"pre 9 card=1, pre 9 card=2, approved at=1, confirmed_good":               "9 approved confirmed_good, 9",
		"pre 9 card=1, post 9 card=2, confirmed_fraud":                            "9 confirmed_fraud",
		"pre 9, confirmed_good, charged_back":                                     "9 charged_back",
		"pre 9, charged_back, confirmed_good, confirmed_fraud at=4, charged_back": "9 confirmed_fraud",
	})
}

func TestFraudDatesFromItsFirstUncorrectedFinding(t *testing.T) {
	for steps, step := range map[string]int64{
		"pre 9, approved": 0,
		"pre 9, charged_back, approved, confirmed_fraud":         2,
		"pre 9, confirmed_fraud, confirmed_good":                 0,
		"pre 9, charged_back, confirmed_good, confirmed_fraud":   4,
		"pre 9, approved, confirmed_good, charged_back, pre 700": 4,
	} {
		var want int64
		if step > 0 {
			want = startMs + step*10*secondMillis
		}
		if got := Group(play(steps))[0].FraudSinceMs(); got != want {
			t.Errorf("%s: got %d, want %d", steps, got, want)
		}
	}
}

func TestOnlyAReturnToAnEarlierFindingIsAmbiguous(t *testing.T) {
	for _, c := range []struct {
		steps  string
		result outcome.Result
		want   bool
	}{
		{"pre 9, confirmed_fraud, confirmed_good", outcome.ConfirmedFraud, true},
		{"pre 9, confirmed_good, confirmed_fraud", outcome.ConfirmedGood, true},
		{"pre 9, charged_back, confirmed_good", outcome.ChargedBack, false},
		{"pre 9, confirmed_fraud", outcome.ConfirmedFraud, false},
		{"pre 9, confirmed_fraud", outcome.ConfirmedGood, false},
		{"pre 9 card=1, confirmed_fraud, pre 9 card=2", outcome.ConfirmedFraud, false},
	} {
		payments := Group(play(c.steps))
		if got := RestoresFinding(payments, payments[len(payments)-1], c.result); got != c.want {
			t.Errorf("%s, then %s: got %v", c.steps, c.result, got)
		}
	}
}

func TestRowMatchesOnlyItsOwnPayment(t *testing.T) {
	for row, want := range map[string]bool{
		"600 card=1 phone=1":  true,
		"600 at=8641 early=2": true,
		"600 at=8641 early=1": false,
		"600 card=2":          false,
		"700":                 false,
		"600 currency=USD":    false,
		"600 id=T-2":          false,
	} {
		checks := play("pre 600 card=1, hours 48, pre file " + row)
		if got := checks[1].IsRowOf(checks[0]); got != want {
			t.Errorf("%s: got %v", row, got)
		}
	}
}

func TestOutcomesAreLostOnlyIfNoneIsLeft(t *testing.T) {
	for steps, want := range map[string]bool{"pre 9": false, "pre 9 lost, pre 9": true, "pre 9 lost, approved": false} {
		if got := Group(play(steps))[0].HasLostOutcomes(); got != want {
			t.Errorf("%s: got %v", steps, got)
		}
	}
}

func TestOnlyCopiesOfTheNextAttemptsResultAreDropped(t *testing.T) {
	const first = "pre 5 card=1 merchant=1 approved=1 declined=3, hours 0, "
	expectPayments(t, map[string]string{
		first + "pre 5 card=2 merchant=1 declined=3":                  "5 approved, 5 declined",
		first + "pre 5 card=2 merchant=2 declined=3":                  "5 declined, 5 declined",
		first + "pre 5 card=2 merchant=1 declined=4":                  "5 declined, 5 declined",
		first + "pre 5 card=2 merchant=1 approved=3":                  "5 declined, 5 approved",
		first + "pre 5 card=2 merchant=1":                             "5 declined, 5",
		first + "hours 0, pre 5 card=2 merchant=1 declined=3":         "5 declined, 5 declined",
		"pre 5 card=1 approved=3 declined=4, pre 5 card=2 declined=4": "5 declined, 5 declined",
	})
}
