package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// describeAttempt sets w.attempt. Its Hash identifies a payment or a refund, and is stable across processes. It
// covers transaction id, amount, currency and payee. Without an id, [Query.DecisionID] takes its place, so that only an
// outcome finds the payment again. If that is missing too, it is 0.
func (w *workspace) describeAttempt(q *Query, payer party, currency string, salt uint64) {
	p := &q.Payment
	w.attempt = counters.Check{Amount: p.Amount, Now: w.now, IsIn: w.phase == risk.PhaseIn, IsLater: q.IsPast || q.IsLookUp}
	w.isRefund = p.IsRefund && w.phase == risk.PhasePost && p.Amount > 0
	if !w.isAboutPayment(p) && !w.isRefund { // a look-up of a counted payment must not see that payment either
		return
	}
	letters := uint64(0)
	for i := range min(len(currency), 4) {
		letters = letters<<8 | uint64(currency[i])
	}
	idHash := hashID(p.TransactionID)
	if idHash != 0 && !w.isRefund {
		w.attempt.Order = max(1, counters.MixHashes(idHash, letters^salt))
		w.addParties(q, risk.RolePayer)
		w.addParties(q, risk.RolePayee)
		if payer.kind == risk.KindDevice { // it may change, so the attempt only notes that there is one
			w.attempt.Parties.Add(risk.RolePayer, payer.kind, 0)
		}
	}
	// Here a placeholder is as good as any payee. A stored answer has only tokens, which do not reveal
	// every placeholder, and a correction must find the same hash.
	payee := uint64(0)
	if i := q.partyIndex(risk.RolePayee); i >= 0 {
		payee = subjectHash(&q.Subjects[i])
	}
	if idHash == 0 {
		idHash = hashID(q.DecisionID)
	}
	if idHash == 0 {
		return
	}
	w.attempt.Hash = max(1, counters.MixHashes(counters.MixHashes(idHash, payee), counters.MixHashes(uint64(p.Amount), letters)))
}

// addParties adds the identifiers of a role to w.attempt. Device and address can change during a payment.
func (w *workspace) addParties(q *Query, role risk.Role) {
	for i := range q.Subjects {
		s := &q.Subjects[i]
		if s.Role != role || s.Kind == risk.KindDevice || s.Kind == risk.KindIP {
			continue
		}
		hash := w.countedHash(q, i)
		if s.IsName && payment.IsParty(role, s.IsName, s.IsPlaceholder) {
			hash = subjectHash(s)
		}
		if hash != 0 {
			w.attempt.Parties.Add(role, s.Kind, hash)
		}
	}
}

// hashID returns the hash of a transaction id, or 0 if there is none.
func hashID(id string) uint64 {
	if id == "" {
		return 0
	}
	h := uint64(14695981039346656037) // FNV-1a
	for i := range len(id) {
		h = (h ^ uint64(id[i])) * 1099511628211
	}
	return max(1, h)
}

// setKeys derives the subjects' keys from w.attempt.
func (w *workspace) setKeys() {
	if w.attempt.Hash == 0 {
		return
	}
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		s.key = max(1, counters.MixHashes(w.attempt.Hash, s.hash))
	}
}

// identifyPayment finds out which of the payments with its transaction id a check is about.
func (w *workspace) identifyPayment() {
	if w.attempt.Order == 0 {
		return
	}
	assumed := w.attempt.Hash
	w.payment.Amounts = w.checker.config.Dynamics.store.Identify(&w.attempt)
	w.identifyInLive(assumed)
	if w.attempt.Hash != assumed {
		w.setKeys()
	}
}

// noteUncountedPre prepares to record the attempt of a check in phase pre that has no counted subject. The payer may
// be known only at the in, and a repeated notification is recognised by its pre.
func (w *workspace) noteUncountedPre(q *Query, wants *rules.NeededFacts) {
	if w.attempt.Order != 0 && !w.attempt.IsIn && q.Foreign == nil {
		w.store = w.checker.config.Dynamics.store
		w.takeTurn(q, wants)
		w.identifyPayment()
	}
}

// compareParties tells a subject whether this check names its counterparty better than the earlier checks did.
func (w *workspace) compareParties(s *countedSubject) {
	before, now := w.attempt.Known.Standing(s.partyRole), w.attempt.Parties.Standing(s.partyRole)
	wasOwnParty := s.role == s.partyRole && s.kind == risk.KindDevice // it stood for the payer
	w.payment.IsFirstParty = now < before && (before == payment.Address || wasOwnParty)
	w.payment.IsBetterParty = now < before && now == payment.Identifying
}

// takeTurn keeps other checks of the same order or payer waiting until this one is counted. Or they would all
// pass a limit that only one of them fits. A payee has many checks at once, so it takes turns only for a daily limit.
// A row of a file decides nothing, and may wait for the disk.
func (w *workspace) takeTurn(q *Query, wants *rules.NeededFacts) {
	if q.IsPast || !w.isPayment(&q.Payment) {
		return
	}
	if w.attempt.Order != 0 {
		w.turn.Add(w.attempt.Order)
	}
	readsCounts := wants.Windows != 0 || wants.Today
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		if s.share == shareParties { // its stand-in takes the turn
			continue
		}
		if readsCounts && s.role != risk.RolePayee && s.kind != risk.KindIP || wants.ReadsToday(s.role, s.kind) {
			w.turn.Add(s.hash)
		}
	}
	for i := range w.declared.uses {
		w.turn.Add(w.declared.uses[i].turn)
	}
	w.checker.config.Dynamics.store.Take(&w.turn)
}

func (w *workspace) endTurn() {
	if d := w.checker.config.Dynamics; d != nil {
		d.store.Release(&w.turn)
	}
}
