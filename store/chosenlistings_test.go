package store

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// reportCodes blacklists one subject once for each risk code in the range [from, to].
func (log *testLog) reportCodes(a author, level uint8, lifetime int64, from, to uint16) *risk.Signed {
	var items []risk.Item
	var bodies []risk.Body
	for code := from; code <= to; code++ {
		item, body := log.newListing(1, "", lifetime, 0)
		item.Code, item.Level = code, risk.Level(level)
		items, bodies = append(items, item), append(bodies, body)
	}
	return log.propose(a, &risk.Listings{}, items, bodies)
}

func riskCodes(list []risk.ListingDetail) (out []uint16) {
	for i := range list {
		out = append(out, list[i].Listing.Item.Code)
	}
	return out
}

// If a reporter has too many listings about a subject, a check uses only a subset. The subset must
// include the most serious listings that are in force.
func TestEndedListingsDoNotHideListingsInForce(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	log.reportCodes(log.acquirer, 3, day, 1, 100) // these expire after a day
	log.reportCodes(log.acquirer, 3, 20*day, 200, 300)
	log.reportCodes(log.acquirer, 1, 20*day, 400, 402)
	log.reportCodes(log.bank, 2, 20*day, 7, 7)
	mustApply(t, s, log.entries)

	codesAt := func(now int64) map[uint16]bool {
		t.Helper()
		// StandingAt returns the subject's current listings and their checksum.
		list, sum, err := s.Reader().StandingAt(s.Version(), risk.KindIP, tokenOf(1), now)
		if err != nil || len(list) != risk.MaxListingsPerReporter+1 {
			t.Fatalf("got %d listings and error %v", len(list), err)
		}
		if _, currentSum, _ := s.Reader().Standing(s.Version(), risk.KindIP, tokenOf(1)); currentSum != sum {
			t.Fatal("the checksum of the listings depends on the time of the query")
		}
		codes := map[uint16]bool{}
		for _, code := range riskCodes(list) {
			codes[code] = true
		}
		if !codes[7] || !codes[400] || !codes[401] || !codes[402] {
			t.Fatalf("got codes %v, want 7 and 400 to 402 among them", riskCodes(list))
		}
		return codes
	}
	for range 2 { // the second call hits the cache
		codesAt(log.now)
	}
	for code := range codesAt(log.now + 2*day) {
		if code <= 100 && code != 7 {
			t.Errorf("got the expired listing with code %d, want only listings in force", code)
		}
	}
	codesAt(log.now)

	from := len(log.entries)
	log.now += 3 * day
	log.reportCodes(log.acquirer, 1, 20*day, 999, 999)
	mustApply(t, s, log.entries[from:])
	if !codesAt(log.now)[999] {
		t.Error("the newest listing is hidden")
	}
}
