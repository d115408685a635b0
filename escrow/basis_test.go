package escrow

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

const testNow = 1_800_000_000_000

func report(reporter byte, code uint16, changes ...func(*risk.ListingDetail)) *risk.ListingDetail {
	s := &risk.ListingDetail{Listing: risk.Listing{Reporter: risk.ID{reporter}, State: risk.Active, ReportedAt: testNow - 1000, ChangedAt: testNow - 1000,
		Item: risk.Item{Kind: risk.KindMerchant, Code: code, Level: 2, Expiry: testNow + 1000, Origin: risk.Origin{Kind: risk.OriginOwn}}}, Body: risk.ListingBody{Tier: 2, Action: risk.Deny, Purposes: risk.AllPurposes}}
	for _, change := range changes {
		change(s)
	}
	return s
}

func listingsOf(all ...*risk.ListingDetail) *Listings {

	return &Listings{All: all, Policy: risk.DefaultPolicy(), Now: testNow}
}

func inState(state risk.ListingState) func(*risk.ListingDetail) {
	return func(s *risk.ListingDetail) { s.Listing.State, s.Listing.EndedAt = state, testNow-1 }
}

func TestEscrowNeedsTwoOriginsOrAnAuthority(t *testing.T) {
	authority := func(s *risk.ListingDetail) { s.Listing.Item.Origin.Kind = risk.OriginAuthority }
	byHub := func(s *risk.ListingDetail) { s.ByHub = true }
	protected := func(l *Listings) *Listings { l.IsProtected = true; return l }
	for name, c := range map[string]struct {
		listings *Listings
		missing  string
	}{
		"two origins":               {listingsOf(report(1, 9), report(2, 14)), ""},
		"an authority":              {protected(listingsOf(report(1, 13, authority, byHub))), ""},
		"a member's authority":      {listingsOf(report(1, 13, authority)), "only one origin"},
		"one reporter twice":        {listingsOf(report(1, 9), report(1, 14)), "only one origin"},
		"a second of another type":  {listingsOf(report(1, 9), report(2, 12)), "only one origin"},
		"a second for onboarding":   {listingsOf(report(1, 9), report(2, 9, func(s *risk.ListingDetail) { s.Body.Purposes = risk.PurposeOnboarding })), "only one origin"},
		"a second that observes":    {listingsOf(report(1, 9), report(2, 9, func(s *risk.ListingDetail) { s.Body.Action = risk.Observe })), "only one origin"},
		"other types":               {listingsOf(report(1, 12), report(2, 12)), "no report in force"},
		"a suspended second origin": {listingsOf(report(1, 9), report(2, 9, inState(risk.Suspended))), "has suspended"},
		"a protected merchant":      {protected(listingsOf(report(1, 9), report(2, 9))), "the hub protects it"},
	} {
		if err := c.listings.ValidateForEscrow(); (err == nil) != (c.missing == "") || c.listings.PermitEscrow() != (err == nil) || err != nil && !strings.Contains(err.Error(), c.missing) {
			t.Errorf("%s: %v; want %q", name, err, c.missing)
		}
	}
}

func TestEachEndOfAListingEndsTheEscrow(t *testing.T) {
	for want, changes := range map[string][]func(*risk.ListingDetail){
		ListingWithdrawn: {inState(risk.Withdrawn)},
		ListingUndone:    {inState(risk.Undone)},
		ListingLifted:    {inState(risk.LiftedError)},
		ListingExpired:   {func(s *risk.ListingDetail) { s.Listing.Item.Expiry = testNow }},
		TooFewOrigins:    {func(s *risk.ListingDetail) { s.Reputation.Errors = 1000 }},
		Complaint: {
			func(s *risk.ListingDetail) { inState(risk.LiftedError)(s); s.Listing.Dispute.Freed = true },
			func(s *risk.ListingDetail) { s.Listing.Dispute = risk.Dispute{Late: testNow, Ends: testNow + 1000} },
			func(s *risk.ListingDetail) { // the hub's decision is overdue
				s.Listing.Dispute = risk.Dispute{Complaint: risk.ID{1}, Late: testNow}
			},
			func(s *risk.ListingDetail) {
				s.Listing.Dispute = risk.Dispute{Complaint: risk.ID{1}, AtMost: risk.StepUp}
			},
		},
	} {
		for _, change := range changes {
			l := listingsOf(report(1, 9), report(2, 9, change))
			if got := l.EndReason(testNow - 2000); l.PermitEscrow() || l.AreSuspended() || got != want {
				t.Errorf("%s: permitted %t, reason %s", want, l.PermitEscrow(), got)
			}
			if !listingsOf(report(1, 9), report(2, 9, change), report(3, 9)).PermitEscrow() {
				t.Errorf("%s: two other origins do not keep the escrow", want)
			}
		}
	}
}

func TestNoticeHasReasonDateAndWayOut(t *testing.T) {
	v := &apiv1.Escrow{State: Running, Code: 9, Clause: "section 9.2", Words: "wallet-x has called", StartedAtMs: testNow, DecideByMs: testNow + DecideAfter.Milliseconds(),
		Sums: []*apiv1.EscrowSum{{Currency: "CNY", TakenIn: 125000, Open: 125000}}}
	for chinese, parts := range map[bool][]string{false: {"14 February 2027, 08:00 UTC", "file a complaint with bank"}, true: {"2027年2月14日 16:00（北京时间）", "恶意倒闭", "向 bank 提出申诉"}} {
		text := Notice(v, "bank", "95516", time.UnixMilli(testNow).UTC(), chinese)
		for _, part := range append(parts, "section 9.2", "1,250.00 CNY", "95516") {
			if !strings.Contains(text, part) || strings.Contains(text, "wallet-x") || strings.Contains(text, "%!") {
				t.Errorf("want %q, and no reporter, in:\n%s", part, text)
			}
		}
	}
}
