package decisions

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestFindingWithOnlyADate(t *testing.T) {
	node := newTestNode(t, "n1")
	id := node.storeDecision(t, startTime, "acme", "T-1", "allow")
	const fraud, good = "confirmed_fraud", "confirmed_good"
	const firstThree = fraud + " " + good + " " + fraud
	for _, step := range []struct {
		name, result string
		hour         int64
		hasDate      bool
		want         string
	}{
		{"a fraud in the morning", fraud, 1, false, fraud},
		{"today's date follows it", good, 2, true, fraud + " " + good},
		{"a later finding follows the date", fraud, 3, false, firstThree},
		{"resent today", good, 4, true, firstThree},
		{"resent tomorrow", good, 30, true, firstThree},
		{"a finding of tomorrow", good, 31, false, firstThree + " " + good},
		{"a past date means the end of its day", "charged_back", 32, true, firstThree + " charged_back " + good},
	} {
		node.now = startTime + step.hour*dayMillis/24
		o := &apiv1.PaymentOutcome{TransactionId: "T-1", Result: step.result}
		if step.hasDate {
			o.AtMs, o.DayEndMs = startTime, startTime+dayMillis-1
		}
		if n, err := node.report(t, o); n != 1 || err != nil {
			t.Fatal(step.name, n, err)
		}
		if got := node.joinResults(t, id); got != step.want {
			t.Fatalf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}
