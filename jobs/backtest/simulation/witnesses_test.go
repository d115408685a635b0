//go:build guides

package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/risk"
)

func TestWitnessesTestifyInTheRunAfterAReport(t *testing.T) {
	const old, recent = "02-27 09:00", "02-28 12:00"
	all := []string{"10:30", "11:30", "12:30", "14:30"}
	for name, c := range map[string]struct {
		victims     []string // their institutions; the frauds are known at 09:30, or at 12:45 for "late"
		witnesses   int
		witnessedAt string
		want        []string
	}{
		"ten witnesses":           {[]string{"a", "b"}, 10, old, all},
		"eleven witnesses":        {[]string{"a", "b"}, 11, old, all[:1]},
		"payers three days ago":   {[]string{"a", "b"}, 11, recent, all[:2]},
		"payers of a month ago":   {[]string{"a", "b"}, 11, "02-01 09:00", all},
		"a third accuser":         {[]string{"a", "b", "late"}, 11, old, []string{"10:30", "14:30"}},
		"tier 2":                  {[]string{"a", "a", "a"}, 20, old, all},
		"tier 2 is outnumbered":   {[]string{"a", "a", "a"}, 21, old, all[:2]},
		"tier 2 gains an accuser": {[]string{"a", "a", "a", "late"}, 21, old, []string{"10:30", "11:30", "14:30"}},
	} {
		lines := []string{"transaction_id,time,institution,payer,payee,amount_decimal,fraud,reported"}
		for i := range c.witnesses {
			lines = append(lines, fmt.Sprintf("good%d,2026-%s,w%[1]d,p%[1]d,shop,80,0,", i, c.witnessedAt))
		}
		for i, institution := range c.victims {
			knownAt := "09:30"
			if institution == "late" {
				knownAt = "12:45"
			}
			lines = append(lines, fmt.Sprintf("fraud%d,2026-03-03 08:00,%s,v%[1]d,shop,80,1,2026-03-03 %[3]s", i, institution, knownAt))
		}
		for i, at := range all {
			lines = append(lines, fmt.Sprintf("%s,2026-03-03 %[1]s,other,o%d,shop,80,0,", at, i))
		}
		if got := stoppedWithSharing(t, readHistory(t, lines...)); !slices.Equal(got, c.want) {
			t.Errorf("%s: stopped the payments at %q, want %q", name, got, c.want)
		}
	}
}

func TestAnAccuserDoesNotTestifyWhenItsReportExpires(t *testing.T) {
	lines := []string{
		"transaction_id,time,institution,payer,payee,amount_decimal,fraud,reported",
		"early,2026-03-01 08:00,w0,v0,shop,80,1,2026-03-02 08:00",
		"a,2026-03-12 08:00,a,v1,shop,80,1,2026-03-12 09:00",
		"b,2026-03-12 08:00,b,v2,shop,80,1,2026-03-12 09:00",
		"later,2026-03-12 15:00,other,o,shop,80,0,",
	}
	for i := range 11 {
		lines = append(lines, fmt.Sprintf("good%d,2026-03-01 09:00,w%[1]d,p%[1]d,shop,80,0,", i))
	}
	if got := stoppedWithSharing(t, readHistory(t, lines...)); !slices.Equal(got, []string{"15:00"}) {
		t.Errorf("stopped the payments at %q, want the last", got)
	}
}

// stoppedWithSharing returns the times of day of the stopped payments.
func stoppedWithSharing(t *testing.T, h *history.History) (times []string) {
	t.Helper()
	o := defaultOptions()
	o.Institutions = 0 // as in the table
	p, err := newPlan(h, o)
	if err != nil {
		t.Fatal(err)
	}
	sim := newPass(p)
	sim.onVerdict = func(_ *network, p *history.Payment, v *risk.Verdict) error {
		if v.Advice > risk.Observe {
			times = append(times, time.UnixMilli(p.At).UTC().Format("15:04"))
		}
		return nil
	}
	if err := sim.run(t.Context(), p.allInstitutions(), &progress{}); err != nil {
		t.Fatal(err)
	}
	return times
}
