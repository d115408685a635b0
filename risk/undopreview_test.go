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
			got := network.mustAccept(network.command(acquirer, 1, undoOf(id)), nil).Outcomes[0]
			if got.Refusal == Ended && predicted[i].Refusal == TooOld { // see refineEnded
				continue
			}
			if got.Status != predicted[i].Status || got.Refusal != predicted[i].Refusal {
				rt.Fatalf("listing %s: got %s %s, but the preview had %s %s", id, got.Status, got.Refusal, predicted[i].Status, predicted[i].Refusal)
			}
		}
		if _, after := preview.Reputations(); len(ids) > 0 && after.Errors != network.errorsNow(acquirer) {
			rt.Fatalf("got %d errors, but the preview had %d", network.errorsNow(acquirer), after.Errors)
		}
	})
}
