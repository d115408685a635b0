package trials

import (
	"reflect"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/rules"
)

// policyComparison computes the advice for earlier payments under the active policy and under a
// candidate policy. A policy determines how much weight each listing carries.
//
// A recorded answer contains only the total weight, so the individual listings must be read from the
// current state. They may have changed since the answer was given. As a safeguard, the listings are
// used only if they reproduce the recorded answer under the original policy.
type policyComparison struct {
	pastListings *check.PastListings
	byVersion    map[uint32]*risk.Policy // policies that earlier answers may have used
	active       *risk.Policy
	candidate    *risk.Policy

	query check.Query
}

// NewPolicyTrial returns a trial of a candidate policy under the active rules. knownPolicies lists
// the policies that earlier answers may have used, starting with the active policy.
func NewPolicyTrial(active *rules.Program, candidate *risk.Policy, examples int, past *check.PastListings, knownPolicies ...*risk.Policy) *Trial {
	t := New(active, active, examples, nil)
	t.policies = &policyComparison{pastListings: past, byVersion: map[uint32]*risk.Policy{}, active: knownPolicies[0], candidate: candidate}
	for _, p := range slices.Backward(knownPolicies) {
		t.policies.byVersion[p.Version] = p
	}
	return t
}

// decideUnderPolicies returns a payment's duties under the active and the candidate policy. ok is
// false if the listings behind the original answer cannot be reconstructed.
func (t *Trial) decideUnderPolicies(decision *apiv1.Decision) (active, candidate duty.Fold, ok bool) {
	p, isListed := t.policies, decision.Answer.GetListed()
	if !isListed || !p.readListings(decision, &t.facts) { // without listings, the policy is irrelevant
		active = t.active.decide(&t.facts, foldWithoutRules(decision.Answer))
		return active, active, !isListed
	}
	active = t.active.decide(&t.facts, p.apply(p.active, decision.Answer, &t.facts))
	return active, t.candidate.decide(&t.facts, p.apply(p.candidate, decision.Answer, &t.facts)), true
}

// readListings loads the listings for a recorded payment, and reports whether they reproduce the
// recorded answer.
func (p *policyComparison) readListings(decision *apiv1.Decision, facts *rules.Facts) bool {
	if !restoreQuery(decision, facts, &p.query) || p.pastListings.Read(&p.query, decision.AtMs, decision.Answer.Size) != nil {
		return false
	}
	version := p.active.Version
	if weights := decision.Answer.Weights; len(weights) > 0 {
		version = weights[0].Policy
	}
	if policy := p.byVersion[version]; policy != nil {
		return p.reproduces(policy, decision.Answer, facts)
	}
	for _, policy := range p.byVersion { // a rollback gives an old policy a new version
		if p.reproduces(policy, decision.Answer, facts) {
			return true
		}
	}
	return false
}

// reproduces reports whether the loaded listings yield answer under policy.
func (p *policyComparison) reproduces(policy *risk.Policy, answer *apiv1.CheckResponse, facts *rules.Facts) bool {
	verdict, weighedFacts := p.pastListings.Weigh(policy)
	return p.verdictAdvice(verdict) == listingsAdvice(answer) && sameWeights(verdict.Weights, answer.Weights) && sameFacts(weighedFacts, facts)
}

// restoreQuery rebuilds the query of a recorded decision in q. It returns false if the decision
// uses a kind or role from a newer release.
func restoreQuery(decision *apiv1.Decision, facts *rules.Facts, q *check.Query) bool {
	var ok bool
	q.Payment, q.Institution = facts.Payment, decision.Institution
	q.Subjects, ok = AppendSubjects(q.Subjects[:0], decision)
	return ok
}

