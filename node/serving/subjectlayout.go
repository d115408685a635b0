package serving

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/risk"
)

// subjectLayout caches the decoding of one subject of a request, such as the payer's card.
// Consecutive requests usually have the same kinds of subject in the same order. Only the tokens,
// the 16-byte hashes of the identifiers, differ. Comparing the other bytes is cheaper than decoding
// them again. The zero value matches no subject.
type subjectLayout struct {
	encoded    [maxLayoutBytes]byte
	size       int // bytes used in encoded
	tokenCount int
	tokenEnds  [maxLayoutTokens]int // offset of the byte after each token
	lookups    [maxLayoutTokens]risk.TokenLookup
	kind       risk.Kind
	role       risk.Role
}

const (
	maxLayouts      = 8 // only a request's first subjects are cached
	maxLayoutTokens = 4
	maxLayoutBytes  = 160
	tokenBytes      = len(risk.Token{})
)

// addSubject decodes the next subject of a request.
func (q *decodedRequest) addSubject(data []byte) error {
	position := len(q.subjects)
	if position >= maxLayouts {
		return q.readSubject(data)
	}
	layout, from := &q.layouts[position], len(q.tokens)
	if !layout.matches(data) || from+layout.tokenCount > risk.MaxTokenLookups {
		err := q.readSubject(data)
		if err == nil {
			layout.set(data, &q.subjects[position], q.tokens[from:])
		}
		return err
	}
	for i, end := range layout.tokenEnds[:layout.tokenCount] {
		q.tokens = append(q.tokens, layout.lookups[i])
		q.tokens[from+i].Token = risk.Token(data[end-tokenBytes : end])
	}
	q.subjects = append(q.subjects, requestSubject{})
	subject := &q.subjects[position]
	subject.kind, subject.role, subject.tokenStart, subject.tokenEnd = layout.kind, layout.role, from, len(q.tokens)
	return nil
}

// matches reports whether data equals the cached subject, except for the bytes of the tokens.
func (l *subjectLayout) matches(data []byte) bool {
	if l.tokenCount == 0 || len(data) != l.size {
		return false
	}
	start := 0
	for _, end := range l.tokenEnds[:l.tokenCount] {
		if string(data[start:end-tokenBytes]) != string(l.encoded[start:end-tokenBytes]) {
			return false
		}
		start = end
	}
	return true
}

// set caches a valid subject if its encoding consists only of a kind, a role and tokens. The tokens
// must be in the form that readShortToken accepts. Other subjects, including all those with a raw
// identifier, leave the cache unchanged.
func (l *subjectLayout) set(data []byte, subject *requestSubject, lookups []risk.TokenLookup) {
	if len(data) > maxLayoutBytes || len(lookups) == 0 || len(lookups) > maxLayoutTokens {
		return
	}
	_, rest := shortText(data, 1)
	_, rest = shortText(rest, 2)
	var tokenEnds [maxLayoutTokens]int
	for i := range lookups {
		if len(rest) < 2 || rest[0] != 4<<3|byte(protowire.BytesType) || rest[1] >= 0x80 || int(rest[1]) > len(rest)-2 {
			return
		}
		end := 2 + int(rest[1])
		if _, ok := readShortToken(rest[2:end], &risk.TokenLookup{}); !ok {
			return
		}
		rest = rest[end:]
		tokenEnds[i] = len(data) - len(rest)
	}
	if len(rest) == 0 {
		l.size, l.tokenCount, l.tokenEnds = copy(l.encoded[:], data), copy(l.lookups[:], lookups), tokenEnds
		l.kind, l.role = subject.kind, subject.role
	}
}
