package importrun

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestAddRecognisesTheCommandsOfAnImport(t *testing.T) {
	oldListing, importedListing := risk.ListingID{Leaf: 3}, risk.ListingID{Leaf: 20}
	for name, c := range map[string]struct {
		next CommandSummary
		want bool
	}{
		"the next part of the list":              {CommandSummary{At: 2_000, ReportedListings: []risk.ListingID{importedListing}}, true},
		"another import after a pause":           {CommandSummary{At: 2_001, ReportedListings: []risk.ListingID{importedListing}}, false},
		"lifting listings dropped from the list": {CommandSummary{At: 60_000, liftedListings: []risk.ListingID{oldListing}}, true},
		"older listings are lifted much later":   {CommandSummary{At: 60_001, liftedListings: []risk.ListingID{oldListing}}, false},
		"manually lifting an imported listing":   {CommandSummary{At: 1, liftedListings: []risk.ListingID{oldListing, importedListing}}, false},
		"manually lifting a mistake":             {CommandSummary{At: 1, liftedListings: []risk.ListingID{oldListing}, hasLiftedError: true}, false},
		"a command that changes no listing":      {CommandSummary{At: 1}, false},
	} {
		run := NewImport(20, &CommandSummary{ReportedListings: []risk.ListingID{importedListing}})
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
	r := SummarizeCommand(9, leaf, command)
	if r.Author != author || r.At != 5 || len(r.ReportedListings) != 3 || r.ReportedListings[0] != (risk.ListingID{Leaf: 9}) || r.ReportedListings[1] != target || r.ReportedListings[2] != target || len(r.liftedListings) != 1 || !r.hasLiftedError {
		t.Errorf("got %+v", r)
	}
	leaf.Refusal = risk.NotPermitted
	if r := SummarizeCommand(9, leaf, command); len(r.ReportedListings)+len(r.liftedListings) != 0 {
		t.Errorf("refused command: got %+v, want no listings", r)
	}
}
