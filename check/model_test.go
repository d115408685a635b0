package check

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// modelRules read all facts of the kinds that the traffic has. Their advice follows from the payment's
// own fields.
const modelRules = `
name: model
utc_offset: "+08:00"
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: reads, phase: in, advice: observe, mode: shadow, reason: {en: a, zh: 一},
     when: payer.count_1m + payee.count_10m + account.count_1h + device.count_24h + ip.count_7d + merchant.count_30d + payer.paid_count_today < 0}
  - {id: denied, phase: in, when: payment.mcc == "0001", advice: deny, reason: {en: a, zh: 一}}
  - {id: large, phase: in, when: payment.mcc == "0002" && payment.amount > 0, advice: step_up, reason: {en: a, zh: 一}}
`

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
	binary.BigEndian.PutUint64(lookup.Token[:], counters.MixHashes(uint64(number), uint64(kind)))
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
		t.Fatal("the rules do not compile")
	}
	return c
}

// traffic makes payments. Subjects with low numbers are busy, and most others pay rarely.
type traffic struct {
	rng    *rand.Rand
	now    int64
	count  int
	recent []*Query
}

// skewed returns a number from 1 to most.
func (tr *traffic) skewed(most float64) int { return int(math.Pow(most, tr.rng.Float64())) }

func (tr *traffic) next() *Query {
	rng := tr.rng
	if rng.IntN(5000) == 0 {
		tr.now += rng.Int64N(5 * dayMillis)
		tr.recent = nil // an id is recognised for a day
	}
	tr.now += int64(tr.skewed(1_500_000))
	mcc := []string{deniedMCC, largeMCC, "5411", "5411", "5411", "5411", "5411", "5411"}[rng.IntN(8)]
	if len(tr.recent) > 0 && rng.IntN(8) == 0 { // a retry, which may get another answer
		q := *tr.recent[rng.IntN(len(tr.recent))]
		q.Payment.MCC = mcc
		return &q
	}
	tr.count++
	payer := tr.skewed(20_000)
	q := &Query{Payment: risk.Payment{
		TransactionID: fmt.Sprint(tr.count), Amount: int64(tr.skewed(1e6)), Phase: risk.PhaseIn, MCC: mcc,
		Currency: []string{"CNY", "CNY", "CNY", "CNY", "HKD", "IDR"}[rng.IntN(6)],
	}}
	switch rng.IntN(20) {
	case 0: // a false time
		q.Payment.Time = tr.now + 3_600_000 - rng.Int64N(40*dayMillis)
	case 1: // a row of a file
		q.Payment.Time, q.IsPast = tr.now+3_600_000-rng.Int64N(40*dayMillis), true
	case 2:
		q.Institution = "guest"
	}
	orPlaceholder := func(number int) int { return number * min(1, rng.IntN(15)) }
	q.Subjects = []Subject{
		numberedSubject(risk.KindIP, risk.RolePayer, orPlaceholder(1+payer%200)),
		numberedSubject(risk.KindDevice, risk.RolePayer, orPlaceholder(1+payer/3)),
		numberedSubject(risk.KindAccount, risk.RolePayer, orPlaceholder(payer)),
		numberedSubject(risk.KindMerchant, risk.RolePayee, orPlaceholder(tr.skewed(2000))),
	}
	if !q.IsPast {
		tr.recent = append(tr.recent[max(0, len(tr.recent)-5):], q)
	}
	return q
}

// model is the reference for the counters: a list of payments for each subject.
type model struct {
	lists    map[modelSubject][]modelEntry
	habits   map[modelSubject]map[string]*modelHabit
	payments map[string]*modelPayment
}

type modelSubject struct {
	institution string
	kind        risk.Kind
	number      int
}

type modelPayment struct {
	at, amount                  int64
	currency                    string
	isUsual, isDenied, declined bool
	isSign                      bool
}

type modelEntry struct {
	*modelPayment
	party modelSubject // zero for none
}

type modelHabit struct {
	count, sum, squares int64
	last                int64 // time of the last payment, stopped or not, since the habit began
}

