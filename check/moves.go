package check

import (
	"encoding/binary"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// institutionSalt returns what separates a guest's subjects from those of other institutions. It is 0
// for the node's own institution.
func (c *Checker) institutionSalt(q *Query) uint64 {
	if c.config.Institution == "" || q.Institution == "" || q.Institution == c.config.Institution {
		return 0
	}
	return attempts.MixHashes(hashID(q.Institution), 0)
}

// isPayment reports whether a query counts as a payment.
func (w *workspace) isPayment(p *risk.Payment) bool { return !w.isLookUp && w.isAboutPayment(p) }

// isAboutPayment reports whether a query concerns a pending payment.
func (w *workspace) isAboutPayment(p *risk.Payment) bool {
	return payment.IsCounted(w.phase, p.Purpose, p.Amount != 0 || p.TransactionID != "")
}

// countedHash returns the hash of a subject, or 0 if it is a name or a placeholder, or has no token to count by.
func (w *workspace) countedHash(q *Query, i int) uint64 {
	if w.knownHashes>>i&1 == 0 {
		w.knownHashes |= 1 << i
		s, isPlaceholder := &q.Subjects[i], w.checker.config.IsPlaceholder
		w.hashes[i] = subjectHash(s)
		if s.IsName || s.IsPlaceholder || w.hashes[i] != 0 && isPlaceholder != nil && isPlaceholder(q, i) {
			w.hashes[i] = 0
		}
	}
	return w.hashes[i]
}

// partyIndex returns the index of the subject that has the given role, or -1 if there is none. If
// there are several, it returns the one with the lowest kind, so that the order of the subjects
// makes no difference.
func (q *Query) partyIndex(role risk.Role) int {
	party := -1
	for i := range q.Subjects {
		if o := &q.Subjects[i]; role != 0 && o.Role == role && len(o.Asked) > 0 && (party < 0 || o.Kind < q.Subjects[party].Kind) {
			party = i
		}
	}
	return party
}

// An address counts by its /32 or /64, and a domain by its last ten labels.
const (
	countedIPv4Bits  = 32
	countedIPv6Bits  = 64
	minCountedLabels = 2
	maxCountedLabels = 10
)

// CountedScopes returns the scopes by which addresses and domains are counted. A query must have their
// tokens even if nothing is listed with them.
func CountedScopes() []risk.Scope {
	scopes := []risk.Scope{{Family: risk.FamilyIPv4, Length: countedIPv4Bits}, {Family: risk.FamilyIPv6, Length: countedIPv6Bits}}
	for labels := uint8(minCountedLabels); labels <= maxCountedLabels; labels++ {
		scopes = append(scopes, risk.Scope{Family: risk.FamilyDomain, Length: labels})
	}
	return scopes
}

func isCountedScope(s risk.Scope) bool {
	switch s.Family {
	case risk.FamilyIPv4:
		return s.Length == countedIPv4Bits
	case risk.FamilyIPv6:
		return s.Length == countedIPv6Bits
	case risk.FamilyDomain:
		return minCountedLabels <= s.Length && s.Length <= maxCountedLabels
	}
	return true
}

// countedToken returns the token under which a subject's payments are counted, or nil. It is like
// [risk.PrimaryToken], but does not depend on the scopes that listings have.
func countedToken(s *Subject) (best *risk.TokenLookup) {
	for i := range s.Asked {
		lookup := &s.Asked[i]
		switch {
		case !isCountedScope(lookup.Scope):
		case lookup.Scope.Length == 0 && i == 0: // not an address or a domain
			return lookup
		case lookup.Kind == s.Kind && lookup.Epoch == s.Asked[0].Epoch && (best == nil || lookup.Scope.Length > best.Scope.Length):
			best = lookup
		}
	}
	return best
}

// subjectHash returns the hash of a subject's countedToken, or 0.
func subjectHash(s *Subject) uint64 {
	if lookup := countedToken(s); lookup != nil {
		return hashToken(lookup.Kind, &lookup.Token)
	}
	return 0
}

// hashToken maps a token to a number that is the same in every process. It needs no hash function,
// because tokens are keyed hashes already.
func hashToken(kind risk.Kind, token *risk.Token) uint64 {
	return max(1, binary.BigEndian.Uint64(token[:])^uint64(kind)<<56)
}
