package check

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The advice of verdictRules follows from the payment's own fields.
const verdictRules = `
name: model
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: denied, phase: [pre, in], when: payment.mcc == "0001", advice: deny, reason: {en: a, zh: 一}}
  - {id: large, phase: [pre, in], when: payment.mcc == "0002" && payment.amount > 0, advice: step_up, reason: {en: a, zh: 一}}
`

// modelRules read some facts of the kinds that the traffic has, and allFactRules all.
var (
	modelRules = verdictRules + readingRules("payer payee device merchant", "count_1h parties_1h paid_count_today habit_payments") +
		readingRules("payer", "count_1m count_30d signs_7d")
	allFactRules = verdictRules + readingRules("payer ip device account merchant", "count_ parties_ paid_count_today habit_payments") +
		readingRules("payer ip device account merchant", "declined_count_ fraud_count_ refund_count_") + readingRules("payer", "signs_7d")
)

const (
	deniedMCC = "0001"
	largeMCC  = "0002"
	// placeholder is the number of the subjects that many people send.
	placeholder = 0
)

func numberedSubject(kind risk.Kind, role risk.Role, number int) Subject {
	lookup := risk.TokenLookup{Kind: kind}
	if kind == risk.KindIP {
		lookup.Scope = risk.Scope{Family: risk.FamilyIPv4, Length: 32}
	}
	binary.BigEndian.PutUint64(lookup.Token[:], attempts.MixHashes(uint64(number), uint64(kind)))
	binary.BigEndian.PutUint64(lookup.Token[8:], uint64(number))
	return Subject{Kind: kind, Role: role, Asked: []risk.TokenLookup{lookup}}
}

func numberOf(s *Subject) int { return int(binary.BigEndian.Uint64(s.Asked[0].Token[8:])) }

// newCountingChecker returns a checker of the institution "host" whose clock reads *now.
func newCountingChecker(t testing.TB, d *VelocityCounters, source string, now *int64) *Checker {
	c := newChecker(t, newTestSource(), 0, Config{
		Dynamics: d, Institution: "host", MaxAge: 100_000 * time.Hour,
		Now:           func() time.Time { return time.UnixMilli(*now) },
		IsPlaceholder: func(q *Query, i int) bool { return numberOf(&q.Subjects[i]) == placeholder },
	})
	c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(source)}}})
	if c.Load().ProgramVersion != 1 {
		_, err := rules.Compile([]byte(source))
		t.Fatal(err)
	}
	return c
}

// model is the reference for the counters: a list of payments and one of setbacks for each subject.
type model struct {
	lists    map[modelSubject][]*modelEntry
	setbacks map[modelSubject][]*modelSetback
	habits   map[modelSubject]map[string]*modelHabit
	orders   map[string][]*modelPayment // by transaction id, oldest first

	signsByDay map[modelDay]int64
}

type modelDay struct {
	subject modelSubject
	day     int64
}

type modelSubject struct {
	institution string
	kind        risk.Kind
	number      int
}

type modelPayment struct {
	account, merchant                    int     // placeholder until a check names it
	amounts                              []int64 // of its checks, except those that were refused for another amount
	amount                               int64   // the one that counts
	currency                             string
	hasPre, hasIn, isRefused, isApproved bool
	isUsual, isSign                      bool
	entries                              map[modelSubject]*modelEntry
}

// modelEntry is a payment as one subject has counted it.
type modelEntry struct {
	payment         *modelPayment
	party           modelSubject // zero for none
	standIn         modelSubject // the party until the payer was named; a busy subject keeps it
	at              int64
	isUsual, isSign bool
}

type modelSetback struct {
	kind       rules.Setback // 0 once it is withdrawn
	at, amount int64
	currency   string
}

type modelHabit struct {
	count, sum, squares int64
	last                int64 // time of the last payment
}

func (h *modelHabit) add(amount, sign int64) {
	h.count += sign
	h.sum += sign * amount
	h.squares += sign * amount * amount
}

func modelSubjectOf(q *Query, i int) (s modelSubject, isCounted bool) {
	s = modelSubject{q.Institution, q.Subjects[i].Kind, numberOf(&q.Subjects[i])}
	return s, s.number != placeholder && !q.Subjects[i].IsName
}

func counterpartyOf(q *Query, i int) modelSubject {
	candidates := []int{accountAt, deviceAt, ipAt}
	if i == accountAt {
		candidates = []int{merchantAt}
	}
	for _, j := range candidates {
		if j == i {
			break
		}
		if s, isCounted := modelSubjectOf(q, j); isCounted {
			return s
		}
	}
	return modelSubject{}
}

func countingTime(q *Query, now int64) int64 {
	if q.IsPast {
		return min(now, q.Payment.Time)
	}
	return now
}

