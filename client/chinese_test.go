package client

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestRefusalsAndAppealInstructionsAreTranslated(t *testing.T) {
	for kind := risk.Accepted + 1; kind.Valid(); kind++ {
		if RefusalInChinese(kind.String()) == "" {
			t.Errorf("%s has no Chinese text", kind)
		}
	}
	// Exit holds the instructions for an appeal.
	exit := NewReport(risk.KindIP, time.Now()).Body.Exit
	english := apiv1.AnswerExit{How: exit.How, Papers: exit.Papers, Whom: exit.Whom, Days: 7}
	zh := ExitInChinese(english)
	if zh.How == exit.How || zh.Papers == exit.Papers || zh.Whom == exit.Whom || zh.Days != 7 {
		t.Errorf("the default appeal instructions are not translated: %+v", zh)
	}
	if customExit := (apiv1.AnswerExit{How: "Call us."}); ExitInChinese(customExit) != customExit {
		t.Error("an institution's own text was changed")
	}
}
