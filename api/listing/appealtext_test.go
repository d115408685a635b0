package listing

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestOnlyDefaultInstructionsAreReworded(t *testing.T) {
	defaults := risk.DefaultAppealInstructions()
	got := AppealInEnglish(apiv1.AnswerExit{How: defaults.How, Papers: "Your business license.", Whom: defaults.Whom, Days: 3})
	want := apiv1.AnswerExit{
		How:    "Request a review of the report, and explain why it is incorrect.",
		Papers: "Your business license.",
		Whom:   "The institution that gave you this notice. It will forward your request to the reporting institution.",
		Days:   3,
	}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
