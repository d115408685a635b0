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
	service.reportListings(member, newListing{subject: 1})
	service.source = risk.Origin{Kind: risk.OriginCopy, Ref: risk.ID{1}}
	service.reportListings(member, newListing{subject: 2}, newListing{subject: 1}) // the second is beside the own case
	before := service.Store.Head()
	leaf := before.Size - 1
	listings, err := service.Store.ListingRecords([]risk.ListingID{{Leaf: leaf}, {Leaf: leaf, Item: 1}})
	if err != nil {
		t.Fatal(err)
	}
	c := &risk.Comparison{Reporter: member.ID, Items: []risk.Item{listings[0].Item, listings[1].Item}}
	if c.Bodies, err = service.Store.Bodies(leaf); err != nil {
		t.Fatal(err)
	}
	c.Items[0].Level = 1
	c.Items[1].Expiry, c.Items[1].SourceDate = c.Items[1].Expiry+1, 1
	got, err := service.CompareReports(t.Context(), &apiv1.CompareReportsRequest{Comparison: c.Encode()})
	if err != nil || got.Size != before.Size || got.TimeMs != service.At.UnixMilli() || len(got.Matches) != 1 || service.Store.Head() != before {
		t.Fatalf("%v, %v; want one match at size %d", got, err, before.Size)
	}
	if m := got.Matches[0]; m.Index != 1 || m.Leaf != leaf || m.Item != 1 || !m.Extends {
		t.Errorf("the match is %v; want the second report, which extends listing %d.1", m, leaf)
	}
	if _, err := service.CompareReports(t.Context(), &apiv1.CompareReportsRequest{Comparison: c.Encode()[:40]}); status.Code(err) != codes.InvalidArgument {
		t.Errorf("a comparison that is cut short: %v", err)
	}
}
