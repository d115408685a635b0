package client

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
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

func TestRefusedCommandHasTheNodesChinese(t *testing.T) {
	receipt := &apiv1.Receipt{Result: "nothing_to_do", Field: "version", Text: "rule set 2 is already in force"}
	refused := &RefusedError{Receipt: receipt}
	if chinese := problem.Chinese(refused); chinese != "" {
		t.Errorf("the receipt of an earlier release has the Chinese text %q", chinese)
	}
	receipt.TextZh = "version：规则集 2 已经生效"
	if got, want := problem.Chinese(refused), "网络拒绝了该命令（nothing_to_do）。version：规则集 2 已经生效"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := refused.Error(), "nothing_to_do: version: rule set 2 is already in force"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRetiredCodeIsDescribedInBothLanguages(t *testing.T) {
	text := UnlistedCode{Kind: risk.KindMerchant, Code: "0102", Retired: true}.describe()
	if got, want := text.String(), `the institution code "0102" is retired`; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := text.Chinese(), `机构代码 "0102" 已停用`; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
