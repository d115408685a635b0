//go:build guides

package sim

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// shops returns the merchant names for the numbers in [from, to).
func shops(from, to int) (names []string) {
	for i := from; i < to; i++ {
		names = append(names, fmt.Sprint("shop-", i))
	}
	return names
}

// countAllowed checks one payment to each merchant, spread across the nodes, and returns how many
// were allowed.
func (network *paymentNetwork) countAllowed(nodes []*machine, names []string) (allowed int) {
	network.Helper()
	for i, m := range nodes {
		if err := network.runAt(m, func(ctx context.Context, c *client.Client) error {
			for j := i; j < len(names); j += len(nodes) {
				q := client.Question{}
				for field, text := range map[string]string{"payee.merchant": merchantNumbers(names[j : j+1]), "amount": "100", "currency": "CNY"} {
					if err := q.Set(field, text); err != nil {
						return err
					}
				}
				answer, err := c.Check(ctx, &q)
				if err != nil {
					return err
				}
				if answer.Advice == "allow" {
					allowed++
				}
			}
			return nil
		}); err != nil {
			network.Fatal(err)
		}
	}
	return allowed
}

// wantWrongListingWarnings collects a node's inbox warnings about possibly wrong listings, and waits
// until they equal want.
func (network *paymentNetwork) wantWrongListingWarnings(m *machine, want string) {
	network.Helper()
	if err := network.await(3*time.Minute, func() error {
		var got []string
		err := network.runAt(m, func(ctx context.Context, c *client.Client) error {
			return c.Inbox(ctx, 0, nil, func(e *apiv1.InboxEntry) error {
				if e.What == "payments_stopped" || e.What == "listings_doubted" {
					got = append(got, strings.TrimSpace(fmt.Sprint(e.What, " ", e.Reason, " ", e.Count, " named:", e.Reporter != "")))
				}
				return nil
			})
		})
		if text := strings.Join(got, ", "); text != want {
			err = errors.Join(err, fmt.Errorf("%s has %q, want %q", m.Name, text, want))
		}
		return err
	}); err != nil {
		network.Error(err)
	}
}

// A member blacklists thirty honest merchants. Another member pays them through two nodes, so
// neither node alone reaches the alert threshold of twenty. The payer, the hub and the reporter
// must each get an inbox entry on every node. An uninvolved institution gets none.
func TestWrongListingsAreReportedToThreeInstitutions(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2", "member-3")
		defer cleanup()
		hub, payers, reporter, uninvolved := network.machines[0], network.machines[1:3], network.machines[3], network.machines[4]
		if n := network.countAllowed(payers, shops(0, 240)); n != 240 {
			t.Fatalf("%d payments are allowed", n)
		}
		time.Sleep(2 * time.Minute)
		network.reportMerchants("member-2", shops(0, 30))
		time.Sleep(time.Second)
		if n := network.countAllowed(payers, shops(0, 32)); n != 2 {
			t.Fatalf("%d payments are allowed", n)
		}
		network.wantWrongListingWarnings(payers[0], "payments_stopped listings 30 named:true")
		network.wantWrongListingWarnings(payers[1], "payments_stopped listings 30 named:true")
		network.wantWrongListingWarnings(hub, "listings_doubted  30 named:true")
		network.wantWrongListingWarnings(reporter, "listings_doubted  30 named:false")
		time.Sleep(5 * time.Minute)
		network.wantWrongListingWarnings(uninvolved, "")
		network.wantWrongListingWarnings(payers[0], "payments_stopped listings 30 named:true")
	})
}
