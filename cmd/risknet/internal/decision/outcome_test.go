package decision

import (
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

func TestContradictingOutcomesAreBothRefused(t *testing.T) {
	for name, test := range map[string]struct {
		text    string
		refused string // numbers of the refused lines
	}{
		"without times":               {"transaction_id,result\nA,confirmed_fraud\nB,confirmed_good\nA,confirmed_good\n", "2 4"},
		"the same outcome twice":      {"transaction_id,result\nA,confirmed_fraud\nA,confirmed_fraud\n", ""},
		"different days":              {"transaction_id,result,time\nA,confirmed_good,2026-01-02\nA,confirmed_fraud,2026-01-01\n", ""},
		"the same day":                {"transaction_id,result,time\nA,confirmed_good,2026-01-02\nA,confirmed_fraud,2026-01-02\n", "2 3"},
		"approved, and later a fraud": {"transaction_id,result\nA,approved\nA,confirmed_fraud\n", ""},
		"a won dispute":               {"transaction_id,result\nA,ChargebackReversed\nA,Chargeback\n", ""},
		"a second chargeback":         {"transaction_id,result\nA,Chargeback\nA,ChargebackReversed\nA,SecondChargeback\n", "2 3 4"},
		"in Chinese words":            {"交易流水号,结果\nA,欺诈\nA,误报\n", "2 3"},
	} {
		path := filepath.Join(t.TempDir(), "outcomes.csv")
		if err := os.WriteFile(path, []byte(test.text), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, source := range []string{path, "-"} {
			if got := refusedLines(t, source, test.text); got != test.refused {
				t.Errorf("%s, from %s: got refused lines %q, want %q", name, source, got, test.refused)
			}
		}
	}
}

func refusedLines(t *testing.T, file, standardInput string) string {
	t.Helper()
	cmd := &cobra.Command{}
	o := OutcomeOptions{file: file, table: cli.AddTableFlags(cmd, cli.TableFormatsHelp)}
	cmd.SetContext(t.Context())
	cmd.SetIn(strings.NewReader(standardInput))
	cmd.SetErr(io.Discard)
	rows, outcomes, closeFile, err := openOutcomes(cmd, &o)
	if err != nil {
		t.Fatal(err)
	}
	defer closeFile()
	var refused []string
	for {
		row, err := rows.Next()
		if err != nil {
			return strings.Join(refused, " ")
		}
		outcome, err := o.readRow(rows.Columns, &row)
		if err != nil {
			t.Fatal(err)
		}
		if outcomes.resolve(outcome, rows.Columns, &row) != nil {
			refused = append(refused, strconv.Itoa(row.Line))
		}
	}
}
