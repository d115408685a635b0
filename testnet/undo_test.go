//go:build guides

package testnet

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// Protocols below 8 keep no earlier versions of listings, and the raise brings none back.
func TestUndoOfChangesFromBeforeProtocol8(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 7})
	hub := n.client("hub", "")
	author, twoKeyAuthor := n.hubAuthors()
	earlier := n.report("hub", "", risk.KindDevice, "true-1")
	n.report("hub", "", risk.KindDevice, "wrong-1", "wrong-2")
	lifted := risk.ListingID{Leaf: earlier.Size - 1}
	_, err := client.Lift(n.ctx, author, risk.LiftWithdrawn, "", lifted)
	n.must(err)
	_, err = client.RaiseProtocol(n.ctx, hub, twoKeyAuthor, risk.ProtocolVersion)
	n.must(err)

	plan, err := hub.PlanUndo(n.ctx, client.UndoRange{Reporter: author.Reporter, From: earlier.Size, AllSources: true}, nil)
	n.must(err)
	if want := []client.UndoRefusal{{Listing: lifted, Reason: risk.TooOld}}; !slices.Equal(plan.Refusals, want) {
		t.Errorf("got the refusals %v, want %v", plan.Refusals, want)
	}
	result, err := (&client.UndoRun{Sender: author}).Undo(n.ctx, plan, false)
	n.must(err)
	if result.Ended != 2 || result.Reinstated != 0 {
		t.Errorf("got %+v, want 2 ended listings and none reinstated", result)
	}
}
