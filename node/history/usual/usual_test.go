package usual

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// In these tests, answerPayments(passed, stopped) simulates that many passed and stopped payments.
// answerHours(hours, passed, stopped) does so once an hour.
//
// A hint is a notice that a blacklist import stops unusually many payments. Nodes send hints to the
// hub, which passes them on to the importing institution.

// The acquirer imports a blacklist that stops most of the wallet's payments. The wallet, the
// acquirer and the hub each get one inbox entry, and no message between them reveals payment
// counts.
//
// Expected entries have this format:
//
//	KIND STATE: USUAL-SHARE -> SHARE since TIME, CAUSE TENTHS, IMPORT in [LEDGER RANGE)
//
// Shares of stopped payments are in basis points. "listings 8" means that listings caused eight
// tenths of the stops. The cause "nothing" means that no change in the ledger explains the stops.
func TestImportThatStopsMostPaymentsIsReported(t *testing.T) {
	network, hub, wallet, acquirer := newTestNetwork(t)
	wallet.answerHours(24*7, 993, 7)
	network.exchangeAllHints()
	network.messages = nil
	oldListing := network.importPhones(acquirer, 100)
	network.At = network.At.Add(2 * time.Hour)
	importedAt := network.At.UnixMilli()
	badListing := network.importPhones(acquirer, 300)
	for range 3 {
		wallet.answerPayments(6, 94, risk.Reason{Listing: badListing}, risk.Reason{Listing: badListing}, risk.Reason{Listing: badListing}, risk.Reason{Listing: badListing}, risk.Reason{Listing: oldListing})
		network.At = network.At.Add(10 * time.Second)
	}
	network.exchangeAllHints()
	network.exchangeAllHints()
	wallet.wantEntries("payments_stopped new: 70 -> 9400 since " + network.At.Add(-30*time.Second).UTC().Format("15:04") + ", listings 8, 300 listings of acquirer in [4, 7)")
	hub.wantEntries("listings_doubted new, 300 listings of acquirer in [4, 7)")
	acquirer.wantEntries("listings_doubted new, 300 listings in [4, 7)")
	if !wallet.HasUnusualStops() || hub.HasUnusualStops() || acquirer.HasUnusualStops() {
		t.Error("want HasUnusualStops to be true only for the wallet")
	}
	hint := fmt.Sprintf(`[{"reporter":"acquirer","sinceMs":"%d"}]`, importedAt)
	if want := []string{
		`wallet to hub: {"noticed":` + hint + `,"reporter":"wallet"}`,
		`acquirer to hub: {"reporter":"acquirer"}`,
		`hub to acquirer: {"aboutYou":` + hint + `}`,
		`wallet to hub: {"reporter":"wallet"}`,
	}; !slices.Equal(network.messages, want) {
		t.Errorf("got messages\n\t%s\nwant\n\t%s", strings.Join(network.messages, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// A new node needs only a few earlier payments to detect a bad import.
func TestNewNodeDetectsBadImportWithinSeconds(t *testing.T) {
	network, hub, wallet, acquirer := newTestNetwork(t)
	oldListing := network.importPhones(acquirer, 100)
	network.At = network.At.Add(3 * time.Hour)
	for range 3 {
		wallet.answerPayments(490, 10, risk.Reason{Listing: oldListing})
		network.At = network.At.Add(time.Second)
	}
	since := network.At
	badListing := network.importPhones(acquirer, 300)
	for range 6 {
		wallet.answerPayments(0, 250, risk.Reason{Listing: badListing})
		network.At = network.At.Add(time.Second)
	}
	network.exchangeAllHints()
	wallet.wantEntries("payments_stopped new: 200 -> 10000 since " + since.UTC().Format("15:04") + ", listings 10, 300 listings of acquirer in [4, 7)")
	hub.wantEntries("listings_doubted new, 300 listings of acquirer in [4, 7)")
	acquirer.wantEntries("listings_doubted new, 300 listings in [4, 7)")
}

// A bad import during an attack becomes the reported cause once it stops more payments than the
// attack does.
func TestBadImportDuringAttackIsIdentified(t *testing.T) {
	network, hub, wallet, acquirer := newTestNetwork(t)
	wallet.answerHours(24*7, 990, 10)
	since := network.At.UTC().Format("15:04")
	wallet.answerPayments(900, 100, risk.Reason{Rule: "velocity"})
	wallet.wantEntries("payments_stopped new: 100 -> 1000 since " + since + ", nothing 10")
	network.At = network.At.Add(2 * time.Minute)
	badListing := network.importPhones(acquirer, 300)
	wallet.answerPayments(0, 1000, risk.Reason{Listing: badListing})
	network.exchangeAllHints()
	wallet.wantEntries("payments_stopped new: 100 -> 10000 since " + network.At.UTC().Format("15:04") + ", listings 10, 300 listings of acquirer in [3, 6)")
	hub.wantEntries("listings_doubted new, 300 listings of acquirer in [3, 6)")
}

// During an attack, the attackers' payees get blacklisted. These listings are correct, so they must
// not be reported to the hub as suspect.
func TestListingsOfAttackersAreNotSuspect(t *testing.T) {
	network, hub, wallet, acquirer := newTestNetwork(t)
	wallet.answerHours(24*7, 990, 10)
	attackEntry := "payments_stopped new: 100 -> 3000 since " + network.At.UTC().Format("15:04") + ", nothing 10"
	wallet.answerPayments(700, 300, risk.Reason{Rule: "velocity"})
	wallet.wantEntries(attackEntry)
	validListing := network.importPhones(acquirer, 300)
	for range 30 {
		network.At = network.At.Add(5 * time.Second)
		wallet.answerPayments(700, 300, risk.Reason{Listing: validListing})
	}
	network.exchangeAllHints()
	wallet.wantEntries(attackEntry)
	hub.wantEntries()
}

// After a bad import is undone, the last hour still contains its stopped payments. A second bad
// import must be detected anyway, even on a node's first day.
func TestSecondBadImportIsReported(t *testing.T) {
	for _, c := range []struct {
		name            string
		pause           time.Duration
		isOtherReporter bool // of the second import
		hasPayments     bool // during the pause
	}{
		{"at once", 10 * time.Second, false, false},
		{"at once, by another reporter", 10 * time.Second, true, false},
		{"after a minute", time.Minute, true, true},
		{"minutes later, without a payment in between", 8 * time.Minute, false, false},
		{"minutes later", 8 * time.Minute, true, true},
		{"at the end of the hour", 50 * time.Minute, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			network, hub, wallet, acquirer := newTestNetwork(t)
			wallet.answerPayments(500, 0)
			network.At = network.At.Add(10 * time.Second)
			runBadImport := func(reporter *testNode) (entry string, since string) {
				from := network.Store.Head().Size
				listing := network.importPhones(reporter, 300)
				since = network.At.UTC().Format("15:04")
				for range 25 {
					wallet.answerPayments(0, 50, risk.Reason{Listing: listing})
					network.At = network.At.Add(time.Second)
				}
				network.exchangeAllHints()
				return fmt.Sprintf("new, 300 listings of %s in [%d, %d)", reporter.env.Institution(), from, from+3), since
			}
			first, _ := runBadImport(acquirer)
			hub.wantEntries("listings_doubted " + first)
			for _, node := range network.nodes {
				node.closeEntries()
			}
			if c.hasPayments {
				wallet.answerPayments(500, 0)
			}
			network.At = network.At.Add(c.pause)
			if !c.isOtherReporter {
				second, since := runBadImport(acquirer)
				hub.wantEntries("listings_doubted " + second)
				acquirer.wantEntries("listings_doubted " + strings.Replace(second, " of acquirer", "", 1))
				wallet.expectStoppedPaymentsEntry(since, second)
				return
			}
			second, since := runBadImport(hub)
			hub.wantEntries("listings_doubted "+strings.Replace(first, "new", "done", 1), "listings_doubted "+strings.Replace(second, " of hub", "", 1))
			wallet.expectStoppedPaymentsEntry(since, second)
		})
	}
}

// Two bad imports blacklist the same payees. The entry first reports the newer import, and switches
// to the older import once the newer is undone. Payments stopped by the undone import do not reopen
// the entry.
func TestNewerOfTwoBadImportsIsReportedFirst(t *testing.T) {
	network, hub, wallet, acquirer := newTestNetwork(t)
	wallet.answerHours(24*7, 993, 7)
	older := network.importPhones(hub, 100)
	network.At = network.At.Add(10 * time.Second)
	newer := network.importPhones(acquirer, 200)
	stopPayments := func(seconds int, listing risk.ListingID) {
		for range seconds {
			wallet.answerPayments(0, 50, risk.Reason{Listing: listing})
			network.At = network.At.Add(time.Second)
		}
	}
	since := network.At.UTC().Format("15:04")
	stopPayments(20, newer)
	wallet.expectStoppedPaymentsEntry(since, "new, 200 listings of acquirer in [4, 6)")
	wallet.closeEntries()
	stopPayments(20, newer)
	wallet.expectStoppedPaymentsEntry(since, "done, 200 listings of acquirer in [4, 6)")
	since = network.At.UTC().Format("15:04")
	stopPayments(70, older)
	wallet.expectStoppedPaymentsEntry(since, "new, 100 listings of hub in [3, 4)")
}

func TestUsualHoursCreateNoEntry(t *testing.T) {
	for _, c := range []struct {
		name    string
		prepare func(network *testNetwork, node *testNode)
	}{
		{"a new node", func(_ *testNetwork, node *testNode) { node.answerPayments(0, 90) }},
		{"the first day, at night", func(_ *testNetwork, node *testNode) { node.answerHours(10, 990, 10); node.answerHours(10, 60, 40) }},
		{"a quiet night", func(_ *testNetwork, node *testNode) { node.answerHours(24*7, 990, 10); node.answerPayments(2, 19) }},
		{"a little less than three times the usual share", func(_ *testNetwork, node *testNode) { node.answerHours(24*7, 990, 10); node.answerPayments(971, 29) }},
		{"an earlier hour of the week with nearly the same share", func(_ *testNetwork, node *testNode) {
			node.answerHours(24*5, 990, 10)
			node.answerHours(1, 975, 25)
			node.answerHours(24, 990, 10)
			node.answerPayments(930, 70)
		}},
		{"one merchant with many payments", func(network *testNetwork, node *testNode) {
			node.answerHours(24*7, 990, 10)
			for range 50 {
				node.answerPayments(0, 10)
				network.At = network.At.Add(5 * time.Second)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			network, _, wallet, _ := newTestNetwork(t)
			c.prepare(network, wallet)
			wallet.wantEntries()
		})
	}
}

// In an unusual period, a node stops far more payments than usual. One such period must not hide
// the next. A period ends soon after its cause disappears, and after a day at the latest.
func TestEachUnusualPeriodGetsEntry(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	wallet.answerHours(24*7, 990, 10)
	attackEntry := func(state string, since time.Time) string {
		return "payments_stopped " + state + ": 100 -> 9000 since " + since.UTC().Format("15:04") + ", nothing 10"
	}
	first := network.At
	wallet.answerPayments(10, 90)
	wallet.wantEntries(attackEntry("new", first))

	network.At = network.At.Add(3 * time.Minute)
	wallet.stop()
	wallet.start()
	wallet.answerPayments(990, 10)
	if !wallet.HasUnusualStops() {
		t.Error("the unusual period ended too early")
	}
	network.At = network.At.Add(3 * time.Minute)
	wallet.answerPayments(990, 10)
	if wallet.HasUnusualStops() {
		t.Error("the unusual period is not over after five usual minutes")
	}
	if _, err := wallet.inbox.Handle(stoppedEntryID, "done", "Li", ""); err != nil {
		t.Fatal(err)
	}
	network.At = network.At.Add(time.Hour)
	wallet.answerHours(24*3, 990, 10)
	wallet.wantEntries(attackEntry("done", first))
	wallet.answerPayments(10, 90)
	wallet.wantEntries(attackEntry("new", network.At))

	for range 26 * 20 {
		network.At = network.At.Add(3 * time.Minute)
		wallet.answerPayments(100, 900)
	}
	if wallet.HasUnusualStops() {
		t.Error("HasUnusualStops is still true after a day, want false")
	}
}

func TestEntryReportsCause(t *testing.T) {
	for _, c := range []struct {
		name, want string
		prepare    func(network *testNetwork, wallet *testNode) risk.Reason
	}{
		{"no change in the ledger", "nothing 10", func(*testNetwork, *testNode) risk.Reason { return risk.Reason{Rule: "velocity"} }},
		{"a new policy", "rules 10", func(network *testNetwork, _ *testNode) risk.Reason {
			policy := *risk.DefaultPolicy()
			policy.Version, policy.StepUp = 1, policy.StepUp-1
			network.Apply(network.Hub, &risk.SetPolicy{Policy: policy}, nil, nil)
			return risk.Reason{Rule: "velocity"}
		}},
		{"own exceptions", "exceptions 10", func(*testNetwork, *testNode) risk.Reason { return risk.Reason{Rule: risk.ReasonOverride} }},
		{"own listings", "listings 10, 40 listings in [", func(network *testNetwork, wallet *testNode) risk.Reason {
			return risk.Reason{Listing: network.importPhones(wallet, 40)}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			network, _, wallet, _ := newTestNetwork(t)
			wallet.answerHours(30, 990, 10)
			reason := c.prepare(network, wallet)
			wallet.answerPayments(10, 90, reason)
			entries, _ := wallet.inbox.After(0, 10, nil)
			if len(entries) != 1 {
				t.Fatalf("got %d entries, want 1", len(entries))
			}
			if e := entries[0]; !strings.HasPrefix(c.want, e.Reason+" 10") || e.Tenths != 10 || e.Reporter != "" || (e.UndoTo > 0) != (e.Reason == causeListings) {
				t.Errorf("got %v, want %s", e, c.want)
			}
			network.exchangeAllHints()
			if len(network.messages) > 3 || strings.Contains(fmt.Sprint(network.messages), "noticed") {
				t.Error("the hub got a hint about the institution's own listings")
			}
		})
	}
}

// A node counts a hosted institution's payments separately. A rise in them creates no local inbox
// entry, but is still reported to the hub.
func TestHostedInstitutionHasSeparateBaseline(t *testing.T) {
	network, hub, wallet, acquirer := newTestNetwork(t)
	wallet.stop()
	wallet.env.Config.Serves = []string{"guest"}
	wallet.start()
	for range 30 {
		wallet.answerPaymentsFor("guest", 995, 5)
		wallet.answerHours(1, 990, 10)
	}
	wallet.answerPaymentsFor("stranger", 0, 90)
	badListing := network.importPhones(acquirer, 100)
	wallet.answerPaymentsFor("guest", 10, 90, risk.Reason{Listing: badListing})
	network.exchangeAllHints()
	wallet.wantEntries()
	hub.wantEntries("listings_doubted new, 100 listings of acquirer in [3, 4)")
	if wallet.HasUnusualStops() {
		t.Error("the guest's payments set the host's HasUnusualStops")
	}
}

// The ledger range in an entry is used to undo the import. It must cover the whole import and none
// of the reporter's other imports.
func TestEntryCoversWholeImport(t *testing.T) {
	network, hub, _, acquirer := newTestNetwork(t)
	validListing := network.importPhones(acquirer, 30)
	network.At = network.At.Add(5 * time.Second)
	importedAt := network.At.UnixMilli()
	network.importPhones(acquirer, 200)
	if _, err := hub.receiveHints("wallet", &apiv1.ExchangeHintsRequest{Noticed: []*apiv1.ListingHint{{Reporter: acquirer.author.ID.String(), SinceMs: importedAt}}}); err != nil {
		t.Fatal(err)
	}
	hub.wantEntries("listings_doubted new, 200 listings of acquirer in [4, 6)")
	if _, err := hub.inbox.Handle(suspectEntryID+"-"+acquirer.author.ID.String(), "taken", "Li", ""); err != nil {
		t.Fatal(err)
	}
	network.importPhones(acquirer, 100) // the import continues
	network.At = network.At.Add(20 * time.Second)
	network.Change(acquirer.author, risk.ItemLift, risk.LiftWithdrawn, validListing) // the import also removes an old listing
	network.exchangeAllHints()
	hub.wantEntries("listings_doubted taken, 300 listings of acquirer in [4, 8)")
	acquirer.wantEntries("listings_doubted new, 300 listings in [4, 8)")
}

// Removing (lifting) some listings of a bad import by hand must not widen the entry's ledger range.
// Otherwise the entry would stay open after the import is undone.
func TestLaterLiftsAreNotPartOfImport(t *testing.T) {
	network, hub, _, acquirer := newTestNetwork(t)
	earlierListing := network.importPhones(acquirer, 2)
	network.At = network.At.Add(time.Hour)
	importedAt := network.At.UnixMilli()
	badListing := network.importPhones(acquirer, 200)
	if _, err := hub.receiveHints("wallet", &apiv1.ExchangeHintsRequest{Noticed: []*apiv1.ListingHint{{Reporter: acquirer.author.ID.String(), SinceMs: importedAt}}}); err != nil {
		t.Fatal(err)
	}
	for i, reason := range []risk.LiftReason{risk.LiftWrongReport, risk.LiftWithdrawn} {
		network.At = network.At.Add(10 * time.Second)
		network.Change(acquirer.author, risk.ItemLift, reason, risk.ListingID{Leaf: badListing.Leaf, Item: uint16(i)})
		network.exchangeAllHints()
	}
	network.Change(acquirer.author, risk.ItemLift, risk.LiftWrongReport, earlierListing)
	network.exchangeAllHints()
	hub.wantEntries("listings_doubted new, 200 listings of acquirer in [4, 6)")
	acquirer.wantEntries("listings_doubted new, 200 listings in [4, 6)")
}

// A member could fabricate hints, so the hub rate-limits them and rejects hints about nonexistent
// listings. Duplicate hints create only one entry.
func TestHubLimitsHintsPerDay(t *testing.T) {
	network, hub, _, acquirer := newTestNetwork(t)
	importedAt := network.At.UnixMilli()
	network.importPhones(acquirer, 10)
	network.At = network.At.Add(time.Hour)
	sendHint := func(importedAt int64) error {
		_, err := hub.receiveHints("wallet", &apiv1.ExchangeHintsRequest{Noticed: []*apiv1.ListingHint{{Reporter: acquirer.author.ID.String(), SinceMs: importedAt}}})
		return err
	}
	if err := sendHint(importedAt - time.Hour.Milliseconds()); status.Code(err) != codes.InvalidArgument {
		t.Errorf("hint about nonexistent listings: got %v, want InvalidArgument", err)
	}
	for range 2 * maxHintsPerDay {
		if err := sendHint(importedAt); err != nil {
			t.Error(err)
		}
	}
	hub.wantEntries("listings_doubted new, 10 listings of acquirer in [3, 4)")
	for i := range 2 * maxHintsPerDay {
		importedAt := network.At.UnixMilli()
		network.importPhones(acquirer, 1)
		network.At = network.At.Add(2 * time.Minute)
		if err := sendHint(importedAt); (status.Code(err) == codes.ResourceExhausted) != (i >= maxHintsPerDay-1) {
			t.Errorf("hint %d: unexpected result %v", i+2, err)
		}
	}
	if _, err := acquirer.ExchangeHints(t.Context(), &apiv1.ExchangeHintsRequest{}); status.Code(err) != codes.FailedPrecondition {
		t.Errorf("ExchangeHints on a member: got %v, want FailedPrecondition", err)
	}
}

// If two institutions claim the same reporter ID, neither receives its hints. This keeps an
// impostor from reading another institution's hints.
func TestDuplicateReporterIDGetsNoHints(t *testing.T) {
	network, hub, _, acquirer := newTestNetwork(t)
	importedAt := network.At.UnixMilli()
	network.importPhones(acquirer, 10)
	req := &apiv1.ExchangeHintsRequest{Reporter: acquirer.author.ID.String()}
	if _, err := hub.receiveHints("wallet", &apiv1.ExchangeHintsRequest{Noticed: []*apiv1.ListingHint{{Reporter: req.Reporter, SinceMs: importedAt}}}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		from string
		want int
	}{{"acquirer", 1}, {"wallet", 0}, {"acquirer", 0}} {
		if resp, err := hub.receiveHints(c.from, req); err != nil || len(resp.AboutYou) != c.want {
			t.Errorf("%s: got %v (%v), want %d hints", c.from, resp, err, c.want)
		}
	}
}
