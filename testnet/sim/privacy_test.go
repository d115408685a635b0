//go:build guides

package sim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/loop"
)

// payMerchants checks one payment to each of the merchants, at a node of the paying institution.
func (network *paymentNetwork) payMerchants(node *machine, shops []string) {
	network.Helper()
	if err := network.runAt(node, func(ctx context.Context, c *client.Client) error {
		for _, shop := range shops {
			q := client.Question{MinSize: network.size}
			if err := q.Set("payee.merchant", merchantNumbers([]string{shop})); err != nil {
				return err
			}
			if _, err := c.Check(ctx, &q); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		network.Fatal(err)
	}
}

// awaitEntry waits until the inbox of a node has an entry of the given type.
func (network *paymentNetwork) awaitEntry(node *machine, entryType string) {
	network.Helper()
	if err := network.await(5*time.Minute, func() error {
		found := false
		err := network.runAt(node, func(ctx context.Context, c *client.Client) error {
			return c.Inbox(ctx, 0, nil, func(e *apiv1.InboxEntry) error {
				found = found || e.What == entryType
				return nil
			})
		})
		if err == nil && !found {
			err = fmt.Errorf("%s has no entry %s", node.Institution, entryType)
		}
		return err
	}); err != nil {
		network.Fatal(err)
	}
}

// readEverything returns the inbox, alerts and node status that an institution can read at its
// node. To make runs comparable, it omits times and replaces the random reporter ids with names.
func (network *paymentNetwork) readEverything(node *machine) string {
	network.Helper()
	var lines []string
	add := func(message proto.Message) error {
		text := strings.Join(strings.Fields(protojson.Format(message)), "")
		for _, m := range network.machines {
			text = strings.ReplaceAll(text, network.reporterID(m.Institution).String(), m.Institution)
		}
		lines = append(lines, text)
		return nil
	}
	if err := network.runAt(node, func(ctx context.Context, c *client.Client) error {
		if err := c.Inbox(ctx, 0, nil, func(e *apiv1.InboxEntry) error {
			e.AtMs, e.SinceMs = 0, 0
			_, e.Cursor = loop.SplitCursor(e.Cursor) // the tag is random, but the position could reveal something
			return add(e)
		}); err != nil {
			return err
		}
		if err := c.WatchAlerts(ctx, 0, false, func(a *apiv1.Alert) error { return add(a) }); err != nil {
			return err
		}
		rows, err := c.Status(ctx)
		for _, row := range rows {
			lines = append(lines, fmt.Sprint(row.Name, " size ", row.Size, " alarms ", row.Alarms))
		}
		return err
	}); err != nil {
		network.Fatal(err)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// simulateMistake has member-1 wrongly blacklist 300 merchants. member-2 regularly pays the first
// paidMerchants of them. simulateMistake waits until the mistake is detected, and returns what each
// institution can then read.
func simulateMistake(t *testing.T, dir string, paidMerchants int) map[string]string {
	network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-2", "member-3", "member-4")
	defer cleanup()
	var shops []string
	for i := range 300 {
		shops = append(shops, fmt.Sprint("shop ", i))
	}
	hub, payer := network.machines[0], network.machines[2]
	payShops := func() {
		for range 3 { // detection needs at least 100 payments
			network.payMerchants(payer, shops[:paidMerchants])
		}
		time.Sleep(20 * time.Second)
	}
	payShops()
	network.reportMerchants("member-1", shops)
	payShops()
	network.awaitEntry(payer, "payments_stopped")
	network.awaitEntry(hub, "listings_doubted")
	network.awaitEntry(network.machines[1], "listings_doubted")
	time.Sleep(time.Minute)
	texts := map[string]string{}
	for _, m := range network.machines {
		texts[m.Institution] = network.readEverything(m)
	}
	return texts
}

// A member's payments are stopped at 40 merchants in one run, and at 300 merchants in another.
// The hub and the other members must not be able to tell the two runs apart.
func TestMemberCannotReadPaymentsOfOtherMember(t *testing.T) {
	var with40, with300 map[string]string
	dirs := []string{t.TempDir(), t.TempDir()}
	synctest.Test(t, func(t *testing.T) { with40 = simulateMistake(t, dirs[0], 40) })
	synctest.Test(t, func(t *testing.T) { with300 = simulateMistake(t, dirs[1], 300) })
	for institution, text := range with40 {
		if isEqual := text == with300[institution]; institution == "member-2" && isEqual {
			t.Errorf("member-2 does not see how many of its own payments are stopped:\n%s", text)
		} else if institution != "member-2" && !isEqual {
			t.Errorf("%s can tell the runs apart; with 40 merchants:\n%s\nwith 300:\n%s", institution, text, with300[institution])
		}
	}
}
