package today

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

// uniformCounts returns identical counts for every hour: 1,000 payments, 10 of them with the advice
// step_up.
func uniformCounts(now time.Time, days int) *apiv1.CountPaymentsResponse {
	counts := &apiv1.CountPaymentsResponse{}
	last := now.UnixMilli() - now.UnixMilli()%hourMillis
	for hourMs := last - int64(days)*dayMillis; hourMs <= last; hourMs += hourMillis {
		counts.Hours = append(counts.Hours, &apiv1.PaymentHour{AtMs: hourMs, Allow: 990, StepUp: 10})
	}
	counts.SinceMs = counts.Hours[0].AtMs
	return counts
}

func TestHoursAreComparedWithPreviousWeek(t *testing.T) {
	now := time.Date(2026, 12, 23, 9, 2, 0, 0, time.Local)
	for name, tc := range map[string]struct {
		days   int
		modify func(hours []*apiv1.PaymentHour) // oldest hour first
		want   string
	}{
		"as usual":                           {8, func([]*apiv1.PaymentHour) {}, ""},
		"small increase in stopped payments": {8, func(h []*apiv1.PaymentHour) { h[len(h)-8].StepUp = 25 }, ""},
		"large increase in stopped payments": {8, func(h []*apiv1.PaymentHour) { h[len(h)-8].Deny = 74 }, "Unusual activity at 02:00: 84 checks were stopped, usually at most 10"},
		"drop in traffic":                    {8, func(h []*apiv1.PaymentHour) { *h[len(h)-7] = apiv1.PaymentHour{AtMs: h[len(h)-7].AtMs, Allow: 3} }, "Unusual activity at 03:00: only 3 checks, usually at least 1,000"},
		"the most unusual hour comes first": {8, func(h []*apiv1.PaymentHour) { h[len(h)-8].Deny, h[len(h)-6].Deny = 74, 300 },
			"Unusual activity at 04:00: 310 checks were stopped, usually at most 10|Unusual activity at 02:00: 84 checks were stopped, usually at most 10"},
		"same peak a week ago":                      {8, func(h []*apiv1.PaymentHour) { h[len(h)-8].Deny, h[len(h)-9-7*24].Deny = 74, 70 }, ""},
		"current hour is incomplete":                {8, func(h []*apiv1.PaymentHour) { h[len(h)-1].Allow, h[len(h)-1].StepUp = 4, 0 }, ""},
		"the node has counted for less than a week": {5, func(h []*apiv1.PaymentHour) { h[len(h)-8].Deny = 740 }, ""},
	} {
		counts := uniformCounts(now, tc.days)
		tc.modify(counts.Hours)
		var got []string
		for _, hour := range newHourlyPaymentCounts(counts, now).unusualHours() {
			text, usual := hour.describe(web.Locale{})
			got = append(got, text+", "+usual)
		}
		if strings.Join(got, "|") != tc.want {
			t.Errorf("%s: unexpected unusual hours %q", name, got)
		}
	}
}

func TestFiguresAreComparedWithUsualValues(t *testing.T) {
	now := time.Date(2026, 12, 23, 9, 2, 0, 0, time.Local)
	figuresText := func(days int) string {
		counts := uniformCounts(now, days)
		if len(counts.Hours) > 30 {
			counts.Hours[len(counts.Hours)-30].Deny = 240 // the day before
		}
		var texts []string
		for _, f := range newHourlyPaymentCounts(counts, now).figures(web.Locale{}) {
			texts = append(texts, f.Number+" "+f.Note)
		}
		return strings.Join(texts, "|")
	}
	if got := figuresText(9); got != "24,000 same as a week ago|240 1.0% · usual: 1.0 to 2.0%" {
		t.Error(got)
	}
	if got := figuresText(1); got != "24,000 |240 1.0%" {
		t.Errorf("unexpected figures with one day of history: %s", got)
	}
	empty := newHourlyPaymentCounts(nil, now)
	if got := empty.figures(web.Locale{}); got[0].Number != "0" || len(empty.unusualHours()) != 0 || empty.hasBaseline() {
		t.Errorf("unexpected figures without payments: %+v", got)
	}
	stopped, all := empty.charts(web.Locale{}, nil)
	if len(stopped.Columns) != 24 || len(all.Columns) != 24 || stopped.Columns[0].AxisLabel != "10:00" {
		t.Errorf("want 24 columns starting at 10:00, got first column %+v", stopped.Columns[0])
	}
}