func (h *modelHabit) add(amount, sign int64) {
	h.count += sign
	h.sum += sign * amount
	h.squares += sign * amount * amount
}

func modelSubjectOf(q *Query, i int) (s modelSubject, isCounted bool) {
	s = modelSubject{q.Institution, q.Subjects[i].Kind, numberOf(&q.Subjects[i])}
	return s, s.number != placeholder
}

// The positions of the subjects in a query of the traffic.
const (
	ipAt = iota
	deviceAt
	accountAt
	merchantAt
)

func counterpartyOf(q *Query, i int) modelSubject {
	candidates := []int{merchantAt}
	if i == merchantAt {
		candidates = []int{accountAt, deviceAt, ipAt}
	}
	for _, j := range candidates {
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

func (m *model) add(q *Query, now int64) {
	p, isRetry := m.payments[q.Payment.TransactionID]
	if !isRetry {
		p = &modelPayment{at: countingTime(q, now), amount: q.Payment.Amount, currency: q.Payment.Currency}
		m.payments[q.Payment.TransactionID] = p
	}
	wasUsual := p.isUsual
	p.isDenied, p.declined = q.Payment.MCC == deniedMCC, false
	p.isUsual = !p.isDenied && q.Payment.MCC != largeMCC
	if q.Payment.MCC == largeMCC && (wasUsual || !isRetry) {
		p.isSign = true
	}
	for i := range q.Subjects {
		s, isCounted := modelSubjectOf(q, i)
		if !isCounted {
			continue
		}
		if !isRetry {
			m.lists[s] = append(m.lists[s], modelEntry{p, counterpartyOf(q, i)})
		}
		h := m.habit(s, p.currency, now)
		if wasUsual {
			h.add(p.amount, -1)
		}
		if p.isUsual {
			h.add(p.amount, 1)
		}
		if (h.last != 0 || p.isUsual) && (!isRetry || wasUsual != p.isUsual) {
			h.last = max(h.last, countingTime(q, now))
		}
	}
}

// habit returns a habit. It is empty if the minute of its last payment was more than half a year ago.
func (m *model) habit(s modelSubject, currency string, now int64) *modelHabit {
	if m.habits[s] == nil {
		m.habits[s] = map[string]*modelHabit{}
	}
	if m.habits[s][currency] == nil {
		m.habits[s][currency] = &modelHabit{}
	}
	h := m.habits[s][currency]
	if now-(h.last/60_000*60_000+59_999) > IdleMillis {
		*h = modelHabit{last: h.last}
	}
	return h
}

// facts returns a subject's facts without the query's own payment. Each window is longer than its
// name by the given number of eighths.
func (m *model) facts(q *Query, s modelSubject, now int64, eighths time.Duration) (v rules.Velocity) {
	own := m.payments[q.Payment.TransactionID]
	m.lists[s] = slices.DeleteFunc(m.lists[s], func(e modelEntry) bool { return now-e.at > 34*dayMillis })
	midnight := now - (now+8*3_600_000)%dayMillis
	newestOf := map[modelSubject]int64{}
	isInside := func(w int, at int64) bool {
		return now-at < (windowLengths[w] + windowLengths[w]/8*eighths).Milliseconds()
	}
	for _, e := range m.lists[s] {
		if e.modelPayment == own {
			continue
		}
		amount := int64(0)
		if e.currency == q.Payment.Currency {
			amount = e.amount
		}
		for w := range windowLengths {
			if isInside(w, e.at) {
				v.Count[w]++
				v.Amount[w] += amount
			}
		}
		if e.at >= midnight && !e.isDenied && !e.declined {
			v.PaidCountToday++
			v.PaidAmountToday += amount
		}
		newestOf[e.party] = max(newestOf[e.party], e.at)
	}
	delete(newestOf, modelSubject{})
	for _, at := range newestOf {
		for w := range windowLengths {
			if isInside(w, at) {
				v.Parties[w]++
			}
		}
	}
	h := *m.habit(s, q.Payment.Currency, now)
	if own != nil && own.isUsual {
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

// signs returns the number of an account's signs in the last seven UTC days, at most two for each day.
func (m *model) signs(s modelSubject, now int64) (count int64) {
	var perDay [7]int64
	for _, e := range m.lists[s] {
		if age := now/dayMillis - e.at/dayMillis; e.isSign && s.kind == risk.KindAccount && age < 7 && perDay[age] < 2 {
			perDay[age]++
			count++
		}
	}
	return count
}

// estimates counts the readings of more than 16 counterparties, and those that are off by more than 20%.
type estimates struct{ all, wrong int }

// compare returns the name of a fact that is not between those of the exact and of the longer windows.
func (e *estimates) compare(got, exact, longer *rules.Velocity, amount int64) string {
	for w, window := range rules.WindowNames {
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
	case got.StolenCardSigns != exact.StolenCardSigns:
		return "signs_7d"
	}
	return ""
}

func TestCountersAgreeWithTheModel(t *testing.T) {
	const seed = 1
	tr := &traffic{rng: rand.New(rand.NewPCG(seed, 67)), now: startTime}
	c := newCountingChecker(t, newCountersWithHabits(32_768, 200_000), modelRules, &tr.now)
	m := &model{lists: map[modelSubject][]modelEntry{}, habits: map[modelSubject]map[string]*modelHabit{}, payments: map[string]*modelPayment{}}
	var parties estimates
	// The longer run spans more than a year, so habits end and begin again.
	payments, readings := tier.Count(50_000, 250_000), 0
	for n := range payments {
		q := tr.next()
		advice := mustCheck(t, c, q).Advice
		facts := q.Facts()
		for i := range q.Subjects {
			s, isCounted := modelSubjectOf(q, i)
			got := &facts.ByKind[s.kind].Moves
			if !isCounted && *got != (rules.Velocity{}) {
				t.Fatalf("seed %d, payment %d: a placeholder has %+v", seed, n, got)
			}
			// The model is slow for a busy subject, so it computes only some of its readings.
			if !isCounted || q.IsPast || tr.rng.IntN(1+len(m.lists[s])/50) > 0 {
				continue
			}
			readings++
			exact, longer := m.facts(q, s, tr.now, 0), m.facts(q, s, tr.now, 1)
			exact.StolenCardSigns = m.signs(s, tr.now)
			if fact := parties.compare(got, &exact, &longer, q.Payment.Amount); fact != "" {
				t.Fatalf("seed %d, payment %d, %+v: %s is wrong:\ngot  %+v\nfrom %+v\nto   %+v", seed, n, s, fact, *got, exact, longer)
			}
		}
		if got, want := facts.ByRole[risk.RolePayer].Moves, payerOf(q); got != want {
			t.Fatalf("seed %d, payment %d: the payer has\n%+v, want\n%+v", seed, n, got, want)
		}
		m.add(q, tr.now)
		if tr.rng.IntN(10) == 0 {
			stored := Query{Payment: q.Payment, Subjects: q.Subjects, Institution: q.Institution, Now: time.UnixMilli(tr.now)}
			c.Correct(&stored, advice, Declined)
			m.payments[q.Payment.TransactionID].declined = true
		}
	}
	t.Logf("%d checks, %d readings; %d of %d estimates of counterparties are off by more than 20%%", payments, readings, parties.wrong, parties.all)
	if parties.all < 1000 || parties.wrong*100 > parties.all*5 {
		t.Error("want at least 1000 estimates, and at most 5 in 100 that are off")
	}
}

// payerOf returns the facts that the payer of a checked query must have, given those of its kinds.
func payerOf(q *Query) rules.Velocity {
	want, other := q.Facts().ByKind[risk.KindAccount].Moves, q.Facts().ByKind[risk.KindDevice].Moves
	if numberOf(&q.Subjects[accountAt]) == placeholder {
		return other
	}
	for w := range want.Count {
		want.Count[w] = max(want.Count[w], other.Count[w])
		want.Amount[w] = max(want.Amount[w], other.Amount[w])
		want.Parties[w] = max(want.Parties[w], other.Parties[w])
	}
	want.PaidCountToday = max(want.PaidCountToday, other.PaidCountToday)
	want.PaidAmountToday = max(want.PaidAmountToday, other.PaidAmountToday)
	return want
}
