package check

import (
	"cmp"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// describeAttempt sets w.attempt. Its Hash identifies a payment or a refund, and is stable across processes. It
// covers transaction id, amount, currency and payee. If there is no id, the payer and the time are used instead; see
// [counters.WithTime]. If the payer, the payee or the amount is also missing, it is 0, and each query counts.
func (w *workspace) describeAttempt(q *Query, payer uint64, currency string, salt uint64) {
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
	}
	// Here a placeholder is as good as any payee. A stored answer has only tokens, which do not reveal
	// every placeholder, and a correction must find the same hash.
	payee := uint64(0)
	if i := q.partyIndex(risk.RolePayee); i >= 0 {
		payee = subjectHash(&q.Subjects[i])
	}
	if idHash == 0 {
		if payer == 0 || payee == 0 || p.Amount == 0 {
			return
		}
		idHash = payer
	}
	w.attempt.Hash = max(1, counters.MixHashes(counters.MixHashes(idHash, payee), counters.MixHashes(uint64(p.Amount), letters)))
}

// addParties adds the identifiers of a role to w.attempt. Device and address can change during a payment.
func (w *workspace) addParties(q *Query, role risk.Role) {
	for i := range q.Subjects {
		s := &q.Subjects[i]
		if s.Role == role && s.Kind != risk.KindDevice && s.Kind != risk.KindIP && w.countedHash(q, i) != 0 {
			w.attempt.Parties.Add(role, s.Kind, w.countedHash(q, i))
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
func (w *workspace) setKeys(q *Query) {
	if w.attempt.Hash == 0 {
		return
	}
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		s.key = max(1, counters.MixHashes(w.attempt.Hash, s.hash))
		if !w.payment.HasID {
			s.key = counters.WithTime(s.key, cmp.Or(q.Payment.Time, w.now))
		}
	}
}

// identifyPayment finds out which of the payments with its transaction id a check is about.
func (w *workspace) identifyPayment(q *Query) {
	if w.attempt.Order == 0 {
		return
	}
	assumed := w.attempt.Hash
	w.payment.Amounts = w.checker.config.Dynamics.store.Identify(&w.attempt)
	if w.attempt.Hash != assumed {
		w.setKeys(q)
	}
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
		if readsCounts && s.role != risk.RolePayee && s.kind != risk.KindIP || wants.ReadsToday(s.role, s.kind) {
			w.turn.Add(s.hash)
		}
	}
	w.checker.config.Dynamics.store.Take(&w.turn)
}

func (w *workspace) endTurn() {
	if d := w.checker.config.Dynamics; d != nil {
		d.store.Release(&w.turn)
	}
}
