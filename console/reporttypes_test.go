package console_test

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// A risk type of persons can have the same number as one of merchants. If a file can mean either,
// the form asks the person.
func TestFormAsksWhichRiskTypesAreMeant(t *testing.T) {
	const cards = "card,code\n6222021234567890128,04\n"
	n := &acceptingNode{fakeNode: &fakeNode{}}
	p := openConsole(t, n, "")
	page := p.sendReport(400, "cards.csv", cards, "kind", "")
	wantTexts(t, page, "04 is Selling stolen goods", "Lost or stolen card (victim)", "say which types are meant")
	wantTexts(t, p.read(400, "report/0?lang=zh-CN"), "风险类型编号 04 在商户风险类型中为“销赃或协助转移赃款”", "文件中的风险类型编号")
	p.read(400, "report/0?lang=en")
	wantTexts(t, p.sendReport(200, "cards.csv", cards, "kind", "", "code_table", "person", "role", "suspect"), "Would be listed</dt><dd>1")
	wantTexts(t, p.send(200, "report/1"), "The report is done")
	signedCommand := n.sentCommands[0]
	command, err := risk.DecodeCommand(signedCommand.Header)
	if err != nil {
		t.Fatal(err)
	}
	body, err := risk.DecodeListingBody(signedCommand.Bodies[0].Data)
	if err != nil {
		t.Fatal(err)
	}
	if command.Items[0].Code != 1004 || body.Part != risk.PartVictim || body.Action != risk.StepUp {
		t.Errorf("it lists code %d as %s with the advice %s", command.Items[0].Code, body.Part, body.Action)
	}
}

func TestEachRiskTypeCanBeChosenAndNoVictimIsGround(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	wantTexts(t, p.read(200, "report"), `<option value="4">04 Selling stolen goods`, `<option value="1004">1004 Lost or stolen card (victim)`)
	page := p.read(200, "holds/ask")
	wantTexts(t, page, `<option value="1009">1009 Online fraud with a bank card (suspect)`)
	if strings.Contains(page, "(victim)") {
		t.Error("a hold can be asked for with the type of a victim")
	}
}

func TestRiskTypesOfPersonsComeFirstForPhone(t *testing.T) {
	p := openConsole(t, &fakeNode{}, "")
	wantInOrder(t, p.read(200, "report"), `label="Persons"`, `label="Other risks of merchants"`)
	wantInOrder(t, p.sendReport(400, "", "", "kind", "domain"), `label="Other risks of merchants"`, `label="Persons"`)
}