// AppendSubjects appends the subjects of a recorded decision. It returns false if a subject has a
// kind or role unknown to this release.
func AppendSubjects(subjects []check.Subject, decision *apiv1.Decision) ([]check.Subject, bool) {
	for _, s := range decision.Subjects {
		kind, kindErr := risk.ParseKind(s.Kind)
		role, roleErr := risk.ParseRole(s.Role)
		if kindErr != nil || roleErr != nil {
			return subjects, false
		}
		subject := check.Subject{Kind: kind, Role: role, IsName: s.NameOnly, IsPlaceholder: s.Placeholder}
		if spare := subjects[len(subjects):cap(subjects)]; len(spare) > 0 {
			subject.Asked = spare[0].Asked[:0]
		}
		for _, token := range s.Tokens {
			parsed := risk.TokenLookup{Kind: kind, Scope: wire.ScopeOf(token.Scope), Epoch: risk.Epoch(token.Epoch)}
			if token.Kind != "" {
				if parsed.Kind, kindErr = risk.ParseKind(token.Kind); kindErr != nil {
					return subjects, false
				}
			}
			if copy(parsed.Token[:], token.Token) != len(parsed.Token) {
				return subjects, false
			}
			subject.Asked = append(subject.Asked, parsed)
		}
		subjects = append(subjects, subject)
	}
	return subjects, true
}

// apply weighs the loaded listings under policy and updates facts accordingly. It returns the
// duties that do not come from a rule.
func (p *policyComparison) apply(policy *risk.Policy, answer *apiv1.CheckResponse, facts *rules.Facts) (fold duty.Fold) {
	verdict, weighedFacts := p.pastListings.Weigh(policy)
	copyListings(weighedFacts, facts)
	fold.AddWeights(verdict.Weights)
	for i := range verdict.Reasons {
		if r := &verdict.Reasons[i]; r.Rule != risk.ReasonInput {
			fold.Add(r.Advice, r.Limit)
		}
	}
	for _, r := range answer.Reasons {
		if isFault(r) {
			fold.Add(parseAdvice(r.Advice), risk.AmountLimit{})
		}
	}
	return fold
}

// copyListings replaces the facts about listings, and keeps the payment counters.
func copyListings(from, to *rules.Facts) {
	to.RemoveListings()
	to.Protocol = from.Protocol
	for _, e := range from.Evidence() {
		to.AddEvidence(e)
	}
	if len(from.Evidence()) > 0 {
		return
	}
	zipFacts(from, to, func(src, dst *rules.SubjectFacts) bool { // up to protocol 10, there are only summaries
		codes, counters, present := append(dst.Codes[:0], src.Codes...), dst.Moves, dst.Present
		*dst = *src
		dst.Codes, dst.Moves, dst.Present = codes, counters, present
		return true
	})
}

// verdictAdvice returns the strictest advice in verdict, ignoring reasons about unreadable input.
func (p *policyComparison) verdictAdvice(verdict *risk.Verdict) risk.Advice {
	advice := risk.Allow
	for i := range verdict.Reasons {
		if r := &verdict.Reasons[i]; r.Rule != risk.ReasonInput {
			advice = max(advice, r.Advice)
		}
	}
	return advice
}

func sameWeights(weights []risk.SubjectWeight, recorded []*apiv1.Weight) bool {
	return slices.EqualFunc(weights, recorded, func(w risk.SubjectWeight, m *apiv1.Weight) bool {
		return int32(w.Subject) == m.Subject && uint32(w.Confidence) == m.Confidence && uint32(w.Origins) == m.Origins &&
			w.Authority == m.Authority && w.AtMost.String() == m.AtMost && w.ReviewDue == m.ReviewDue && uint32(w.Witnesses) == m.Witnesses
	})
}

// sameFacts reports whether a and b agree on all facts about listings.
func sameFacts(a, b *rules.Facts) bool {
	return zipFacts(a, b, func(a, b *rules.SubjectFacts) bool {
		if !a.Listed && !b.Listed {
			return true
		}
		factsA, factsB := *a, *b
		factsA.Codes, factsA.Moves, factsA.Present = nil, factsB.Moves, factsB.Present
		factsB.Codes = nil
		return slices.Equal(a.Codes, b.Codes) && reflect.DeepEqual(factsA, factsB)
	})
}

// zipFacts calls visit for each pair of corresponding subject facts in a and b. It stops and
// returns false as soon as visit returns false.
func zipFacts(a, b *rules.Facts, visit func(a, b *rules.SubjectFacts) bool) bool {
	ok := visit(&a.Any, &b.Any)
	for i := range a.ByRole {
		ok = ok && visit(&a.ByRole[i], &b.ByRole[i])
	}
	for i := range a.ByKind {
		ok = ok && visit(&a.ByKind[i], &b.ByKind[i])
	}
	return ok
}
