package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// countedSubject is a subject whose counters or usual amounts are read by rules.
type countedSubject struct {
	subject     int // index in the query
	role        risk.Role
	kind        risk.Kind
	hash        uint64
	paymentHash uint64        // hash of payment and subject; 0 if it is not identified
	place       entryPosition // place of the entry with this hash
}

// setVelocity sets the facts that this node has counted itself, for each subject whose facts the rules
// read. If they read none, it returns at once.
func (w *workspace) setVelocity(q *Query) {
	wants := w.wants()
	if wants == nil {
		return
	}
	currency, _ := risk.Currencies.Canonical(q.Payment.Currency) // RMB and CNY are the same currency
	w.payment = subjectPayment{now: w.now, amount: q.Payment.Amount, currency: encodeCurrency(cmp.Or(currency, q.Payment.Currency)), unreadWindows: ^wants.Windows}
	w.partyHashes[risk.RolePayer], w.partyHashes[risk.RolePayee] = partyHash(q, risk.RolePayer), partyHash(q, risk.RolePayee)
	w.findCounted(q, wants)
	w.filledFacts.Moves = len(w.countedSubjects) > 0
	if len(w.countedSubjects) > 0 && w.checker.config.Dynamics.isRestoring.Load() {
		w.addNote(&restoringNote)
	}
	if note := w.checker.config.Dynamics.shortageWarning.Load(); note != nil && len(w.countedSubjects) > 0 {
		w.addNote(note)
	}
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		w.payment.counterparty, w.payment.hash = w.counterpartyHash(s), s.paymentHash
		var m rules.Velocity
		if d := w.checker.config.Dynamics; !d.read(s.hash, &w.payment, &m) && len(q.Subjects[s.subject].Asked) > 1 {
			if former := formerHash(&q.Subjects[s.subject]); former != 0 && d.copyToNewHash(former, s.hash, w.now) {
				d.read(s.hash, &w.payment, &m)
			}
		}
		s.place = w.payment.place
		if wants.Roles[s.role] {
			mergeVelocity(&w.facts.ByRole[s.role].Moves, &m)
		}
		if wants.Kinds[s.kind] {
			mergeVelocity(&w.facts.ByKind[s.kind].Moves, &m)
		}
	}
}

// restoringNote is in answers while the saved counts are loaded after a start.
var restoringNote = Note{Subject: noSubject, Text: "this node has just started and is still loading its counts of payments, so rules may see too few",
	TextZH: "本节点刚刚启动，仍在读取已记住的交易：按交易计数的规则可能偏低"}

// findCounted lists the subjects whose payments are counted. It also starts to load the memory for
// all their payments, so that the lookups do not wait one after the other.
func (w *workspace) findCounted(q *Query, wants *rules.NeededFacts) {
	payment := uint64(0)
	if w.isPayment(&q.Payment) {
		payment = w.hashPayment(&q.Payment)
	}
	w.payment.hasID = q.Payment.TransactionID != ""
	w.countedSubjects = w.countedSubjects[:0]
	for i := range q.Subjects {
		s := &q.Subjects[i]
		if len(s.Asked) == 0 || !wants.Roles[s.Role] && !wants.Kinds[s.Kind] {
			continue
		}
		one := countedSubject{subject: i, role: s.Role, kind: s.Kind, hash: hashKey(ownKey(s))}
		if payment != 0 {
			one.paymentHash = max(1, mixHashes(payment, one.hash))
			if !w.payment.hasID {
				one.paymentHash = withTime(one.paymentHash, cmp.Or(q.Payment.Time, w.now))
			}
			w.prefetched ^= w.checker.config.Dynamics.payments.prefetch(one.paymentHash)
		}
		w.countedSubjects = append(w.countedSubjects, one)
	}
}

// hashPayment returns a hash that identifies a payment, the same in every process. Queries with the
// same transaction id, amount, currency and payee are about the same payment. Without an id, the
// payer and the time take its place; see withTime. If the payer, the payee or the amount is
// missing too, the result is 0, and each query counts as a payment.
func (w *workspace) hashPayment(p *risk.Payment) uint64 {
	which := hashID(p.TransactionID)
	if which == 0 {
		which = w.partyHashes[risk.RolePayer]
		if which == 0 || w.partyHashes[risk.RolePayee] == 0 || p.Amount == 0 {
			return 0
		}
	}
	return max(1, mixHashes(mixHashes(which, w.partyHashes[risk.RolePayee]), mixHashes(uint64(w.payment.amount), uint64(w.payment.currency))))
}

