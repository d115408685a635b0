package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/decision"
	"github.com/risknet/risknet/cmd/risknet/internal/hold"
	"github.com/risknet/risknet/cmd/risknet/internal/report"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/testkit/tables"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// tableReader describes how a command reads tables, with a valid example.
type tableReader struct {
	openRows     cli.TableOpener
	acceptsLists bool // the command also accepts plain lists of identifiers
	table        []string
}

// tableReaders lists every command that reads tables. TestTableReadersIsComplete enforces this.
var tableReaders = func() map[string]tableReader {
	payments := []string{"订单号,商户号,付款手机号,交易金额(元),币种,渠道名", "K-101,0102/7101,13800138101,58.00,CNY,app", "K-102,0102/7102,,60.50,CNY,qr"}
	merchants := []string{"商户号,备注,风险类型,负责人", "0102/7101,虚假交易,12,王", "0102/7102,套现商户,2,李"}
	check := tableReader{(&shared.CheckOptions{}).OpenRows, true, payments}
	watch := tableReader{func(in io.Reader, o client.RowOptions) (*client.RowReader, error) {
		return client.SubjectRows(in, risk.KindMerchant, o)
	}, true, merchants}
	past := tableReader{func(in io.Reader, o client.RowOptions) (*client.RowReader, error) {
		return history.NewReader(history.Options{}).OpenPayments(in, o)
	}, false, []string{"交易时间,订单号,商户号,交易金额(元),是否欺诈,店员", "2026-12-20 16:33:45,K-101,0102/7101,12.50,是,王", "2026-12-20 16:46:14,K-102,0102/7102,88.00,否,李"}}
	return map[string]tableReader{
		"risknet check": check, "risknet audit replay": check, "risknet inbox watch": watch, "risknet inbox tail": watch,
		"risknet decision report": {decision.OpenPaymentRows, false, check.table},
		"risknet link list":       watch, "risknet decision tokens": watch, "risknet decision merchants": watch,
		"risknet replay": past, "risknet rules suggest": past,
		"risknet list import": {func(in io.Reader, o client.RowOptions) (*client.RowReader, error) {
			template := client.NewReport(0, time.Now())
			return template.OpenRows(in, time.Time{}, o)
		}, true, merchants},
		"risknet list lift": {func(in io.Reader, o client.RowOptions) (*client.RowReader, error) {
			template := client.NewReport(risk.KindMerchant, time.Now())
			o.OnlyRemoved = true
			return template.OpenRows(in, time.Time{}, o)
		}, true, merchants},
		"risknet decision outcome": {(&decision.OutcomeOptions{}).OpenRows, false, []string{"订单号,处理结果,备注,经办人员", "K-101,approved,x1,王", "K-102,declined,x2,李"}},
		"risknet report close": {func(in io.Reader, o client.RowOptions) (*client.RowReader, error) {
			return client.NewRowReader(in, days.SettlementRowOptions(o))
		}, false, []string{"交易时间,订单号,交易金额(元),币种,店员", "2026-12-20 16:33:45,K-101,12.50,CNY,王", "2026-12-20 16:46:14,K-102,88.00,CNY,李"}},
		"risknet report earlier": {report.NewEarlierTotalsReader, false, []string{"清算渠道,支付方式,累计笔数,累计金额(元),填表人员", "银联,小程序,1200,12.50,王", "网联,app,3400,88.00,李"}},
		"risknet attest add":     {client.OpenInspections, false, []string{"商户号,巡检结果,下次巡检日期,巡检人员", "0102/7101,不合格,2028-01-15,王", "0102/7102,合格,,李"}},
		"risknet escrow add":     {(&hold.EscrowAddOptions{}).OpenRows, false, []string{"订单号,付款机构,金额,币种,经办人员", "T-4200001,member-1,500.00,CNY,王", "T-4200002,member-1,80.50,CNY,李"}},
		"risknet hold ask":       {(&hold.HoldDefaults{}).OpenRows, false, []string{"订单号,合作机构,金额,币种,风险类型,经办人员", "T-4200001,member-2,500.00,CNY,12,王", "T-4200002,member-2,80.50,CNY,12,李"}},
	}
}()

func TestTableReadersIsComplete(t *testing.T) {
	var walk func(*cobra.Command)
	walk = func(cmd *cobra.Command) {
		if path := cmd.CommandPath(); cmd.Flags().Lookup("column") != nil {
			if _, isListed := tableReaders[path]; !isListed {
				t.Errorf("%s reads tables and is not in tableReaders", path)
			}
			for _, flag := range []string{"format", "sheet", "zone"} {
				if cmd.Flags().Lookup(flag) == nil {
					t.Errorf("%s has no --%s; use cli.AddTableFlags", path, flag)
				}
			}
		}
		for _, verb := range cmd.Commands() {
			walk(verb)
		}
	}
	walk(newRootCommand())
}

