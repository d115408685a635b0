package serving

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// isRaw reports whether the node has to compute the subject's tokens.
func (s *requestSubject) isRaw() bool { return s.value != "" && !s.unreadable }

// rawTokens returns the tokens of a raw subject of the decoded request. The first call computes those of all raw
// subjects, because hashing them together is faster.
func (scratch *checkScratch) rawTokens(subject *requestSubject, keys *KeyState) ([]risk.TokenLookup, error) {
	if len(scratch.identifiers) == 0 {
		scratch.hashRawSubjects(keys)
	}
	id := &scratch.identifiers[subject.rawIndex]
	return scratch.tokens[id.Start:id.End:id.End], id.Err
}

func (scratch *checkScratch) hashRawSubjects(keys *KeyState) {
	for i := range scratch.decoded.subjects {
		if subject := &scratch.decoded.subjects[i]; subject.isRaw() {
			subject.rawIndex = len(scratch.identifiers)
			scratch.identifiers = append(scratch.identifiers, token.Identifier{Kind: subject.kind, Raw: subject.value})
		}
	}
	scratch.tokens = keys.Ring.AppendManyLookups(scratch.tokens, scratch.identifiers, keys.checkScopes)
}
