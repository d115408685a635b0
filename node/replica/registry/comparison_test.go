package registry

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

func TestCompareReportsFindsTheListingOfTheSameSource(t *testing.T) {
	service := newTestService(t)
	member := service.Members[0]
	service.reportListings(member, listingSpec{subject: 1})
	service.source = risk.Origin{Kind: risk.OriginCopy, Ref: risk.ID{1}}
	service.reportListings(member, listingSpec{subject: 2}, listingSpec{subject: 1}) // subject 1 is now listed from two sources
	head := service.Store.Head()
	leaf := head.Size - 1
	listings, err := service.Store.ListingRecords([]risk.ListingID{{Leaf: leaf}, {Leaf: leaf, Item: 1}})
	if err != nil {
		t.Fatal(err)
	}
	comparison := &risk.Comparison{Reporter: member.ID, Items: []risk.Item{listings[0].Item, listings[1].Item}}
	if comparison.Bodies, err = service.Store.Bodies(leaf); err != nil {
		t.Fatal(err)
	}
	comparison.Items[0].Level = 1
	comparison.Items[1].Expiry, comparison.Items[1].SourceDate = comparison.Items[1].Expiry+1, 1
	got, err := service.CompareReports(t.Context(), &apiv1.CompareReportsRequest{Comparison: comparison.Encode()})
	if err != nil || got.Size != head.Size || got.TimeMs != service.At.UnixMilli() || len(got.Matches) != 1 || service.Store.Head() != head {
		t.Fatalf("got %v, %v; want one match at size %d", got, err, head.Size)
	}
	if match := got.Matches[0]; match.Index != 1 || match.Leaf != leaf || match.Item != 1 || !match.Extends {
		t.Errorf("got match %v; want the second report, which extends listing %d.1", match, leaf)
	}
	if _, err := service.CompareReports(t.Context(), &apiv1.CompareReportsRequest{Comparison: comparison.Encode()[:40]}); status.Code(err) != codes.InvalidArgument {
		t.Errorf("truncated comparison: got %v, want InvalidArgument", err)
	}
}
