package workbook

import (
	"archive/zip"
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/risknet/risknet/risk/figures"
)

func TestWriteCellsAndCharts(t *testing.T) {
	const formula = `=HYPERLINK("x")`
	newFigure := func(rail, scene, wallet string, amount int64) figures.Figure {
		// Words holds the dimensions by which payments are grouped.
		return figures.Figure{Dimensions: figures.Dimensions{Rail: rail, Channel: "app", Scene: scene, Currency: "CNY", Wallet: wallet}, Count: 1500, Amount: amount}
	}
	var days []figures.Day
	for _, institution := range []string{"a", formula} {
		days = append(days, figures.Day{Date: "2026-11-30", Institution: institution, Figures: []figures.Figure{newFigure("unionpay", "domestic", "", 500_000_000_000)}},
			figures.Day{Date: "2026-12-01", Institution: institution, Figures: []figures.Figure{newFigure("unionpay", "domestic", "", 450_000_000_001),
				newFigure("cross_border", "inbound", "kplus", 2), newFigure("cross_border", "inbound", "gcash", 1)}})
	}
	earlier := &figures.EarlierTotals{Launched: "2023-09-01", Until: "2026-11-29", Figures: []figures.Figure{newFigure("unionpay", "domestic", "", 1e16)}}
	m, err := figures.ReportSinceLaunch("2026-12", earlier, days, nil, time.Date(2027, 1, 2, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	// Add a risk statistic whose count is only a lower bound.
	m.Known = []figures.RiskStatistic{{What: figures.Checked, Count: 7, Least: true}}
	for _, l := range []figures.Language{figures.Chinese, figures.English} {
		var buf bytes.Buffer
		if err := Write(&buf, m, l); err != nil {
			t.Fatal(err)
		}
		book, err := excelize.OpenReader(bytes.NewReader(buf.Bytes()))
		if err != nil {
			t.Fatal(err)
		}
		railsSheet, institutionsSheet := book.GetSheetName(0), m.FurtherTables(l)[1].Title
		for _, c := range []struct {
			sheet, cell, want string
			isText            bool
		}{{railsSheet, "D3", "3000", false}, {railsSheet, "E3", "9000000000.02", false}, {railsSheet, "I3", "-0.100", false}, {railsSheet, "I4", "–", true},
			{railsSheet, "K3", "100,019,000,000,000.02", true}, {book.GetSheetName(1), "A3", "K PLUS", true}, {institutionsSheet, "A3", formula, true}, {m.RiskTable(l).Title, "B3", "≥ 7", true}} {
			got, err := book.GetCellValue(c.sheet, c.cell, excelize.Options{RawCellValue: true})
			kind, _ := book.GetCellType(c.sheet, c.cell)
			if err != nil || got != c.want || (kind == excelize.CellTypeSharedString) != c.isText {
				t.Errorf("%s, %s: got %q of type %d (%v), want %q", c.sheet, c.cell, got, kind, err, c.want)
			}
		}
		archive, err := zip.NewReader(bytes.NewReader(buf.Bytes()), int64(buf.Len()))
		if err != nil {
			t.Fatal(err)
		}
		if charts := slices.DeleteFunc(archive.File, func(f *zip.File) bool { return !strings.HasPrefix(f.Name, "xl/charts/chart") }); len(charts) != 4 {
			t.Errorf("%s: got %d charts, want 4 (rails, wallets, daily payments, daily amounts)", l, len(charts))
		}
	}
}
