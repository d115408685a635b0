//go:build guides

package testnet

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// Under protocol versions without undo, an import can be retracted only by removing its blacklist
// entries (listings) as false reports. Each of these counts against the reporter's reputation.
func TestRetractImportWhenProtocolLacksUndo(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: client.UndoProtocol - 1})
	earlierImport := n.report("hub", "", risk.KindDevice, "true-1")
	wrongImport := n.report("hub", "", risk.KindDevice, "wrong-1", "wrong-2")
	hub := n.client("hub", "")
	author := n.author("hub")
	// From and Size are the ledger positions at which the import starts and ends.
	plan, err := hub.PlanUndo(n.ctx, client.UndoRange{Reporter: author.Reporter, From: wrongImport.From, To: wrongImport.Size}, nil)
	n.must(err)
	if earlierImport.Size != wrongImport.From || plan.NewListings.Total() != 2 || plan.Changes() != 2 {
		t.Fatalf("got plan %+v, want 2 new listings", plan)
	}
	undo := client.UndoRun{Sender: author}
	_, err = undo.Undo(n.ctx, plan, false)
	if err == nil || !strings.Contains(err.Error(), "raise the protocol first") {
		t.Errorf("undo under protocol %d: got %v, want an error that asks to raise the protocol", client.UndoProtocol-1, err)
	}
	lift := client.UndoRun{Sender: author}
	result, err := lift.EndAsErrors(n.ctx, plan)
	n.must(err)
	if result.Ended != 2 {
		t.Errorf("got %+v, want 2 ended listings", result)
	}
	secondPlan, err := hub.PlanUndo(n.ctx, client.UndoRange{Reporter: author.Reporter, From: wrongImport.From, To: wrongImport.Size}, nil)
	n.must(err)
	if secondPlan.Changes() != 0 || secondPlan.UnchangedByReason["reporter"] != 2 {
		t.Errorf("second undo of the same range: got plan %+v, want no changes", secondPlan)
	}
}
