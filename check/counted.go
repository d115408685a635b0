package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// roleShare is the set of a subject's facts that also count for its role.
type roleShare uint8

const (
	shareAttempts roleShare = 1 << iota // count_… and declined_count_…
	shareParties                        // parties_…
	shareMoney                          // all others

	shareAll = shareAttempts | shareParties | shareMoney
)

// party is the subject that represents the payer or the payee.
type party struct {
	hash uint64 // 0 if there is none
	kind risk.Kind
}

// findParty returns the counted subject of a role that has the lowest [payment.Rank].
func (w *workspace) findParty(q *Query, role risk.Role) (found party) {
	for i := range q.Subjects {
		s := &q.Subjects[i]
		isBetter := s.Role == role && (found.hash == 0 || payment.Rank(role, s.Kind) < payment.Rank(role, found.kind))
		if isBetter && w.countedHash(q, i) != 0 {
			found = party{w.countedHash(q, i), s.Kind}
		}
	}
	return found
}

// shareOf returns the facts that a subject contributes to its role. best is the kind that represents that role.
func shareOf(s *Subject, best risk.Kind) roleShare {
	switch {
	case s.Role == risk.RoleOther, payment.StandingOf(s.Role, s.Kind) == payment.Identifying:
		return shareAll
	case s.Role == risk.RolePayer && s.Kind == risk.KindIP:
		return 0
	case s.Role == risk.RolePayer && s.Kind == best: // its counterparties are payers; see payeesOf
		return shareAttempts | shareMoney
	case s.Kind == best:
		return shareAll
	case s.Role == risk.RolePayer && s.Kind == risk.KindDevice: // one device that tries many cards is a card tester
		return shareAttempts
	}
	return 0
}

// shareOfRole is shareOf for a subject of the check.
func (w *workspace) shareOfRole(s *Subject) roleShare {
	if s.Role == risk.RolePayee {
		return shareOf(s, w.payeeParty.kind)
	}
	return shareOf(s, w.payerParty.kind)
}

// MayCountForRole reports whether the subject contributes to the counters of its role, if the check has no better one.
func (s *Subject) MayCountForRole() bool { return shareOf(s, s.Kind) != 0 }

// addCountedSubject adds a subject to w.countedSubjects, if a rule reads its facts.
func (w *workspace) addCountedSubject(q *Query, i int, wants *rules.NeededFacts, salt uint64) {
	s, payer, payee := &q.Subjects[i], w.payerParty, w.payeeParty
	subject := countedSubject{subject: i, role: s.Role, kind: s.Kind, isForKind: wants.Kinds[s.Kind]}
	if wants.Roles[s.Role] {
		subject.share = w.shareOfRole(s)
	}
	if subject.share == 0 && !subject.isForKind || w.countedHash(q, i) == 0 {
		return
	}
	hash := w.countedHash(q, i)
	subject.hash = max(1, w.view.counterHash(s, hash)^salt)
	if former := formerHash(q, i); former != 0 {
		subject.former = w.view.counterHash(s, former) ^ salt
	}
	subject.partyRole = risk.RolePayer
	switch {
	case s.IsPayer():
		subject.party, subject.partyRole = counters.PartyOf(payee.hash), risk.RolePayee
	case s.Role == risk.RolePayee || hash != payer.hash: // a payer is not their own counterparty
		subject.party = counters.PartyOf(payer.hash)
	}
	w.countedSubjects = append(w.countedSubjects, subject)
	if wants.Parties && subject.share == shareAttempts|shareMoney {
		w.countedSubjects = append(w.countedSubjects, payeesOf(&subject, payee))
	}
}

// payeesList is mixed into the hash of payeesOf. It is part of the saved format.
const payeesList = 0x706179656573

// payeesOf returns a second subject for a shared identifier that stands for the payer. It supplies payer.parties_….
func payeesOf(standIn *countedSubject, payee party) countedSubject {
	return countedSubject{
		subject: standIn.subject, role: standIn.role, kind: standIn.kind, share: shareParties,
		party: counters.PartyOf(payee.hash), partyRole: risk.RolePayee, hash: max(1, counters.MixHashes(standIn.hash, payeesList)),
	}
}

// mergeFacts merges a subject's facts into those of its kind and its role. It may change m.
func (w *workspace) mergeFacts(s *countedSubject, m *rules.Velocity) {
	if s.isForKind {
		w.countedFacts.Kinds |= 1 << s.kind
		w.mergeVelocity(&w.facts.ByKind[s.kind].Moves, m)
	}
	if s.share != 0 {
		w.countedFacts.Roles |= 1 << s.role
		s.share.restrict(m)
		w.mergeVelocity(&w.facts.ByRole[s.role].Moves, m)
	}
}

func (w *workspace) mergeVelocity(merged, subject *rules.Velocity) {
	mergeCounts(merged, subject)
	mergeHabit(merged, subject)
	if w.programs.neededFacts.ReadsSetbacks() {
		mergeSetbacks(&merged.Setbacks, &subject.Setbacks)
	}
}

// restrict clears the facts that are not in the share.
func (share roleShare) restrict(m *rules.Velocity) {
	switch share {
	case shareAttempts:
		*m = rules.Velocity{Count: m.Count, Setbacks: rules.Setbacks{DeclinedCount: m.Setbacks.DeclinedCount}}
	case shareParties:
		*m = rules.Velocity{Parties: m.Parties}
	case shareAttempts | shareMoney:
		clear(m.Parties[:])
	}
}
