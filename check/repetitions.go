package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// describePayment begins the record of a check.
func (w *workspace) describePayment(q *Query) {
	p := &q.Payment
	w.record = record{salt: w.checker.institutionSalt(q), event: counters.Event{Now: w.now, Seen: w.now, At: w.now, Amount: p.Amount, Currency: currencyOf(p.Currency)}}
	if e := &w.record.event; q.IsPast {
		if e.State = counters.IsRow; 0 < p.Time && p.Time < w.now {
			e.At = p.Time
		}
	}
	w.knownHashes, w.earlier = 0, attempts.Attempt{}
	w.findParties(q)
	w.attempt = attempts.Check{Amount: p.Amount, Now: w.now, At: w.now, IsIn: w.phase == risk.PhaseIn, IsLater: q.IsPast || q.IsLookUp}
	if q.IsPast || q.Before.IsRow {
		w.attempt.At = min(p.Time, w.now)
	}
	switch {
	case p.IsRefund && w.phase == risk.PhasePost && p.Amount > 0:
		w.record.kinds = 1 << rules.Refunded
	case w.isAboutPayment(p): // a look-up of a counted payment must not see that payment either
		w.record.kinds = ofPayments
	case w.phase == risk.PhasePost && !p.IsRefund && p.TransactionID != "": // nor must a check before settlement
		w.attempt.At, w.attempt.IsIn, w.attempt.IsLater = 0, true, true
	default:
		return
	}
	w.describeAttempt(q)
}

