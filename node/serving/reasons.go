package serving

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A case consists of the listings that one report has made, for example of a merchant and its phone. If a
// check has several of these identifiers, its answer has one reason for the case. This reason names the
// subjects that are listed.

// reasonMessages returns the reasons of a verdict for an answer. If isSeparate is true, each listing has a
// separate reason, even if several listings belong to one case. Other institutions need this to apply
// their exceptions (their own advice about single subjects).
func reasonMessages(reasons []risk.Reason, isSeparate bool) []*apiv1.Reason {
	var messages []*apiv1.Reason
	cases := map[risk.ListingID]int(nil) // index of the reason for a case
	for i := range reasons {
		r := &reasons[i]
		if r.Rule != "" || r.Case == nil || len(r.Case.Members) == 0 {
			messages = append(messages, reasonMessage(r, isSeparate))
			continue
		}
		id := r.Case.ID()
		matched := &apiv1.Matched{Kind: r.Kind.String(), Role: r.Role.String(), Subject: int32(r.Subject), Listing: r.Listing.String()}
		if index, isKnown := cases[id]; isKnown && !isSeparate {
			m := messages[index]
			m.Matched = append(m.Matched, matched)
			if advice, err := risk.ParseAdvice(m.Advice); err == nil {
				m.Advice = max(advice, r.Advice).String()
			}
			continue
		}
		if cases == nil {
			cases = map[risk.ListingID]int{}
		}
		cases[id] = len(messages)
		m := reasonMessage(r, isSeparate)
		m.CaseId, m.Matched = id.String(), []*apiv1.Matched{matched}
		messages = append(messages, m)
	}
	return messages
}
