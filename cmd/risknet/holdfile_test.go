package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/fields"
)

func readHoldFile(t *testing.T, text string, defaults *holdDefaults) ([]holdLine, error) {
	t.Helper()
	lines, _, err := readHoldFileWithColumns(t, text, defaults)
	return lines, err
}

// readHoldFileWithColumns reads a table like `risknet hold ask --file` with the given --column
// values. It also returns the standard error output.
func readHoldFileWithColumns(t *testing.T, text string, defaults *holdDefaults, columns ...string) (lines []holdLine, notes string, err error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "orders.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := &cobra.Command{}
	var out bytes.Buffer
	cmd.SetErr(&out)
	cmd.SetContext(t.Context())
	defaults.riskTypes = &cli.RiskTypeReader{Cmd: cmd}
	lines, err = (&holdFile{path: path, table: &cli.TableFlags{Columns: columns}}).readLines(cmd, defaults)
	return lines, out.String(), err
}

func TestHoldTableIsReadInAllEncodings(t *testing.T) {
	const table = "订单号,收单机构,金额(元),币种,风险类型,备注\n'4200002817202612231234567890,member-2,\"1,250.00\",rmb,套现,付款人被骗\n"
	gb18030, err := simplifiedchinese.GB18030.NewEncoder().String(table)
	if err != nil {
		t.Fatal(err)
	}
	utf16Text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.NewReplacer(`"1,250.00"`, "1250", ",", "\t").Replace(table))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"UTF-8": table, "with a byte order mark": "\ufeff" + table, "GB 18030": gb18030, "Windows line ends": strings.ReplaceAll(table, "\n", "\r\n"), "a title above": "十二月投诉订单\n\n" + table,
		"UTF-16 with tabs": utf16Text,
		"NDJSON":           `{"order":"4200002817202612231234567890","partner":"member-2","amount":1250.00,"currency":"CNY","code":2,"note":"付款人被骗"}`} {
		lines, err := readHoldFile(t, text, &holdDefaults{})
		if err != nil || len(lines) != 1 {
			t.Errorf("%s: got %d lines, error %v", name, len(lines), err)
			continue
		}
		// req.Words is the note, from the column 备注.
		if req := lines[0].request; req.Order != "4200002817202612231234567890" || req.Partner != "member-2" || req.Amount != 125000 || req.Currency != "CNY" || req.Code != 2 || req.Words != "付款人被骗" {
			t.Errorf("%s: %v", name, req)
		}
	}
}

func TestFlagsSupplyMissingCells(t *testing.T) {
	defaults := &holdDefaults{texts: fields.Texts{"partner": "member-2", "note": "deceived", "currency": "CNY", "code": "12", "hours": "24"}, amount: amountFlags{minor: 700}}
	lines, err := readHoldFile(t, "order,amount,note,hours\nT-1,5.00,,\nT-2,,paid twice,48\n", defaults)
	if err != nil {
		t.Fatal(err)
	}
	if first, second := lines[0].request, lines[1].request; first.Amount != 500 || first.Words != "deceived" || first.Hours != 24 || second.Amount != 700 || second.Words != "paid twice" || second.Hours != 48 || second.Partner != "member-2" {
		t.Errorf("flags were not applied to the empty cells only:\n%v\n%v", first, second)
	}
}

func TestHoldTableErrorsIncludeLineNumber(t *testing.T) {
	defaults := &testHoldDefaults
	for row, want := range map[string]string{
		"T-2,0,":                "line 3: amount: 0 must be more than 0",
		"T-2,,":                 "line 3: amount: no amount was given",
		"T-2,-5,":               `line 3: amount: "-5" is not an amount`,
		"13800138000,5,":        "line 3: order: the value looks like personal data (phone)",
		"unknown,5,":            "line 3: order: is missing",
		"########,5,":           "line 3: order: \"########\" is how a spreadsheet shows a number in a narrow column",
		"T-1,6,":                "line 3: order: line 2 has the same order number",
		"T-2,5,100":             "line 3: hours: 100 must be from 1 to 72",
		"T-2,5,a day":           `line 3: hours: "a day" is not a whole number`,
		"T-2,5":                 "line 3: the record has 2 fields, but the header has 3",
		"T 2,5,":                "line 3: order: ",
		"T-2,5.000,":            `line 3: amount: "5.000" has 3 decimals`,
		"T-2,USD 5,":            "line 3: currency: the currency is CNY",
		"420000281720261E+27,5": "line 3: ",
	} {
		if _, err := readHoldFile(t, "order,amount,hours\nT-1,5,\n"+row+"\n", defaults); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v; want %s", row, err, want)
		}
	}
	for table, want := range map[string]string{"order,amount\n4200002817202610,5\n420000281720261000,5\n": "a spreadsheet has rounded the long order numbers", "order,amount\n": "has no orders", "amount\n5\n": "--column NAME=order", "order\nT-1\n": "use --amount-decimal for all lines", "order,金额(分)\nT-1,500\n": "is in minor units"} {
		if _, err := readHoldFile(t, table, defaults); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v; want %s", table, err, want)
		}
	}
}

func TestOrderNumberMayEndInZeros(t *testing.T) {
	defaults := &testHoldDefaults
	for _, table := range []string{"order,amount\n4200002817202610,5\n", "order,amount\n420000281720261000,5\n420000281720261234,5\n", "order,amount\n420000,5\n4200000,5\n"} {
		if lines, err := readHoldFile(t, table, defaults); err != nil {
			t.Errorf("%q: %d lines, %v", table, len(lines), err)
		}
	}
}
