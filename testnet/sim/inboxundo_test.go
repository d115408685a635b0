//go:build guides

package sim

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// member-2 blacklists three of member-1's merchants by mistake, which creates three entries in
// member-1's inbox. It undoes the mistake while one of member-1's nodes is down. Both nodes must
// close the untouched entry. The other two need attention, so they must be marked as new. An
// employee had claimed one of them, and money was withheld for the other.
func TestUndoneReportClosesEntriesAtAllNodes(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newInboxNetwork(t, dir)
		defer cleanup()
		network.must(network.runAt(network.nodes[0], func(ctx context.Context, node *client.Client) error {
			// Hash the merchant numbers into tokens, and watch them for new listings.
			_, tokens, err := node.NameSubjects(ctx, risk.KindMerchant, strings.NewReader(merchantNumbers([]string{"shop", "stall", "barber"})), func(_ int, err error) { t.Error(err) })
			if err == nil {
				_, err = node.WatchSubjects(ctx, risk.KindMerchant, tokens)
			}
			return err
		}))
		time.Sleep(3 * time.Second)
		network.reportMerchants("member-2", []string{"shop", "stall", "barber"})
		entries := network.entriesByListing(3)
		shop, stall, barber := network.listings["shop"][0], network.listings["stall"][0], network.listings["barber"][0]
		takenEntry := entries[shop.String()]
		network.must(network.handleEntry(network.nodes[0], takenEntry, "taken", "Li", ""))
		network.runAs("member-1", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
			return client.SendFeedback(ctx, a, risk.HoldFunds, stall)
		})
		time.Sleep(3 * time.Second)
		network.must(network.nodes[1].halt())
		network.runAs("member-2", func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
			return a.Do(ctx, &risk.Undo{Reporter: a.Reporter, From: shop.Leaf, To: shop.Leaf + 1, Listings: []risk.ListingID{shop, stall, barber}}, nil, nil)
		})
		network.awaitEntryText("subject_cleared new", network.nodes[0])
		network.startNode(network.nodes[1])
		network.awaitReady()
		network.wantEntryAfterAllEvents(takenEntry, "subject_cleared new ")
		network.wantEntryAfterAllEvents(entries[stall.String()], "subject_cleared new ")
		network.wantEntryAfterAllEvents(entries[barber.String()], "subject_cleared done ")
	})
}

// entriesByListing waits until both nodes have count new entries about blacklisted merchants. It
// returns the entry ids, keyed by the id of the blacklist entry (listing).
func (network *inboxNetwork) entriesByListing(count int) map[string]string {
	network.Helper()
	var entryIDs map[string]string
	for _, m := range network.nodes {
		network.must(network.await(3*time.Minute, func() error {
			entryIDs = map[string]string{}
			err := network.runAt(m, func(ctx context.Context, node *client.Client) error {
				return node.Inbox(ctx, 0, []string{"new"}, func(e *apiv1.InboxEntry) error {
					if e.What == "subject_listed" {
						entryIDs[e.Listing] = e.Id
					}
					return nil
				})
			})
			if err == nil && len(entryIDs) != count {
				err = fmt.Errorf("%s: got %d entries", m.Name, len(entryIDs))
			}
			return err
		}))
	}
	return entryIDs
}