// read reads a table as the command would. It returns each row's cells by field, and the standard
// error output.
func (r *tableReader) read(text string, f cli.TableFlags) (rows []map[string]string, notes string, err error) {
	cmd, out := &cobra.Command{}, &bytes.Buffer{}
	cmd.SetErr(out)
	f.AcceptsLists = r.acceptsLists
	reader, err := f.Open(cmd, strings.NewReader(text), r.openRows)
	if err != nil {
		return nil, "", err
	}
	reader.Peek()
	for {
		row, err := reader.Next()
		if errors.Is(err, io.EOF) {
			cli.NoteSkippedRows(cmd, reader)
			return rows, out.String(), nil
		}
		if err != nil || row.Fault != "" { // Fault is the error message for an invalid row
			return nil, "", fmt.Errorf("line %d: %w%s", row.Line, err, row.Fault)
		}
		cells := map[string]string{}
		for i, c := range reader.Columns {
			if cells[c.Field] = row.Cells[i]; row.Cells[i] == "" {
				delete(cells, c.Field)
			} else if kind, err := risk.ParseKind(c.Field[strings.IndexByte(c.Field, '.')+1:]); err == nil {
				s, err := token.Normalise(kind, row.Cells[i])
				if err != nil {
					return nil, "", err
				}
				cells[c.Field] = s.Value
			}
		}
		rows = append(rows, cells)
	}
}

func equalRows(a, b []map[string]string) bool {
	return slices.EqualFunc(a, b, maps.Equal[map[string]string, map[string]string])
}

func TestTablesAreReadInAllForms(t *testing.T) {
	for path, command := range tableReaders {
		want, _, err := command.read(strings.Join(command.table, "\n")+"\n", cli.TableFlags{})
		if err != nil || len(want) != 2 {
			t.Errorf("%s: %d rows, %v", path, len(want), err)
			continue
		}
		for name, text := range tables.AllFormats(t, command.table) {
			rows, notes, err := command.read(text, cli.TableFlags{})
			if err != nil || !equalRows(rows, want) {
				t.Errorf("%s, %s: %v, %v\nwant %v", path, name, rows, err, want)
			}
			if name == "a workbook" && !strings.Contains(notes, "十一月") {
				t.Errorf("%s: the notes do not mention the other sheet: %q", path, notes)
			}
		}
	}
}

// If a spreadsheet is filtered, the user may have meant only the visible rows, so some commands
// refuse the file. The other commands read the hidden rows too, and print a note.
func TestHiddenRowsAreReported(t *testing.T) {
	refusingCommands := []string{"risknet list import", "risknet list lift", "risknet attest add", "risknet hold ask", "risknet escrow add", "risknet decision outcome"}
	for path, command := range tableReaders {
		rows, notes, err := command.read(tables.FilteredWorkbook(t, command.table), cli.TableFlags{})
		switch {
		case slices.Contains(refusingCommands, path) && (err == nil || !strings.Contains(err.Error(), "has hidden rows (1)")):
			t.Errorf("%s: got %v, %v; want an error about hidden rows", path, rows, err)
		case !slices.Contains(refusingCommands, path) && (err != nil || len(rows) != 2 || !strings.Contains(notes, "hidden rows included: 1")):
			t.Errorf("%s: %v, %q, %v", path, rows, notes, err)
		}
	}
}

// The message about unused columns suggests --column flags. Following that advice must not drop any
// column that was read before.
func TestSuggestedColumnFlagsKeepOtherColumns(t *testing.T) {
	unusedPattern := regexp.MustCompile(`unused columns: ([^;]+);`)
	flagPattern := regexp.MustCompile(`--column '([^']+)'`)
	for path, command := range tableReaders {
		text := strings.Join(command.table, "\n") + "\n"
		rowsBefore, notes, err := command.read(text, cli.TableFlags{})
		match := unusedPattern.FindStringSubmatch(notes)
		if err != nil || match == nil {
			t.Errorf("%s: %q, %v", path, notes, err)
			continue
		}
		for _, field := range []string{"note", "channel", "phone", "payer.phone", "transaction_type"} {
			flags := cli.TableFlags{Columns: []string{match[1] + "=" + field}}
			for _, flag := range flagPattern.FindAllStringSubmatch(notes, -1) {
				flags.Columns = append(flags.Columns, flag[1])
			}
			rowsAfter, _, err := command.read(text, flags)
			if err != nil {
				continue // this command has no such field
			}
			for i, cells := range rowsBefore {
				for name, cell := range cells {
					if name != field && rowsAfter[i][name] != cell {
						t.Errorf("%s with %q: %s was %q and is %q", path, flags.Columns, name, cell, rowsAfter[i][name])
					}
				}
			}
		}
	}
}
