package console

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// trialCharts visualizes the past payments that a proposed rule set would have stopped.
type trialCharts struct {
	OutcomeBar template.HTML // a bar split by the payments' outcomes
	Legend     []legendRow   // legend for OutcomeBar
	ByAmount   []bar
	ByChannel  []bar
}

// legendRow is one entry of a chart's legend.
type legendRow struct{ Class, Text string }

// amountBands lists the amount ranges used in trials, in ascending order.
var amountBands = []string{"none", "below 100", "100 to 999", "1,000 to 9,999", "10,000 to 99,999", "100,000 and more"}

// newTrialCharts returns the charts for the stopped payments, or nil if their number is zero or
// unknown.
func (l locale) newTrialCharts(stopped *apiv1.Change) *trialCharts {
	tally := stopped.GetAll()
	if tally.GetAll().GetPayments() == 0 {
		return nil
	}
	// Institutions suppress small counts for privacy. The Few field is the number of counts that
	// were suppressed.
	fraud := &apiv1.Count{Payments: tally.GetConfirmedFraud().GetPayments() + tally.GetChargedBack().GetPayments(), Few: tally.GetConfirmedFraud().GetFew() + tally.GetChargedBack().GetFew()}
	good, total := tally.GetConfirmedGood(), tally.All.Payments
	unknown := total - min(total, fraud.Payments+good.GetPayments())
	// "stop", "all" and "main" are CSS classes that set the colors.
	charts := &trialCharts{Legend: []legendRow{{"stop", l.translate("fraud or charged back: ") + l.format(explain.Payments(fraud))},
		{"all", l.translate("outcome unknown: ") + explain.FormatNumber(unknown)}, {"main", l.translate("good customers: ") + l.format(explain.Payments(good))}}}
	charts.OutcomeBar = sharesSVG([]columnPart{{"stop", fraud.Payments}, {"all", unknown}, {"main", good.GetPayments()}}, charts.Legend)
	byAmount := slices.SortedStableFunc(slices.Values(stopped.ByAmount), func(a, b *apiv1.Tally) int {
		return cmp.Compare(slices.Index(amountBands, a.Name), slices.Index(amountBands, b.Name))
	})
	charts.ByAmount, charts.ByChannel = l.tallyBars(byAmount), l.tallyBars(stopped.ByChannel)
	return charts
}

// tallyBars returns a bar for each tally with a non-zero count. No bar is drawn for a count that
// was suppressed for privacy; see [explain.ExplanationOfFew].
func (l locale) tallyBars(tallies []*apiv1.Tally) (bars []bar) {
	maxPayments := uint64(1)
	for _, t := range tallies {
		maxPayments = max(maxPayments, t.GetAll().GetPayments())
	}
	for _, t := range tallies {
		if n := t.GetAll().GetPayments(); n > 0 {
			bars = append(bars, bar{Text: l.termLabel(t.Name), Number: l.format(explain.Payments(t.All)), Class: "main", Width: formatPercent(100 * float64(n) / float64(maxPayments))})
		}
	}
	return bars
}

// sharesSVG draws parts as proportional segments of one bar.
func sharesSVG(parts []columnPart, legend []legendRow) template.HTML {
	var label []string
	for _, row := range legend {
		label = append(label, row.Text)
	}
	total, x := uint64(0), 0.0
	for _, p := range parts {
		total += p.Count
	}
	var out strings.Builder
	fmt.Fprintf(&out, `<svg class="chart" height="16" role="img" aria-label="%s">`, template.HTMLEscapeString(strings.Join(label, ", ")))
	for _, p := range parts {
		width := 100 * float64(p.Count) / float64(max(1, total))
		if p.Count > 0 {
			fmt.Fprintf(&out, `<rect class="%s" x="%s%%" width="%s%%" height="16"/>`, template.HTMLEscapeString(p.Class), formatPercent(x), formatPercent(width))
		}
		x += width
	}
	return template.HTML(out.String() + "</svg>") //nolint:gosec // texts are escaped
}
