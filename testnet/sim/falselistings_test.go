//go:build guides

package sim

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// endListingsFunc ends listings that were all created by one command.
type endListingsFunc func(ctx context.Context, a *client.Author, ids []risk.ListingID) (*apiv1.Receipt, error)

func endByUndo(ctx context.Context, a *client.Author, ids []risk.ListingID) (*apiv1.Receipt, error) {
	return a.Do(ctx, &risk.Undo{Reporter: a.Reporter, From: ids[0].Leaf, To: ids[0].Leaf + 1, Listings: ids}, nil, nil)
}

func endByLift(reason risk.LiftReason) endListingsFunc {
	return func(ctx context.Context, a *client.Author, ids []risk.ListingID) (*apiv1.Receipt, error) {
		return client.Lift(ctx, a, reason, "", ids...)
	}
}

// checkPayment checks a payment to a merchant at one node, and returns the advice.
func (w *longRunNetwork) checkPayment(node *machine, shop string) string {
	w.Helper()
	c, err := w.dial("shop", node.Institution, node)
	if err != nil {
		w.Fatal(err)
	}
	defer c.Close()
	return w.checkMerchant(c, shop)
}

// Three institutions falsely blacklist a competitor's merchants every Friday and retract these
// entries (listings) overnight, each in a different way. The first time could be a mistake. On the
// third Friday, the hub must be told of all three. It then restores the stricter built-in policy, under which
// their new listings soon stop no payments.
func TestRepeatedFalseListingsLoseTheirEffect(t *testing.T) {
	dir := t.TempDir()
	attackers := []struct {
		name           string
		end            endListingsFunc
		effectiveWeeks int // number of weeks in which the listings stop payments
	}{
		{"member-1", endByUndo, 6},
		{"member-2", endByLift(risk.LiftWithdrawn), 6},
		{"member-3", endByLift(risk.LiftWrongReport), 6},
	}
	synctest.Test(t, func(t *testing.T) {
		w, end := newLongRunNetwork(t, dir, "hub", "member-1", "member-2", "member-3", "member-4")
		defer end()
		for week := range 7 {
			w.advanceToDay(7*week + 1)
			for _, attacker := range attackers {
				var shops []string
				for i := range 20 {
					shops = append(shops, fmt.Sprintf("%s %d-%d", attacker.name, week, i))
				}
				w.reportMerchants(attacker.name, shops)
				want := "step_up"
				if week >= attacker.effectiveWeeks {
					want = "observe"
				}
				if got := w.checkPayment(w.machines[4], shops[7]); got != want {
					t.Errorf("Friday %d: advice for a merchant listed by %s: got %s, want %s", week+1, attacker.name, got, want)
				}
				w.endListings(attacker.name, attacker.end, shops)
			}
			wantTold := 0
			if week >= 2 {
				wantTold = 2 // withdrawals can be legitimate
			}
			if got := w.countHubEntries("member_takes_back"); got != wantTold {
				t.Errorf("Friday %d: the hub was told of %d members, want %d", week+1, got, wantTold)
			}
			wantFlagged := 0
			if week >= 2 {
				wantFlagged = len(attackers)
			}
			if got := w.countHubEntries("member_errors"); week <= 2 && got != wantFlagged {
				t.Errorf("Friday %d: %d members were flagged for their errors, want %d", week+1, got, wantFlagged)
			}
			if week == 2 {
				w.runAs("hub", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
					return a.Do(ctx, &risk.RollbackPolicy{From: 1}, nil, nil)
				})
			}
		}
	})
}

func (w *longRunNetwork) countHubEntries(what string) (n int) {
	w.Helper()
	time.Sleep(time.Second) // lets the hub's node apply the last command
	c, err := w.dial("officer", "hub", w.machines[0])
	if err != nil {
		w.Fatal(err)
	}
	defer c.Close()
	err = c.Inbox(w.Context(), 0, nil, func(e *apiv1.InboxEntry) error {
		if e.What == what {
			n++
		}
		return nil
	})
	if err != nil {
		w.Fatal(err)
	}
	return n
}

func (w *longRunNetwork) endListings(institution string, end endListingsFunc, shops []string) {
	w.Helper()
	var ids []risk.ListingID
	for _, shop := range shops {
		ids = append(ids, w.listings[shop]...)
	}
	receipt := w.runAs(institution, func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		return end(ctx, a, ids)
	})
	if n := countRefusals(receipt); n > 0 {
		w.Errorf("day %d: %d listings of %s could not be retracted: %v", w.day, n, institution, receipt.Outcomes)
	}
	if got := w.checkPayment(w.machines[4], shops[7]); got != "clear" {
		w.Errorf("day %d: after %s retracted its listings: got %s, want clear", w.day, institution, got)
	}
}
