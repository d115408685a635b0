package console_test

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// Individuals and merchants have separate tables of risk types, whose numbers overlap. If the
// numbers in a file are ambiguous, the form asks which table applies.
func TestAmbiguousRiskCodesNeedCodeTable(t *testing.T) {
	const cards = "card,code\n6222021234567890128,04\n"
	node := &reportAcceptingNode{fakeNode: &fakeNode{}}
	web := openConsole(t, node, "")
	page := web.postReport(400, "cards.csv", cards, "kind", "")
	wantTexts(t, page, "04 is Selling stolen goods", "Lost or stolen card (victim)", "specify whether the list uses merchant or person risk types")
	wantTexts(t, web.get(400, "report/0?lang=zh-CN"), "风险类型编号 04 在商户风险类型中为“销赃或协助转移赃款”", "文件中的风险类型编号")
	web.get(400, "report/0?lang=en")
	wantTexts(t, web.postReport(200, "cards.csv", cards, "kind", "", "code_table", "person", "role", "suspect"), "To be listed</dt><dd>1")
	wantTexts(t, web.post(200, "report/1"), "The report was submitted")
	signedCommand := node.sentCommands[0]
	command, err := risk.DecodeCommand(signedCommand.Header)
	if err != nil {
		t.Fatal(err)
	}
	body, err := risk.DecodeListingBody(signedCommand.Bodies[0].Data)
	if err != nil {
		t.Fatal(err)
	}
	if command.Items[0].Code != 1004 || body.Part != risk.CaseRoleVictim || body.Action != risk.StepUp { // Part: the subject's role in the fraud
		t.Errorf("got code %d, role %s, advice %s; want 1004, victim, step_up", command.Items[0].Code, body.Part, body.Action)
	}
}

func TestVictimTypesAreOfferedForReportsButNotHolds(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	wantTexts(t, web.get(200, "report"), `<option value="4">04 Selling stolen goods`, `<option value="1004">1004 Lost or stolen card (victim)`)
	page := web.get(200, "holds/ask")
	wantTexts(t, page, `<option value="1009">1009 Online card fraud (suspect)`)
	if strings.Contains(page, "(victim)") {
		t.Error("hold form offers a victim risk type")
	}
}

func TestRiskTypesOfPersonsComeFirstForPhone(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	wantInOrder(t, web.get(200, "report"), `label="Individuals"`, `label="Other merchant risks"`)
	wantInOrder(t, web.postReport(400, "", "", "kind", "domain"), `label="Other merchant risks"`, `label="Individuals"`)
}
