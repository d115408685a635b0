package decisions

import (
	"bytes"
	"encoding/binary"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// fewTokens is the number of tokens up to which one substring search for each is fastest.
const fewTokens = 8

// tokenSet finds the tokens of a search in encoded records. One search can cover hundreds of payees.
type tokenSet struct {
	tokens   [][]byte       // sorted
	prefixes *[1 << 16]bool // the first two bytes of each token; nil for few tokens
}

// newTokenSet takes tokens of the full length.
func newTokenSet(asked []*apiv1.AskedToken) (s tokenSet) {
	for _, t := range asked {
		s.tokens = append(s.tokens, t.Token)
	}
	slices.SortFunc(s.tokens, bytes.Compare)
	if len(s.tokens) > fewTokens {
		s.prefixes = new([1 << 16]bool)
		for _, t := range s.tokens {
			s.prefixes[binary.LittleEndian.Uint16(t)] = true
		}
	}
	return s
}

func (s *tokenSet) has(token []byte) bool {
	_, isFound := slices.BinarySearchFunc(s.tokens, token, bytes.Compare)
	return isFound
}

func (s *tokenSet) occursIn(record []byte) bool {
	if s.prefixes == nil {
		return slices.ContainsFunc(s.tokens, func(t []byte) bool { return bytes.Contains(record, t) })
	}
	const length = len(risk.Token{})
	for ; len(record) >= length; record = record[1:] {
		if s.prefixes[binary.LittleEndian.Uint16(record)] && s.has(record[:length]) {
			return true
		}
	}
	return false
}
