package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// countedSubject is a subject whose counters or usual amounts are read by rules.
type countedSubject struct {
	subject       int // index in the query
	role          risk.Role
	kind          risk.Kind
	hash          uint64
	paymentHash   uint64        // hash of the payment and the subject; 0 if the payment cannot be identified
	tablePosition entryPosition // position of paymentHash in the payment table
}

// setVelocity fills in the subjects' payment counters and usual amounts (the Moves facts). It skips
// subjects for which no rule reads these facts.
func (w *workspace) setVelocity(q *Query) {
	wants := w.neededVelocityFacts()
	if wants == nil {
		return
	}
	currency, _ := risk.Currencies.Canonical(q.Payment.Currency) // RMB and CNY are the same currency
	w.payment = subjectPayment{now: w.now, amount: q.Payment.Amount, currency: encodeCurrency(cmp.Or(currency, q.Payment.Currency)), unreadWindows: ^wants.Windows}
	w.partyHashes[risk.RolePayer], w.partyHashes[risk.RolePayee] = partyHash(q, risk.RolePayer), partyHash(q, risk.RolePayee)
	w.findCountedSubjects(q, wants)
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
		s.tablePosition = w.payment.tablePosition
		if wants.Roles[s.role] {
			mergeVelocity(&w.facts.ByRole[s.role].Moves, &m)
		}
		if wants.Kinds[s.kind] {
			mergeVelocity(&w.facts.ByKind[s.kind].Moves, &m)
		}
	}
}

// restoringNote is added to answers while the saved counters are being loaded at startup.
var restoringNote = Note{Subject: noSubject, Text: "this node has just started and is still loading its payment counters, so rules may see too few payments",
	TextZH: "本节点刚刚启动，仍在读取已记住的交易：按交易计数的规则可能偏低"}

// findCountedSubjects collects the subjects whose payments are counted. It also prefetches their
// entries in the payment table, so that the cache misses overlap.
func (w *workspace) findCountedSubjects(q *Query, wants *rules.NeededFacts) {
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
		counted := countedSubject{subject: i, role: s.Role, kind: s.Kind, hash: hashKey(counterKey(s))}
		if payment != 0 {
			counted.paymentHash = max(1, mixHashes(payment, counted.hash))
			if !w.payment.hasID {
				counted.paymentHash = withTime(counted.paymentHash, cmp.Or(q.Payment.Time, w.now))
			}
			w.prefetched ^= w.checker.config.Dynamics.payments.prefetch(counted.paymentHash)
		}
		w.countedSubjects = append(w.countedSubjects, counted)
	}
}

// hashPayment returns a hash that identifies a payment and is stable across processes. Queries with
// the same transaction id, amount, currency and payee refer to the same payment. If there is no id,
// the payer and the time are used instead; see withTime. If the payer, the payee or the amount is
// also missing, the result is 0, and each query counts as a separate payment.
func (w *workspace) hashPayment(p *risk.Payment) uint64 {
	idHash := hashID(p.TransactionID)
	if idHash == 0 {
		idHash = w.partyHashes[risk.RolePayer]
		if idHash == 0 || w.partyHashes[risk.RolePayee] == 0 || p.Amount == 0 {
			return 0
		}
	}
	return max(1, mixHashes(mixHashes(idHash, w.partyHashes[risk.RolePayee]), mixHashes(uint64(w.payment.amount), uint64(w.payment.currency))))
}

// isPayment reports whether a query concerns a pending payment. A request that specifies no phase
// gets PhasePre, so a query in that phase may also be a plain lookup or a customer screening.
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

// minUsualAmounts is the number of payments needed before a subject's usual amounts are reliable.
const minUsualAmounts = 10

// mergeVelocity merges one subject's facts into the combined facts for its role or kind. Each count
// and amount is the maximum over the subjects, so a payer who switches cards but uses the same
// phone still counts as a frequent payer. The usual amounts come from a single subject. Among the
// subjects with at least minUsualAmounts payments, the one with the highest Excess is chosen. If no
// subject qualifies, the one with the most payments is chosen.
func mergeVelocity(merged, subject *rules.Velocity) {
	for i := range subject.Count {
		merged.Count[i] = max(merged.Count[i], subject.Count[i])
		merged.Amount[i] = max(merged.Amount[i], subject.Amount[i])
		merged.Parties[i] = max(merged.Parties[i], subject.Parties[i])
	}
	merged.StolenCardSigns = max(merged.StolenCardSigns, subject.StolenCardSigns)
	useSubjectAmounts := subject.Payments > merged.Payments
	if merged.Payments >= minUsualAmounts {
		useSubjectAmounts = subject.Payments >= minUsualAmounts && subject.Excess > merged.Excess
	}
	if useSubjectAmounts {
		merged.Payments, merged.Mean, merged.Spread, merged.Excess = subject.Payments, subject.Mean, subject.Spread, subject.Excess
	}
}

// countPayment counts the payment once for each subject. It runs after the verdict, because a
// stopped payment must not affect the usual amounts.
func (w *workspace) countPayment(q *Query) {
	if w.neededVelocityFacts() == nil || !w.isPayment(&q.Payment) {
		return
	}
	w.payment.isUsual = w.verdict.Advice <= risk.Observe
	hasUnusualAmount := w.hasUnusualAmount()
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		if slices.ContainsFunc(w.countedSubjects[:i], func(o countedSubject) bool { return o.hash == s.hash }) {
			continue
		}
		w.payment.counterparty, w.payment.hash, w.payment.tablePosition, w.payment.kind = w.counterpartyHash(s), s.paymentHash, s.tablePosition, s.kind
		w.payment.hasUnusualAmount = hasUnusualAmount && q.Subjects[s.subject].IsPayer()
		w.checker.config.Dynamics.countPayment(s.hash, &w.payment)
	}
}

// counterpartyHash returns the hash of a subject's counterparty, or 0 if there is none. A payer who
// also appears with RoleOther does not count as their own counterparty.
func (w *workspace) counterpartyHash(s *countedSubject) uint64 {
	party := w.partyHashes[oppositeRole(s.role)]
	if s.role == risk.RoleOther && party == s.hash {
		return 0
	}
	return party
}

// partyHash returns the hash of the subject that has the given role, or 0 if there is none.
func partyHash(q *Query, role risk.Role) uint64 {
	party := q.partyIndex(role)
	if party < 0 {
		return 0
	}
	return hashKey(counterKey(&q.Subjects[party]))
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

// neededVelocityFacts reports which facts the rules need. It returns nil if the payment counters are not in use.
func (w *workspace) neededVelocityFacts() *rules.NeededFacts {
	if w.checker.config.Dynamics == nil || !w.programs.neededFacts.Any {
		return nil
	}
	return &w.programs.neededFacts
}

// counterKey returns the key under which the payments of a subject are counted.
func counterKey(s *Subject) Key {
	primary := risk.PrimaryToken(s.Kind, s.Asked)
	return Key{primary.Kind, primary.Token}
}
