package usecase_test

import (
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
)

func TestUndoRanges(t *testing.T) {
	for text, want := range map[string][2]uint64{"51-57": {51, 57}, " 51-57\n": {51, 57}, "51-": {51, 0}} {
		if from, to, err := usecase.ParseUndoRange(text); err != nil || [2]uint64{from, to} != want {
			t.Errorf("%q: got %d, %d and %v", text, from, to, err)
		}
	}
	for _, text := range []string{"", "51", "-57", "57-51", "51-51", "51-0", "51-57-60", "here-3fa2c4d1"} {
		if _, _, err := usecase.ParseUndoRange(text); problem.FieldOf(err) != "range" {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestUndo(t *testing.T) {
	n := startNetwork(t, 2, func(options *testnet.Options) {
		options.Tune = func(c *config.Config) { c.Limits.SizeWait = 200 * time.Millisecond } // for a range beyond the ledger
	})
	hub, member := n.connect("hub"), n.connect("member-1")
	wrong := n.listRows(member, "wrong", merchantRows("0102/W1", "0102/W2", "0102/W3")...)
	right := n.listRows(member, "right", merchantRows("0102/R1")...)
	reporter := member.Profile().Reporter

	for _, c := range []struct {
		name          string
		node          *client.Client
		request       usecase.Undo
		fault         string
		count         int
		warning, skip usecase.WarningKind
	}{
		{name: "an own import", node: member, request: usecase.Undo{To: wrong.Size}, count: 3},
		{name: "two lists in the range", node: member, request: usecase.Undo{To: right.Size}, count: 3, skip: usecase.UndoSkips},
		{name: "all sources", node: member, request: usecase.Undo{AllSources: true}, count: 4},
		{name: "too long to try", node: member, request: usecase.Undo{AllSources: true, MaxPreviewedEntries: 1}, count: 4, warning: usecase.UndoIsEstimate},
		{name: "abuse", node: hub, request: usecase.Undo{To: wrong.Size, Reporter: reporter, Action: usecase.UndoAsAbuse}, count: 3},
		{name: "beyond the ledger", node: member, request: usecase.Undo{To: right.Size + 100}, fault: "but the range ends at"},
		{name: "a member for another", node: member, request: usecase.Undo{Reporter: hub.Profile().Reporter}, fault: "only the hub can undo"},
		{name: "a member suspends", node: member, request: usecase.Undo{Action: usecase.UndoSuspend}, fault: "only the hub suspends"},
		{name: "own abuse", node: hub, request: usecase.Undo{Action: usecase.UndoAsAbuse}, fault: "only for another institution"},
		{name: "no reporting id", node: hub, request: usecase.Undo{Reporter: "x"}, fault: "reporter: "},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.request.From = wrong.From
			plan, err := c.request.Plan(t.Context(), c.node, nil)
			if c.fault != "" {
				wantFaultWith(t, err, c.fault)
				return
			}
			must(t, err)
			if plan.Count != c.count {
				t.Errorf("got %d changes, want %d", plan.Count, c.count)
			}
			wantOnlyWarning(t, plan.Warnings, c.warning)
			wantOnlyWarning(t, plan.Skips, c.skip)
		})
	}

	for _, step := range []struct {
		node   *client.Client
		action usecase.UndoAction
		ended  int
		state  risk.ListingState
	}{
		{hub, usecase.UndoSuspend, 3, risk.Suspended},
		{hub, usecase.UndoResume, 3, risk.Active},
		{member, usecase.UndoRevert, 3, risk.Undone},
		{member, usecase.UndoRevert, 0, risk.Undone},
	} {
		plan, err := usecase.Undo{From: wrong.From, To: wrong.Size, Reporter: reporter, Action: step.action}.Plan(t.Context(), step.node, nil)
		must(t, err)
		result, err := plan.Apply(t.Context(), n.author(step.node), nil)
		must(t, err)
		if state := n.listingOfMerchant(member, "0102/W1").State; result.Ended != step.ended || state != step.state.String() {
			t.Errorf("action %d: got %d changes and the state %s, want %d and %s", step.action, result.Ended, state, step.ended, step.state)
		}
	}
}
