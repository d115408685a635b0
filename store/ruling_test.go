package store

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

// Replicas divide the log into transactions differently, and must all find the same ruling.
func TestRulingIsInheritedInAnyTransaction(t *testing.T) {
	log := newTestLog()
	report := func(a author, code uint16, subject int) risk.ListingID {
		item, body := log.newListing(subject, "", day, 0)
		item.Code = code
		log.propose(a, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
		return risk.ListingID{Leaf: uint64(len(log.entries) - 1)}
	}
	sendWithText := func(a author, p risk.Params) {
		body := risk.NewBody(nil)
		log.propose(a, p, []risk.Item{{Op: risk.ItemSealedText, Commitment: body.Commit()}}, []risk.Body{body})
	}
	ruled, complaint := report(log.acquirer, 12, 1), risk.ID{1}
	sendWithText(log.bank, &risk.Complain{Filings: []risk.Filing{{Listing: ruled, Complaint: complaint, Ground: risk.WrongFacts}}})
	sendWithText(log.acquirer, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{{Complaint: complaint, Act: risk.ConfirmListing, Basis: risk.FactsChecked}}})
	sendWithText(log.hub, &risk.AnswerComplaints{Answers: []risk.ComplaintAnswer{{Complaint: complaint, Act: risk.Amend, AtMost: risk.Observe}}})
	log.lift(log.acquirer, ruled)
	ids := []risk.ListingID{report(log.bank, 12, 1), report(log.acquirer, 12, 2), report(log.acquirer, 3, 1), report(log.acquirer, 12, 1)}

	var first *Store
	for _, size := range []int{1, 3, 7, len(log.entries)} {
		s := openStore(t, t.TempDir(), Options{})
		t.Cleanup(func() { mustClose(t, s) })
		for entries := range slices.Chunk(log.entries, size) {
			mustApply(t, s, entries)
		}
		listings, err := s.ListingRecords(ids)
		var caps []risk.Advice
		for _, l := range listings {
			caps = append(caps, l.Dispute.AtMost)
		}
		if want := []risk.Advice{0, 0, risk.Observe, risk.Observe}; err != nil || !slices.Equal(caps, want) {
			t.Errorf("%d entries at a time: the caps are %v (%v), want %v", size, caps, err, want)
		}
		if first == nil {
			first = s
		}
		requireSameState(t, "other transactions", s, first)
	}
}
