package answers

import (
	"context"
	"testing"
)

// Without the stored decision, an identity check would cover any amount of its transaction.
func TestOwnDecisionIsFoundAfterTheTimeForSiblings(t *testing.T) {
	s, ids := newServiceWithAnswers(t, "acme")
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	found, _ := s.SearchTransaction(expired, "acme", "T-1")
	if len(found) != 1 || found[0].Id != ids["acme"] {
		t.Errorf("got %v, want the decision %s", found, ids["acme"])
	}
}
