package audit

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// An auditor can replay a check on an old state. The check may depend on a listing whose body has
// since been lost. The body holds the listing's token and note. Whatever caused the loss, the
// result must be reported as unknown. Checks of other payments must still work.
func TestPastCheckReportsLostListings(t *testing.T) {
	network := newTestNetwork(t, 2, 0)
	const file = "merchant,phone,note\nacq/error,,a\nacq/erased,,a\nacq/revised,,a\nacq/current,,a\nacq/shop,13800138000,a\n"
	reportLeaf := network.reportFile(file)
	itemIndexes := map[string]int{"error": 0, "erased": 1, "revised": 2, "current": 3, "shop": 4, "phone": 5}
	id := func(name string) risk.ListingID {
		return risk.ListingID{Leaf: reportLeaf, Item: uint16(itemIndexes[name])}
	}
	pastSize := network.signedSize()

	network.liftListings("member-1", risk.LiftWrongReport, id("error"), id("phone"))
	network.liftListings("member-1", risk.LiftWithdrawn, id("erased"))
	network.execute("hub", &risk.Erase{Listings: []risk.ListingID{id("erased")}}, nil, nil)
	laterLeaf := network.reportFile("merchant,note\nacq/revised,b\nacq/later,a\n")
	network.liftListings("member-1", risk.LiftWrongReport, risk.ListingID{Leaf: laterLeaf, Item: 1})

	checks := []struct{ kind, value, want string }{
		{"merchant", "acq/error", "error " + id("error").String()},
		{"merchant", "acq/erased", "erased " + id("erased").String()},
		{"merchant", "acq/revised", "revised " + id("revised").String()},
		{"merchant", "acq/shop", "error " + id("shop").String()},
		{"phone", "13800138000", "error " + id("phone").String()},
		{"merchant", "acq/current", "step_up"},
		{"merchant", "acq/later", "allow"}, // this merchant was listed later
		{"merchant", "acq/nobody", "allow"},
		{"ip", "203.0.113.7", "allow"},
	}
	// Nodes keep the previous body of a revised listing for a week. Simulate a node that has dropped
	// it.
	pastState := network.newPastState(network.logWithoutBodies(func(body risk.ItemID) bool { return body == id("revised") }), pastSize)
	for _, check := range checks {
		if got := network.checkPast(pastState, check.kind, check.value); got != check.want {
			t.Errorf("%s %s: got %s, want %s", check.kind, check.value, got, check.want)
		}
	}
	if got := network.checkPast(network.newPastState(network.log(), pastSize), "merchant", "acq/revised"); got != "step_up" {
		t.Errorf("previous body still stored: got %s, want step_up", got)
	}

	// Simulate a node with no bodies at all. Erasing a listing or lifting it as a false report
	// leaves a hash of its token in the ledger, so those listings can still be identified. The
	// listings "revised" and "current" leave no hash, so they might concern any merchant.
	stateWithoutBodies := network.newPastState(network.logWithoutBodies(func(body risk.ItemID) bool { return body.Leaf >= reportLeaf }), pastSize)
	for _, check := range checks {
		want := check.want
		if check.kind == "merchant" && (want == "allow" || want == "step_up" || strings.HasPrefix(want, "revised")) {
			want = "2 others"
		}
		if got := network.checkPast(stateWithoutBodies, check.kind, check.value); got != want {
			t.Errorf("without bodies, %s %s: got %s, want %s", check.kind, check.value, got, want)
		}
	}
}

// logWithoutBodies returns a view of the ledger without the bodies for which isLost returns true.
func (network *testNetwork) logWithoutBodies(isLost func(risk.ItemID) bool) *Log {
	return network.rewritingLog(func(path string, data []byte) []byte {
		text, ok := strings.CutPrefix(path, "/bodies/")
		if !ok {
			return data
		}
		leaf, err := strconv.ParseUint(text, 10, 64)
		network.must(err)
		bodies, err := risk.DecodeBodies(data)
		network.must(err)
		for i := range bodies {
			if isLost(risk.ItemID{Leaf: leaf, Item: uint16(i)}) {
				bodies[i] = risk.Body{}
			}
		}
		return risk.EncodeBodies(bodies)
	})
}

