package simulation

import (
	"testing"

	"github.com/risknet/risknet/internal/backtest/history"
)

// stoppedPayments replays made-up payments under the default policy.
func stoppedPayments(t *testing.T, g Generator, o Options) *Tally {
	t.Helper()
	p, err := newPlan(HistoryOf(history.NewBuilder(), g.Generate()), o)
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
