package registry

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledgertest"
)

// listingSpec describes a blacklist entry (listing) to create. The defaults are a phone, code 12,
// level 2 and 30 days.
type listingSpec struct {
	subject         int
	kind            risk.Kind
	code            uint16
	list            risk.List
	level           risk.Level
	days            int
	effectiveInDays int
}

// reportListings creates listings with one command and returns their IDs.
func (service *testService) reportListings(reporter ledgertest.Author, listings ...listingSpec) (ids []string) {
	service.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, spec := range listings {
		content := risk.ListingBody{Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		binary.BigEndian.PutUint32(content.Token[:], uint32(spec.subject)*2654435761) // spread out like real hashes
		if spec.effectiveInDays != 0 {
			content.Effective = service.At.AddDate(0, 0, spec.effectiveInDays).UnixMilli()
		}
		data, err := content.Encode()
		if err != nil {
			service.t.Fatal(err)
		}
		body := risk.NewBody(data)
		items = append(items, risk.Item{Op: risk.ItemPublish, Kind: cmp.Or(spec.kind, risk.KindPhone), Code: cmp.Or(spec.code, 12),
			Level: cmp.Or(spec.level, 2), List: cmp.Or(spec.list, risk.ListBlack), Expiry: service.At.AddDate(0, 0, cmp.Or(spec.days, 30)).UnixMilli(),
			Origin: cmp.Or(service.source, risk.Origin{Kind: risk.OriginOwn}), Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	service.Apply(reporter, &risk.Listings{}, items, bodies)
	for i := range listings {
		ids = append(ids, risk.ItemID{Leaf: service.Store.Head().Size - 1, Item: uint16(i)}.String())
	}
	return ids
}

func (service *testService) changeListing(reporter ledgertest.Author, op risk.ItemOp, reason risk.LiftReason, id string) {
	service.t.Helper()
	target, err := risk.ParseItemID(id)
	if err != nil {
		service.t.Fatal(err)
	}
	service.Change(reporter, op, reason, target)
}

// findAll reads all pages and calls afterPage between them. It fails the test if a page reads
// significantly more than maxReads records.
func (service *testService) findAll(req *apiv1.FindListingsRequest, maxReads int, afterPage func()) (ids []string) {
	service.t.Helper()
	req = proto.Clone(req).(*apiv1.FindListingsRequest)
	for pages := 0; ; pages++ {
		page, err := service.findPage(service.t.Context(), req, maxReads)
		if err != nil {
			service.t.Fatal(err)
		}
		if int(page.Read) > maxReads+4 || pages > 10_000 {
			service.t.Fatalf("page %d: got %d records read, want at most about %d", pages, page.Read, maxReads)
		}
		for _, l := range page.Listings {
			ids = append(ids, l.Id)
		}
		if page.Next == "" {
			return ids
		}
		if req.After = page.Next; afterPage != nil {
			afterPage()
		}
	}
}

// A listing in the state "pending_second" waits for a second report about its subject.
func TestFindListingsAppliesFilter(t *testing.T) {
	service := newTestService(t)
	firstReportAt := service.At.UnixMilli()
	ids := service.reportListings(service.Members[0], listingSpec{subject: 1}, listingSpec{subject: 2, code: 7}, listingSpec{subject: 3, kind: risk.KindWallet},
		listingSpec{subject: 4, list: risk.ListWatch}, listingSpec{subject: 5, days: 3}, listingSpec{subject: 6, level: 1},
		listingSpec{subject: 7, effectiveInDays: 2}, listingSpec{subject: 8}, listingSpec{subject: 9})
	service.At = service.At.Add(time.Hour)
	secondReportAt := service.At.UnixMilli()
	otherIDs := service.reportListings(service.Members[1], listingSpec{subject: 1}, listingSpec{subject: 2})
	service.changeListing(service.Hub, risk.ItemSuspend, 0, ids[7])
	service.changeListing(service.Members[0], risk.ItemLift, risk.LiftWithdrawn, ids[8])
	code, zero := uint32(7), uint32(0)
	inForce := append(slices.Clone(ids[:6]), otherIDs...)
	allIDs := append(slices.Clone(ids), otherIDs...)

	for name, c := range map[string]struct {
		req  *apiv1.FindListingsRequest
		want []string
	}{
		"no filter":                      {&apiv1.FindListingsRequest{}, inForce},
		"ended listings too":             {&apiv1.FindListingsRequest{Ended: true}, allIDs},
		"reporter":                       {&apiv1.FindListingsRequest{Reporter: service.Members[1].ID.String()}, otherIDs},
		"kind":                           {&apiv1.FindListingsRequest{Kind: "wallet"}, ids[2:3]},
		"code":                           {&apiv1.FindListingsRequest{Code: &code}, ids[1:2]},
		"code 0":                         {&apiv1.FindListingsRequest{Code: &zero}, nil},
		"list":                           {&apiv1.FindListingsRequest{List: "watch"}, ids[3:4]},
		"ends before":                    {&apiv1.FindListingsRequest{EndsBeforeMs: service.At.AddDate(0, 0, 4).UnixMilli()}, ids[4:5]},
		"ended before":                   {&apiv1.FindListingsRequest{EndsBeforeMs: secondReportAt + 1, Ended: true}, ids[8:]},
		"changed since":                  {&apiv1.FindListingsRequest{ChangedSinceMs: secondReportAt, Ended: true}, append(slices.Clone(ids[7:]), otherIDs...)},
		"changed since the first report": {&apiv1.FindListingsRequest{ChangedSinceMs: firstReportAt, Ended: true}, allIDs},
		"suspended":                      {&apiv1.FindListingsRequest{States: []string{"suspended"}}, ids[7:8]},
		"pending_second":                 {&apiv1.FindListingsRequest{States: []string{"pending_second"}}, ids[5:6]},
		"two states":                     {&apiv1.FindListingsRequest{States: []string{"suspended", "withdrawn"}}, ids[7:]},
		"active":                         {&apiv1.FindListingsRequest{States: []string{"active"}}, append(slices.Clone(ids[:5]), ids[6], otherIDs[0], otherIDs[1])},
		"token key":                      {&apiv1.FindListingsRequest{Epoch: 1}, inForce},
		"another token key":              {&apiv1.FindListingsRequest{Epoch: 2}, nil},
		"reporter and code":              {&apiv1.FindListingsRequest{Reporter: service.Members[1].ID.String(), Code: &code}, nil},
	} {
		want := slices.Sorted(slices.Values(c.want))
		for _, limit := range []uint32{0, 1} {
			c.req.Limit = limit
			if got := slices.Sorted(slices.Values(service.findAll(c.req, maxPageReads, nil))); !slices.Equal(got, want) {
				t.Errorf("%s, limit %d: got %v, want %v", name, limit, got, want)
			}
		}
	}
}

// FindListings and Listings must report the same state for a listing.
func TestPageHasSameStatesAsListings(t *testing.T) {
	service := newTestService(t)
	service.reportListings(service.Members[0], listingSpec{subject: 1, level: 1}, listingSpec{subject: 2, level: 1}, listingSpec{subject: 3})
	service.reportListings(service.Members[1], listingSpec{subject: 2})
	for _, days := range []int{0, 20, 20} {
		service.At = service.At.AddDate(0, 0, days)
		page, err := service.findPage(t.Context(), &apiv1.FindListingsRequest{Ended: true}, maxPageReads)
		if err != nil || len(page.Listings) != 4 || page.Next != "" {
			t.Fatalf("got unexpected page %v, %v", page, err)
		}
		for _, l := range page.Listings {
			resp, err := service.Listings(t.Context(), &apiv1.ListingsRequest{Kind: l.Kind, Tokens: []*apiv1.AskedListing{{Token: l.Token}}})
			if err != nil || !slices.ContainsFunc(resp.Listings, func(candidate *apiv1.Listing) bool { return proto.Equal(candidate, l) }) {
				t.Errorf("after %d days listing %s is %s, and Listings returns %v (%v)", days, l.Id, l.State, resp.GetListings(), err)
			}
		}
	}
}

// Listings are created and removed between pages. A listing that stays in force throughout must be
// returned exactly once.
func TestPagesContainEachActiveListingOnce(t *testing.T) {
	service := newTestService(t)
	var listings []listingSpec
	for n := range 300 {
		listings = append(listings, listingSpec{subject: n})
	}
	ids := service.reportListings(service.Members[0], listings...)
	timesFound := map[string]int{}
	for _, id := range ids[:200] {
		timesFound[id] = 0
	}
	toLift, nextSubject := ids[200:], 1000
	found := service.findAll(&apiv1.FindListingsRequest{Limit: 7}, maxPageReads, func() {
		service.reportListings(service.Members[1], listingSpec{subject: nextSubject}, listingSpec{subject: nextSubject % 300})
		nextSubject++
		if len(toLift) > 0 {
			service.changeListing(service.Members[0], risk.ItemLift, risk.LiftWithdrawn, toLift[0])
			toLift = toLift[1:]
		}
	})
	for _, id := range found {
		if _, isActive := timesFound[id]; isActive {
			timesFound[id]++
		}
	}
	if times := slices.Compact(slices.Sorted(maps.Values(timesFound))); !slices.Equal(times, []int{1}) {
		t.Errorf("got occurrence counts %v, want each active listing once", times)
	}
	if sorted := slices.Sorted(slices.Values(found)); len(slices.Compact(slices.Clone(sorted))) != len(sorted) {
		t.Error("a listing was found twice")
	}
}

// Even if few listings match, a page stops at the read limit and returns a cursor.
func TestPageReadsLimitedNumberOfRecords(t *testing.T) {
	service := newTestService(t)
	var listings []listingSpec
	for n := range 500 {
		listings = append(listings, listingSpec{subject: n, code: uint16(1 + n/499)})
	}
	ids := service.reportListings(service.Members[0], listings...)
	code := uint32(2)
	for name, req := range map[string]*apiv1.FindListingsRequest{
		"filter on key":    {Code: &code},
		"filter on record": {ChangedSinceMs: service.At.AddDate(1, 0, 0).UnixMilli()},
		"filter on state":  {States: []string{"pending_second"}},
		"all":              {},
	} {
		pages := 1
		found := service.findAll(req, 40, func() { pages++ })
		want := map[string][]string{"filter on key": ids[499:], "all": ids}[name]
		if pages < 500/40 || len(found) != len(want) {
			t.Errorf("%s: got %d listings on %d pages, want %d", name, len(found), pages, len(want))
		}
	}
}

func TestInvalidCursorIsRefused(t *testing.T) {
	service := newTestService(t)
	service.Config.Limits.SizeWait = time.Millisecond
	service.reportListings(service.Members[0], listingSpec{subject: 1}, listingSpec{subject: 2}, listingSpec{subject: 3, kind: risk.KindWallet})
	page, err := service.findPage(t.Context(), &apiv1.FindListingsRequest{Limit: 1, Kind: "phone"}, maxPageReads)
	if err != nil || page.Next == "" {
		t.Fatalf("got unexpected page %v, %v", page, err)
	}
	for i := range page.Next {
		damaged := page.Next[:i] + string('A'+(page.Next[i]-'A'+1)%26) + page.Next[i+1:]
		for _, text := range []string{damaged, page.Next[:i] + page.Next[i+1:], page.Next[:max(1, i)]} {
			if _, err := parseCursor(text); err == nil {
				t.Errorf("accepted %q, a corruption of %q", text, page.Next)
			}
		}
	}
	parsed, _ := parseCursor(page.Next)
	laterCursor := cursor{parsed.ledgerSize + 1, parsed.key}.String()
	for _, c := range []struct {
		req  *apiv1.FindListingsRequest
		code codes.Code
		want string
	}{
		{&apiv1.FindListingsRequest{After: "next"}, codes.InvalidArgument, "after: the value is not a complete cursor; copy the whole"},
		{&apiv1.FindListingsRequest{After: page.Next, Kind: "wallet"}, codes.InvalidArgument, "after: this cursor belongs to a search for a kind other than wallet; reuse"},
		{&apiv1.FindListingsRequest{After: laterCursor}, codes.Unavailable, fmt.Sprintf("after: the previous page was read at ledger size %d, but this node is only at size %d; retry", parsed.ledgerSize+1, parsed.ledgerSize)},
		{&apiv1.FindListingsRequest{Reporter: "12"}, codes.InvalidArgument, "reporter: \"12\" is not 32 hex digits; see `risknet institution list`"},
		{&apiv1.FindListingsRequest{Kind: "fax"}, codes.InvalidArgument, `kind: "fax" is not known; use one of`},
		{&apiv1.FindListingsRequest{List: "grey"}, codes.InvalidArgument, `list: "grey" is not known; use one of black`},
		{&apiv1.FindListingsRequest{States: []string{"active", "gone"}}, codes.InvalidArgument, `state: "gone" is not known; use one of`},
	} {
		_, err := service.findPage(t.Context(), c.req, maxPageReads)
		if status.Code(err) != c.code || !strings.HasPrefix(status.Convert(err).Message(), c.want) {
			t.Errorf("%v: got %v, want %q", c.req, err, c.want)
		}
	}
}
