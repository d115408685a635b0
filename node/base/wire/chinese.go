package wire

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// AddChinese fills in an answer's missing Chinese texts, which it derives from the other fields.
// Answers are stored without these texts to save disk space.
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

// addAppealInChinese adds the Chinese texts to a listing's appeal instructions, which the API calls
// an Exit. They consist of the steps (How), the documents (Papers) and the contact (Whom).
func addAppealInChinese(exit *apiv1.Exit) {
	if exit == nil || exit.HowZh != "" || exit.PapersZh != "" || exit.WhomZh != "" {
		return
	}
	chinese := risk.AppealInstructions{How: exit.How, Papers: exit.Papers, Whom: exit.Whom}.Chinese()
	exit.HowZh, exit.PapersZh, exit.WhomZh = chinese.How, chinese.Papers, chinese.Whom
}

// weightInChinese returns the Chinese explanation of a weight. A weight rates how credible a
// subject's listings are, and sets the strictest advice that they may give. The result is "" if this
// release does not know that advice.
func weightInChinese(weight *apiv1.Weight) string {
	maxAdvice, err := risk.ParseAdvice(weight.AtMost)
	if err != nil {
		return ""
	}
	// NameOnly, which package risk calls Named, means that only a name identifies the subject.
	w := risk.Weight{Confidence: uint16(weight.Confidence), Origins: int(weight.Origins), Authority: weight.Authority,
		Named: weight.NameOnly, ReviewDue: weight.ReviewDue, AtMost: maxAdvice, Policy: weight.Policy, Witnesses: int(weight.Witnesses)}
	return w.Chinese()
}
