package risk

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Each listing gets a command of its own, so that the preview must carry over all that matters.
func TestUndoPreviewEqualsTheResult(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		network := newTestNetwork(rt)
		network.raiseProtocol(ProtocolVersion)
		sendImports := func(label string) {
			for range rapid.IntRange(1, 4).Draw(rt, label) {
				network.apply(drawImport(rt, network))
				network.now += rapid.SampledFrom([]int64{minute, minute, 4 * day}).Draw(rt, "pause")
			}
		}
		sendImports("before")
		from := len(network.log)
		sendImports("in the range")
		whole := network.undoCommand(from).Params.(*Undo)
		ids := slices.Clone(whole.Listings)
		slices.SortFunc(ids, func(a, b ListingID) int { return compareIDs(b, a) }) // new listings first, as clients do

		var preview UndoPreview
		var predicted []Outcome
		undoOf := func(id ListingID) *Undo {
			return &Undo{Reporter: whole.Reporter, From: whole.From, To: whole.To, Listings: []ListingID{id}}
		}
		for _, id := range ids {
			outcomes, err := preview.Apply(network.state.clone(), acquirer.id, undoOf(id), whole.To, network.now)
			if err != nil {
				rt.Fatal(err)
			}
			predicted = append(predicted, outcomes...)
		}
		now := network.now
		for i, id := range ids {
			network.now = now
			if predicted[i].Refusal == TooOld { // clients do not send these
				continue
			}
			got := network.mustAccept(network.command(acquirer, 1, undoOf(id)), nil).Outcomes[0]
			if got.Status != predicted[i].Status || got.Refusal != predicted[i].Refusal {
				rt.Fatalf("listing %s: got %s %s, but the preview had %s %s", id, got.Status, got.Refusal, predicted[i].Status, predicted[i].Refusal)
			}
		}
		if _, after := preview.Reputations(); len(ids) > 0 && after.Errors != network.errorsNow(acquirer) {
			rt.Fatalf("got %d errors, but the preview had %d", network.errorsNow(acquirer), after.Errors)
		}
	})
}

// previewUndo previews the undo of the acquirer's changes from a ledger index on.
func (network *testNetwork) previewUndo(t *testing.T, from int) (*UndoPreview, []Outcome) {
	t.Helper()
	preview, undo := &UndoPreview{}, network.undoCommand(from).Params.(*Undo)
	outcomes, err := preview.Apply(network.state.clone(), acquirer.id, undo, undo.To, network.now)
	if err != nil {
		t.Fatal(err)
	}
	return preview, outcomes
}

// The next command removes an expired version, and it may be an earlier command of the same undo.
func TestUndoPreviewDoesNotPromiseAnExpiredVersion(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	id := network.reportMany(acquirer, 0, 1)[0]
	from := len(network.log)
	network.lift(acquirer, id, LiftWithdrawn)
	network.now += EarlierVersionMillis + minute
	if _, outcomes := network.previewUndo(t, from); outcomes[0].Refusal != TooOld {
		t.Errorf("got %s %s, want the refusal %s", outcomes[0].Status, outcomes[0].Refusal, TooOld)
	}
}

// A lapsed complaint is charged by the next command, which may be the undo.
func TestUndoPreviewIncludesALapsedComplaint(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	network.fileComplaint(hub, network.reportMany(acquirer, 0, 1)[0], "unanswered", WrongFacts)
	from := len(network.log)
	network.reportMany(acquirer, 1, 2)
	network.now += (AnswerDays + LateDays + 1) * day
	preview, _ := network.previewUndo(t, from)
	network.sendUndo(network.undoCommand(from))
	if _, after := preview.Reputations(); after.Errors != network.errorsNow(acquirer) {
		t.Errorf("got %d errors, but the preview had %d", network.errorsNow(acquirer), after.Errors)
	}
}

func TestUndoDoesNotClaimToReinstateAnExpiredListing(t *testing.T) {
	network := newNetworkAtNewestProtocol(t)
	id := network.reportMany(acquirer, 0, 1)[0]
	network.now = network.listing(id).Item.Expiry - day
	from := len(network.log)
	network.lift(acquirer, id, LiftWithdrawn)
	network.now += 2 * day
	if got := network.mustAccept(network.undoCommand(from), nil).Outcomes[0]; got.Refusal != TooOld {
		t.Errorf("got %s %s, want the refusal %s", got.Status, got.Refusal, TooOld)
	}
}
