package listing

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// AppealInEnglish returns the instructions as they are displayed. A reporter's own text is not changed.
func AppealInEnglish(appeal apiv1.AnswerExit) apiv1.AnswerExit {
	defaults := risk.DefaultAppealInstructions()
	if appeal.How == defaults.How {
		appeal.How = "Request a review of the report, and explain why it is incorrect."
	}
	if appeal.Papers == defaults.Papers {
		appeal.Papers = "Proof of identity, and evidence that the report is incorrect."
	}
	if appeal.Whom == defaults.Whom {
		appeal.Whom = "The institution that gave you this notice. It will forward your request to the reporting institution."
	}
	return appeal
}
