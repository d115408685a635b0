package decision

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestWeightOfReportsIsDescribedInChinese(t *testing.T) {
	for name, test := range map[string]struct {
		weight apiv1.AnswerWeight
		want   string
	}{
		"a node of this version":           {apiv1.AnswerWeight{AtMost: "deny", TextZH: "2 个独立来源"}, "2 个独立来源"},
		"a node of an older version":       {apiv1.AnswerWeight{AtMost: "deny", Origins: 2, Confidence: 750, Policy: 1}, "2 个独立来源；可信度 750/1000，最多可建议拒绝（共享策略 1）"},
		"unknown advice from a newer node": {apiv1.AnswerWeight{AtMost: "wait_a_day"}, ""},
	} {
		if got := weightInChinese(&test.weight); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestOwnRuleSetIsNamedOnlyIfItChangesTheAdvice(t *testing.T) {
	for networkAdvice, isNamed := range map[string]bool{"allow": true, "deny": false} {
		answer := apiv1.Answer{Advice: "deny"}
		answer.OwnRules, answer.NetworkAdvice, answer.Shadow = "ab12", networkAdvice, []string{"own/new"}
		var out strings.Builder
		printOwnRules(&out, answer)
		if got := out.String(); strings.Contains(got, "ab12") != isNamed || !strings.Contains(got, "own/new") {
			t.Errorf("the network advises %s: got %q", networkAdvice, got)
		}
	}
}
