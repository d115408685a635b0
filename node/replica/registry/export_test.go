package registry

import (
	"context"
	"slices"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// exportStream is a server stream that records the IDs of the listings sent on it.
type exportStream struct {
	grpc.ServerStream
	ctx context.Context
	ids []string
}

func (e *exportStream) Context() context.Context { return e.ctx }
func (e *exportStream) Send(l *apiv1.Listing) error {
	e.ids = append(e.ids, l.Id)
	return nil
}

func TestExportAppliesFilter(t *testing.T) {
	service := newTestService(t)
	firstMemberIDs := service.reportListings(service.Members[0], listingSpec{subject: 1}, listingSpec{subject: 2}, listingSpec{subject: 3})
	secondMemberIDs := service.reportListings(service.Members[1], listingSpec{subject: 1}, listingSpec{subject: 4, effectiveInDays: 2})
	service.changeListing(service.Members[0], risk.ItemLift, risk.LiftWithdrawn, firstMemberIDs[1])
	for name, c := range map[string]struct {
		req  *apiv1.ExportListingsRequest
		want []string
	}{
		"listings in force":                     {&apiv1.ExportListingsRequest{}, []string{firstMemberIDs[0], firstMemberIDs[2], secondMemberIDs[0]}},
		"all listings, in the order of reports": {&apiv1.ExportListingsRequest{Ended: true}, slices.Concat(firstMemberIDs, secondMemberIDs)},
		"listings in force of one reporter":     {&apiv1.ExportListingsRequest{Reporter: service.Members[0].ID.String()}, []string{firstMemberIDs[0], firstMemberIDs[2]}},
		"all listings of one reporter":          {&apiv1.ExportListingsRequest{Reporter: service.Members[0].ID.String(), Ended: true}, firstMemberIDs},
		"a reporter without listings":           {&apiv1.ExportListingsRequest{Reporter: service.Hub.ID.String(), Ended: true}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got := &exportStream{ctx: t.Context()}
			err := service.ExportListings(c.req, got)
			if err != nil || !slices.Equal(got.ids, c.want) {
				t.Errorf("exported %v, %v; want %v", got.ids, err, c.want)
			}
		})
	}
	err := service.ExportListings(&apiv1.ExportListingsRequest{Reporter: "member-1"}, &exportStream{ctx: t.Context()})
	if status.Code(err) != codes.InvalidArgument {
		t.Errorf("name instead of reporter id: got %v, want InvalidArgument", err)
	}
}
