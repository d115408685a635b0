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

Source: the association's code tables, in a third party's copy. The English names are ours. Check a code with the association's own documents before you report to it.

## Risk types

商户风险类型. The ` + "`code`" + ` of a listing and of a rule, as in ` + "`list import --code 12`" + ` and ` + "`12 in payee.codes`" + `. A listing may have another code, up to ` + fmt.Sprint(risk.MaxCode) + `: it has no name here.

`)
	writeCodeTable(page, risk.RiskTypes())
	page.WriteString(`
## Risk types of persons

个人风险类型, with other meanings for the same numbers: 04 is a stolen card here. So their codes are 1001 to 1099, in listings, rules and answers. A number below 1000 means a merchant's type, for every kind of identifier. An import accepts them as names, as codes, or as the numbers 01 to 99 with ` + "`--code-table person`" + `. Listings can have these types from protocol 8 on.

If the name of a type ends with "(victim)", its listings have the role ` + "`victim`" + `. Payments of a victim are answered with ` + "`step_up`" + ` at most, and rules find the listing by ` + "`payer.victim`" + ` and not in ` + "`payer.codes`" + `. Other reports about the same person are not weakened by this; see [how reports count together](sharing.md#together).

`)
	writeCodeTable(page, risk.PersonRiskTypes())
	page.WriteString("\n## Handling results\n\n处理结果. What the reporter itself did about the subject: `list import --handling 4`.\n\n")
	writeCodeTable(page, risk.HandlingResults())
	page.WriteString("\n## Source channels\n\n信息来源渠道. Who made the risk known: `list import --channel GA`.\n\n| code | English | Chinese |\n|---|---|---|\n")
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