// repeated returns the payment that a check repeats, or nil.
func (m *model) repeated(q *Query) *modelPayment {
	differs := func(known, at int) bool {
		return known != placeholder && numberOf(&q.Subjects[at]) != placeholder && known != numberOf(&q.Subjects[at])
	}
	var afterPre, notified *modelPayment
	for _, p := range slices.Backward(m.orders[q.Payment.TransactionID]) {
		switch {
		case q.Payment.TransactionID == "" || differs(p.account, accountAt) || differs(p.merchant, merchantAt):
		case p.isApproved:
			if p.hasPre && q.Payment.Phase == risk.PhaseIn && q.Payment.Amount == p.secondAmount() {
				notified = cmp.Or(notified, p)
			}
		case slices.Contains(p.amounts, q.Payment.Amount):
			return p
		case q.Payment.Phase == risk.PhaseIn && !p.hasIn && afterPre == nil:
			afterPre = p
		}
	}
	return cmp.Or(afterPre, notified)
}

// secondAmount returns the last amount that differs from the first, or else the first.
func (p *modelPayment) secondAmount() int64 {
	second := p.amounts[0]
	for _, amount := range p.amounts {
		if amount != p.amounts[0] {
			second = amount
		}
	}
	return second
}

// add counts a check, and returns its payment.
func (m *model) add(q *Query, now int64) *modelPayment {
	amount, isDenied, isLarge := q.Payment.Amount, q.Payment.MCC == deniedMCC, q.Payment.MCC == largeMCC
	p := m.repeated(q)
	isRetry := p != nil
	if !isRetry {
		p = &modelPayment{amount: amount, currency: q.Payment.Currency, entries: map[modelSubject]*modelEntry{}}
		m.orders[q.Payment.TransactionID] = append(m.orders[q.Payment.TransactionID], p)
	}
	p.account, p.merchant = max(p.account, numberOf(&q.Subjects[accountAt])), max(p.merchant, numberOf(&q.Subjects[merchantAt]))
	oldAmount, moves := p.amount, false
	if isIgnored := isDenied && amount != p.amount || p.isApproved; !isIgnored {
		p.amounts, p.hasIn = append(p.amounts, amount), p.hasIn || q.Payment.Phase == risk.PhaseIn
		p.hasPre = p.hasPre || q.Payment.Phase == risk.PhasePre
		passesAgain := p.isUsual && !p.isRefused && !isLarge
		moves, p.isSign = isRetry && !isDenied && !passesAgain, p.isSign || isLarge && (p.isUsual || !isRetry)
		if amount >= p.amount || p.isRefused {
			p.amount = amount
		}
		p.isRefused, p.isUsual = isDenied, !isDenied && !isLarge
	}
	for i := range q.Subjects {
		s, isCounted := modelSubjectOf(q, i)
		if !isCounted {
			continue
		}
		e := p.entries[s]
		if e == nil {
			e = &modelEntry{payment: p, party: counterpartyOf(q, i), at: countingTime(q, now)}
			p.entries[s], m.lists[s] = e, append(m.lists[s], e)
		} else if party := counterpartyOf(q, i); party != e.party {
			e.standIn, e.party = e.party, party
		}
		clock := countingTime(q, now)
		if q.Facts().ByKind[s.kind].Moves.Payments == 0 { // a habit that has ended since a row's time may have been swept
			clock = now
		}
		m.weigh(s, e, oldAmount, -1, clock)
		if e.isUsual, e.isSign = p.isUsual, p.isSign; moves {
			e.at = now
		}
		m.weigh(s, e, p.amount, 1, clock)
	}
	return p
}

// weigh adds a payment to the habit and the signs of a subject, or takes it out.
func (m *model) weigh(s modelSubject, e *modelEntry, amount, sign, now int64) {
	if h := m.habit(s, e.payment.currency, now); e.isUsual {
		h.add(amount, sign)
		h.last = max(h.last, e.at)
	}
	if e.isSign {
		m.signsByDay[modelDay{s, e.at / dayMillis}] += sign
	}
}

func (m *model) decline(p *modelPayment) {
	p.isRefused = !p.isApproved
}

func (m *model) addSetback(q *Query, kind rules.Setback, at int64) *modelSetback {
	setback := &modelSetback{kind, at, q.Payment.Amount, q.Payment.Currency}
	for i := range q.Subjects {
		if s, isCounted := modelSubjectOf(q, i); isCounted {
			m.setbacks[s] = append(m.setbacks[s], setback)
		}
	}
	return setback
}

// habit returns a habit. It is empty if the day of its last payment began more than half a year ago.
func (m *model) habit(s modelSubject, currency string, now int64) *modelHabit {
	if m.habits[s] == nil {
		m.habits[s] = map[string]*modelHabit{}
	}
	if m.habits[s][currency] == nil {
		m.habits[s][currency] = &modelHabit{}
	}
	h := m.habits[s][currency]
	if now-(h.last/dayMillis*dayMillis) > IdleMillis {
		*h = modelHabit{last: h.last}
	}
	return h
}

