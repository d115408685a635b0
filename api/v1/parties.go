package apiv1

import (
	"bytes"
	"slices"
)

// partyKinds are the kinds of identifiers used to compare payers and payees, most reliable first.
// Two payments are compared by the most reliable kind that both have. For example, if both have
// a phone, cards are ignored. IP addresses and devices are left out, because they can change
// during a payment.
var partyKinds = []string{"merchant", "person", "phone", "wallet", "account", "card", "terminal", "store", "company", "email", "agent", "mini_program"}

// IsDifferentPayment reports whether two decisions with the same transaction id have different customers
// or payees. If not, they can still be separate attempts, such as two cards of one customer.
func (x *Decision) IsDifferentPayment(other *Decision) bool {
	for _, role := range []string{"payer", "payee", ""} {
		for _, kind := range partyKinds {
			same, comparable := sameTokens(x.subjectTokens(role, kind), other.subjectTokens(role, kind))
			if comparable && !same {
				return true
			}
			if comparable {
				break
			}
		}
	}
	return false
}

// AreOnePayment reports whether decisions with the same transaction id all have the same customer and
// payee, so that an outcome need not name either.
func AreOnePayment(decisions []*Decision) bool {
	var distinct []*Decision // decisions whose subjects differ from each other
	for _, d := range decisions {
		if slices.ContainsFunc(distinct, func(o *Decision) bool { return sameSubjects(d.Subjects, o.Subjects) }) {
			continue
		}
		if slices.ContainsFunc(distinct, d.IsDifferentPayment) {
			return false
		}
		distinct = append(distinct, d)
	}
	return true
}

// MatchSubject looks for subject in the payment. isPresent reports whether the payment contains the
// subject. hasOtherParty reports whether someone else takes its place, for example a payee with
// another merchant number. Only subjects of the same kind and role are compared, and both results
// are false if there are none. A subject without a role matches any role.
func (x *Decision) MatchSubject(subject *Subject) (isPresent, hasOtherParty bool) {
	for _, s := range x.GetSubjects() {
		if s.Kind != subject.Kind || !sameRole(s.Role, subject.Role) {
			continue
		}
		same, comparable := sameTokens(s.Tokens, subject.Tokens)
		isPresent, hasOtherParty = isPresent || same, hasOtherParty || comparable && !same
	}
	return isPresent, hasOtherParty && !isPresent && slices.Contains(partyKinds, subject.Kind)
}

// sameRole reports whether two roles are compatible. The empty role and "other" can be either payer
// or payee.
func sameRole(a, b string) bool {
	isUnspecified := func(role string) bool { return role == "" || role == "other" }
	return a == b || isUnspecified(a) || isUnspecified(b)
}

// subjectTokens returns the tokens that the check looked up for the given role and kind. A merchant
// or terminal without a role counts as the payee.
func (x *Decision) subjectTokens(role, kind string) (tokens []*AskedToken) {
	for _, s := range x.GetSubjects() {
		subjectRole := s.Role
		if subjectRole == "other" {
			subjectRole = ""
		}
		if subjectRole == "" && (kind == "merchant" || kind == "terminal") {
			subjectRole = "payee"
		}
		if s.Kind == kind && subjectRole == role {
			tokens = append(tokens, s.Tokens...)
		}
	}
	return tokens
}

// sameTokens reports whether two subjects share a token (a keyed hash of the identifier), and
// whether their tokens are comparable at all. Tokens are comparable if they use the same key and
// stand for whole identifiers rather than parts, such as an e-mail domain.
func sameTokens(a, b []*AskedToken) (same, comparable bool) {
	for _, tokenA := range a {
		for _, tokenB := range b {
			if tokenA.Kind != "" || tokenB.Kind != "" || tokenA.Epoch != tokenB.Epoch {
				continue
			}
			comparable = true
			if bytes.Equal(tokenA.Token, tokenB.Token) {
				return true, true
			}
		}
	}
	return false, comparable
}

func sameSubjects(a, b []*Subject) bool {
	return slices.EqualFunc(a, b, func(a, b *Subject) bool {
		return a == b || a.Kind == b.Kind && a.Role == b.Role && slices.EqualFunc(a.Tokens, b.Tokens, func(a, b *AskedToken) bool {
			return a.Epoch == b.Epoch && a.Kind == b.Kind && bytes.Equal(a.Token, b.Token)
		})
	})
}
