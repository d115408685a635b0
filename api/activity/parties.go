package activity

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// OwnTokens returns a subject with only the tokens that stand for itself. A check also has those of its ranges,
// parent domains and the like, which other subjects share.
func OwnTokens(s *apiv1.Subject) *apiv1.Subject {
	own := &apiv1.Subject{Kind: s.Kind, Role: s.Role, NameOnly: s.NameOnly, Placeholder: s.Placeholder}
	hasScopes := s.Kind == risk.KindIP.String() || s.Kind == risk.KindDomain.String()
	for _, t := range s.Tokens { // the narrowest comes first
		isOfSameKey := func(other *apiv1.AskedToken) bool { return other.Epoch == t.Epoch }
		isWider := hasScopes && slices.ContainsFunc(own.Tokens, isOfSameKey)
		if t.Kind == "" && !isWider {
			own.Tokens = append(own.Tokens, &apiv1.AskedToken{Epoch: t.Epoch, Token: t.Token})
		}
	}
	return own
}

// Brief returns the parts of a decision that [stored.CheckOf] reads. The result shares its payment and outcomes.
func Brief(d *apiv1.Decision) *apiv1.Decision {
	brief := &apiv1.Decision{Id: d.Id, AtMs: d.AtMs, Payment: d.Payment, Outcomes: d.Outcomes, Past: d.Past, History: d.History}
	brief.OnlyFinding, brief.OutcomesDeleted = d.OnlyFinding, d.OutcomesDeleted
	brief.Answer = &apiv1.CheckResponse{Advice: d.Answer.GetAdvice(), Unenforced: d.Answer.GetUnenforced()}
	for _, r := range d.Answer.GetReasons() {
		if r.LimitAmount != nil {
			brief.Answer.Reasons = append(brief.Answer.Reasons, &apiv1.Reason{Advice: r.Advice, LimitAmount: r.LimitAmount})
		}
	}
	for _, subject := range d.Subjects {
		brief.Subjects = append(brief.Subjects, OwnTokens(subject))
	}
	return brief
}

// AreSame reports whether two subjects have a token of their kind in common.
func AreSame(a, b *apiv1.Subject) bool {
	return a.Kind == b.Kind && slices.ContainsFunc(a.Tokens, func(t *apiv1.AskedToken) bool {
		return t.Kind == "" && hasToken(b, t)
	})
}

func hasToken(s *apiv1.Subject, t *apiv1.AskedToken) bool {
	return slices.ContainsFunc(s.Tokens, func(other *apiv1.AskedToken) bool { return bytes.Equal(other.Token, t.Token) })
}

// PayeeOf returns the subject that represents a check's payee, or nil.
func PayeeOf(d *apiv1.Decision) *apiv1.Subject {
	return subjectOf(d, stored.PartiesOf(d.Subjects).Payee())
}

// PayerOf returns the subject that represents a check's payer, or nil.
func PayerOf(d *apiv1.Decision) *apiv1.Subject {
	return subjectOf(d, stored.PartiesOf(d.Subjects).Payer())
}

func payeeOf(p *stored.Payment) *apiv1.Subject { return asParty(stored.Subject(p, p.Parties.Payee())) }
func payerOf(p *stored.Payment) *apiv1.Subject { return asParty(stored.Subject(p, p.Payer())) }

func subjectOf(d *apiv1.Decision, id payment.Identifier) *apiv1.Subject {
	return first(d, func(s *apiv1.Subject) bool { return slices.Contains(stored.PartiesOf([]*apiv1.Subject{s}), id) })
}

// asParty returns s without its role and its shared tokens. s may be nil.
func asParty(s *apiv1.Subject) *apiv1.Subject {
	if s == nil {
		return nil
	}
	return &apiv1.Subject{Kind: s.Kind, Tokens: OwnTokens(s).Tokens}
}

// DeviceOf returns the payer's device, or nil.
func DeviceOf(d *apiv1.Decision) *apiv1.Subject {
	return first(d, func(s *apiv1.Subject) bool { return isKind(s, risk.KindDevice) && !hasRole(s, risk.RolePayee) })
}

func addressOf(d *apiv1.Decision) *apiv1.Subject {
	return first(d, func(s *apiv1.Subject) bool { return isKind(s, risk.KindIP) && !hasRole(s, risk.RolePayee) })
}

func isKind(s *apiv1.Subject, kind risk.Kind) bool  { return s.Kind == kind.String() }
func hasRole(s *apiv1.Subject, role risk.Role) bool { return s.Role == role.String() }

func first(d *apiv1.Decision, isWanted func(*apiv1.Subject) bool) *apiv1.Subject {
	for _, s := range d.Subjects {
		if len(s.Tokens) > 0 && !s.Placeholder && isWanted(s) {
			return asParty(s)
		}
	}
	return nil
}

// maxPartyTokens keeps the address of a party's page short, however many spellings it has.
const maxPartyTokens = 8

// partySet counts payments by party. A party that had the tokens of two keys in one payment stays one party.
type partySet struct {
	all     []*apiv1.Party
	byToken map[string]*apiv1.Party
}

func (set *partySet) find(s *apiv1.Subject) *apiv1.Party {
	for _, t := range s.GetTokens() {
		if party := set.byToken[string(t.Token)]; party != nil {
			return party
		}
	}
	return nil
}

// findOrAdd gives the party those tokens of s that belong to further keys.
func (set *partySet) findOrAdd(s *apiv1.Subject) *apiv1.Party {
	party := set.find(s)
	if party == nil {
		party = &apiv1.Party{Subject: &apiv1.Subject{Kind: s.Kind}}
		set.all = append(set.all, party)
	}
	if set.byToken == nil {
		set.byToken = map[string]*apiv1.Party{}
	}
	for _, t := range s.Tokens {
		set.byToken[string(t.Token)] = party
		if len(party.Subject.Tokens) < maxPartyTokens && !hasToken(party.Subject, t) {
			party.Subject.Tokens = append(party.Subject.Tokens, t)
		}
	}
	return party
}

// addUnless counts a payment for s, unless s is nil or the excepted subject.
func (set *partySet) addUnless(excepted, s *apiv1.Subject, p *stored.Payment) {
	if s != nil && !AreSame(s, excepted) {
		count(set.findOrAdd(s), p)
	}
}

func count(party *apiv1.Party, p *stored.Payment) {
	party.Payments++
	if p.IsFraud() {
		party.Frauds++
	}
}

func byPayments(a, b *apiv1.Party) int {
	return cmp.Or(cmp.Compare(b.Payments, a.Payments), cmp.Compare(b.Frauds, a.Frauds))
}

func (set *partySet) busiest() *apiv1.Parties {
	sorted := slices.SortedStableFunc(slices.Values(set.all), byPayments)
	return &apiv1.Parties{Count: uint32(len(sorted)), First: sorted[:min(len(sorted), maxBusiest)]}
}
