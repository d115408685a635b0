package listfile_test

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
)

func TestSingleColumnStripsQuotesAndSeparators(t *testing.T) {
	const columnsError = "found several columns"
	for _, c := range []struct {
		kind       risk.Kind
		line, want string // want is the identifier or an error prefix
	}{
		{risk.KindMerchant, `10429000/TESTC1`, "10429000/TESTC1"},
		{risk.KindMerchant, `10429000/TESTC1,Shop`, columnsError},
		{risk.KindMerchant, `10429000/TESTC1;Shop`, columnsError},
		{risk.KindMerchant, `10429000/TESTC1|Shop`, columnsError},
		{risk.KindMerchant, "10429000/TESTC1\tShop", columnsError},
		{risk.KindMerchant, `10429000/TESTC1;`, "10429000/TESTC1"},
		{risk.KindMerchant, `10429000/TESTC1,,,`, "10429000/TESTC1"},
		{risk.KindMerchant, `,10429000/TESTC1`, "10429000/TESTC1"},
		{risk.KindMerchant, `"10429000/TESTC1"`, "10429000/TESTC1"},
		{risk.KindMerchant, `"10429000/TESTC1","Shop, Ltd."`, columnsError},
		{risk.KindMerchant, `"10429000/TESTC1,2"`, "10429000/TESTC1,2"},
		{risk.KindTerminal, `102/1,Shop`, columnsError},
		{risk.KindStore, `102/1;`, "102/1"},
		{risk.KindMiniProgram, `wx0123456789abcdef,Shop`, columnsError},
		{risk.KindPhone, `13800138000,Li`, columnsError},
		{risk.KindPhone, `"13800138000";`, "13800138000"},
		{risk.KindEmail, `"john.doe"@example.org`, `"john.doe"@example.org`},
		{risk.KindEmail, `"john, doe"@example.org`, `"john, doe"@example.org`},
		{risk.KindCompany, `name/Example Co., Ltd.`, "name/Example Co., Ltd."},
		{risk.KindCompany, `"name/Example Co., Ltd."`, "name/Example Co., Ltd."},
		{risk.KindCompany, `GB/COMPANIES HOUSE/01234567,Shop`, columnsError},
		{risk.KindPerson, `name/ZHANG, San`, "name/ZHANG, San"},
		{risk.KindPerson, `ZHANG, San`, "ZHANG, San"}, // a later step rejects it for lacking the name/ prefix
		{risk.KindURL, `https://example.org/a,b;c|d`, "https://example.org/a,b;c|d"},
		{risk.KindURL, "https://example.org/a\tShop", columnsError},
		{risk.KindDevice, `a1b2;c3,d4`, "a1b2;c3,d4"},
		{risk.KindDevice, `"a1b2"`, "a1b2"},
	} {
		// Identity names the field in which the reader returns each line's identifier.
		rows, err := listfile.NewRowReader(strings.NewReader(c.line+"\n"), listfile.RowOptions{Format: listfile.FormatValues, Identity: "value", Kind: c.kind})
		if err != nil {
			t.Fatal(err)
		}
		row, err := rows.Next()
		got := row.Fault
		if len(row.Cells) == 1 {
			got = row.Cells[0]
		}
		if err != nil || c.want == columnsError && !strings.HasPrefix(row.Fault, columnsError) || c.want != columnsError && got != c.want {
			t.Errorf("%s %s: got %q (%v), want %q", c.kind, c.line, got, err, c.want)
		}
	}
}
