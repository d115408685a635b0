package importrun

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestAddRecognisesTheCommandsOfAnImport(t *testing.T) {
	oldListing, importedListing := risk.ListingID{Leaf: 3}, risk.ListingID{Leaf: 20}
	for name, c := range map[string]struct {
		next Reports
		want bool
	}{
		"the next part of the list":              {Reports{At: 2_000, ReportedListings: []risk.ListingID{importedListing}}, true},
		"another import after a pause":           {Reports{At: 2_001, ReportedListings: []risk.ListingID{importedListing}}, false},
		"lifting listings dropped from the list": {Reports{At: 60_000, liftedListings: []risk.ListingID{oldListing}}, true},
		"older listings are lifted much later":   {Reports{At: 60_001, liftedListings: []risk.ListingID{oldListing}}, false},
		"manually lifting an imported listing":   {Reports{At: 1, liftedListings: []risk.ListingID{oldListing, importedListing}}, false},
		"manually lifting a mistake":             {Reports{At: 1, liftedListings: []risk.ListingID{oldListing}, hasLiftedError: true}, false},
		"a command that changes no listing":      {Reports{At: 1}, false},
	} {
		run := NewRun(20, &Reports{ReportedListings: []risk.ListingID{importedListing}})
		if got := run.Add(22, &c.next); got != c.want || got && (run.To != 23 || run.End != c.next.At) || !got && run.To != 21 {
			t.Errorf("%s: got Add = %t, To = %d, End = %d", name, got, run.To, run.End)
		}
	}
}

func TestReportsOfACommand(t *testing.T) {
	author, target := risk.ID{7}, risk.ListingID{Leaf: 3}
	command := &risk.Command{Author: author, Params: &risk.Listings{}, Items: []risk.Item{
		{Op: risk.ItemPublish}, {Op: risk.ItemPublish}, {Op: risk.ItemPublish}, {Op: risk.ItemPublish}, {Op: risk.ItemLift, Reason: risk.LiftError}}}
	leaf := &risk.Leaf{At: 5, Outcomes: []risk.Outcome{{Status: risk.Created}, {Status: risk.Revised, Target: target}, {Status: risk.WasRenewed, Target: target}, {Status: risk.Extended, Target: target}, {Status: risk.Lifted, Target: target}}}
	r := ReportsOf(9, leaf, command)
	if r.Author != author || r.At != 5 || len(r.ReportedListings) != 3 || r.ReportedListings[0] != (risk.ListingID{Leaf: 9}) || r.ReportedListings[1] != target || r.ReportedListings[2] != target || len(r.liftedListings) != 1 || !r.hasLiftedError {
		t.Errorf("got %+v", r)
	}
	leaf.Refusal = risk.NotPermitted
	if r := ReportsOf(9, leaf, command); len(r.ReportedListings)+len(r.liftedListings) != 0 {
		t.Errorf("refused command: got %+v, want no listings", r)
	}
}
