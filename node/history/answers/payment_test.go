package answers

import (
	"context"
	"testing"

	"github.com/risknet/risknet/risk"
)

// Without the stored decision, an identity check would cover any amount of its transaction.
func TestOwnDecisionIsFoundAfterTheTimeForSiblings(t *testing.T) {
	s, ids := newServiceWithAnswers(t, "acme")
	s.Nodes = func() ([]*risk.NodeRecord, error) { return nil, nil }
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	found, _, err := s.SearchTransaction(expired, "acme", "T-1")
	if len(found) != 1 || found[0].Id != ids["acme"] {
		t.Errorf("got %v, %v; want the decision %s", found, err, ids["acme"])
	}
}
