package blame

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

const day = int64(24 * time.Hour / time.Millisecond)

func daysToMillis(days ...int64) (times []int64) {
	for _, d := range days {
		times = append(times, 1_767_225_600_000+d*day)
	}
	return times
}

// A place is a terminal or shop where cards were misused.
func TestFindBlamesTheCardOrThePlace(t *testing.T) {
	fraudOn := func(d int64, elsewhere ...int64) Fraud {
		return Fraud{At: daysToMillis(d)[0], OtherFrauds: daysToMillis(elsewhere...)}
	}
	unusualFraudOn := func(d int64) Fraud { f := fraudOn(d); f.HasUnusualAmount = true; return f }
	incompleteFraudOn := func(d int64) Fraud { f := fraudOn(d); f.HasIncompleteHistory = true; return f }
	for name, c := range map[string]struct {
		frauds             []Fraud
		isReportedByOthers bool
		reason             Reason
		code               uint16    // risk type to report; 44 is card misuse at a place
		tier               risk.Tier // strength of the evidence; 0 is the weakest
		from, to           int64
	}{
		"one fraud with an otherwise clean card":                      {[]Fraud{fraudOn(1)}, false, MisusedOnlyHere, 44, 2, 1, 1},
		"several frauds, not in order":                                {[]Fraud{fraudOn(9), fraudOn(2), fraudOn(5)}, false, MisusedOnlyHere, 44, 2, 2, 9},
		"an unusual amount":                                           {[]Fraud{unusualFraudOn(1)}, false, AmountUnusual, 0, 0, 1, 1},
		"an unusual amount at a reported place":                       {[]Fraud{unusualFraudOn(1)}, true, AmountUnusual, 0, 0, 1, 1},
		"the card was misused elsewhere":                              {[]Fraud{fraudOn(3, 10)}, false, MisusedElsewhere, 44, 0, 3, 3},
		"the card was misused elsewhere, and others report the place": {[]Fraud{fraudOn(3, 10)}, true, ReportedByOthers, 44, 2, 3, 3},
		"the card was misused elsewhere long before":                  {[]Fraud{fraudOn(20, 1)}, false, MisusedOnlyHere, 44, 2, 20, 20},
		"some records of the card are missing":                        {[]Fraud{incompleteFraudOn(1)}, false, RecordsDeleted, 44, 1, 1, 1},
		"records are missing for the first card only":                 {[]Fraud{incompleteFraudOn(1), fraudOn(2)}, false, MisusedOnlyHere, 44, 2, 1, 2},
		"one fraud blames the card, and two blame the place":          {[]Fraud{fraudOn(1, 2), fraudOn(5), unusualFraudOn(6), fraudOn(8)}, false, MisusedOnlyHere, 44, 2, 5, 8},
		// Frauds at one place form a case. Here, a case ends 28 days after its first fraud.
		"a fraud after the case has ended":               {[]Fraud{fraudOn(1), fraudOn(5), fraudOn(31)}, false, MisusedOnlyHere, 44, 2, 31, 31},
		"a stolen card after the case has ended":         {[]Fraud{fraudOn(1), fraudOn(31, 30)}, false, MisusedElsewhere, 44, 0, 31, 31},
		"an unusual amount after a card that was stolen": {[]Fraud{fraudOn(1, 2), unusualFraudOn(5)}, false, MisusedElsewhere, 44, 0, 1, 1},
	} {
		want := Finding{c.reason, c.code, c.tier, daysToMillis(c.from)[0], daysToMillis(c.to)[0]}
		if got := Find(c.frauds, c.isReportedByOthers, 28*day); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
	if got := Find([]Fraud{fraudOn(1), fraudOn(90)}, false, 0); got.From != daysToMillis(1)[0] {
		t.Errorf("a case without a time limit begins on %s, want the day of the first fraud", time.UnixMilli(got.From))
	}
}

func TestEachReasonHasTextsInBothLanguages(t *testing.T) {
	for r := range ReportedByOthers + 1 {
		if r.String() == "" || r.Chinese() == "" {
			t.Errorf("reason %d lacks its English or Chinese text", r)
		}
	}
}

// If a built-in rule about the amount stops a payment, the card is to blame and not the terminal.
func TestIsAmountRuleOnBuiltinRules(t *testing.T) {
	set, err := rules.Parse(industry.Source)
	if err != nil {
		t.Fatal(err)
	}
	isAmountRule := map[string]bool{}
	for _, r := range set.Rules {
		isAmountRule[r.ID] = IsAmountRule(r.When)
	}
	for rule, want := range map[string]bool{"unusual-amount": true, "night-large": true, "cross-border-large": true,
		"payee-cash-out": false, "ecny-large-listed": false, "payee-corroborated": false, "betting-category": false} {
		if got, exists := isAmountRule[rule]; !exists || got != want {
			t.Errorf("rule %s: got IsAmountRule = %v, exists = %v; want the rule to exist, and IsAmountRule to be true only for rules about amounts", rule, got, exists)
		}
	}
	if IsAmountRule("terminal.count_1h > 50 && payment.amount < 100") {
		t.Error("a rule about the terminal counts as a rule about the amount")
	}
}
