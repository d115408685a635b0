//go:build guides

package testnet

import (
	"os"
	"path/filepath"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

const refusedDevice = "tablet-71"

// startPair starts the hub's n1, and n2 and n3 of member-1.
func startPair(t *testing.T) *network {
	t.Helper()
	t.Parallel()
	return startWithOptions(t, Options{Nodes: 3, Voters: 1, Institutions: []string{"hub", "member-1", "member-1"}})
}

// wantLack verifies that a node has caught up, and tells only its own institution that it lacks its controls.
func (n *network) wantLack(name string) {
	n.t.Helper()
	n.must(n.AwaitReady(n.ctx, name))
	if n.Node(name).Ready() == nil || !n.Node(name).Status().Ready {
		n.t.Fatalf("%s must be ready for the network, and not for clients: %v", name, n.Node(name).Ready())
	}
	if answer := n.check(name, "device", "another", 0); !answer.Stale || answer.Advice != "step_up" {
		n.t.Fatalf("%s answers %v", name, answer)
	}
	for profile, isTold := range map[string]bool{"member-1": true, "hub": false} {
		status, err := apiv1.NewClusterClient(n.conn(profile, name)).NodeStatus(n.ctx, &apiv1.NodeStatusRequest{})
		if n.must(err); status.OwnControls.GetMissing() != isTold {
			n.t.Errorf("%s sees %v", profile, status.OwnControls)
		}
	}
}

func (n *network) awaitControls(name, wantAdvice string) {
	n.t.Helper()
	n.waitUntil(name+" is ready", func() bool { return n.Node(name).Ready() == nil })
	if answer := n.check(name, "device", refusedDevice, 0); answer.Stale || answer.Advice != wantAdvice {
		n.t.Fatalf("%s answers %v", name, answer)
	}
}

func (n *network) acceptLoss(name string) {
	n.t.Helper()
	c := n.client("member-1", name)
	var ids []string
	n.must(c.Inbox(n.ctx, 0, []string{"new"}, func(entry *apiv1.InboxEntry) error {
		if entry.Loss.GetNode() == name {
			ids = append(ids, entry.Id)
		}
		return nil
	}))
	for _, id := range ids {
		_, err := c.HandleEntry(n.ctx, &apiv1.HandleEntryRequest{Id: id, State: "done", By: "Li"})
		n.must(err)
	}
}

func TestNodeThatLacksOwnControlsWaitsForItsSibling(t *testing.T) {
	n := startPair(t)
	data := filepath.Join(n.dir("n2"), "data")
	exceptions := filepath.Join(data, "exceptions.log")
	n.addException(risk.KindDevice, "earlier", risk.Deny)
	older, err := os.ReadFile(exceptions)
	n.must(err)
	n.addException(risk.KindDevice, refusedDevice, risk.Deny)
	n.waitUntil("n3 has the copy", func() bool { return n.check("n3", "device", refusedDevice, 0).Advice == "deny" })

	for _, lose := range []func() error{
		func() error { return os.WriteFile(exceptions, older, 0o600) },
		func() error { return os.RemoveAll(data) },
	} {
		n.must(n.Kill("n3"))
		n.must(n.Kill("n2"))
		n.must(lose())
		n.must(n.Start("n2"))
		n.wantLack("n2")
		n.must(n.Start("n3"))
		n.awaitControls("n2", "deny")
	}
}

func TestSiblingThatHasLostThemTooIsNoCure(t *testing.T) {
	n := startPair(t)
	for _, name := range []string{"n2", "n3"} {
		n.must(n.Kill(name))
		n.deleteData(name)
	}
	n.must(n.Start("n2"))
	n.must(n.Start("n3"))
	n.wantLack("n2")
	n.wantLack("n3")
	n.acceptLoss("n2")
	n.awaitControls("n2", "allow")
	n.awaitControls("n3", "allow")

	// Now the anchor knows that there are none.
	n.must(n.Kill("n3"))
	n.must(n.Kill("n2"))
	n.must(os.RemoveAll(filepath.Join(n.dir("n2"), "data")))
	n.must(n.Start("n2"))
	n.awaitControls("n2", "allow")
}
