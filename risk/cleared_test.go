package risk

import (
	"strings"
	"testing"
)

// storedBody returns the content of a listing's stored body.
func (network *testNetwork) storedBody(id ListingID) *ListingBody {
	network.t.Helper()
	body := network.state.bodies[network.listing(id).Rev]
	content, err := DecodeListingBody(body.Data)
	if err != nil {
		network.t.Fatal(err)
	}
	return content
}

// A token is the hash of a listing's identifier. If the listing was a false report, its token is
// destroyed after a month. The same report is still refused afterwards, with the result "cleared",
// which means that the subject was found innocent.
func TestFalseReportLosesItsToken(t *testing.T) {
	network, id, r := newNetworkWithListing(t)
	r.body.Note = "seen at the counter"
	network.publish(acquirer, 1, r)
	if got := resultOf(liftAsError(network, acquirer, id, r)); got != "erased" {
		t.Fatalf("lift: got %s, want erased", got)
	}
	if body := network.storedBody(id); body.Token != r.body.Token || body.Note != "" || body.Tier != 0 {
		t.Errorf("after the lift, the stored body is %+v", body)
	}
	publishAgain := func(change func(*report)) string {
		next := r
		next.item.SourceDate, next.item.Expiry = network.now, network.now+300*day
		change(&next)
		return resultOf(network.publishAs(acquirer, next))
	}
	noChange := func(*report) {}
	if got := publishAgain(noChange); got != "cleared" {
		t.Errorf("next import: got %s, want cleared", got)
	}
	network.now += 31 * day
	network.publish(wallet, 1, reportOn(KindPhone, 9, network.now)) // any command removes expired records
	if body := network.storedBody(id); body.Token == r.body.Token || len(network.state.index[network.listing(id).indexKey(r.body.Token)]) != 0 {
		t.Errorf("after a month the token is still there")
	}
	if got := publishAgain(noChange); got != "cleared" {
		t.Errorf("import after a month: got %s, want cleared", got)
	}
	network.now += 300 * day
	if got := publishAgain(noChange); got != "cleared" {
		t.Errorf("import after a year: got %s, want cleared", got)
	}
	if got := publishAgain(func(r *report) { r.body.OccurredTo = network.now }); got != "created" {
		t.Errorf("report of a new fraud: got %s, want created", got)
	}
	for leaf, h := range network.log {
		if strings.Contains(string(h.leaf.Encode()), string(r.body.Token[:])) {
			t.Errorf("ledger entry %d contains the token", leaf)
		}
	}
}

func TestHubCanEraseListingsAndComplaints(t *testing.T) {
	network, id, r := newNetworkWithListing(t)
	sealed := bodyOf([]byte("sealed"))
	params, items, _ := newComplaint(id, "one", WrongFacts)
	items[0].Commitment = sealed.Commit()
	network.mustAccept(network.command(wallet, 1, params, items...), []Body{sealed})
	erase := func(p *Erase) (results []string) {
		res := network.mustAccept(network.command(hub, 2, p), nil)
		for _, out := range res.Outcomes {
			results = append(results, out.Status.String()+" "+out.Refusal.String())
		}
		return results
	}
	if got := erase(&Erase{Listings: []ListingID{id}, Complaints: []ID{idNamed("one")}}); got[0] != "refused bad_field" || got[1] != "noted accepted" {
		t.Errorf("erasing a current listing and a complaint: got %q", got)
	}
	for bodyID, body := range network.state.bodies {
		if string(body.Data) == "sealed" {
			t.Errorf("body %s still has the text of the complaint", bodyID)
		}
	}
	network.now += 301 * day
	if got := erase(&Erase{Listings: []ListingID{id}}); got[0] != "erased accepted" || network.storedBody(id).Token == r.body.Token {
		t.Errorf("erasing an expired listing: got %q, want erased", got)
	}
	if got := erase(&Erase{Listings: []ListingID{id}}); got[0] != "refused nothing_to_do" {
		t.Errorf("erasing the listing twice: got %q, want nothing_to_do", got)
	}
}

func TestComplaintTextsAreDestroyedAfter30Days(t *testing.T) {
	network, id, _ := newNetworkWithListing(t)
	network.fileComplaint(wallet, id, "one", WrongFacts)
	textID := network.complaint("one").Steps[0].Words // the ID of the body with the complaint's text
	network.now += 5 * day
	network.answerComplaint(wallet, "one", Cancel)
	for _, c := range []struct {
		days int64
		kept bool
	}{{29, true}, {2, false}} {
		network.now += c.days * day
		network.publish(wallet, 1, reportOn(KindPhone, 9, network.now))
		if _, kept := network.state.bodies[textID]; kept != c.kept {
			t.Errorf("after %d more days: got text stored = %t, want the opposite", c.days, kept)
		}
	}
}
