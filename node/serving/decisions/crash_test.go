package decisions

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// The Findings log first gets a copy of the decision, and then copies of its outcomes.
func TestStartCopiesTheOutcomesOfAHalfCopiedFinding(t *testing.T) {
	node := newTinyNode(t)
	id := node.tryCard(t, 1, 1, "approved")
	batch := &outcomeBatch{archive: node.Archive, institution: "acme"}
	batch.store(&apiv1.PaymentOutcome{DecisionId: id, Result: "confirmed_fraud", AtMs: node.now}, node.now, false)
	parsed, err := ParseID(id)
	if err != nil {
		t.Fatal(err)
	}
	decision, err := node.findOfAnyInstitution(t.Context(), parsed)
	if err != nil {
		t.Fatal(err)
	}
	if err := node.logs.copyDecision(parsed, decision, node.now); err != nil {
		t.Fatal(err)
	}

	node.logs.keepEarlierFindings(t.Context())
	node.displace(t, node.logs.Outcomes, node.logs.Allowed)
	node.expectResults(t, id, "approved confirmed_fraud")
	if got := node.logs.Findings.Stats().Records; got != 3 {
		t.Errorf("got %d copies, want one of the decision and one of each outcome", got)
	}
}
