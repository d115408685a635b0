package check

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// countedSubject is a subject whose counters or usual amounts are read by rules.
type countedSubject struct {
	subject   int // index in the query
	role      risk.Role
	kind      risk.Kind
	isForKind bool // its facts count for its kind
	share     roleShare
	partyRole risk.Role // of its counterparty
	party     counters.Party
	hash      uint64
	former    uint64 // its hash under the previous token key; 0 for none
	key       uint64 // hash of the payment or refund and the subject; 0 if it cannot be identified

	wasCounted bool // Query.FindEarlier has found the payment with this subject
}

// countedRole returns the role for which the subject's facts count, or 0.
func (s *countedSubject) countedRole() risk.Role {
	if s.share != 0 {
		return s.role
	}
	return 0
}

// setVelocity fills in the subjects' payment counters and usual amounts (the Moves facts). It skips
// subjects for which no rule reads these facts.
func (w *workspace) setVelocity(q *Query) {
	wants := w.neededVelocityFacts()
	if wants == nil {
		return
	}
	w.findCountedSubjects(q, wants)
	w.useDeclared(q, wants)
	if len(w.countedSubjects) == 0 && len(wants.Counters) == 0 {
		w.noteUncountedPre(q, wants)
		return
	}
	if q.Foreign != nil {
		if w.readsCounters(w.programs.program) || slices.ContainsFunc(w.programs.fallbacks, w.readsCounters) {
			w.addNote(foreignCountsNote())
		}
		w.countedSubjects = w.countedSubjects[:0]
		return
	}
	d := w.checker.config.Dynamics
	if w.store = d.store; q.isRowWithoutID() {
		w.store = q.File.counters()
	}
	w.payment.IsOnlyRead = w.isLookUp || q.isRowWithoutID()
	w.addCounterNotes(d)
	if changes := d.keyChanges.Load(); changes != nil {
		w.addKeyChangeNote(q, changes, wants)
	}
	w.warmCounters(d.store, counters.NoEnding)
	w.takeTurn(q, wants)
	w.identifyPayment()
	if q.IsPast && q.FindEarlier != nil {
		w.markEarlierSubjects(q, d.store)
	}
	var m rules.Velocity
	if len(wants.Counters) > 0 {
		w.prepareDeclared(q)
	}
	mayLackPayments := false
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		hasLost := w.readCounters(d.store, s, &m)
		if w.store != d.store && w.store != nil {
			mayLackPayments = w.addFileRows(s, &m) || mayLackPayments
		}
		if hasLost {
			mayLackPayments = true
			w.addUpperFacts(d.store, s, &m)
		}
		w.mergeFacts(s, &m)
	}
	if len(wants.Counters) > 0 {
		w.readDeclared()
	}
	if mayLackPayments || len(w.declared.upper) > 0 || q.isRowWithoutID() && q.File.isFull() {
		w.addNote(fullMemoryNote())
	}
}

// readCounters reads a subject's facts from a store. The result is that of [counters.Store.Read].
func (w *workspace) readCounters(store *counters.Store, s *countedSubject, into *rules.Velocity) (mayLackPayments bool) {
	mayLackPayments = store.Read(w.paymentOf(s), into)
	if w.programs.neededFacts.ReadsSetbacks() {
		mayLackPayments = w.readSetbacks(store, s, &into.Setbacks) || mayLackPayments
	}
	return mayLackPayments
}

// resetVelocity forgets the counters of the last check. They are large, so it clears only those that were set.
func (w *workspace) resetVelocity() {
	w.store = nil
	for roles := w.countedFacts.Roles; roles != 0; roles &= roles - 1 {
		w.facts.ByRole[bits.TrailingZeros32(roles)].Moves = rules.Velocity{}
	}
	for kinds := w.countedFacts.Kinds; kinds != 0; kinds &= kinds - 1 {
		w.facts.ByKind[bits.TrailingZeros32(kinds)].Moves = rules.Velocity{}
	}
	w.countedFacts, w.countedSubjects = rules.FilledSubjects{}, w.countedSubjects[:0]
	w.upper, w.facts.Counters = w.upper[:0], w.facts.Counters[:0]
	w.declared.counters, w.declared.uses, w.declared.upper = w.declared.counters[:0], w.declared.uses[:0], w.declared.upper[:0]
}

func (w *workspace) warmCounters(store *counters.Store, ending counters.Ending) {
	hashes, keys, orders := make([]uint64, 0, counters.MaxWarmed), make([]uint64, 0, counters.MaxWarmed), make([]uint64, 0, 1)
	for i := range min(len(w.countedSubjects), counters.MaxWarmed) {
		s := &w.countedSubjects[i]
		if hashes = append(hashes, s.hash); s.key != 0 {
			keys = append(keys, s.key)
		}
	}
	if w.attempt.Order != 0 {
		orders = append(orders, w.attempt.Order)
	}
	use := counters.ToCount
	if ending == counters.Approval {
		use = counters.ToApprove
	} else if w.payment.Windows != 0 || w.payment.ReadsToday {
		use = counters.ToRead
	}
	store.Warm(hashes, keys, orders, use)
}

