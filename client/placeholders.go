package client

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// addReasonsForDummyValues adds a reason to the answer for each identifier that is a placeholder such as
// NULL, so that the user notices a column of bogus values. The client must do this because the node
// sees only hashes. The node notices a placeholder only if its hash is blacklisted.
func (q *Question) addReasonsForDummyValues(answer *apiv1.CheckResponse) {
	if answer == nil || answer.Error != "" {
		return
	}
	for i := range q.subjects {
		s := &q.subjects[i]
		if s.invalidReason != "" {
			continue
		}
		reason := token.WhyNonIdentifying(s.subject)
		if reason == token.Identifying || s.subject.Kind == risk.KindDomain { // domains are exempt: even a shared one may be listed
			continue
		}
		isInputReason := func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonInput && int(r.Subject) == i }
		if !slices.ContainsFunc(answer.Reasons, isInputReason) {
			answer.Reasons = append(answer.Reasons, &apiv1.Reason{Rule: risk.ReasonInput, Subject: int32(i), Advice: risk.Allow.String(),
				Text: "the value " + reason.String() + ", so it counts as not listed", TextZh: "该值" + reason.Chinese() + "，视为未列入名单"})
		}
	}
}

// placeholderHint is the remedy, in both languages, for a value that matches too many
// subjects, such as a placeholder.
type placeholderHint token.NonIdentifyingReason

func (c placeholderHint) String() string { return token.NonIdentifyingReason(c).Suggestion() }
func (c placeholderHint) Chinese() string {
	return placeholderHintsInChinese[token.NonIdentifyingReason(c)]
}

var placeholderHintsInChinese = map[token.NonIdentifyingReason]string{
	token.Placeholder: "请从名单中删除", token.Unrouted: "请填写公网地址",
	token.PublicSuffix: "请逐个报送其下的域名", token.MailProvider: "请逐个报送邮箱地址",
}
