package console

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// isHubDecision reports whether an answer to a complaint is the hub's ruling on it.
func isHubDecision(a risk.ComplaintAnswer) bool {
	return a.Act == risk.Uphold || a.Act == risk.Amend || a.Act == risk.Overturn
}

// hasAcceptedDecision reports whether params contains a decision that the network accepted.
func hasAcceptedDecision(params *risk.AnswerComplaints, outcomes []risk.Outcome) bool {
	for i, a := range params.Answers {
		if isHubDecision(a) && (i >= len(outcomes) || outcomes[i].Status != risk.Refused) {
			return true
		}
	}
	return false
}

// decisionsText summarizes the hub's decisions in a command.
func (l locale) decisionsText(params *risk.AnswerComplaints) string {
	var texts []string
	for _, a := range params.Answers {
		text := l.lookupLabel(stepLabels, a.Act.String())
		if isHubDecision(a) && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return l.translate("Complaint: ") + strings.Join(texts, l.translate("; "))
}
