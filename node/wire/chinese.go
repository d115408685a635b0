package wire

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// AddChinese fills in an answer's missing Chinese texts, which it derives from the other fields.
// Answers are stored without these texts to save disk space, and older nodes do not send them.
func AddChinese(answer *apiv1.CheckResponse) {
	for _, reason := range answer.GetReasons() {
		addAppealInChinese(reason.Exit)
	}
	for _, weight := range answer.GetWeights() {
		if weight.TextZh == "" {
			weight.TextZh = weightInChinese(weight)
		}
	}
}

// addAppealInChinese adds the Chinese texts to an Exit, which tells a blacklisted subject how to
// appeal: the steps (How), the documents (Papers) and the contact (Whom).
func addAppealInChinese(exit *apiv1.Exit) {
	if exit == nil || exit.HowZh != "" || exit.PapersZh != "" || exit.WhomZh != "" {
		return
	}
	chinese := risk.AppealInstructions{How: exit.How, Papers: exit.Papers, Whom: exit.Whom}.Chinese()
	exit.HowZh, exit.PapersZh, exit.WhomZh = chinese.How, chinese.Papers, chinese.Whom
}

// weightInChinese returns the Chinese explanation of a weight (the credibility of a subject's
// listings), or "" if this release does not know its advice.
func weightInChinese(weight *apiv1.Weight) string {
	maxAdvice, err := risk.ParseAdvice(weight.AtMost)
	if err != nil {
		return ""
	}
	// Named and NameOnly both mean that the subject is identified only by its name.
	w := risk.Weight{Confidence: uint16(weight.Confidence), Origins: int(weight.Origins), Authority: weight.Authority,
		Named: weight.NameOnly, ReviewDue: weight.ReviewDue, AtMost: maxAdvice, Policy: weight.Policy}
	return w.Chinese()
}
