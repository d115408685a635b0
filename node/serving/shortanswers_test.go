package serving

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// To save space, an answer on a stream omits the ledger's root hash and the rule set's hash if both
// equal those of the previous answer. The client must be able to restore them.
func TestShortAnswersAreRestoredExactly(t *testing.T) {
	var shortener answerShortener
	var full, short apiv1.CheckBatchResponse
	// The ledger grows, a rule set becomes active, and one check is refused (root 0).
	for _, state := range []struct{ root, rules byte }{{1, 0}, {1, 0}, {2, 0}, {0, 0}, {2, 0}, {2, 7}, {2, 7}, {1, 0}} {
		var r reply
		if state.root == 0 {
			r.message.Error = "subjects: are missing"
		} else {
			r.fill(&risk.Verdict{Advice: risk.Allow, Head: risk.Head{Root: risk.Hash{state.root}}, RulesVersion: uint32(state.rules), RulesHash: risk.Hash{state.rules}}, false)
		}
		full.Checks = append(full.Checks, proto.CloneOf(&r.message))
		if state.root != 0 {
			shortener.shorten(&r)
		}
		short.Checks = append(short.Checks, proto.CloneOf(&r.message))
	}
	withRoot := slices.DeleteFunc(slices.Clone(short.Checks), func(a *apiv1.CheckResponse) bool { return a.Root == nil })
	if len(withRoot) != 4 {
		t.Errorf("got %d answers with a root, want 4", len(withRoot))
	}
	var restorer apiv1.AnswerRestorer
	for message := range slices.Chunk(short.Checks, 1) {
		restorer.Restore(&apiv1.CheckBatchResponse{Checks: message})
	}
	if !proto.Equal(&short, &full) {
		t.Errorf("got %v, want %v", &short, &full)
	}
}
