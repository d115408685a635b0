package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/jobs/backtest/history"
)

// stoppedPayments replays made-up payments under the default policy.
func stoppedPayments(t *testing.T, g Generator, o Options) *Tally {
	t.Helper()
	p, err := newPlan(historyOfPayments(history.NewBuilder(), g.Generate()), o)
	if err != nil {
		t.Fatal(err)
	}
	sim := newPass(p)
	if err := sim.run(t.Context(), p.allInstitutions(), &progress{}); err != nil {
		t.Fatal(err)
	}
	return sim.tally
}

func smallGenerator() Generator {
	g := DefaultGenerator()
	g.Days, g.Customers, g.TerminalsPerDay, g.CustomersPerDay, g.LongTail = 40, 300, 0, 0, true
	return g
}

func TestAMerchantWhoCheatsAllIsListedThoughFewComplain(t *testing.T) {
	const cheated = 5 // the scenario
	for _, institutions := range []uint32{1, 10} {
		g, o := smallGenerator(), defaultOptions()
		g.CheatingMerchants, g.ComplaintShare, o.Institutions = 1, 0.3, institutions
		if tally := stoppedPayments(t, g, o); tally.Frauds[cheated] == 0 {
			t.Errorf("with %d institutions, no fraud of the merchant was stopped", institutions)
		}
	}
}

func TestStolenCardsDoNotGetALargeMerchantListed(t *testing.T) {
	g, o := smallGenerator(), defaultOptions()
	g.LargeMerchants, g.BurstsPerDay, o.Institutions = 1, 1, 1
	g.Customers, g.Days = 600, 20
	payments := len(g.Generate())
	if tally := stoppedPayments(t, g, o); tally.Stopped*100 > payments {
		t.Errorf("%d of %d payments were good and stopped", tally.Stopped, payments)
	}
	o.Code = 12
	if tally := stoppedPayments(t, g, o); tally.Stopped*10 < payments {
		t.Errorf("with a code, only %d of %d payments were good and stopped; the merchant was held back", tally.Stopped, payments)
	}
}

// A terminal with three victims is listed unless twenty other payments add payers.
func TestWhichPaymentsAddPayers(t *testing.T) {
	for name, c := range map[string]struct {
		column, cells string // of the twenty payments
		isListed      bool
	}{
		"a shared device":     {"payer.device", "c%d,c1d2e3f4a5b60718,80", false},
		"a shared account":    {"payer.account", "c%d,guest7,80", false},
		"a shared address":    {"payer.ip", ",8.8.4.4,8%d", false},
		"amounts above limit": {"payer.phone", "c%d,,2000", true},
	} {
		lines := []string{"transaction_id,time,payee.terminal,payer.card," + c.column + ",amount_decimal,fraud"}
		for i := range 20 {
			lines = append(lines, fmt.Sprintf("t%d,2026-03-01 10:%02d,0102/T1,%s,0", i, i, fmt.Sprintf(c.cells, i)))
		}
		for i := range 3 {
			lines = append(lines, fmt.Sprintf("fraud%d,2026-03-01 11:00,0102/T1,stolen%[1]d,,80,1", i))
		}
		lines = append(lines, "later,2026-03-10 11:00,0102/T1,good,,80,0")
		o := oneInstitution()
		o.OwnRules = []byte(strings.NewReplacer("huge", "limit", "advice: step_up", "advice: limit, limit: 100000").Replace(string(o.Rules)))
		if _, stopped := mustRun(t, readHistory(t, lines...), o); slices.Contains(stopped, "later") != c.isListed {
			t.Errorf("%s: stopped %q", name, stopped)
		}
	}
}
