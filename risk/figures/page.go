package figures

import (
	_ "embed"
	"html/template"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/i18n"
)

//go:embed page.html
var pageSource string

// Style is the page's inline style sheet. A server can allow it by hash in a
// Content-Security-Policy header.
var Style = func() string {
	_, rest, _ := strings.Cut(pageSource, "<style>")
	style, _, _ := strings.Cut(rest, "</style>")
	return style
}()

var pageTemplate = template.Must(template.New("page").Parse(pageSource))

// Chart is a bar chart with one bar per reported day.
type Chart struct {
	Title string
	Most  string // formatted value of the highest bar
	Width int
	Bars  []Bar
}

// Bar is one day in a chart. X, Y and Height are in the units of the chart's viewBox.
type Bar struct {
	X           int
	Y, Height   float64
	Label, Says string // Label is the day of the month; Says is the tooltip
}

const (
	chartHeight = 120
	barStep     = 20
)

// Charts returns the charts of daily payment counts and daily amounts. A chart is omitted if it
// would have fewer than two days or only zeros.
func (m *Month) Charts(l Language) (charts []Chart) {
	for _, c := range []struct {
		title       string
		value       func(*DaySum) int64
		formatLong  func(int64) string
		formatShort func(int64) string
	}{
		{"{report}Payments per day", func(d *DaySum) int64 { return d.Count }, withCommas, l.shortNumber},
		{"{report}Amount per day, CNY", func(d *DaySum) int64 { return d.Amount }, func(n int64) string { return Money(n, "CNY") }, func(n int64) string { return l.shortNumber(divideRounded(n, 100)) }},
	} {
		var maxValue int64
		for i := range m.Daily {
			maxValue = max(maxValue, c.value(&m.Daily[i]))
		}
		if maxValue == 0 || len(m.Daily) < 2 {
			continue
		}
		chart := Chart{Title: l.translate(c.title), Most: c.formatShort(maxValue), Width: m.Days * barStep}
		for i := range m.Daily {
			d := &m.Daily[i]
			day, _ := strconv.Atoi(d.Date[8:])
			height := float64(c.value(d)) / float64(maxValue) * chartHeight
			chart.Bars = append(chart.Bars, Bar{(day - 1) * barStep, chartHeight - height, height, strconv.Itoa(day), d.Date + ": " + c.formatLong(c.value(d))})
		}
		charts = append(charts, chart)
	}
	return charts
}

// headline is a large number at the top of the page.
type headline struct{ Name, Value, Change string }

func (m *Month) headlines(l Language) (items []headline) {
	for i := range m.All {
		line := &m.All[i]
		if line.Currency != "CNY" {
			continue
		}
		countChange, amountChange := "", ""
		if line.Change != nil {
			countChange, amountChange = percent(line.Change.Count), percent(line.Change.Amount)
		}
		formatYuan := func(fen int64) string { return l.shortNumber(divideRounded(fen, 100)) }
		items = []headline{{l.translate("{report}Payments in CNY"), l.shortNumber(line.Count), ""}, {l.translate("{report}Amount, CNY"), formatYuan(line.Amount), ""},
			{l.translate("{report}Daily payments"), line.shortDailyCount(l), countChange}, {l.translate("{report}Daily amount, CNY"), formatYuan(line.Daily.Amount), amountChange}}
	}
	return items
}

// comparisonChart is a [Comparison] laid out as horizontal bars.
type comparisonChart struct {
	Title  string
	Height int
	Bars   []comparisonBar
}

// comparisonBar is one bar of a comparisonChart. Y and Width are in viewBox units.
type comparisonBar struct {
	Y           int
	Width       float64
	Name, Value string
	Shade       int // color index; changes with each rail (clearing network)
}

const (
	maxBarWidth = 330
	rowHeight   = 18
	shadeCount  = 2
)

// drawComparison lays out c. It returns nil if c is nil.
func drawComparison(c *Comparison, l Language, isShadedByRail bool) *comparisonChart {
	if c == nil {
		return nil
	}
	var maxValue int64
	for _, line := range c.Lines {
		maxValue = max(maxValue, line.Daily.Amount)
	}
	chart, shade := &comparisonChart{Title: c.Title, Height: len(c.Lines) * rowHeight}, 0
	for i, line := range c.Lines {
		if isShadedByRail && i > 0 && line.Of != c.Lines[i-1].Of {
			shade = (shade + 1) % shadeCount
		}
		value := l.shortYuan(line.Daily.Amount)
		if line.Change != nil {
			value = l.render(i18n.Textf("{report}%s (%s)", value, percent(line.Change.Amount)))
		}
		chart.Bars = append(chart.Bars, comparisonBar{i * rowHeight, max(1, float64(line.Daily.Amount)/float64(maxValue)*maxBarWidth), line.Name, value, shade})
	}
	return chart
}

// DailyTable returns a table with one row per reported day, or nil if there are none.
func (m *Month) DailyTable(l Language) *Table {
	if len(m.Daily) == 0 {
		return nil
	}
	table := &Table{Title: l.translate("{report}Day by day"), Texts: 1, Head: l.translateAll([]string{"{report}Date", "{report}Payments", "{report}Amount, CNY"})}
	for _, d := range m.Daily {
		table.Rows = append(table.Rows, []string{d.Date, withCommas(d.Count), Money(d.Amount, "CNY")})
	}
	return table
}

// pageTable is a Table plus the subheadings "Payments" and "Amount", which repeat under each group
// of columns.
type pageTable struct {
	Table
	Columns []string
}

// pageLabels returns the headings and labels of page.html.
func pageLabels(l Language) map[string]string {
	return map[string]string{
		"Institutions":      l.translate("{report}Institutions"),
		"ClosedDays":        l.translate("{report}Closed days"),
		"CreatedOn":         l.translate("{report}Created on"),
		"Change":            l.translate("{report}Change"),
		"PaymentsThisMonth": l.translate("{report}Payments this month"),
		"Rails":             l.translate("{report}Rails"),
		"ForeignWallets":    l.translate("{report}Foreign wallets"),
		"DayByDay":          l.translate("{report}Day by day"),
		"FurtherTables":     l.translate("{report}Detailed breakdowns"),
		"Method":            l.translate("{report}How the figures are calculated"),
	}
}

// WriteHTML writes the report as a self-contained, printable page dated now. The header shows
// m.Closed, the number of days for which figures were submitted.
func (m *Month) WriteHTML(w io.Writer, l Language, now time.Time) error {
	pageTables := func(tables ...Table) (result []pageTable) {
		for _, table := range tables {
			result = append(result, pageTable{table, l.translateAll(numberColumns[:2])})
		}
		return result
	}
	return pageTemplate.Execute(w, map[string]any{"Language": l.choose(localizedName{"en", "zh-CN"}), "Title": m.Title(l), "Month": m, "Labels": pageLabels(l),
		"Closed": l.render(i18n.Textf("{report}%d of %d", m.Closed, m.Days)), "Made": now.Format(time.DateOnly), "Headlines": m.headlines(l), "Summary": m.Summary(l),
		"RailTable": pageTables(nonNilTables(m.RailTable(l))...), "RailChart": drawComparison(m.RailComparison(l), l, true),
		"WalletTable": pageTables(nonNilTables(m.WalletTable(l))...), "WalletChart": drawComparison(m.WalletComparison(l), l, false),
		"Charts": m.Charts(l), "Tables": pageTables(m.FurtherTables(l)...), "RiskTable": pageTables(nonNilTables(m.RiskTable(l))...),
		"Remarks": pageTables(nonNilTables(m.Remarks(l))...), "Note": l.Explanation()})
}
