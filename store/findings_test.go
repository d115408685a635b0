package store

import (
	"maps"
	"testing"

	"github.com/risknet/risknet/risk"
)

// When an institution confirms a listing, package risk stores two records: the institution's
// finding, and a marker that prevents a second confirmation. FindingsOf must not count the marker.
func TestFindingsOfSkipsConfirmationMarker(t *testing.T) {
	log := newTestLog()
	report := log.publish(log.acquirer, "one", 1)
	id := firstListingIDOf(t, log, report)
	log.propose(log.bank, &risk.Findings{List: []risk.Finding{{Target: id, Result: risk.FoundCorrect}}}, nil, nil)
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	mustApply(t, s, log.entries)
	counts, err := s.Reader().FindingsOf(s.Version(), id)
	if err != nil || !maps.Equal(counts, map[risk.FindingResult]uint32{risk.FoundCorrect: 1}) {
		t.Errorf("got %v, %v; want one FoundCorrect", counts, err)
	}
	if r, err := s.Reputation(log.acquirer.id); err != nil || r.GoodReports() != 1 || r.Reported != 1 {
		t.Errorf("got reputation %+v, %v; want one report, confirmed", r, err)
	}
}
