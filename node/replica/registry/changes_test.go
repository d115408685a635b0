package registry

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// changeStream is a server stream that records the changes sent on it.
type changeStream struct {
	grpc.ServerStream
	ctx     context.Context
	lines   []string // each is "LISTING CHANGE CODE STATE ENDED-BY"
	skipped uint64
}

func (c *changeStream) Context() context.Context { return c.ctx }
func (c *changeStream) Send(msg *apiv1.ListChangesResponse) error {
	for _, change := range msg.Changes {
		c.lines = append(c.lines, strings.TrimSpace(fmt.Sprintf("%s %s %d %s %s", change.Listing, change.Change, change.Code, change.State, change.EndedBy)))
	}
	c.skipped = msg.LeftOut
	return nil
}

func (service *testService) listChanges(req *apiv1.ListChangesRequest) (*changeStream, error) {
	got := &changeStream{ctx: service.t.Context()}
	return got, service.ListChanges(req, got)
}

func TestListChangesOfRange(t *testing.T) {
	service := newTestService(t)
	member, otherMember := service.Members[0], service.Members[1]
	oldIDs := service.reportListings(member, listingSpec{subject: 1}, listingSpec{subject: 2}, listingSpec{subject: 3})
	from := service.Store.Head().Size
	service.At = service.At.Add(1000)
	importedIDs := service.reportListings(member, listingSpec{subject: 1, level: 1}, listingSpec{subject: 4, code: 3}, listingSpec{subject: 5}, listingSpec{subject: 6})
	service.reportListings(otherMember, listingSpec{subject: 7})
	service.changeListing(member, risk.ItemLift, risk.LiftWithdrawn, oldIDs[1])
	to := service.Store.Head().Size
	service.changeListing(service.Hub, risk.ItemLift, risk.LiftWithdrawn, importedIDs[2])
	service.changeListing(service.Hub, risk.ItemSuspend, 0, importedIDs[3])
	got, err := service.listChanges(&apiv1.ListChangesRequest{Reporter: member.ID.String(), From: from, To: to})
	want := []string{
		oldIDs[0] + " revised 12 active", importedIDs[1] + " created 3 active", importedIDs[2] + " created 12 withdrawn hub", importedIDs[3] + " created 12 suspended",
		oldIDs[1] + " lifted 12 withdrawn reporter"}
	if err != nil || !slices.Equal(got.lines, want) {
		t.Errorf("got changes %q, %v; want %q", got.lines, err, want)
	}
	if got, err := service.listChanges(&apiv1.ListChangesRequest{Reporter: service.Hub.ID.String()}); err != nil || len(got.lines) != 0 {
		t.Errorf("changes of the hub: got %q, %v; want none", got.lines, err)
	}
}

// A listing's source is the list from which it was imported. With OneSource, only the sources of
// the first command in the range are included.
func TestListChangesOfOneSource(t *testing.T) {
	service := newTestService(t)
	member := service.Members[0]
	from := service.Store.Head().Size
	service.source = risk.Origin{Kind: risk.OriginOwn, Ref: risk.ID{1}}
	importedIDs := service.reportListings(member, listingSpec{subject: 1})
	service.source = risk.Origin{}
	singleIDs := service.reportListings(member, listingSpec{subject: 2})
	for _, c := range []struct {
		oneSource bool
		want      []string
		skipped   uint64
	}{
		{true, []string{importedIDs[0] + " created 12 active"}, 1},
		{false, []string{importedIDs[0] + " created 12 active", singleIDs[0] + " created 12 active"}, 0},
	} {
		got, err := service.listChanges(&apiv1.ListChangesRequest{Reporter: member.ID.String(), From: from, OneSource: c.oneSource})
		if err != nil || !slices.Equal(got.lines, c.want) || got.skipped != c.skipped {
			t.Errorf("OneSource %v: got %q, %d skipped, %v; want %q, %d", c.oneSource, got.lines, got.skipped, err, c.want, c.skipped)
		}
	}
}

func TestListChangesSinceTime(t *testing.T) {
	service := newTestService(t)
	member := service.Members[0]
	service.reportListings(member, listingSpec{subject: 1})
	service.At = service.At.Add(3_600_000_000_000)
	since := service.At.UnixMilli()
	ids := service.reportListings(member, listingSpec{subject: 2})
	for sinceMs, want := range map[int64][]string{since: {ids[0] + " created 12 active"}, since + 1: nil} {
		got, err := service.listChanges(&apiv1.ListChangesRequest{Reporter: member.ID.String(), SinceMs: sinceMs})
		if err != nil || !slices.Equal(got.lines, want) {
			t.Errorf("since %d: got %q, %v; want %q", sinceMs, got.lines, err, want)
		}
	}
}

func TestInvalidListChangesRequestIsRefused(t *testing.T) {
	service := newTestService(t)
	service.Config.Limits.SizeWait = 1 // a nanosecond
	unknownFieldReq := &apiv1.ListChangesRequest{Reporter: service.Hub.ID.String()}
	unknownFieldReq.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	for name, c := range map[string]struct {
		req  *apiv1.ListChangesRequest
		want codes.Code
	}{
		"a field of a newer version":      {unknownFieldReq, codes.InvalidArgument},
		"a name instead of a reporter id": {&apiv1.ListChangesRequest{Reporter: "member-1"}, codes.InvalidArgument},
		"a range beyond the ledger":       {&apiv1.ListChangesRequest{Reporter: service.Hub.ID.String(), From: 900, To: 950}, codes.OutOfRange},
	} {
		if _, err := service.listChanges(c.req); status.Code(err) != c.want {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}
