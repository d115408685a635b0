package risk_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/docs"
	"github.com/risknet/risknet/risk"
)

func TestRiskTypeOfFindsEachCode(t *testing.T) {
	for _, want := range risk.RiskTypes() {
		if got, ok := risk.RiskTypeOf(want.Code); !ok || got != want {
			t.Errorf("RiskTypeOf(%d) = %v, %t; want %v", want.Code, got, ok, want)
		}
	}
	for _, code := range []uint16{0, 16, 48, 98, 999} {
		if got, ok := risk.RiskTypeOf(code); ok {
			t.Errorf("RiskTypeOf(%d) = %v, want no name", code, got)
		}
	}
}

func TestPageOfCodesIsUpToDate(t *testing.T) {
	page := &strings.Builder{}
	page.WriteString(`# Codes

The codes are those of the Payment & Clearing Association of China (PCAC, 中国支付清算协会). ` + "`risknet codes`" + ` prints them, with ` + "`-o json`" + ` for programs. This page is made from [risk/codes.go](../risk/codes.go) by ` + "`go generate ./docs`" + `.

These tables come from a third party's copy of the association's tables, and the English names are ours. Before you report a code to the association, compare it with the association's own documents.

## Risk types

商户风险类型. These are the risk types of merchants. They are the ` + "`code`" + ` of a listing and of a rule, as in ` + "`list import --code 12`" + ` and ` + "`12 in payee.codes`" + `. A listing may also use a code that has no name here, up to ` + fmt.Sprint(risk.MaxCode) + `.

`)
	writeCodeTable(page, risk.RiskTypes())
	page.WriteString(`
## Risk types of persons

个人风险类型. The association uses the same numbers for persons as for merchants, with other meanings: for a person, 04 is a stolen card. To keep them apart, risknet adds 1000, so listings, rules and answers have the codes 1001 to 1099. A code below 1000 always means a merchant's type, whatever the kind of identifier. An import accepts the names and codes below, or the numbers 01 to 99 with ` + "`--code-table person`" + `. These types need [protocol version 8](upgrading.md#protocols).

If the name of a type ends with "(victim)", its listings have the role ` + "`victim`" + `. Such a listing advises at most ` + "`step_up`" + ` (verify the payer). Rules see it in ` + "`payer.victim`" + `, not in ` + "`payer.codes`" + `. Other reports about the same person keep their full weight; see [how reports count together](sharing.md#together).

`)
	writeCodeTable(page, risk.PersonRiskTypes())
	page.WriteString("\n## Handling results\n\n处理结果. The action that the reporting institution took against the listed party, as in `list import --handling 4`.\n\n")
	writeCodeTable(page, risk.HandlingResults())
	page.WriteString("\n## Source channels\n\n信息来源渠道. Where the reporting institution learned of the risk, as in `list import --channel GA`.\n\n| code | English | Chinese |\n|---|---|---|\n")
	for _, c := range risk.SourceChannels() {
		fmt.Fprintf(page, "| %s | %s | %s |\n", c.Code, c.English, c.Chinese)
	}
	docs.Check(t, "../docs/codes.md", page.String())
}

func writeCodeTable(page *strings.Builder, codes []risk.CodeName) {
	page.WriteString("| code | English | Chinese |\n|---|---|---|\n")
	for _, c := range codes {
		fmt.Fprintf(page, "| %02d | %s | %s |\n", c.Code, c.English, c.Chinese)
	}
}