// facts returns a subject's facts without the query's own payment. Each window is longer than its
// name by the given number of eighths.
func (m *model) facts(q *Query, s modelSubject, now int64, eighths time.Duration) (v rules.Velocity) {
	own := m.repeated(q)
	m.lists[s] = slices.DeleteFunc(m.lists[s], func(e *modelEntry) bool { return now-e.at > 34*dayMillis })
	m.setbacks[s] = slices.DeleteFunc(m.setbacks[s], func(e *modelSetback) bool { return now-e.at > 34*dayMillis })
	midnight := now - (now+8*3_600_000)%dayMillis
	newestOf := map[modelSubject]int64{}
	isInside := func(w int, at int64) bool {
		return now-at < (windowLengths[w] + windowLengths[w]/8*eighths).Milliseconds()
	}
	for _, e := range m.lists[s] {
		if e.payment == own {
			continue
		}
		amount := int64(0)
		if e.payment.currency == q.Payment.Currency {
			amount = e.payment.amount
		}
		for w := range windowLengths {
			if isInside(w, e.at) {
				v.Count[w]++
				v.Amount[w] += amount
			}
		}
		if e.at >= midnight && !e.payment.isRefused {
			v.PaidCountToday++
			v.PaidAmountToday += amount
		}
		if eighths > 0 {
			newestOf[e.standIn] = max(newestOf[e.standIn], e.at)
		}
		if eighths > 0 || e.standIn.kind != risk.KindDevice {
			newestOf[e.party] = max(newestOf[e.party], e.at)
		}
	}
	delete(newestOf, modelSubject{})
	for _, at := range newestOf {
		for w := range windowLengths {
			if isInside(w, at) {
				v.Parties[w]++
			}
		}
	}
	for _, e := range m.setbacks[s] {
		for w := range windowLengths {
			switch {
			case !isInside(w, e.at):
			case e.kind == rules.Decline:
				v.Setbacks.DeclinedCount[w]++
			case e.kind == rules.Fraud:
				v.Setbacks.FraudCount[w]++
			case e.kind == rules.Refund && e.currency == q.Payment.Currency:
				v.Setbacks.RefundAmount[w] += e.amount
				fallthrough
			case e.kind == rules.Refund:
				v.Setbacks.RefundCount[w]++
			}
		}
	}
	h := *m.habit(s, q.Payment.Currency, now)
	if own != nil && own.entries[s] != nil && own.entries[s].isUsual {
		h.add(own.amount, -1)
	}
	if h.count > 0 {
		v.Payments, v.Mean = h.count, h.sum/h.count
	}
	if h.count > 1 {
		v.Spread = int64(math.Sqrt(max(0, float64(h.squares)-float64(h.sum)*float64(h.sum)/float64(h.count)) / float64(h.count-1)))
	}
	return v
}

// signs returns the number of an account's signs in the last seven UTC days, at most two of each.
func (m *model) signs(s modelSubject, now int64) (count int64) {
	for age := int64(0); age < 7 && s.kind == risk.KindAccount; age++ {
		count += min(2, m.signsByDay[modelDay{s, now/dayMillis - age}])
	}
	return count
}

// estimates counts the readings of more than 16 counterparties, and those that are off by more than 20%.
type estimates struct{ all, wrong int }

func setbacksIn(v *rules.Velocity, w int) [4]int64 {
	s := &v.Setbacks
	return [...]int64{s.DeclinedCount[w], s.FraudCount[w], s.RefundCount[w], s.RefundAmount[w]}
}

// compare returns the name of a fact that is not between those of the exact and of the longer windows.
func (e *estimates) compare(got, exact, longer *rules.Velocity, amount int64) string {
	for w, window := range rules.WindowNames {
		for i, n := range setbacksIn(got, w) {
			if n < setbacksIn(exact, w)[i] || n > setbacksIn(longer, w)[i] {
				return "a setback in " + window
			}
		}
		switch {
		case got.Count[w] < exact.Count[w] || got.Count[w] > longer.Count[w]:
			return "count_" + window
		case got.Amount[w] < exact.Amount[w] || got.Amount[w] > longer.Amount[w]:
			return "amount_" + window
		case longer.Parties[w] > 16:
			e.all++
			if got.Parties[w]*10 < exact.Parties[w]*8 || got.Parties[w]*10 > longer.Parties[w]*12 {
				e.wrong++
			}
		case got.Parties[w] < exact.Parties[w] || got.Parties[w] > longer.Parties[w]:
			return "parties_" + window
		}
	}
	excess := int64(0)
	if got.Payments > 0 {
		excess = max(0, amount-got.Mean) * 100 / max(1, got.Spread, got.Mean/8)
	}
	switch {
	case got.PaidCountToday != exact.PaidCountToday || got.PaidAmountToday != exact.PaidAmountToday:
		return "paid today"
	case got.Payments != exact.Payments || got.Mean != exact.Mean || !isNearlyEqual(got.Spread, exact.Spread) || got.Excess != excess:
		return "habit"
	}
	return ""
}

// payerOf returns the facts of a payer, given those of its account and its device.
func payerOf(account, device rules.Velocity) rules.Velocity {
	for w := range account.Count {
		account.Count[w] = max(account.Count[w], device.Count[w])
		account.Setbacks.DeclinedCount[w] = max(account.Setbacks.DeclinedCount[w], device.Setbacks.DeclinedCount[w])
	}
	return account
}
