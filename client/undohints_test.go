package client_test

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// changesOfCommand returns a node's message for one command.
func changesOfCommand(leaf uint64, offset time.Duration, source string, changes ...*apiv1.ListingChange) *apiv1.ListChangesResponse {
	return &apiv1.ListChangesResponse{Leaf: leaf, AtMs: 1 + offset.Milliseconds(), Source: source, Changes: changes}
}

// The plan warns if a later import repeated some listings, since that import must be rerun after
// the undo.
func TestUndoPlanListsImportsInRange(t *testing.T) {
	wrongImport := client.UndoRange{From: 51, To: 53}
	plan, err := client.PlanOf(wrongImport,
		changesOfCommand(51, 0, "a", listingChange("51.0", "created", "active", "", 51), listingChange("51.1", "created", "active", "", 51)),
		changesOfCommand(52, time.Second, "a", listingChange("52.0", "created", "active", "", 52), listingChange("51.0", "unchanged", "", "", 0)),
		changesOfCommand(60, time.Minute, "b", listingChange("51.1", "unchanged", "", "", 0)),
		&apiv1.ListChangesResponse{Precision: 833, PrecisionAfter: 500})
	if err != nil || len(plan.Imports) != 1 || plan.Imports[0].From != 51 || plan.Imports[0].To != 53 || plan.Imports[0].ChangedReports != 3 {
		t.Fatalf("%+v, %v", plan, err)
	}
	if plan.RepeatedReports != 1 || plan.LastRepeatedAt.UnixMilli() != 1+time.Minute.Milliseconds() || plan.NewListings.Total() != 3 || len(plan.ImportsToUndoFirst) != 0 {
		t.Errorf("%+v: want one listing that another import has repeated a minute later", plan)
	}
	if plan.Precision != 833 || plan.PrecisionAfter != 500 {
		t.Errorf("got precision %d and %d, want 833 and 500", plan.Precision, plan.PrecisionAfter)
	}
}

// Overlapping imports must be undone newest first.
func TestUndoPlanNamesLaterOverlappingImport(t *testing.T) {
	// Listing 66.0 was revised at ledger index 68, which belongs to a later import.
	plan, err := client.PlanOf(client.UndoRange{From: 66, To: 67},
		changesOfCommand(66, 0, "a", listingChange("66.0", "created", "active", "", 68), listingChange("66.1", "created", "active", "", 66)),
		changesOfCommand(67, time.Second, "a"), changesOfCommand(68, time.Second, "a"), changesOfCommand(70, time.Hour, "a"))
	if err != nil || plan.UnchangedByReason["changed"] != 1 || plan.NewListings.Total() != 1 {
		t.Fatalf("%+v, %v", plan, err)
	}
	if len(plan.ImportsToUndoFirst) != 1 || plan.ImportsToUndoFirst[0].From != 67 || plan.ImportsToUndoFirst[0].To != 69 {
		t.Errorf("got ImportsToUndoFirst %+v, want 67-69", plan.ImportsToUndoFirst)
	}
}