// describeAttempt sets the hashes of w.attempt. Its Hash identifies a payment or a refund, and is stable across
// processes. It covers transaction id, amount, currency and payee. Without an id, [Query.DecisionID] takes its place, so
// that only an outcome finds the payment again. If that is missing too, it is 0.
func (w *workspace) describeAttempt(q *Query) {
	p, currency, letters := &q.Payment, payment.CurrencyCode(q.Payment.Currency), uint64(0)
	for i := range min(len(currency), 4) {
		letters = letters<<8 | uint64(currency[i])
	}
	idHash := hashID(p.TransactionID)
	if idHash != 0 && w.record.kinds != 1<<rules.Refunded {
		w.attempt.Order = max(1, attempts.MixHashes(idHash, letters^w.record.salt))
		w.blankOrder = max(1, attempts.MixHashes(idHash, w.record.salt))
		w.attempt.Parties = w.partiesIn(q, newestEpoch)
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
	if p.IsRefund && p.Time != 0 { // an order may have several equal ones
		idHash = attempts.MixHashes(idHash, uint64(p.Time/1000))
	}
	w.attempt.Hash = max(1, attempts.MixHashes(attempts.MixHashes(idHash, payee), attempts.MixHashes(uint64(p.Amount), letters)))
}

// findAttempt sets w.earlier. An in may follow a pre that had no amount, and therefore no currency.
func (w *workspace) findAttempt(find func(*attempts.Check) attempts.Attempt) {
	hash := w.attempt.Hash
	if w.earlier = find(&w.attempt); w.earlier.Stamp != 0 || !w.attempt.IsIn || w.attempt.Order == w.blankOrder {
		return
	}
	fresh := w.attempt
	w.attempt.Order, w.attempt.Hash = w.blankOrder, hash
	if w.earlier = find(&w.attempt); w.earlier.Stamp == 0 || w.earlier.Amounts[0] != 0 {
		w.attempt, w.earlier = fresh, attempts.Attempt{}
	}
}

// partiesIn returns the identifiers of the payer and the payee in a generation. Device and address can change during a payment.
func (w *workspace) partiesIn(q *Query, generation risk.Epoch) (parties attempts.Identifiers) {
	for _, role := range [...]risk.Role{risk.RolePayer, risk.RolePayee} {
		for i := range q.Subjects {
			s := &q.Subjects[i]
			if s.Role != role || s.Kind == risk.KindDevice || s.Kind == risk.KindIP {
				continue
			}
			hash := w.countedHash(q, i)
			if s.IsName && payment.IsParty(role, s.IsName, s.IsPlaceholder) {
				hash = subjectHash(s)
			}
			if hash != 0 && generation != newestEpoch {
				hash = cmp.Or(olderHash(q, i, generation), hash)
			}
			if hash != 0 {
				parties.Add(role, s.Kind, hash)
			}
		}
	}
	if payer := w.parties[risk.RolePayer]; payer >= 0 && q.Subjects[payer].Kind == risk.KindDevice {
		parties.Add(risk.RolePayer, risk.KindDevice, 0) // it may change, so the attempt only notes that there is one
	}
	return parties
}

// hashID returns the hash of a transaction id, or 0 if there is none.
func hashID[T string | []byte](id T) uint64 {
	if len(id) == 0 {
		return 0
	}
	h := uint64(14695981039346656037) // FNV-1a
	for i := range len(id) {
		h = (h ^ uint64(id[i])) * 1099511628211
	}
	return max(1, h)
}

// currencyOf returns a currency in 16 bits, or 0 if the payment names none. It is part of saved counters.
func currencyOf(text string) uint16 {
	const letters, letterBits = 3, 5
	var packed, hash uint16
	code := payment.CurrencyCode(text)
	isCode := len(code) == letters
	for i := range len(code) {
		isCode = isCode && 'A' <= code[i] && code[i] <= 'Z'
		packed, hash = packed<<letterBits|uint16(code[i]-'A'), hash*31+uint16(code[i])
	}
	switch {
	case code == "":
		return 0
	case isCode:
		return packed + 1
	}
	return 1<<(letters*letterBits) | hash>>2
}

// identifyPayment finds out which of the payments with its transaction id a check is about, and how that has counted.
func (w *workspace) identifyPayment(q *Query) {
	d, e := w.checker.config.Dynamics, &w.record.event
	if w.attempt.Order != 0 {
		w.attempt.IsLater = w.attempt.IsLater || d.refilled.isConverted(w.attempt, &w.counting.lines)
		w.findAttempt(func(c *attempts.Check) attempts.Attempt { return d.payments.Identify(c, &w.counting.lines) })
	}
	if e.Payment = w.attempt.Hash; e.Payment == 0 {
		e.Payment = d.uniquePayment(w.now)
	}
	if w.earlier.Stamp != 0 {
		e.Earlier = earlierOf(&w.earlier)
		e.State |= stateIf(w.earlier.IsSettledFor(&w.attempt), counters.IsSettled)
		if w.now-w.earlier.FirstAt() > firstDay {
			w.record.wasCounted = w.subjectsOfEarlier(q)
		}
		return
	}
	if p := &q.Payment; w.record.kinds == 0 && w.attempt.Order != 0 && 0 < p.Time && p.Time < w.now-firstDay {
		// This check in phase post is too late for the table, so a counter leaves out the payment with its time and amount.
		e.Earlier = counters.Earlier{State: stateAfter(risk.Allow) | counters.Usual, Since: p.Time, At: p.Time, Amount: p.Amount}
		return
	}
	if q.IsPast && q.FindEarlier != nil && q.Payment.TransactionID != "" && w.record.kinds != 0 { // the table knows only a day
		var advice risk.Advice
		if e.Earlier.At, advice, w.record.wasCounted = q.FindEarlier(q); w.record.wasCounted != 0 {
			e.Earlier.State = stateAfter(advice) | stateIf(advice == risk.Deny, counters.Released) | stateIf(!payment.Stops(advice), counters.Usual)
			e.Earlier.Amount, e.State = e.Amount, e.State|counters.IsSettled
			return
		}
	}
	e.State |= counters.IsFirst
}

// subjectsOfEarlier returns a bit for each subject that the earlier checks had, as far as their attempt can tell. The counters
// remember that only for a day.
func (w *workspace) subjectsOfEarlier(q *Query) (subjects uint32) {
	for i := range q.Subjects {
		var one attempts.Identifiers
		s := &q.Subjects[i]
		if one.Add(s.Role, s.Kind, w.countedHash(q, i)); !slices.Contains(w.attempt.Parties[:], one[0]) || slices.Contains(w.earlier.Parties[:], one[0]) {
			subjects |= 1 << i
		}
	}
	return subjects
}

// takeTurn keeps other checks of the same order or payer waiting until this one is counted. Or they would all
// pass a limit that only one of them fits. A row of a file decides nothing, and may wait for the disk.
func (w *workspace) takeTurn(q *Query) {
	if q.IsPast || !w.isPayment(&q.Payment) {
		return
	}
	if w.attempt.Order != 0 {
		w.turn.Add(w.attempt.Order)
	}
	for i := range w.counting.uses {
		if turn := w.counting.uses[i].turn; turn != 0 {
			w.turn.Add(turn)
		}
	}
	w.checker.config.Dynamics.payments.Take(&w.turn)
}

func (w *workspace) endTurn() {
	if d := w.checker.config.Dynamics; d != nil {
		d.payments.Release(&w.turn)
	}
}
