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
)

// sendToHub sends an opaque request to the hub through a node.
func (network *paymentNetwork) sendToHub(node *machine, payload string) {
	network.Helper()
	if err := network.runAt(node, func(ctx context.Context, c *client.Client) error {
		conn, err := c.Conn(c.Endpoint())
		if err != nil {
			return err
		}
		_, err = apiv1.NewComplaintsClient(conn).PassToHub(ctx, &apiv1.PassToHubRequest{Sealed: []byte(payload)})
		return err
	}); err != nil {
		network.Error(err)
	}
}

// awaitHubRequests waits until the requests at one of the hub's nodes have the space-separated
// payloads in want, and returns their ids. It first deletes the requests in removedIDs, if any.
func (network *paymentNetwork) awaitHubRequests(node *machine, want string, removedIDs ...string) (gotIDs []string) {
	network.Helper()
	if err := network.await(time.Minute, func() error {
		return network.runAt(node, func(ctx context.Context, c *client.Client) error {
			conn, err := c.Conn(c.Endpoint())
			if err != nil {
				return err
			}
			out, err := apiv1.NewComplaintsClient(conn).PassedToHub(ctx, &apiv1.PassedToHubRequest{Drop: removedIDs})
			var got []string
			gotIDs = nil
			for _, request := range out.GetPassed() {
				got, gotIDs = append(got, string(request.Sealed)), append(gotIDs, request.Id)
			}
			if err == nil && strings.Join(got, " ") != want {
				err = fmt.Errorf("%s has %q, want %q", node.Name, got, want)
			}
			return err
		})
	}); err != nil {
		network.Error(err)
	}
	return gotIDs
}

// The hub has two nodes, which are down in turn. A request that reaches one node must also appear
// at the other. A request that is removed at one node must not reappear at either.
func TestHubNodesShareReceivedRequests(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		network, cleanup := newPaymentNetwork(t, dir, "hub", "hub", "member-1", "member-1", "member-2")
		defer cleanup()
		first, second, members := network.machines[0], network.machines[1], network.machines[2:4]
		stopNode := func(m *machine) {
			t.Helper()
			if err := m.halt(); err != nil {
				t.Fatal(err)
			}
			network.awaitReady()
		}
		startNode := func(m *machine) {
			t.Helper()
			network.startNode(m)
			network.awaitReady()
		}

		stopNode(second)
		network.sendToHub(members[0], "one")
		startNode(second)
		network.awaitHubRequests(second, "one")
		stopNode(first)
		network.sendToHub(members[1], "two")
		gotIDs := network.awaitHubRequests(second, "one two")
		network.awaitHubRequests(second, "two", gotIDs[0])
		startNode(first)
		network.awaitHubRequests(first, "two")
		stopNode(second)
		network.awaitHubRequests(first, "", gotIDs[1])
		startNode(second)
		network.awaitHubRequests(second, "")

		// A hanging node of an uninvolved institution must cause no delay.
		network.Switch.SetUnresponsive(network.machines[4].Name, true)
		start := time.Now()
		if network.sendToHub(members[0], "three"); time.Since(start) > time.Second {
			t.Errorf("the request took %s", time.Since(start))
		}
		network.Switch.SetUnresponsive(network.machines[4].Name, false)
		network.awaitHubRequests(first, "three")
		network.awaitHubRequests(second, "three")
	})
}