// readsCounters reports whether a program, which may be nil, reads the counters of a subject of the check.
func (w *workspace) readsCounters(program *rules.Program) bool {
	if program == nil {
		return false
	}
	wants := program.NeededFacts()
	return w.readsDeclared(program, false) || slices.ContainsFunc(w.countedSubjects, func(s countedSubject) bool { return s.share != 0 && wants.Roles[s.role] || wants.Kinds[s.kind] })
}

// addCounterNotes adds the reasons why the counts may be too low.
func (w *workspace) addCounterNotes(d *VelocityCounters) {
	switch {
	case len(w.countedSubjects)+len(w.declared.uses) == 0:
	case d.isRestoring.Load():
		w.addLoadingReason(restoringNote())
	case d.isIncomplete.Load():
		w.addLoadingReason(incompleteNote())
	case w.declared.isBehind, d.isRecounting.Load():
		w.addLoadingReason(restoringNote())
	case w.declared.lacksNode:
		w.addNote(lacksNodeNote())
	}
}

func newCounterNote(english, chinese string) *Note {
	return &Note{Subject: noSubject, Text: english, TextZH: chinese}
}

// restoringNote is added to answers while the saved counters are being loaded at startup.
var restoringNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node has just started and is still loading its velocity counters, so rules may count too few payments"))
})

// lacksNodeNote is added to answers until a declared counter has the stored decisions of all siblings.
var lacksNodeNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("another of your nodes is down, and a declared counter lacks its stored decisions, so rules may count too few payments"))
})

// incompleteNote is added to answers until the node has a copy of its siblings' counters.
var incompleteNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node is still copying velocity counters from the institution's other nodes, so rules may count too few payments"))
})

// foreignCountsNote is added to answers for other institutions.
var foreignCountsNote = sync.OnceValue(func() *Note {
	return newCounterNote(i18n.Both("this node belongs to another institution, so the payment was not counted and rules ran without payment history"))
})

// findCountedSubjects sets w.payment, and collects the subjects whose payments are counted.
func (w *workspace) findCountedSubjects(q *Query, wants *rules.NeededFacts) {
	currency := payment.CurrencyCode(q.Payment.Currency)
	w.payment = counters.Payment{
		Now: w.now, At: w.now, Amount: q.Payment.Amount, Currency: counters.CurrencyOf(currency),
		Windows: wants.Windows, ReadsToday: wants.Today, UTCOffsetMinutes: w.programs.utcOffsetMinutes,
	}
	if q.IsPast && 0 < q.Payment.Time && q.Payment.Time < w.now {
		w.payment.At, w.payment.IsPast = q.Payment.Time, true
	}
	w.knownHashes = 0
	w.payerParty, w.payeeParty = w.findParty(q, risk.RolePayer), w.findParty(q, risk.RolePayee)
	salt := w.checker.institutionSalt(q)
	// A guest's payments are always kept. If own rules already read a count, no fill follows when the hub's read it too.
	w.payment.IsOnlyForHabits = wants.Windows == 0 && !wants.Today && salt == 0
	w.describeAttempt(q, w.payerParty, currency, salt)
	for i := range q.Subjects {
		w.addCountedSubject(q, i, wants, salt)
	}
	w.setKeys()
}

// institutionSalt returns what separates a guest's subjects from those of other institutions. It is 0
// for the node's own institution.
func (c *Checker) institutionSalt(q *Query) uint64 {
	if c.config.Institution == "" || q.Institution == "" || q.Institution == c.config.Institution {
		return 0
	}
	return counters.MixHashes(hashID(q.Institution), 0)
}

// paymentOf returns w.payment as a subject sees it.
func (w *workspace) paymentOf(s *countedSubject) *counters.Payment {
	p := &w.payment
	p.Subject, p.Former = s.hash, s.former
	p.Key, p.Party = s.key, s.party
	p.IsAddress = s.kind == risk.KindIP
	p.WasCounted = s.wasCounted
	if w.isRefund { // it is none of the subject's payments
		p.Key, p.WasCounted = 0, false
	}
	return p
}

// isPayment reports whether a query counts as a payment.
func (w *workspace) isPayment(p *risk.Payment) bool { return !w.isLookUp && w.isAboutPayment(p) }

// isAboutPayment reports whether a query concerns a pending payment.
func (w *workspace) isAboutPayment(p *risk.Payment) bool {
	return payment.IsCounted(w.phase, p.Purpose, p.Amount != 0 || p.TransactionID != "")
}

