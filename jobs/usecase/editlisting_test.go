package usecase_test

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet"
)

func dayAfter(days int) string { return time.Now().AddDate(0, 0, days).Format(time.DateOnly) }

// upload is an attended import of merchants with the columns expires, level and note.
func upload(count int, cells string) usecase.Import {
	table := "merchant,expires,level,note\n"
	for i := range count {
		table += fmt.Sprintf("0102/E%d,%s\n", i, cells)
	}
	input := usecase.Input{Name: "edits.csv", ModTime: time.Now(), Options: client.RowOptions{Guess: true}}
	input.Open = func() (io.Reader, error) { return strings.NewReader(table), nil }
	return usecase.Import{Input: input, Template: client.NewReport(risk.KindMerchant, time.Now()), IsAttended: true}
}

func (n *network) apply(c *client.Client, request usecase.Import) usecase.ImportResult {
	n.t.Helper()
	plan, err := request.Plan(n.t.Context(), c)
	must(n.t, err)
	result, err := plan.Apply(n.t.Context(), n.author(c), usecase.ImportWatcher{})
	must(n.t, err)
	return result
}

func (n *network) undoRange(c *client.Client, from, to uint64) *usecase.UndoPlan {
	n.t.Helper()
	plan, err := usecase.Undo{From: from, To: to}.Plan(n.t.Context(), c, nil)
	must(n.t, err)
	_, err = plan.Apply(n.t.Context(), n.author(c), nil)
	must(n.t, err)
	return plan
}

func TestPreviewsEditsAndUndosOfListings(t *testing.T) {
	for _, protocol := range []uint32{12, 13} {
		t.Run(fmt.Sprint(protocol), func(t *testing.T) {
			n := startNetwork(t, 1, func(o *testnet.Options) { o.Protocol = protocol })
			hub := n.connect("hub")
			n.apply(hub, upload(120, dayAfter(60)+",1,ring"))
			testFieldPreviews(t, hub)
			testShortening(t, n, hub)

			extended := n.apply(hub, upload(120, dayAfter(90)+",1,ring"))
			plan := n.undoRange(hub, extended.From, extended.Size)
			wantDay, wantLeft := dayAfter(60), 0
			if protocol == 12 {
				wantDay, wantLeft = dayAfter(90), 120
			}
			day := client.ListingFields(n.listingOfMerchant(hub, "0102/E7"))["expires"]
			if left := plan.UnchangedByReason["extended"]; day != wantDay || left != wantLeft || plan.Count != 120-left {
				t.Errorf("after the undo of %d, the last day is %s, and %d are left", plan.Count, day, left)
			}
			if extended.CanUndo != (protocol == 13) || extended.Warnings.Has(usecase.WarnLastingExtension) == extended.CanUndo {
				t.Errorf("got CanUndo %t with %v", extended.CanUndo, extended.Warnings)
			}
		})
	}
}

func testFieldPreviews(t *testing.T, c *client.Client) {
	type changes = []client.FieldChange
	for _, step := range []struct {
		count int
		cells string
		want  changes
	}{
		{120, dayAfter(60) + ",1,ring", nil},
		{120, dayAfter(90) + ",1,ring", changes{{Field: "expires", Listings: 120}}},
		{120, dayAfter(30) + ",1,", changes{{Field: "expires", Listings: 120}, {Field: "note", Listings: 120}}},
		{2, dayAfter(60) + ",1,other", changes{{Field: "note", Listings: 2}}},
		{1, dayAfter(30) + ",1,", changes{
			{Field: "expires", Listings: 1, Before: dayAfter(60), After: dayAfter(30)}, {Field: "note", Listings: 1, Before: "ring"},
		}},
	} {
		got, err := upload(step.count, step.cells).Recount(t.Context(), c)
		if err != nil || !slices.Equal(got.Fields, step.want) {
			t.Errorf("%d times %s: got %v and %v, want %v", step.count, step.cells, got.Fields, err, step.want)
		}
	}
}

func testShortening(t *testing.T, n *network, c *client.Client) {
	listing := n.listingOfMerchant(c, "0102/E7")
	original := client.ListingFields(listing)
	plan, err := usecase.EditListing{Listing: listing, Values: map[string]string{"expires": dayAfter(5)}}.Plan(t.Context(), c)
	must(t, err)
	leaves, err := plan.Apply(t.Context(), n.author(c))
	must(t, err)
	want := maps.Clone(original)
	want["expires"] = dayAfter(5)
	if got := client.ListingFields(n.listingOfMerchant(c, "0102/E7")); !maps.Equal(got, want) || !plan.NeedsSecondPerson {
		t.Errorf("shortened: got %v, want %v", got, want)
	}
	n.undoRange(c, leaves.From, leaves.To)
	if got := client.ListingFields(n.listingOfMerchant(c, "0102/E7")); !maps.Equal(got, original) {
		t.Errorf("undone: got %v, want %v", got, original)
	}
}
