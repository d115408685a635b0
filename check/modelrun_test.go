package check

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The run with the tag spans more than half a year, so habits end and begin again.
var modelChecks = flag.Int("checks", tier.Count(4000, 150_000), "the number of checks in TestCountersAgreeWithTheModel")

// modelRun deals checks and outcomes to three nodes, and compares what they read with the model.
type modelRun struct {
	*cluster
	traffic  *traffic
	model    *model
	frauds   []reportedFraud
	parties  estimates
	readings int
	repeats  int
}

type reportedFraud struct {
	id     string
	stored *Query
	*modelSetback
}

func TestCountersAgreeWithTheModel(t *testing.T) {
	tr, checks := &traffic{rng: rand.New(rand.NewPCG(1, 67)), now: startTime}, *modelChecks
	r := &modelRun{traffic: tr, model: &model{
		lists: map[modelSubject][]*modelEntry{}, setbacks: map[modelSubject][]*modelSetback{},
		habits: map[modelSubject]map[string]*modelHabit{}, orders: map[string][]*modelPayment{}, signsByDay: map[modelDay]int64{},
	}}
	r.cluster = newCluster(t, &tr.now, 3, func() *Checker {
		return newCountingChecker(t, NewVelocityCounters(0, 0, 1<<30), allFactRules, &tr.now)
	})
	const interruptions = 4
	for n := range checks {
		q, node := tr.next(), tr.rng.IntN(3)
		advice := mustCheck(t, r.nodes[node], q).Advice
		r.compare(q, n)
		if q.Payment.TransactionID != "" && tr.rng.IntN(10) == 0 { // a hedged copy overtakes the log
			mustCheck(t, r.nodes[(node+1)%3], &Query{Payment: q.Payment, Subjects: q.Subjects, Institution: q.Institution, IsPast: q.IsPast})
		}
		r.exchange()
		if q.Payment.IsRefund {
			r.model.addSetback(q, rules.Refund, tr.now)
		} else {
			r.end(q, advice, r.model.add(q, tr.now), n)
		}
		r.exchange()
		if step := checks / (interruptions + 1); n%step == step-1 {
			r.interrupt(node, n/step)
		}
	}
	t.Logf("%d checks, %d repetitions, %d readings; %d of %d estimates of counterparties are off by more than 20%%",
		checks, r.repeats, r.readings, r.parties.wrong, r.parties.all)
	if r.parties.all < 1000 || r.parties.wrong*100 > r.parties.all*5 {
		t.Error("want at least 1000 estimates, and at most 5 in 100 that are off")
	}
}

func (r *modelRun) compare(q *Query, n int) {
	m, now, facts := r.model, *r.now, q.Facts()
	if m.repeated(q) != nil {
		r.repeats++
	}
	bounds := map[int][2]rules.Velocity{}
	for i := range q.Subjects {
		s, isCounted := modelSubjectOf(q, i)
		got := &facts.ByKind[s.kind].Moves
		if !isCounted && *got != (rules.Velocity{}) {
			r.t.Fatalf("check %d: a placeholder has %+v", n, got)
		}
		// The model is slow for a busy subject, so it computes only some of its readings.
		if !isCounted || q.IsPast || r.traffic.rng.IntN(1+len(m.lists[s])/50) > 0 {
			continue
		}
		r.readings++
		exact, longer := m.facts(q, s, now, 0), m.facts(q, s, now, 1)
		// A busy subject cannot tell whether a repetition's counterparty has come with this payment or with another
		// in the same seconds.
		if own := m.repeated(q); own != nil && own.entries[s] != nil {
			if e := own.entries[s]; e.party != counterpartyOf(q, i) || e.standIn != (modelSubject{}) {
				for w := range exact.Parties {
					exact.Parties[w]--
					longer.Parties[w]++
				}
			}
		}
		bounds[i] = [2]rules.Velocity{exact, longer}
		if fact := r.parties.compare(got, &exact, &longer, q.Payment.Amount); fact != "" {
			r.t.Fatalf("check %d, %+v, %+v: %s is wrong:\ngot  %+v\nfrom %+v\nto   %+v", n, q.Payment, s, fact, *got, exact, longer)
		}
	}
	r.comparePayer(q, bounds, n)
}

// comparePayer gets the exact and the longer windows of the subjects that were compared.
func (r *modelRun) comparePayer(q *Query, bounds map[int][2]rules.Velocity, n int) {
	got, device := q.Facts().ByRole[risk.RolePayer].Moves, bounds[deviceAt]
	account, hasAccount := modelSubjectOf(q, accountAt)
	for _, i := range []int{accountAt, deviceAt} {
		if _, isCounted := modelSubjectOf(q, i); q.IsPast || isCounted && !slices.Contains(slices.Collect(maps.Keys(bounds)), i) {
			return
		}
	}
	exact, longer := payerOf(bounds[accountAt][0], device[0]), payerOf(bounds[accountAt][1], device[1])
	if !hasAccount {
		exact, longer = device[0], device[1]
		got.Parties = exact.Parties // those of a device are payers
	}
	fact := new(estimates).compare(&got, &exact, &longer, q.Payment.Amount)
	if hasAccount && got.StolenCardSigns != r.model.signs(account, *r.now) {
		fact = "signs_7d"
	}
	if fact != "" {
		r.t.Fatalf("check %d: the payer's %s is wrong:\ngot  %+v\nfrom %+v\nto   %+v", n, fact, got, exact, longer)
	}
}

// end reports an outcome now and then, at two nodes, as after a timeout.
func (r *modelRun) end(q *Query, advice risk.Advice, p *modelPayment, n int) {
	rng, now := r.traffic.rng, *r.now
	stored := &Query{Payment: q.Payment, Subjects: q.Subjects, Institution: q.Institution, DecisionID: q.DecisionID, Now: time.UnixMilli(now)}
	stored.Before.IsRow = q.IsPast
	report := Report{ID: fmt.Sprint(n)}
	switch rng.IntN(10) {
	case 0:
		r.model.decline(p)
		r.model.addSetback(q, rules.Decline, countingTime(q, now))
		report.Setback = rules.Decline
		r.atBoth(func(c *Checker) { c.Correct(stored, advice, Declined) })
	case 1, 2:
		if advice == risk.Deny {
			break
		}
		p.isApproved = true
		r.atBoth(func(c *Checker) { c.Correct(stored, advice, Approved) })
	case 3:
		report.Setback, report.At = rules.Fraud, now-int64(r.traffic.skewed(3e8))
		r.frauds = append(r.frauds[max(0, len(r.frauds)-200):], reportedFraud{report.ID, stored, r.model.addSetback(q, rules.Fraud, report.At)})
	case 4:
		if i := rng.IntN(1000); i < len(r.frauds) && r.frauds[i].kind != 0 {
			report.ID, stored, r.frauds[i].kind = r.frauds[i].id, r.frauds[i].stored, 0
			report.Setback, report.At, report.IsWithdrawn = rules.Fraud, r.frauds[i].at, true
		}
	}
	if report.Setback != 0 {
		r.atBoth(func(c *Checker) { c.CountReport(stored, report) })
	}
}

func (r *modelRun) atBoth(apply func(*Checker)) {
	for _, c := range r.nodes[r.traffic.rng.IntN(2):][:2] {
		apply(c)
	}
}
