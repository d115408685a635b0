//go:build guides

package simulation

import (
	"cmp"
	"slices"
	"testing"

	"golang.org/x/sync/errgroup"
)

// Once three institutions find no more fraud at a reported terminal, its listings stop no payments
// until the next fraud is reported. They are then said to be "at rest". This should stop fewer good
// payments and let through hardly any more frauds.
//
// The result must also withstand two simultaneous attacks. Two of ten institutions falsely report
// every terminal as clean, and a thief makes small payments with stolen cards from three banks.
func TestRestingListingsStopFewerGoodPayments(t *testing.T) {
	world := DefaultWorld()
	world.Seed, world.Days, world.Customers, world.Terminals = 11, 65, 300, 600
	payments, customers := Generator{World: world}.Generate(), world.Customers
	simulate := func(payments []Payment, restThreshold uint16, liars int) (*Tally, error) {
		o := defaultOptions()
		o.RestThreshold = restThreshold
		plan, err := newPlan(numberedHistory(payments), o)
		if err != nil {
			return nil, err
		}
		simulation := newPass(plan)
		simulation.reporter.liars = liars // institutions that call every terminal clean
		return simulation.tally, simulation.run(t.Context(), plan.allInstitutions(), &progress{})
	}
	var withoutRest, honest, attacked *Tally
	var group errgroup.Group
	group.SetLimit(2)
	group.Go(func() (err error) { withoutRest, err = simulate(payments, 0, 0); return err })
	group.Go(func() (err error) { honest, err = simulate(payments, 3, 0); return err })
	group.Go(func() (err error) {
		attacked, err = simulate(withSmallPayments(payments, customers), 3, 2)
		return err
	})
	// Those terminals are compromised for as long as their case lasts, which leaves nothing to save. These are cleaned sooner.
	world.TerminalDays = 14
	cleanedSooner := Generator{World: world}.Generate()
	var soonWithoutRest, soonWithRest *Tally
	group.Go(func() (err error) { soonWithoutRest, err = simulate(cleanedSooner, 0, 0); return err })
	group.Go(func() (err error) { soonWithRest, err = simulate(cleanedSooner, 3, 0); return err })
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
	const compromised = 2 // index of the scenario with compromised terminals
	for name, tally := range map[string]*Tally{"without rest": withoutRest, "with rest": honest, "with rest and attacks": attacked} {
		t.Logf("%s: %d frauds caught, %d of them at compromised terminals; %d good payments stopped", name, tally.Caught(), tally.Frauds[compromised], tally.Stopped)
		if 10*tally.Frauds[compromised] < 9*withoutRest.Frauds[compromised] {
			t.Errorf("%s: frauds caught at compromised terminals fell by more than 10%%", name)
		}
	}
	if soonWithRest.Stopped >= soonWithoutRest.Stopped || 10*soonWithRest.Frauds[compromised] < 9*soonWithoutRest.Frauds[compromised] {
		t.Errorf("frauds / good payments stopped: %d / %d with rest, and %d / %d without",
			soonWithRest.Frauds[compromised], soonWithRest.Stopped, soonWithoutRest.Frauds[compromised], soonWithoutRest.Stopped)
	}
}

// withSmallPayments adds three undisputed payments of one yuan after each fraud at a compromised
// terminal. They use cards from three other institutions.
func withSmallPayments(payments []Payment, customers int) []Payment {
	result := slices.Clone(payments)
	for i, p := range payments {
		if p.Scenario != 2 {
			continue
		}
		for n := range uint32(3) {
			card := (p.Customer + 1 + n + 10*uint32(i)) % uint32(customers)
			result = append(result, Payment{At: p.At + int64(1+n)*60_000, Customer: card, Terminal: p.Terminal, Amount: 100})
		}
	}
	slices.SortStableFunc(result, func(a, b Payment) int { return cmp.Compare(a.At, b.At) })
	return result
}
