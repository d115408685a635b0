package rulesets

import (
	"encoding/xml"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

// Institutions withhold small counts for privacy. Count.Few says how many counts were withheld.
// The page shows a withheld count as "unknown".
func TestTrialChartsShowOutcomes(t *testing.T) {
	count := func(n uint64) *apiv1.Count { return &apiv1.Count{Payments: n} }
	stopped := &apiv1.Change{All: &apiv1.Tally{All: count(100), ConfirmedFraud: count(20), ChargedBack: count(5), ConfirmedGood: &apiv1.Count{Few: 1}},
		ByAmount:  []*apiv1.Tally{{Name: "1,000 to 9,999", All: count(80)}, {Name: "100 to 999", All: count(20)}, {Name: "none", All: count(0)}},
		ByChannel: []*apiv1.Tally{{Name: "app", All: count(100)}, {Name: "web", All: &apiv1.Count{Few: 1}}}}
	charts := newTrialCharts(web.Locale{}, stopped)
	widths := ""
	var bar struct {
		Rects []struct {
			Class string `xml:"class,attr"`
			X     string `xml:"x,attr"`
			Width string `xml:"width,attr"`
		} `xml:"rect"`
	}
	if err := xml.Unmarshal([]byte(charts.OutcomeBar), &bar); err != nil {
		t.Fatal(err)
	}
	for _, rect := range bar.Rects {
		widths += rect.Class + " " + rect.X + " " + rect.Width + "|"
	}
	if widths != "stop 0% 25%|all 25% 75%|" || charts.Legend[2].Text != "legitimate customers: unknown" {
		t.Errorf("unexpected bar %s or legend %v", widths, charts.Legend)
	}
	var rows []string
	for _, b := range append(charts.ByAmount, charts.ByChannel...) {
		rows = append(rows, b.Text+" "+b.Number+" "+b.Width)
	}
	if got := strings.Join(rows, "|"); got != "100 to 999 20 25|1,000 to 9,999 80 100|app 100 100" {
		t.Error(got)
	}
	if newTrialCharts(web.Locale{}, &apiv1.Change{All: &apiv1.Tally{All: &apiv1.Count{Few: 1}}}) != nil {
		t.Error("got a chart for a count of \"few\", want nil")
	}
}

func TestGapsOfTrialNameNoFlag(t *testing.T) {
	for _, cut := range []string{"kept", "time", "room"} {
		for _, l := range []web.Locale{{}, {Chinese: true}} {
			gaps := describeGaps(l, &apiv1.Reach{Cut: cut, OutcomesCut: true})
			if len(gaps) != 2 || strings.Contains(strings.Join(gaps, " "), "--") {
				t.Errorf("cut %s: got %q, want two gaps without a flag", cut, gaps)
			}
		}
	}
}
