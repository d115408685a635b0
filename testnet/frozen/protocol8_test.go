package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// hasProtocol8Data reports whether the release has undo, staged rule sets, the brake, escrows, links
// and habits. All releases from v0.3.0 on have them.
func (r *release) hasProtocol8Data() bool {
	return !slices.Contains([]string{"v0.1.0", "v0.2.0"}, filepath.Base(r.dir))
}

// wantedFact names the beginning of a fact's id, and some of the fact's fields.
type wantedFact struct{ idPrefix, fields string }

// protocol8Facts are values that the script leaves in a node.
var protocol8Facts = []wantedFact{
	{"listing", `{"state":"undone"}`},
	{"listing", `{"origin":"link","state":"active","code":12}`},
	{"staged", `{"version":3,"stage":"some","institutions":["example"],"mayStop":30000}`},
	{"brake status", `{"state":"watching","rulesVersion":4,"formerVersion":2,"mayStop":20000}`},
	{"brake status", `{"rules":[{"rule":"too-strict","stopped":"10"}]}`},
	{"brake answer", `{"advice":"allow","braked_rules":["too-strict"]}`},
	{"escrow", `{"state":"running","code":9,"clause":"fixture 示例, section 9.2","orders":6,"keptOrders":2}`},
	{"escrow", `{"sums":[{"currency":"CNY","takenIn":"21600","open":"13800","paidOut":"3600","refunded":"4200"}]}`},
	{"escrow", `{"state":"ended","endReason":"decided","toDoOrders":1}`},
	{"order E-confirmed", `{"state":"due","reason":"buyer","by":"example"}`},
	{"order E-delivered", `{"state":"due","reason":"carrier","reference":"SF1"}`},
	{"order E-partly-refunded", `{"state":"kept","open":"3000","refunded":"600"}`},
	{"confirmation E-confirmed-here", `{"partner":"example","state":"accepted"}`},
	{"link", `{"state":"asked","acquirer":"0190"}`},
	{"link", `{"state":"no"}`},
	{"link", `{"state":"yes","institution":"hub"}`},
	{"link", `{"state":"entered","institution":"hub"}`},
	{"link", `{"state":"refused","reason":"evidence_missing"}`},
	{"habit early@fixture.example", `{"payments":12,"mean":5650,"spread":360}`},
	{"habit recent@fixture.example", `{"payments":12,"mean":20650,"spread":360}`},
}

// wantRecorded fails unless facts has all wanted facts. Without it, a comparison with the
// recording would also pass if the recording lacked a kind of data.
func wantRecorded(t *testing.T, facts []Fact, wanted []wantedFact) {
	t.Helper()
	for _, want := range wanted {
		matches := func(f Fact) bool {
			return strings.HasPrefix(f.ID, want.idPrefix) && isUnchanged(t, f.Value, json.RawMessage(want.fields))
		}
		if !slices.ContainsFunc(facts, matches) {
			t.Errorf("found no %s with %s", want.idPrefix, want.fields)
		}
	}
}

// wantKnownPayers fails unless the brake still knows the release's payers. It counts only their
// payments.
func (n *openedRelease) wantKnownPayers(t *testing.T) {
	t.Helper()
	for _, payer := range []string{knownPayer(0), knownPayer(knownPayerCount - 1), "unknown@fixture.example"} {
		var q client.Question
		if err := errors.Join(q.Set("payer.email", payer), q.Set("transaction_id", "K-"+payer)); err != nil {
			t.Fatal(err)
		}
		if _, err := n.localClient.Check(t.Context(), &q); err != nil {
			t.Fatal(err)
		}
	}
	status, err := n.localClient.Brake(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if status.Payments != 2 {
		t.Errorf("the brake has counted %d payments of known payers, want 2", status.Payments)
	}
}

// undoImport undoes an import that the release made, and expects the earlier listings back.
func (n *openedRelease) undoImport(t *testing.T, r *release) {
	t.Helper()
	hub := n.author(t)
	changes := client.UndoRange{Reporter: hub.Reporter}
	if _, err := fmt.Sscanf(r.UndoableRange, "%d-%d", &changes.From, &changes.To); err != nil {
		t.Fatalf("the range %q: %v", r.UndoableRange, err)
	}
	plan, err := n.hub.PlanUndo(t.Context(), changes, nil)
	if err != nil {
		t.Fatal(err)
	}
	run := client.UndoRun{Sender: hub}
	result, err := run.Undo(t.Context(), plan, false)
	if err != nil {
		t.Fatal(err)
	}
	for device, want := range map[string]struct{ state, note string }{
		revisedDevice: {"active", noteBeforeUndo},
		liftedDevice:  {"active", noteBeforeUndo},
		addedDevice:   {"undone", ""},
	} {
		listings, err := n.localClient.Listings(t.Context(), risk.KindDevice, device, result.LedgerSize)
		if err != nil {
			t.Fatal(err)
		}
		if len(listings) != 1 || listings[0].State != want.state || listings[0].Note != want.note {
			t.Errorf("after the undo, %s has the listings %v; want one with %+v", device, listings, want)
		}
	}
}