// A case is a group of identifiers that were reported together. A later report about one of them
// revises them all. If that report's body is lost, a check must not fall back on the older bodies
// of the other identifiers.
func TestBodiesOfCaseAreLostTogether(t *testing.T) {
	network := newTestNetwork(t, 2, 0)
	firstLeaf := network.reportFile("merchant,phone,note\nacq/shop,13800138000,a\n")
	secondLeaf := network.reportFile("merchant,note\nacq/shop,b\n")
	pastSize := network.signedSize()
	network.reportFile("merchant,note\nacq/shop,c\n")
	pastState := network.newPastState(network.logWithoutBodies(func(body risk.ItemID) bool { return body.Leaf == secondLeaf }), pastSize)
	for item, subject := range [][2]string{{"merchant", "acq/shop"}, {"phone", "13800138000"}} {
		want := "revised " + risk.ListingID{Leaf: firstLeaf, Item: uint16(item)}.String()
		if got := network.checkPast(pastState, subject[0], subject[1]); got != want {
			t.Errorf("%s: got %s, want %s", subject[0], got, want)
		}
	}
	if got := network.checkPast(pastState, "phone", "13900139000"); got != "allow" {
		t.Errorf("unlisted phone: got %s, want allow", got)
	}
}

// An undo destroys the bodies of an import, so answers from the time when the import was in force
// become unknown. Earlier answers stay known, even for listings that the import revised. If a
// listing was erased before the undo, the error must give the erasure as the cause.
func TestPastChecksAfterUndo(t *testing.T) {
	network := newTestNetwork(t, 2, 0)
	oldImport := network.reportFile("merchant,note\nacq/old,a\n")
	sizeBefore := network.signedSize()
	wrongImport := network.reportFile("merchant,phone,note\nacq/new,,b\nacq/erased,,b\nacq/shop,13800138000,b\nacq/old,,b\n")
	pastSize := network.signedSize()
	id := func(leaf uint64, item uint16) risk.ListingID { return risk.ListingID{Leaf: leaf, Item: item} }
	network.liftListings("member-1", risk.LiftWithdrawn, id(wrongImport, 1))
	network.execute("hub", &risk.Erase{Listings: []risk.ListingID{id(wrongImport, 1)}}, nil, nil)
	member, err := client.LoadProfile(network.net.Plan.Profiles["member-1"])
	network.must(err)
	reporter, err := risk.ParseID(member.Reporter)
	network.must(err)
	undo := &risk.Undo{Reporter: reporter, From: wrongImport, To: pastSize, Listings: []risk.ListingID{id(wrongImport, 0), id(wrongImport, 1), id(wrongImport, 2), id(oldImport, 0)}}
	network.execute("member-1", undo, nil, nil)

	for _, c := range []struct {
		size              uint64
		kind, value, want string
	}{
		{sizeBefore, "merchant", "acq/old", "step_up"},
		{sizeBefore, "merchant", "acq/new", "allow"},
		{pastSize, "merchant", "acq/old", "restored " + id(oldImport, 0).String()},
		{pastSize, "merchant", "acq/new", "undone " + id(wrongImport, 0).String()},
		{pastSize, "merchant", "acq/erased", "erased " + id(wrongImport, 1).String()},
		{pastSize, "merchant", "acq/shop", "undone " + id(wrongImport, 2).String()},
		{pastSize, "phone", "13800138000", "undone " + id(wrongImport, 3).String()},
		{pastSize, "merchant", "acq/nobody", "allow"},
	} {
		if got := network.checkPast(network.newPastState(network.log(), c.size), c.kind, c.value); got != c.want {
			t.Errorf("as of %d, %s: got %s, want %s", c.size, c.value, got, c.want)
		}
	}
	network.must(Tail(network.ctx, network.log(), 0, false, Filter{Kind: "undo"}, func(l *Line) error {
		wantAbout, counts := fmt.Sprintf("%d-%d of %s", wrongImport, pastSize, reporter), fmt.Sprint(l.Counts())
		if l.About != wantAbout || counts != "[{unchanged 1} {undone 2} {restored 1}]" {
			t.Errorf("the ledger describes the undo as %s: %s", l.About, counts)
		}
		return nil
	}))
}

