package decision

import (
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
