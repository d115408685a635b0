package figures

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strconv"
	"strings"
	"time"
)

//go:embed page.html
var pageText string

// Style is the style sheet of the page. A server can send its hash in a policy that forbids all
// other style sheets.
var Style = func() string {
	_, rest, _ := strings.Cut(pageText, "<style>")
	style, _, _ := strings.Cut(rest, "</style>")
	return style
}()

var page = template.Must(template.New("page").Parse(pageText))

// Chart is a bar chart with one bar for each closed day.
type Chart struct {
	Title string
	Most  string // value of the highest bar, as text
	Width int
	Bars  []Bar
}

// Bar is one day in a chart. X, Y and Height are in the units of the chart's viewBox.
type Bar struct {
	X           int
	Y, Height   float64
	Label, Says string // the day of the month, and a tooltip with the value
}

const (
	chartHeight = 120
	barStep     = 20
)

// Charts returns a chart of the number of payments of each day, and one of the amounts. It leaves
// out a chart if only one day is closed, or if all values are zero.
func (m *Month) Charts(l Language) (charts []Chart) {
	for _, c := range []struct {
		title       string
		value       func(*DaySum) int64
		formatLong  func(int64) string
		formatShort func(int64) string
	}{
		{"Payments each day", func(d *DaySum) int64 { return d.Count }, withCommas, l.shortNumber},
		{"Amount each day, CNY", func(d *DaySum) int64 { return d.Amount }, func(n int64) string { return Money(n, "CNY") }, func(n int64) string { return l.shortNumber(average(n, 100)) }},
	} {
		var highest int64
		for i := range m.Daily {
			highest = max(highest, c.value(&m.Daily[i]))
		}
		if highest == 0 || len(m.Daily) < 2 {
			continue
		}
		chart := Chart{Title: l.translate(c.title), Most: c.formatShort(highest), Width: m.Days * barStep}
		for i := range m.Daily {
			d := &m.Daily[i]
			day, _ := strconv.Atoi(d.Date[8:])
			height := float64(c.value(d)) / float64(highest) * chartHeight
			chart.Bars = append(chart.Bars, Bar{(day - 1) * barStep, chartHeight - height, height, strconv.Itoa(day), d.Date + ": " + c.formatLong(c.value(d))})
		}
		charts = append(charts, chart)
	}
	return charts
}

// headline is a large number at the top of the page.
type headline struct{ Name, Value, Change string }

func (m *Month) headlines(l Language) (list []headline) {
	for i := range m.All {
		line := &m.All[i]
		if line.Currency != "CNY" {
			continue
		}
		countChange, amountChange := "", ""
		if line.Change != nil {
			countChange, amountChange = percent(line.Change.Count), percent(line.Change.Amount)
		}
		yuan := func(fen int64) string { return l.shortNumber(average(fen, 100)) }
		list = []headline{{l.translate("Payments in CNY"), l.shortNumber(line.Count), ""}, {l.translate("Amount, CNY"), yuan(line.Amount), ""},
			{l.translate("Daily payments"), line.shortDailyCount(l), countChange}, {l.translate("Daily amount, CNY"), yuan(line.Daily.Amount), amountChange}}
	}
	return list
}

// comparisonChart is a [Comparison] as bars that lie one below the other.
type comparisonChart struct {
	Title  string
	Height int
	Bars   []comparisonBar
}

// comparisonBar is one line in a chart. Y and Width are in the units of the chart's viewBox.
type comparisonBar struct {
	Y           int
	Width       float64
	Name, Value string
	Shade       int // bars of one rail have the same shade
}

const (
	longestBar = 330
	rowStep    = 18
	shades     = 2
)

// drawComparison returns the bars of a comparison, or nil if the comparison is nil.
func drawComparison(c *Comparison, l Language, isShadedByRail bool) *comparisonChart {
	if c == nil {
		return nil
	}
	var highest int64
	for _, line := range c.Lines {
		highest = max(highest, line.Daily.Amount)
	}
	chart, shade := &comparisonChart{Title: c.Title, Height: len(c.Lines) * rowStep}, 0
	for i, line := range c.Lines {
		if isShadedByRail && i > 0 && line.Of != c.Lines[i-1].Of {
			shade = (shade + 1) % shades
		}
		value := l.shortYuan(line.Daily.Amount)
		if line.Change != nil {
			value = l.format("%s (%s)", "%s（环比 %s）", value, percent(line.Change.Amount))
		}
		chart.Bars = append(chart.Bars, comparisonBar{i * rowStep, max(1, float64(line.Daily.Amount)/float64(highest)*longestBar), line.Name, value, shade})
	}
	return chart
}

// DailyTable returns the payments of each closed day as a table, or nil if no day is closed.
func (m *Month) DailyTable(l Language) *Table {
	if len(m.Daily) == 0 {
		return nil
	}
	table := &Table{Title: l.translate("Day by day"), Texts: 1, Head: l.translateAll([]string{"Date", "Payments", "Amount, CNY"})}
	for _, d := range m.Daily {
		table.Rows = append(table.Rows, []string{d.Date, withCommas(d.Count), Money(d.Amount, "CNY")})
	}
	return table
}

// pageTable is a table with the titles of the two columns below each of its groups.
type pageTable struct {
	Table
	Columns []string
}

// WriteHTML writes the report as one page that needs no other files and can be printed. The page
// shows the date of the argument now as the day on which the report was made.
func (m *Month) WriteHTML(w io.Writer, l Language, now time.Time) error {
	forPage := func(tables ...Table) (list []pageTable) {
		for _, table := range tables {
			list = append(list, pageTable{table, l.translateAll(numberColumns[:2])})
		}
		return list
	}
	return page.Execute(w, map[string]any{"Language": l.choose(name{"en", "zh-CN"}), "Title": m.Title(l), "Month": m, "Text": l.translate,
		"Closed": fmt.Sprintf(l.translate("%d of %d"), m.Closed, m.Days), "Made": now.Format(time.DateOnly), "Headlines": m.headlines(l), "Summary": m.Summary(l),
		"RailTable": forPage(existing(m.RailTable(l))...), "RailChart": drawComparison(m.RailComparison(l), l, true),
		"WalletTable": forPage(existing(m.WalletTable(l))...), "WalletChart": drawComparison(m.WalletComparison(l), l, false),
		"Charts": m.Charts(l), "Tables": forPage(m.FurtherTables(l)...), "Known": forPage(existing(m.KnownTable(l))...),
		"Remarks": forPage(existing(m.Remarks(l))...), "Note": l.Explanation()})
}
