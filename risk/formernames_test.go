package risk_test

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// The file holds the code and both names of each risk type, as "risknet codes" of v0.5.0 prints them.
func TestEveryRiskTypeNameOfV050IsAccepted(t *testing.T) {
	data, err := os.ReadFile("testdata/risk-types-v0.5.0.tsv")
	if err != nil {
		t.Fatal(err)
	}
	rows := strings.Split(strings.TrimSpace(string(data)), "\n")
	if len(rows) != 78 {
		t.Fatalf("got %d risk types, want the 78 of v0.5.0", len(rows))
	}
	for _, row := range rows {
		columns := strings.Split(row, "\t")
		code, err := strconv.ParseUint(columns[0], 10, 16)
		if err != nil {
			t.Fatal(err)
		}
		wantNamesToParse(t, risk.CodeName{Code: uint16(code), English: columns[1], Chinese: columns[2]})
	}
}

func TestEveryCurrentRiskTypeNameIsAccepted(t *testing.T) {
	for _, riskType := range append(risk.RiskTypes(), risk.PersonRiskTypes()...) {
		wantNamesToParse(t, riskType)
	}
}

// wantNamesToParse verifies that both names select the code. The English name must do so with either
// table, so that no name can be mistaken for another code's.
func wantNamesToParse(t *testing.T, riskType risk.CodeName) {
	t.Helper()
	wantCode := func(text string, table risk.CodeTable) {
		t.Helper()
		got, err := risk.ParseRiskType(text, table)
		if err != nil || got != (risk.ParsedRiskType{Code: riskType.Code}) {
			t.Errorf("ParseRiskType(%q, %d) = %+v, %v; want code %d", text, table, got, err, riskType.Code)
		}
	}
	for _, table := range []risk.CodeTable{0, risk.MerchantTable, risk.PersonTable} {
		wantCode(riskType.English, table)
		wantCode(strings.ToUpper(riskType.English), table)
		wantCode(fmt.Sprintf("%02d %s", riskType.Code, riskType.English), table)
		wantCode(fmt.Sprintf("%02d %s", riskType.Code%risk.PersonCodeOffset, riskType.English), table)
	}
	if riskType.Code > risk.PersonCodeOffset {
		wantCode(riskType.Chinese, risk.PersonTable)
	} else {
		wantCode(riskType.Chinese, risk.MerchantTable)
	}
}
