package admin

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// A restore from a backup has lost commands 20 and 21. Command 20 contains three reports, the first
// with two identifiers. Command 21 lifts (ends) three listings: the first report, by its second
// identifier; a listing that was not lost; and a lost listing of another institution.
func TestRepublishOmitsLiftedListings(t *testing.T) {
	reports := &risk.Command{Params: &risk.Listings{}, Items: []risk.Item{{Op: risk.ItemPublish}, {Op: risk.ItemAddIdentifier}, {Op: risk.ItemPublish}, {Op: risk.ItemPublish}}}
	lifts := &risk.Command{Params: &risk.Listings{}, Items: []risk.Item{
		{Op: risk.ItemLift, Target: risk.ListingID{Leaf: 20, Item: 1}},
		{Op: risk.ItemLift, Target: risk.ListingID{Leaf: 4}},
		{Op: risk.ItemLift, Target: risk.ListingID{Leaf: 22}}}}
	newSigned := func(n int) *risk.Signed {
		s := &risk.Signed{}
		for range n {
			s.Bodies = append(s.Bodies, risk.NewBody([]byte("body")))
		}
		return s
	}
	r := republishRun{commands: map[uint64]*risk.Command{}, lifted: map[risk.ListingID]bool{}}
	r.recordCommand(20, reports)
	r.recordCommand(21, lifts)
	lostReports, lostLifts := LostCommand{20, newSigned(4)}, LostCommand{21, newSigned(3)}
	lostReports.Signed.Bodies[3].Data = nil // the body was erased

	var result RepublishResult
	items, bodies := r.itemsToSend(lostReports, &result)
	if len(items) != 1 || len(bodies) != 1 || items[0].Op != risk.ItemPublish || bodies[0].Salt != lostReports.Signed.Bodies[2].Salt {
		t.Errorf("reports: sent items %v, want one", items)
	}
	items, _ = r.itemsToSend(lostLifts, &result)
	if len(items) != 1 || items[0].Target.Leaf != 4 {
		t.Errorf("lifts: sent items %v, want one", items)
	}
	if want := (RepublishResult{Ended: 2, NotSendable: 2}); result != want {
		t.Errorf("got result %+v, want %+v", result, want)
	}
}
