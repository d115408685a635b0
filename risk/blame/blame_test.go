package blame

import (
	"testing"
	"time"

	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

const day = int64(24 * time.Hour / time.Millisecond)

func TestDates(t *testing.T) {
	for _, c := range []struct {
		days           []int64
		caseDays, from int64
	}{
		{[]int64{1}, 28, 1},
		{[]int64{2, 5, 29}, 28, 2},
		{[]int64{1, 5, 29, 31}, 28, 29},
		{[]int64{1, 29, 56, 57}, 28, 57},
		{[]int64{1, 5, 29, 31}, 0, 5},
	} {
		var times []int64
		for _, d := range c.days {
			times = append(times, d*day)
		}
		if from, to := Dates(times, c.caseDays*day); from != c.from*day || to != times[len(times)-1] {
			t.Errorf("%+v: got days %d to %d", c, from/day, to/day)
		}
	}
}

func TestEachReasonHasTextsInBothLanguages(t *testing.T) {
	for r := ManyVictims; r <= Withdrawn; r++ {
		if text := r.Text(); text.String() == text.Chinese() {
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
