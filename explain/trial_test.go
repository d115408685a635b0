package explain_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// Institutions withhold small counts for privacy. Count.Few says how many counts were withheld.
// The text shows a withheld count as "few".
func TestPolicyTrialReportsUnknownPayments(t *testing.T) {
	smallCount, largeCount := &apiv1.Count{Few: 1}, &apiv1.Count{Payments: 3930, Few: 2}
	result := &apiv1.TrialResult{Reach: &apiv1.Reach{Payments: largeCount, Institutions: 2}, Unknown: largeCount,
		Stopped: &apiv1.Change{All: &apiv1.Tally{All: smallCount}}, Released: &apiv1.Change{All: &apiv1.Tally{All: smallCount, ConfirmedFraud: smallCount}}}
	text := explain.Trial(result)
	for _, want := range []string{"; would allow few that are currently stopped: few confirmed as fraud", "; the effect is not known for 3,930+few payments, because"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("got %s, want %s", text, want)
		}
	}
	requireChinese(t, text, explain.UnknownPayments(result))
	result.Unknown = smallCount
	if text := explain.UnknownPayments(result); text.String() != "" {
		t.Errorf("got %q for an undisclosed count, want no text", text)
	}
}

func TestMissingNodeIsExplainedInChinese(t *testing.T) {
	gaps := explain.Gaps(&apiv1.Reach{Missing: []*apiv1.Missing{
		{Name: "a node of acme", Why: "cannot be reached", WhyZh: "无法连接"},
		{Name: "n2", Why: "runs an older release"},
	}})
	if got := gaps[0].String(); got != "missing: a node of acme (cannot be reached)" {
		t.Errorf("got %q", got)
	}
	if got := gaps[0].Chinese(); !strings.Contains(got, "acme 的一个节点（无法连接）") {
		t.Errorf("got %q", got)
	}
	if got := gaps[1].Chinese(); !strings.Contains(got, "runs an older release") {
		t.Errorf("the reason from an earlier release is lost: %q", got)
	}
}
