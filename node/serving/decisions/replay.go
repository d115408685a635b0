package decisions

import (
	"cmp"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// Replay reads the merged history of an institution's nodes, and applies its outcomes to other counters than the
// node's. It is not safe for concurrent use.
//
// Applying an outcome costs several times as much as counting a check, and most outcomes change no counter: they
// matter only if their transaction id is checked again. Such an outcome waits for that check.
type Replay struct {
	// WithGuests includes the records of all institutions. StartsAt is the time of the first record, if the
	// authorizations of earlier checks matter. Set both before the first record.
	WithGuests bool
	StartsAt   int64
	// IsEager applies each outcome at once.
	IsEager bool

	callbacks   Archive
	institution string
	from        int64
	needed      *rules.NeededFacts

	// Two generations of orders, by orderKey. An outcome of an older order has to fetch its decision.
	recent, older map[uint64]*replayedOrder
	recentBytes   int
	// troubled holds the orders with a stop, a decline or a fraud, whose counters good news can change.
	troubled map[uint64]bool
}

const (
	generationBytes    = 24 << 20
	replayedCheckBytes = 200 // besides its record
	// These values of PaidFromMs stand for [checklog.IsCopy] and [checklog.IsOriginal].
	forLaterCheck, forThisCheck = math.MaxInt64, math.MaxInt64 - 1
)

// replayedOrder holds the newest checks with one transaction id.
type replayedOrder struct {
	checks  []replayedCheck
	waiting []*apiv1.PaymentOutcome
}

type replayedCheck struct {
	id       string
	at       int64
	record   []byte
	outcomes []*apiv1.PaymentOutcome
}

// NewReplay returns a replay of the history since from, in Unix milliseconds. connect sets the callbacks through
// which an archive changes counters. Only the needed counters are kept exact.
func NewReplay(institution string, from int64, needed *rules.NeededFacts, connect func(*Archive)) *Replay {
	r := &Replay{institution: institution, from: from, needed: needed, recent: map[uint64]*replayedOrder{}, troubled: map[uint64]bool{}}
	connect(&r.callbacks)
	return r
}

// Add processes the next record, and may keep it. If it is a check or a refund, Add passes it to count. If it is an
// outcome, Add may call fetch, which returns a decision with its outcomes, or nil.
func (r *Replay) Add(record []byte, count func(*apiv1.Decision), fetch func(id, institution string) *apiv1.Decision) {
	if isUnverified(record) {
		r.addUnverified(record)
		return
	}
	if o, institution := checklog.ReadOutcome(record); o != nil {
		if institution = cmp.Or(institution, r.institution); r.WithGuests || institution == r.institution {
			if o.PaidFromMs = 0; checklog.IsCopy(record) {
				o.PaidFromMs = forLaterCheck
			} else if checklog.IsOriginal(record) {
				o.PaidFromMs = forThisCheck
			}
			r.addOutcome(o, institution, fetch)
		}
		return
	}
	d := r.callbacks.decodeAnyCheck(record)
	if d == nil || d.Institution != r.institution && !r.WithGuests || d.Payment == nil {
		return
	}
	key := orderKey(d.Institution, d.Payment.TransactionId, d.Id)
	order := r.touchOrder(key)
	r.applyWaiting(order)
	count(d)
	r.remember(order, replayedCheck{id: d.Id, at: d.AtMs, record: record})
	if advice, err := risk.ParseAdvice(d.Answer.GetAdvice()); err != nil || payment.Stops(advice) && !d.History {
		r.troubled[key] = true
	}
}

// FindEarlier implements [check.Query.FindEarlier] with the recent checks. Call it from Add's count.
func (r *Replay) FindEarlier(q *check.Query) (at int64, advice risk.Advice, subjects uint32) {
	search := earlierSearch{query: q}
	if order := r.recent[orderKey(q.Institution, q.Payment.TransactionID, "")]; order != nil {
		for _, c := range order.checks {
			search.add(c.at, c.record)
		}
	}
	return search.at, search.advice, search.subjects
}

func orderKey(institution, transactionID, decisionID string) uint64 {
	if key := IdentifyingTransactionKey(transactionID); key != 0 {
		return key ^ hashKey('i', institution)
	}
	return hashKey(kindDecision, decisionID)
}

// touchOrder returns an order, which it creates or moves to the recent generation.
func (r *Replay) touchOrder(key uint64) *replayedOrder {
	if r.recentBytes > generationBytes {
		r.older, r.recent, r.recentBytes = r.recent, make(map[uint64]*replayedOrder, len(r.recent)), 0
	}
	if order := r.recent[key]; order != nil {
		return order
	}
	order := r.older[key]
	if order == nil {
		order = &replayedOrder{}
	}
	for _, c := range order.checks {
		r.recentBytes += len(c.record) + replayedCheckBytes
	}
	r.recent[key] = order
	return order
}

func (r *Replay) remember(order *replayedOrder, c replayedCheck) {
	if len(order.checks) == maxEarlierRecords {
		order.checks = slices.Delete(order.checks, 0, 1)
	}
	order.checks = append(order.checks, c)
	r.recentBytes += len(c.record) + replayedCheckBytes
}

func (order *replayedOrder) indexOf(decisionID string) int {
	if order == nil {
		return -1
	}
	return slices.IndexFunc(order.checks, func(c replayedCheck) bool { return c.id == decisionID })
}

func (r *Replay) addOutcome(o *apiv1.PaymentOutcome, institution string, fetch func(id, institution string) *apiv1.Decision) {
	result := outcome.Parse(o.Result)
	id, err := ParseID(o.DecisionId)
	if err != nil || result == outcome.None || result.IsAuthorization() && id.Time() < r.from {
		return
	}
	key := orderKey(institution, o.TransactionId, o.DecisionId)
	if r.IsEager || r.isNeededSetback(result) || result == outcome.Approved && id.Time() < r.StartsAt { // that check may have been stopped
		r.troubled[key] = true
	}
	order := cmp.Or(r.recent[key], r.older[key])
	if !r.troubled[key] {
		if order != nil {
			order.waiting = append(order.waiting, o)
		}
		return
	}
	if order != nil {
		r.applyWaiting(order)
	}
	if i := order.indexOf(o.DecisionId); i >= 0 && result == outcome.Declined {
		// Two nodes may have stored one decline with different times. A fetched decision has it once.
		if known := countDeclines(order.checks[i].outcomes); known > 0 && known == countDeclines(fetch(o.DecisionId, institution).GetOutcomes()) {
			return
		}
	} else if i < 0 {
		c, ok := checkBefore(o, fetch(o.DecisionId, institution))
		if !ok {
			return
		}
		order = r.touchOrder(key)
		r.remember(order, c)
	}
	r.apply(order, o)
}

// isNeededSetback reports whether a result changes a needed counter of a payment that has passed.
func (r *Replay) isNeededSetback(result outcome.Result) bool {
	if result == outcome.Declined {
		return r.needed.Counts(rules.Declined, rules.Paid)
	}
	if result == outcome.Reversed {
		return r.needed.Counts(rules.Paid)
	}
	return result.IsFraud() && r.needed.Counts(rules.Fraudulent, rules.ChargedBack, rules.Usual, rules.Suspicious)
}

// checkBefore returns a fetched decision, which may be nil, as it was before one of its outcomes.
func checkBefore(o *apiv1.PaymentOutcome, d *apiv1.Decision) (c replayedCheck, ok bool) {
	if d.GetPayment() == nil {
		return c, false
	}
	position := slices.IndexFunc(d.Outcomes, func(other *apiv1.PaymentOutcome) bool { return stored.OutcomeOf(other) == stored.OutcomeOf(o) })
	c = replayedCheck{id: d.Id, at: d.AtMs, outcomes: d.Outcomes[:max(0, position)]}
	data, err := d.MarshalVT()
	c.record = append([]byte{kindDecision}, data...)
	return c, err == nil
}

func (r *Replay) applyWaiting(order *replayedOrder) {
	for _, o := range order.waiting {
		r.apply(order, o)
	}
	order.waiting = nil
}

// apply changes the counters for an outcome of one check.
func (r *Replay) apply(order *replayedOrder, o *apiv1.PaymentOutcome) {
	var named *apiv1.Decision
	var all []*apiv1.Decision
	for _, c := range order.checks {
		d := r.callbacks.decodeDecision(c.record)
		if d == nil { // a refund
			continue
		}
		d.Outcomes = c.outcomes
		all = append(all, d)
		if c.id == o.DecisionId {
			named = d
		}
	}
	if named == nil || named.LookUp || named.Payment.Refund {
		return
	}
	if slices.ContainsFunc(named.Outcomes, func(other *apiv1.PaymentOutcome) bool { return proto.Equal(other, o) }) {
		return // two nodes have stored it
	}
	to := assignToDecision(o, named, all)
	isCopy := o.PaidFromMs == forLaterCheck || o.PaidFromMs != forThisCheck && isAboutLaterCheck(o, to.Payment, to.Checks[0])
	r.callbacks.countStored(&outcomeReport{assignment: to, reported: o, isCopy: isCopy})
	c := &order.checks[order.indexOf(o.DecisionId)]
	c.outcomes = append(c.outcomes, o)
	sortOutcomes(c.outcomes)
}

// isAboutLaterCheck reports whether the outcome of c is only a copy of the result of the payment's next check.
// The records of releases up to v0.9.0 do not say so.
func isAboutLaterCheck(o *apiv1.PaymentOutcome, p *stored.Payment, c *stored.Check) bool {
	position := slices.Index(p.Checks, c)
	if position < 0 || position >= slices.Index(p.Checks, p.Last()) {
		return false
	}
	return !p.Checks[position+1].Follows(stored.OutcomeOf(o)) || p.First().Follows(stored.OutcomeOf(o)) // the time may be only a date
}
