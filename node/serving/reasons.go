package serving

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A case is the group of listings created by one report, such as the listings for a
// merchant and for its phone number. If a check matches several listings of a case, the answer
// contains a single reason that mentions all matched subjects.

// reasonMessages converts a verdict's reasons to API messages. If the caller belongs to another
// institution, the listings of a case are not merged. That caller applies its own overrides, and
// each override is about a single subject.
func reasonMessages(reasons []risk.Reason, isForeignCaller bool) []*apiv1.Reason {
	var messages []*apiv1.Reason
	caseIndex := map[risk.ListingID]int(nil) // maps a case to its index in messages
	for i := range reasons {
		r := &reasons[i]
		if r.Rule != "" || r.Case == nil || len(r.Case.Members) == 0 {
			messages = append(messages, reasonMessage(r, isForeignCaller))
			continue
		}
		id := r.Case.ID()
		matched := &apiv1.Matched{Kind: r.Kind.String(), Role: r.Role.String(), Subject: int32(r.Subject), Listing: r.Listing.String()}
		if index, seen := caseIndex[id]; seen && !isForeignCaller {
			m := messages[index]
			m.Matched = append(m.Matched, matched)
			if advice, err := risk.ParseAdvice(m.AdviceBeforeVerification()); err == nil && r.Advice > advice {
				setAdvice(m, r)
			}
			continue
		}
		if caseIndex == nil {
			caseIndex = map[risk.ListingID]int{}
		}
		caseIndex[id] = len(messages)
		m := reasonMessage(r, isForeignCaller)
		m.CaseId, m.Matched = id.String(), []*apiv1.Matched{matched}
		messages = append(messages, m)
	}
	return messages
}
