package wire

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// An answer has two kinds of text that need a translation. An Exit tells a blacklisted subject how
// to appeal, whom to contact, and which documents (Papers) to provide. A Weight explains how
// credible a subject's listings are, and the strictest advice that they justify.

func TestAddChineseFillsMissingTexts(t *testing.T) {
	defaultAppeal := risk.DefaultAppealInstructions()
	customAppeal := risk.AppealInstructions{How: "请致电本行客服。", Days: 5}
	answer := &apiv1.CheckResponse{
		Reasons: []*apiv1.Reason{{Exit: AppealInstructions(&defaultAppeal)}, {Exit: AppealInstructions(&customAppeal)}, {Rule: "payee-black-grave"}},
		Weights: []*apiv1.Weight{
			{Origins: 1, Confidence: 500, AtMost: "step_up"},
			{Origins: 2, Confidence: 750, AtMost: "deny", Authority: true, NameOnly: true, ReviewDue: true, Policy: 3},
			{Origins: 1, AtMost: "wait_a_day"}, // an advice that only newer nodes know
		},
	}
	AddChinese(answer)
	exit := answer.Reasons[0].Exit
	if exit.How != defaultAppeal.How || exit.HowZh != defaultAppeal.Chinese().How || exit.PapersZh != defaultAppeal.Chinese().Papers || exit.WhomZh != defaultAppeal.Chinese().Whom || exit.HowZh == exit.How {
		t.Errorf("default texts: got %v, want Chinese translations", exit)
	}
	if exit := answer.Reasons[1].Exit; exit.HowZh != customAppeal.How {
		t.Errorf("custom text: got %v, want it copied unchanged", exit)
	}
	for i, want := range []string{
		"1 个独立来源；可信度 500/1000，最多可建议远程核身（共享策略 0）",
		"2 个独立来源，含有权机构，仅凭名称识别，有案件待复核；可信度 750/1000，最多可建议拒绝（共享策略 3）",
		"",
	} {
		if got := answer.Weights[i].TextZh; got != want {
			t.Errorf("weight %d: %s, want %s", i, got, want)
		}
	}
	AddChinese(nil) // must not panic
}

// Texts from a newer node must be kept, because they may describe values that this release does not
// know.
func TestAddChineseKeepsExistingTexts(t *testing.T) {
	answer := &apiv1.CheckResponse{
		Reasons: []*apiv1.Reason{{Exit: &apiv1.Exit{How: risk.DefaultAppealInstructions().How, HowZh: "请联系我们。"}}},
		Weights: []*apiv1.Weight{{AtMost: "wait_a_day", TextZh: "最多可建议次日再付"}},
	}
	AddChinese(answer)
	if exit, weight := answer.Reasons[0].Exit, answer.Weights[0]; exit.HowZh != "请联系我们。" || weight.TextZh != "最多可建议次日再付" {
		t.Errorf("got %v and %v, want the Chinese texts unchanged", exit, weight)
	}
}
