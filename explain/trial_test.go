package explain_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

func TestPolicyTrialCountsPaymentsWithoutAResult(t *testing.T) {
	few, many := &apiv1.Count{Few: 1}, &apiv1.Count{Payments: 3930, Few: 2}
	result := &apiv1.TrialResult{Reach: &apiv1.Reach{Payments: many, Institutions: 2}, Unknown: many,
		Stopped: &apiv1.Change{All: &apiv1.Tally{All: few}}, Released: &apiv1.Change{All: &apiv1.Tally{All: few, ConfirmedFraud: few}}}
	text := explain.Trial(result)
	for _, want := range []string{"; would let few through that are stopped today: few proved fraudulent", "; not known for 3,930+few payments, because"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("got %s, want %s", text, want)
		}
	}
	requireChinese(t, text, explain.UnknownPayments(result))
	result.Unknown = few
	if text := explain.UnknownPayments(result); text.String() != "" {
		t.Errorf("the text for a few unknown payments is %q, want none", text)
	}
}
