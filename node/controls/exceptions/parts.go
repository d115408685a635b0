package exceptions

import (
	"fmt"
	"iter"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// decodePart decodes an ExceptionsPart, the unit in which exceptions are stored and replicated. A
// part consists of groups. Each group holds the fields of one exception and the concatenated tokens
// (identifier hashes) that it applies to.
func decodePart(part *apiv1.ExceptionsPart) (changes []check.ExceptionChange, scopes scopeSet, err error) {
	for _, scope := range part.Scopes {
		scopes = scopes.union(scopeSet{wire.ScopeOf(scope)})
	}
	for _, group := range part.Groups {
		// Keep is the time until which the record must be stored, even after it has expired.
		e := check.Exception{Scope: wire.ScopeOf(group.Scope), Epoch: risk.Epoch(group.Epoch), Expires: group.ExpiresAtMs, Comment: group.Comment,
			Changed: group.ChangedAtMs, By: group.ChangedBy, Keep: group.KeepUntilMs, Leaf: group.ListedAtLeaf,
			Certificate: group.Certificate, Person: group.Person, Since: group.SinceMs, IsSecond: group.Second}
		if e.Kind, err = risk.ParseKind(group.Kind); err != nil {
			return nil, nil, err
		}
		if group.Reporter != "" {
			if e.Reporter, err = risk.ParseID(group.Reporter); err != nil {
				return nil, nil, err
			}
		}
		if group.Advice != "" {
			if e.Advice, err = risk.ParseAdvice(group.Advice); err != nil {
				return nil, nil, err
			}
		}
		const tokenSize = len(risk.Token{})
		if len(group.Tokens)%tokenSize != 0 {
			return nil, nil, fmt.Errorf("tokens: length %d is not a multiple of the token size", len(group.Tokens))
		}
		tokens := make([]risk.Token, len(group.Tokens)/tokenSize)
		for i := range tokens {
			tokens[i] = risk.Token(group.Tokens[i*tokenSize:])
		}
		changes = append(changes, check.ExceptionChange{Exception: e, Tokens: tokens})
	}
	return changes, scopes.union(requiredScopes(changes)), nil
}

// encodeGroup returns a group with the fields of e and no tokens.
func encodeGroup(e *check.Exception) *apiv1.ExceptionGroup {
	g := &apiv1.ExceptionGroup{Kind: e.Kind.String(), Epoch: uint32(e.Epoch), ExpiresAtMs: e.Expires, Comment: e.Comment,
		ChangedAtMs: e.Changed, ChangedBy: e.By, KeepUntilMs: e.Keep, ListedAtLeaf: e.Leaf,
		Certificate: e.Certificate, Person: e.Person, SinceMs: e.Since, Second: e.IsSecond}
	if e.Scope != (risk.Scope{}) {
		g.Scope = wire.Scope(e.Scope)
	}
	if e.HasListing() {
		g.Reporter = e.Reporter.String()
	}
	if e.Advice != 0 {
		g.Advice = e.Advice.String()
	}
	return g
}

// groupBytes is the approximate size of a group, excluding its tokens and texts.
const groupBytes = 100

// partBuilder packs tokens into parts of about targetFrameSize bytes.
type partBuilder struct {
	part   *apiv1.ExceptionsPart
	groups map[*check.Exception]*apiv1.ExceptionGroup
	size   int
}

// newPartBuilder returns a builder whose first part contains these scopes.
func newPartBuilder(scopes scopeSet) *partBuilder {
	builder := &partBuilder{part: &apiv1.ExceptionsPart{}, groups: map[*check.Exception]*apiv1.ExceptionGroup{}}
	for _, scope := range scopes {
		builder.part.Scopes = append(builder.part.Scopes, wire.Scope(scope))
	}
	return builder
}

// addToken adds a token. If that fills the part, it returns the full part and starts another.
// Otherwise it returns nil.
func (builder *partBuilder) addToken(token *risk.Token, e *check.Exception) *apiv1.ExceptionsPart {
	g := builder.groups[e]
	if g == nil {
		g = encodeGroup(e)
		builder.groups[e] = g
		builder.part.Groups = append(builder.part.Groups, g)
		builder.size += groupBytes + len(e.Comment) + len(e.Certificate) + len(e.Person)
	}
	g.Tokens = append(g.Tokens, token[:]...)
	if builder.size += len(token); builder.size < targetFrameSize {
		return nil
	}
	fullPart := builder.part
	*builder = *newPartBuilder(nil)
	return fullPart
}

func encodeParts(changes []check.ExceptionChange, scopes scopeSet) iter.Seq[*apiv1.ExceptionsPart] {
	return func(yield func(*apiv1.ExceptionsPart) bool) {
		builder := newPartBuilder(scopes)
		for i := range changes {
			for j := range changes[i].Tokens {
				if fullPart := builder.addToken(&changes[i].Tokens[j], &changes[i].Exception); fullPart != nil && !yield(fullPart) {
					return
				}
			}
		}
		if len(builder.part.Groups)+len(builder.part.Scopes) > 0 {
			yield(builder.part)
		}
	}
}

// snapshotParts yields the contents of a compacted file: all scopes, and all changes that are still
// within their retention time.
func (s *replicatedSet) snapshotParts(set *check.Exceptions, now int64) func(func(*apiv1.ExceptionsPart) error) error {
	return func(yield func(*apiv1.ExceptionsPart) error) error {
		builder := newPartBuilder(s.scopesInUse())
		for token, e := range set.All() {
			if e.Keep <= now {
				continue
			}
			if fullPart := builder.addToken(&token, e); fullPart != nil {
				if err := yield(fullPart); err != nil {
					return err
				}
			}
		}
		return yield(builder.part)
	}
}
