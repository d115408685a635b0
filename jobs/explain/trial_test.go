package explain_test

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
)

// Institutions withhold small counts for privacy. Count.Few says how many counts were withheld.
// The text shows a withheld count as "unknown".
func TestPolicyTrialReportsUnknownPayments(t *testing.T) {
	smallCount, largeCount := &apiv1.Count{Few: 1}, &apiv1.Count{Payments: 3930, Few: 2}
	result := &apiv1.TrialResult{Reach: &apiv1.Reach{Payments: largeCount, Institutions: 2}, Unknown: largeCount,
		Stopped: &apiv1.Change{All: &apiv1.Tally{All: smallCount}}, Released: &apiv1.Change{All: &apiv1.Tally{All: smallCount, ConfirmedFraud: smallCount}}}
	text := explain.Trial(result)
	for _, want := range []string{"; would let an unknown number through that are stopped today", "; the effect is not known for at least 3,930 payments, because"} {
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

func TestWithheldCountIsNeverShownAsSmall(t *testing.T) {
	for name, test := range map[string]struct {
		stopped     *apiv1.Count
		quiet       uint32
		want        string
		wantWarning bool
	}{
		"all members withhold":         {&apiv1.Count{Few: 2}, 0, "would stop an unknown number of 1,000 payments", true},
		"one member withholds":         {&apiv1.Count{Payments: 50, Few: 1}, 0, "would stop at least 50 (5.0% or more) of 1,000 ", true},
		"a member withholds its total": {&apiv1.Count{Payments: 50}, 1, "would stop at least 50 (5.0% or more) of 1,000 ", true},
		"no member withholds":          {&apiv1.Count{Payments: 50}, 0, "would stop 50 (5.0%) of 1,000 ", false},
	} {
		total := &apiv1.Count{Payments: 1000}
		result := &apiv1.TrialResult{
			Reach: &apiv1.Reach{Payments: total, Institutions: 2, Quiet: test.quiet}, Passing: total,
			Stopped: &apiv1.Change{All: &apiv1.Tally{All: test.stopped}},
		}
		text := explain.Trial(result)
		hasWarning := strings.Contains(text.String(), "unknown: may be zero or large; run the rules in shadow mode first")
		if !strings.HasPrefix(text.String(), test.want) || hasWarning != test.wantWarning {
			t.Errorf("%s: got %q, want %q and warning = %t", name, text, test.want, test.wantWarning)
		}
		requireChinese(t, text)
	}
}
