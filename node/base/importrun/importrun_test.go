package importrun

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestImportAdd(t *testing.T) {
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
		"manually lifting a mistake":             {CommandSummary{At: 1, liftedListings: []risk.ListingID{oldListing}, citesWrongReport: true}, false},
		"a command that changes no listing":      {CommandSummary{At: 1}, false},
	} {
		run := NewImport(20, &CommandSummary{ReportedListings: []risk.ListingID{importedListing}})
		if got := run.Add(22, &c.next); got != c.want || got && (run.To != 23 || run.End != c.next.At) || !got && run.To != 21 {
			t.Errorf("%s: got Add = %t, To = %d, End = %d", name, got, run.To, run.End)
		}
	}
}

func TestImportIncludesItsMarkedCommandsAndItsEnd(t *testing.T) {
	list, reports := risk.ID{1}, []risk.ListingID{{Leaf: 20}}
	run := NewImport(20, &CommandSummary{ReportedListings: reports, importID: list})
	if run.Add(21, &CommandSummary{importID: risk.ID{2}, endsImport: true}) {
		t.Error("the end of another import was added")
	}
	if !run.Add(22, &CommandSummary{At: 30_000, ReportedListings: reports, importID: list}) ||
		!run.Add(23, &CommandSummary{At: 30_001, importID: list, endsImport: true}) || run.To != 24 {
		t.Errorf("after a slow command and the end: got %+v", run)
	}
	if run.Add(24, &CommandSummary{At: 40_000, ReportedListings: reports, importID: list}) {
		t.Error("the next import of the list was added")
	}
}

func TestSummarizeCommand(t *testing.T) {
	author, target := risk.ID{7}, risk.ListingID{Leaf: 3}
	command := &risk.Command{Author: author, Params: &risk.Listings{}, Items: []risk.Item{
		{Op: risk.ItemPublish}, {Op: risk.ItemPublish}, {Op: risk.ItemPublish}, {Op: risk.ItemPublish}, {Op: risk.ItemLift, Reason: risk.LiftWrongReport}}}
	leaf := &risk.Leaf{At: 5, Outcomes: []risk.Outcome{{Status: risk.Created}, {Status: risk.Revised, Target: target}, {Status: risk.WasRenewed, Target: target}, {Status: risk.Extended, Target: target}, {Status: risk.Lifted, Target: target}}}
	summary := SummarizeCommand(9, leaf, command)
	if summary.Author != author || summary.At != 5 || len(summary.ReportedListings) != 3 || summary.ReportedListings[0] != (risk.ListingID{Leaf: 9}) || summary.ReportedListings[1] != target || summary.ReportedListings[2] != target || len(summary.liftedListings) != 1 || !summary.citesWrongReport {
		t.Errorf("got %+v", summary)
	}
	leaf.Refusal = risk.NotPermitted
	if summary := SummarizeCommand(9, leaf, command); len(summary.ReportedListings)+len(summary.liftedListings) != 0 {
		t.Errorf("refused command: got %+v, want no listings", summary)
	}
}
