//go:build guides

package simulation

import (
	"fmt"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/risk"
)

// `risknet decision report` chooses the risk code and the evidence tier of a report automatically,
// unless --code or --tier override them. The automatic choice should be the best: any override that
// catches more frauds must also stop more good payments.
func TestNoFlagOverrideBeatsDefaultReport(t *testing.T) {
	world := DefaultWorld()
	world.Seed, world.Days, world.Customers, world.Terminals = 11, 65, 300, 600
	plan := mustPlan(t, Generator{World: world}.Generate(), defaultOptions())
	replayReports := func(applyFlags func(*risk.Item, *risk.ListingBody)) (*Tally, error) {
		sim := newPass(plan)
		sim.reporter.applyFlags = applyFlags
		return sim.tally, sim.run(t.Context(), plan.allInstitutions(), &progress{})
	}
	withoutFlags, err := replayReports(nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("without flags, reports catch %d frauds and stop %d good payments", withoutFlags.Caught(), withoutFlags.Stopped)
	var group errgroup.Group
	group.SetLimit(2)
	for _, flags := range []struct {
		code, tier int // -1 means that the flag is not given
	}{{99, 2}, {99, -1}, {28, -1}, {-1, 1}, {-1, 2}, {-1, 3}} {
		group.Go(func() error {
			withFlags, err := replayReports(func(item *risk.Item, body *risk.ListingBody) {
				if flags.code >= 0 {
					item.Code = uint16(flags.code)
				}
				if flags.tier >= 0 {
					body.Tier = risk.Tier(flags.tier)
				}
			})
			if err != nil {
				return err
			}
			t.Logf("%+v: %d frauds and %d good payments", flags, withFlags.Caught(), withFlags.Stopped)
			if withFlags.Caught() > withoutFlags.Caught() && withFlags.Stopped <= withoutFlags.Stopped {
				return fmt.Errorf("%+v: reports catch %d frauds and stop %d good payments; without flags %d and %d",
					flags, withFlags.Caught(), withFlags.Stopped, withoutFlags.Caught(), withoutFlags.Stopped)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		t.Error(err)
	}
}