// reportFile imports a CSV text as member-1, and returns the index of the resulting leaf.
func (network *testNetwork) reportFile(file string) (leaf uint64) {
	network.t.Helper()
	c, err := network.net.Client("member-1", "")
	network.must(err)
	defer c.Close()
	author, err := client.NewAuthor(network.ctx, c)
	network.must(err)
	keys, err := c.Keyring(network.ctx)
	network.must(err)
	template := client.NewReport(0, time.Now())
	rows, err := template.OpenRows(strings.NewReader(file), time.Time{}, client.RowOptions{Format: client.FormatCSV})
	network.must(err)
	importer := &client.Importer{Template: template, Keys: keys, To: author, Cases: true, Reject: func(r client.Reject) error { return fmt.Errorf("%+v", r) }}
	_, err = importer.Run(network.ctx, rows)
	network.must(err)
	return network.signedSize() - 1
}

// signedSize waits until the nodes have signed all leaves, and returns the number of leaves.
func (network *testNetwork) signedSize() uint64 {
	network.t.Helper()
	network.awaitCheckpoint()
	signed, err := network.log().Checkpoint(network.ctx)
	network.must(err)
	return signed.Size
}

func (network *testNetwork) execute(profile string, params risk.Params, items []risk.Item, bodies []risk.Body) {
	network.t.Helper()
	c, err := network.net.Client(profile, "")
	network.must(err)
	defer c.Close()
	author, err := client.NewAuthor(network.ctx, c)
	network.must(err)
	receipt, err := author.Do(network.ctx, params, items, bodies)
	network.must(err)
	for _, out := range receipt.Outcomes {
		if out.Status == risk.Refused.String() {
			network.t.Fatalf("%s: %v", profile, receipt)
		}
	}
	network.awaitCheckpoint()
}

func (network *testNetwork) liftListings(profile string, reason risk.LiftReason, ids ...risk.ListingID) {
	network.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, id := range ids {
		body := risk.NewBody([]byte("why"))
		items, bodies = append(items, risk.Item{Op: risk.ItemLift, Target: id, Reason: reason, Commitment: body.Commit()}), append(bodies, body)
	}
	network.execute(profile, &risk.Listings{}, items, bodies)
}

// newPastState rebuilds the state at a ledger size.
func (network *testNetwork) newPastState(log *Log, size uint64) *PastState {
	network.t.Helper()
	signed, err := log.Checkpoint(network.ctx)
	network.must(err)
	replica, _, err := VerifyAt(network.ctx, log, signed, size, network.options(true))
	network.must(err)
	network.t.Cleanup(func() { _ = replica.Close() })
	keys, err := node.LoadTokenKeys(filepath.Join(network.net.Plan.Nodes[0].Dir, "token.keys"))
	network.must(err)
	pastState, err := replica.StateAt(network.ctx, keys, time.Time{})
	network.must(err)
	return pastState
}

// checkPast repeats a check in a past state. It returns the advice, or a short description of why
// it is unknown.
func (network *testNetwork) checkPast(pastState *PastState, kind, value string) string {
	network.t.Helper()
	q := &client.Question{}
	network.must(q.Set(kind, value))
	answer, err := pastState.CheckQuestion(network.ctx, q)
	unknown, isUnknown := errors.AsType[*UnknownAnswerError](err)
	if !isUnknown {
		network.must(err)
		return answer.Advice
	}
	if !strings.HasPrefix(unknown.Error(), "not known any more: ") || answer == nil {
		network.t.Errorf("%s %s: %v, %v", kind, value, answer, err)
	}
	if len(unknown.Listings) == 0 {
		return strconv.Itoa(unknown.Unidentified) + " others"
	}
	var parts []string
	for _, l := range unknown.Listings {
		if l.At.IsZero() || l.Leaf == 0 || !strings.Contains(unknown.Error(), l.Listing.String()) {
			network.t.Errorf("lost listing %+v is incomplete or missing from error %q", l, unknown)
		}
		parts = append(parts, string(l.Cause)+" "+l.Listing.String())
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}