// mergeCounts merges one subject's counts and sums into those of its role or kind. Each is the maximum
// over the subjects, so a payer who switches cards but uses the same phone still counts as a frequent
// payer.
func mergeCounts(merged, subject *rules.Velocity) {
	for i := range subject.Count {
		merged.Count[i] = max(merged.Count[i], subject.Count[i])
		merged.Amount[i] = max(merged.Amount[i], subject.Amount[i])
		merged.Parties[i] = max(merged.Parties[i], subject.Parties[i])
	}
	merged.PaidCountToday = max(merged.PaidCountToday, subject.PaidCountToday)
	merged.PaidAmountToday = max(merged.PaidAmountToday, subject.PaidAmountToday)
	merged.StolenCardSigns = max(merged.StolenCardSigns, subject.StolenCardSigns)
}

// mergeHabit chooses the subject whose usual amounts count for a role or kind. Among the subjects
// with a reliable habit, it is the one with the highest Excess. If there is none, it is the one with
// the most payments.
func mergeHabit(merged, subject *rules.Velocity) {
	useSubjectAmounts := subject.Payments > merged.Payments
	if merged.Payments >= counters.MinUsualAmounts {
		useSubjectAmounts = subject.Payments >= counters.MinUsualAmounts && subject.Excess > merged.Excess
	}
	if useSubjectAmounts {
		merged.Payments, merged.Mean, merged.Spread, merged.Excess = subject.Payments, subject.Mean, subject.Spread, subject.Excess
	}
}

// countPayment counts the payment once for each subject. It runs after the verdict, because a
// stopped payment must not affect the usual amounts.
func (w *workspace) countPayment(q *Query) {
	if w.store == nil {
		return
	}
	if w.isRefund && !w.isLookUp {
		w.addSetback(rules.Refund, &w.programs.neededFacts)
	}
	if !w.isPayment(&q.Payment) {
		return
	}
	w.setVerdictOfPayment(w.verdict.Advice)
	w.payment.IsDenied = w.payment.IsDenied || w.isAboveLimit(q.Payment.Amount)
	if w.attempt.Order != 0 {
		w.payment.Amounts = w.store.AddCheck(&w.attempt, w.payment.IsDenied)
	}
	if len(w.declared.counters) > 0 {
		w.countDeclared(q, w.verdict.Advice)
	}
	hasUnusualAmount := w.hasUnusualAmount()
	for i := range w.countedSubjects {
		if s := &w.countedSubjects[i]; !w.isRepeatedSubject(i) {
			w.payment.HasUnusualAmount = hasUnusualAmount && q.Subjects[s.subject].IsPayer()
			w.compareParties(s)
			w.store.Add(w.paymentOf(s))
		}
	}
}

func (w *workspace) setVerdictOfPayment(advice risk.Advice) {
	w.payment.IsUsual = advice <= risk.Observe
	w.payment.IsDenied = advice == risk.Deny
}

// isRepeatedSubject reports whether an earlier counted subject has the same counters.
func (w *workspace) isRepeatedSubject(i int) bool {
	return slices.ContainsFunc(w.countedSubjects[:i], func(o countedSubject) bool { return o.hash == w.countedSubjects[i].hash })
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

// neededVelocityFacts reports which facts the rules need. It returns nil if the payment counters are not in use.
func (w *workspace) neededVelocityFacts() *rules.NeededFacts {
	if w.checker.config.Dynamics == nil || !w.programs.neededFacts.Any {
		return nil
	}
	return &w.programs.neededFacts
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

// formerHash returns the hash that a subject had in the previous epoch, that is, before the network
// rotated the key with which identifiers are hashed. It returns 0 if the subject has tokens for
// only one epoch. The subject must have a countedToken.
func formerHash(q *Query, subject int) uint64 { return olderHash(q, subject, 0) }

// olderHash is like formerHash for one epoch. Zero means the newest of the older ones.
func olderHash(q *Query, subject int, epoch risk.Epoch) uint64 {
	newest := countedToken(&q.Subjects[subject])
	for _, lookups := range q.tokensOf(subject) {
		for i := range lookups {
			lookup := &lookups[i]
			if lookup.Epoch != newest.Epoch && (epoch == 0 || lookup.Epoch == epoch) && lookup.Kind == newest.Kind && lookup.Scope == newest.Scope {
				return hashToken(lookup.Kind, &lookup.Token)
			}
		}
	}
	return 0
}

// hashToken maps a token to a number that is the same in every process. It needs no hash function,
// because tokens are keyed hashes already.
func hashToken(kind risk.Kind, token *risk.Token) uint64 {
	return max(1, binary.BigEndian.Uint64(token[:])^uint64(kind)<<56)
}
