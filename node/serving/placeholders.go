package serving

import (
	"fmt"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// NonIdentifyingNote reports whether a blacklisted value is non-identifying, and if so returns a note
// for the answer. A non-identifying value identifies no single person or company, like the placeholder
// "null" or a mail provider's domain; see [token.NonIdentifyingReason]. subject is the value's
// index in q.Subjects, and lookup is its token (keyed hash). If the request contains only the
// token, it is compared with the tokens of all known non-identifying values.
func (k *Keys) NonIdentifyingNote(q *check.Query, subject int, lookup *risk.TokenLookup) (check.Note, bool) {
	querySubject := &q.Subjects[subject]
	value := ""
	if scratch, ok := q.Origin.(*checkScratch); ok && subject < len(scratch.decoded.subjects) {
		value = scratch.decoded.subjects[subject].value
	}
	reason := k.Current().whyNonIdentifying(querySubject.Kind, value, lookup)
	if reason == token.Identifying {
		return check.Note{}, false
	}
	return nonIdentifyingValueNote(subject, reason), true
}

// IsPlaceholder reports whether a subject of q has the token of a common placeholder.
func (k *Keys) IsPlaceholder(q *check.Query, subject int) bool {
	return k.Current().hasPlaceholderToken(q.Subjects[subject].Kind, q.Subjects[subject].Asked)
}

// mark decides whether a subject is a name or a placeholder. The marks are stored with the decision, because its
// tokens do not reveal them.
func (k *KeyState) mark(s *check.Subject, sent *requestSubject) {
	s.IsName = sent.isName
	s.IsPlaceholder = sent.isPlaceholder || k.hasPlaceholderToken(s.Kind, s.Asked)
	if s.IsPlaceholder || !sent.isRaw() || len(s.Asked) == 0 {
		return
	}
	s.IsName = s.IsName || token.IsRawName(s.Kind, sent.value)
	// Normalising finds the rarer placeholders, but may allocate.
	mayBeMissing := !token.HasPlausibleNumber(sent.value) && token.MayBePlaceholder(sent.value)
	s.IsPlaceholder = token.LacksID(s.Kind, sent.value) || mayBeMissing && k.isValueMissing(sent, nil)
}

func (k *KeyState) hasPlaceholderToken(kind risk.Kind, tokens []risk.TokenLookup) bool {
	for i := range tokens {
		if lookup := &tokens[i]; lookup.Kind == kind && k.nonIdentifyingTokens.isValueMissing(lookup) {
			return true
		}
	}
	return false
}

// nonIdentifyingValueNote explains that members' listings are ignored for a non-identifying value.
// Only the hub's listings count for such a value.
func nonIdentifyingValueNote(subject int, reason token.NonIdentifyingReason) check.Note {
	return check.Note{Subject: subject,
		Text:   "the value " + reason.String() + ", so listings reported by members are ignored",
		TextZH: i18n.Fill("the value %s, so listings reported by members are ignored", reason.Chinese())}
}

// whyNonIdentifying returns why a value identifies nobody, or token.Identifying if it identifies someone.
func (k *KeyState) whyNonIdentifying(kind risk.Kind, value string, lookup *risk.TokenLookup) token.NonIdentifyingReason {
	if value != "" {
		if reason, isKnown := k.quickWhyNonIdentifying(kind, value, lookup); isKnown {
			return reason
		}
		normalised, err := token.Normalise(kind, value)
		if err != nil {
			return token.Identifying
		}
		return token.WhyLookupIgnored(normalised, *lookup)
	}
	reason := k.nonIdentifyingTokens.reasons[*lookup]
	if reason == token.MailProvider && kind != risk.KindEmail {
		return token.Identifying
	}
	return reason
}

// quickWhyNonIdentifying is a fast path for whyNonIdentifying that avoids normalizing the identifier.
// isKnown is false if it cannot decide.
func (k *KeyState) quickWhyNonIdentifying(kind risk.Kind, value string, lookup *risk.TokenLookup) (reason token.NonIdentifyingReason, isKnown bool) {
	switch kind {
	case risk.KindDomain, risk.KindEmail, risk.KindURL: // 163.com contains digits, but is a mail provider
		return token.Identifying, false
	}
	switch {
	case lookup.Kind != kind:
		return token.Identifying, false
	case k.nonIdentifyingTokens.isValueMissing(lookup):
		return k.nonIdentifyingTokens.reasons[*lookup], true
	case kind == risk.KindIP:
		return token.Identifying, !token.UnroutedIP(value)
	}
	return token.Identifying, token.HasPlausibleNumber(value)
}

// notePayeeMissing adds a note to the answer if all of the payee's identifiers are placeholders,
// because no listing can then be found. It ignores the payer, because many clients send a
// placeholder for the payer's device.
func (s *Service) notePayeeMissing(q *check.Query, decoded *decodedRequest, keys *KeyState) {
	firstMissing := -1
	for i := range decoded.subjects {
		subject := &decoded.subjects[i]
		switch {
		case subject.role != risk.RolePayee:
			continue
		case subject.unreadable || !keys.isValueMissing(subject, q.Subjects[i].Asked):
			return
		case firstMissing < 0:
			firstMissing = i
		}
	}
	if firstMissing >= 0 {
		// With Fails set, the advice is at least as strict as the rule set's on_error advice.
		s.addNote(q, "subjects.value", check.Note{Subject: firstMissing, Fails: true,
			Text:   fmt.Sprintf("subjects[%d].value: this value is a placeholder, and the payee has no other identifier, so no listings were looked up; add the payee's account, merchant or phone", firstMissing),
			TextZH: fmt.Sprintf(i18n.Chinese("subject %d is a placeholder, and the payee has no other identifier, so no listings were looked up; add the payee's account, merchant or phone"), firstMissing+1)})
	}
}

// isValueMissing reports whether a subject's value is a placeholder or a private address. tokens
// holds the subject's tokens.
func (k *KeyState) isValueMissing(subject *requestSubject, tokens []risk.TokenLookup) bool {
	switch {
	case k.hasPlaceholderToken(subject.kind, tokens):
		return true
	case subject.value == "":
		return false
	case subject.kind == risk.KindIP:
		return token.UnroutedIP(subject.value)
	case token.HasPlausibleNumber(subject.value):
		return false
	}
	normalised, err := token.Normalise(subject.kind, subject.value)
	return err == nil && countsAsMissing(token.WhyNonIdentifying(normalised))
}

// countsAsMissing reports whether a value with this reason is treated as absent. A mail provider's
// domain is not, because the provider itself can be a payee.
func countsAsMissing(reason token.NonIdentifyingReason) bool {
	return reason == token.Placeholder || reason == token.Unrouted
}

// nonIdentifyingTokens holds the tokens of all known non-identifying values.
type nonIdentifyingTokens struct {
	reasons map[risk.TokenLookup]token.NonIdentifyingReason
	// missing is a bitmap, indexed by bitmapIndex, that has a bit set for each token that counts as
	// missing. If a token's bit is clear, the map lookup can be skipped.
	missing [1 << bitmapIndexBits / 64]uint64
}

// bitmapIndexBits is the width of an index into the bitmap. It keeps the bitmap at 8 KiB, so that it
// stays in the processor's cache.
const bitmapIndexBits = 16

func bitmapIndex(t *risk.Token) uint32 {
	return uint32(t[0])<<8 | uint32(t[1])
}

func (set *nonIdentifyingTokens) isValueMissing(lookup *risk.TokenLookup) bool {
	bit := bitmapIndex(&lookup.Token)
	return set.missing[bit/64]>>(bit%64)&1 == 1 && countsAsMissing(set.reasons[*lookup])
}

// loadNonIdentifyingTokens computes the tokens of all known non-identifying values. It runs often
// during large imports, so it reuses the previous tokens if the keys are unchanged.
func loadNonIdentifyingTokens(ring *token.Keyring, previous *KeyState) *nonIdentifyingTokens {
	if previous != nil && slices.Equal(previous.Ring.Epochs(), ring.Epochs()) {
		return previous.nonIdentifyingTokens
	}
	set := &nonIdentifyingTokens{reasons: ring.NonIdentifyingTokens()}
	for lookup, reason := range set.reasons {
		if countsAsMissing(reason) {
			bit := bitmapIndex(&lookup.Token)
			set.missing[bit/64] |= 1 << (bit % 64)
		}
	}
	return set
}
