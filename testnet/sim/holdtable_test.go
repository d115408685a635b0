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
)

// A user sends a batch of requests to withhold payments (holds) through a disconnected node, and
// then again through the institution's other node, where they succeed. When the first node
// reconnects, its duplicates must not cancel the holds.
func TestHoldBatchResentThroughOtherNode(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "member-1", "member-1", "member-2")
		defer cleanup()
		network.acquirer = network.machines[3]
		memberOneNodes := network.machines[1:3]
		const orders = 700 // spans several replication batches of 100
		if err := network.runAt(network.acquirer, func(ctx context.Context, c *client.Client) error {
			// Accept member-1's hold requests up to these limits automatically.
			_, err := c.SetAcceptance(ctx, &apiv1.SetAcceptanceRequest{Partner: "member-1", Currency: "CNY", Amount: 100_00, Hours: 72})
			return err
		}); err != nil {
			t.Fatal(err)
		}
		sendBatch := func(m *machine) {
			if err := network.runAt(m, func(ctx context.Context, c *client.Client) error {
				for i := range orders {
					number := fmt.Sprint("T-", i)
					network.orders[number] = order{"member-1", 100_00, false}
					if _, err := c.AskHold(ctx, &apiv1.AskHoldRequest{Partner: "member-2", Order: number, Amount: 100_00, Currency: "CNY", Code: 12}); err != nil {
						return err
					}
				}
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		var reconnects []func()
		for _, other := range []*machine{network.machines[0], memberOneNodes[0], network.acquirer} {
			reconnects = append(reconnects, network.disconnect(memberOneNodes[1], other))
		}
		sendBatch(memberOneNodes[1])
		sendBatch(memberOneNodes[0])
		time.Sleep(10 * time.Second)
		network.answerTasks()
		time.Sleep(10 * time.Second)
		for _, reconnect := range reconnects {
			reconnect()
		}
		time.Sleep(time.Minute)
		activeRequests, requestCounts := map[string]int{}, map[string]int{}
		if err := network.runAt(memberOneNodes[0], func(ctx context.Context, c *client.Client) error {
			return c.Holds(ctx, &apiv1.ListHoldsRequest{}, func(h *apiv1.Hold) error {
				requestCounts[fmt.Sprint(h.State, ", withdrawn ", h.Withdrawn)]++
				if !h.Withdrawn {
					activeRequests[h.Order]++
				}
				return nil
			})
		}); err != nil {
			t.Fatal(err)
		}
		if len(activeRequests) != orders {
			t.Errorf("of %d orders, %d have an active request: %v", orders, len(activeRequests), requestCounts)
		}
	})
}