// isPayment reports whether a query is about a payment that is about to be made. If a request has no
// phase, package serving sets the phase pre. So in this phase, a query may also be a lookup, or about
// a customer.
func (w *workspace) isPayment(p *risk.Payment) bool {
	switch w.phase {
	case risk.PhaseIn:
		return true
	case risk.PhasePre:
		return (p.Amount != 0 || p.TransactionID != "") && p.Purpose&(risk.PurposeOnboarding|risk.PurposeInvestigation) == 0
	default:
		return false
	}
}

// minUsualAmounts is the number of payments from which the usual amounts are reliable.
const minUsualAmounts = 10

// mergeVelocity adds the facts about another subject of the same role or kind. Each count and amount is
// the highest of any subject. So a payer who changes the card and keeps the phone is still a
// frequent payer. The usual amounts are those of one subject. It is the one whose usual amounts
// this payment exceeds most, among subjects with at least habitual payments. If there is none, it
// is the one with the most payments.
func mergeVelocity(all, one *rules.Velocity) {
	for i := range one.Count {
		all.Count[i] = max(all.Count[i], one.Count[i])
		all.Amount[i] = max(all.Amount[i], one.Amount[i])
		all.Parties[i] = max(all.Parties[i], one.Parties[i])
	}
	all.StolenCardSigns = max(all.StolenCardSigns, one.StolenCardSigns)
	better := one.Payments > all.Payments
	if all.Payments >= minUsualAmounts {
		better = one.Payments >= minUsualAmounts && one.Excess > all.Excess
	}
	if better {
		all.Payments, all.Mean, all.Spread, all.Excess = one.Payments, one.Mean, one.Spread, one.Excess
	}
}

// countPayment counts the payment for each subject once. It runs after the verdict, because a payment
// that was stopped is not a usual amount.
func (w *workspace) countPayment(q *Query) {
	if w.wants() == nil || !w.isPayment(&q.Payment) {
		return
	}
	w.payment.isUsual = w.verdict.Advice <= risk.Observe
	hasUnusualAmount := w.hasUnusualAmount()
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		if slices.ContainsFunc(w.countedSubjects[:i], func(o countedSubject) bool { return o.hash == s.hash }) {
			continue
		}
		w.payment.counterparty, w.payment.hash, w.payment.place, w.payment.kind = w.counterpartyHash(s), s.paymentHash, s.place, s.kind
		w.payment.hasUnusualAmount = hasUnusualAmount && q.Subjects[s.subject].IsPayer()
		w.checker.config.Dynamics.countPayment(s.hash, &w.payment)
	}
}

// counterpartyHash returns the hash of a subject's counterparty; 0 for none. If the payer is named again
// without a role, he is not his own counterparty.
func (w *workspace) counterpartyHash(s *countedSubject) uint64 {
	party := w.partyHashes[oppositeRole(s.role)]
	if s.role == risk.RoleOther && party == s.hash {
		return 0
	}
	return party
}

// partyHash returns the hash of the subject in a role; 0 for none.
func partyHash(q *Query, role risk.Role) uint64 {
	party := q.partyIndex(role)
	if party < 0 {
		return 0
	}
	return hashKey(ownKey(&q.Subjects[party]))
}

// partyIndex returns the index of the subject in a role; -1 for none. If there are several, it returns
// the one with the lowest kind, so that the order of the subjects makes no difference.
func (q *Query) partyIndex(role risk.Role) int {
	party := -1
	for i := range q.Subjects {
		if o := &q.Subjects[i]; role != 0 && o.Role == role && len(o.Asked) > 0 && (party < 0 || o.Kind < q.Subjects[party].Kind) {
			party = i
		}
	}
	return party
}

// wants returns the facts that rules read. It returns nil if no payments have to be read or
// counted.
func (w *workspace) wants() *rules.NeededFacts {
	if w.checker.config.Dynamics == nil || !w.programs.wants.Any {
		return nil
	}
	return &w.programs.wants
}

// ownKey returns the key under which the payments of a subject are counted.
func ownKey(s *Subject) Key {
	own := risk.PrimaryToken(s.Kind, s.Asked)
	return Key{own.Kind, own.Token}
}
