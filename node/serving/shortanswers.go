package serving

import (
	"context"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// answerShortener omits the hashes from an answer if they equal those of the previous answer on the
// same stream. The ledger's root hash and the rule set's hash account for half the size of a typical
// answer.
type answerShortener struct {
	root, rulesHash risk.Hash // the hashes most recently sent
}

// newAnswerShortener returns nil unless the caller has sent [apiv1.ShortAnswersHeader].
func newAnswerShortener(ctx context.Context) *answerShortener {
	if len(metadata.ValueFromIncomingContext(ctx, apiv1.ShortAnswersHeader)) == 0 {
		return nil
	}
	return &answerShortener{}
}

func (s *answerShortener) shorten(r *reply) {
	if r.root == s.root && r.rulesHash == s.rulesHash {
		r.message.Root, r.message.RulesHash = nil, nil
		return
	}
	s.root, s.rulesHash = r.root, r.rulesHash
}
