package check

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// velocityOf looks up the counters of a subject in its role.
func velocityOf(t *testing.T, c *Checker, s Subject) rules.Velocity {
	t.Helper()
	q := newPayment(-1, s)
	q.IsLookUp = true
	mustCheck(t, c, q)
	return q.Facts().ByRole[s.Role].Moves
}

// restart replaces a node by one that has loaded its saved counters. Its feed is lost.
func (p *pair) restart(i int) {
	var saved savedPortions
	p.nodes[i].VelocityCounters().TrackChanges()
	saved.save(p.nodes[i].VelocityCounters(), *p.now, true)
	p.start(i)
	saved.load(p.t, p.nodes[i].VelocityCounters(), *p.now)
}

// deliver passes a few of a node's new events to the other node.
func (p *pair) deliver(from, maxBytes int) {
	var events []byte
	events, p.positions[from], _ = p.feed(from).Append(nil, p.positions[from], maxBytes)
	if err := p.nodes[1-from].VelocityCounters().ApplyFeed(events, *p.now, 0, func(*Query) {}); err != nil {
		p.t.Fatal(err)
	}
}

// shuffleOrder checks one order at both nodes, and reports outcomes, while the feeds lag behind. It returns whether
// the order was approved. Otherwise it ends as declined.
func (p *pair) shuffleOrder(random *rand.Rand, order *Query) (isApproved bool) {
	var reports []func(Correction)
	for range 12 {
		*p.now += 3
		node := random.IntN(2)
		switch step := random.IntN(8); {
		case step < 3 || len(reports) == 0:
			q := &Query{Payment: order.Payment, Subjects: order.Subjects, Now: time.UnixMilli(*p.now)}
			if isApproved || random.IntN(2) == 0 { // an allowed check after the approval would be another payment
				q.Payment.MCC = deniedMCC
			}
			if advice := mustCheck(p.t, p.nodes[node], q).Advice; !isApproved {
				reports = append(reports, func(c Correction) { p.nodes[node].Correct(q, advice, c) })
			}
		case step < 6:
			correction := []Correction{Approved, NotDeclined, Declined, Declined, Unverified}[random.IntN(5)]
			reports[random.IntN(len(reports))](correction)
			isApproved = isApproved || correction == Approved || correction == NotDeclined
		default:
			p.deliver(node, random.IntN(500))
		}
	}
	p.exchange()
	for _, report := range reports {
		report(Declined)
	}
	p.exchange()
	return isApproved
}

// Each seed has its own payer, whose payments are listed. The merchant soon has buckets.
func TestEveryApprovalCountsOnceInAnyOrder(t *testing.T) {
	now, merchant := startTime, numberedSubject(risk.KindMerchant, risk.RolePayee, 1)
	p := newPair(t, &now)
	var received int64
	for seed := range tier.Count(300, 3000) {
		payer, paid := numberedSubject(risk.KindCard, risk.RolePayer, 1+seed), int64(0)
		if p.shuffleOrder(rand.New(rand.NewPCG(uint64(seed), 121)), newPayment(seed, payer, merchant)) {
			paid = 1
		}
		received += paid
		if seed%100 == 99 {
			p.restart(seed / 100 % 2)
			p.copyTo(0)
			p.copyTo(1)
		}
		for node, c := range p.nodes {
			for s, want := range map[*Subject]int64{&payer: paid, &merchant: received} {
				if got := velocityOf(t, c, *s); got.PaidCountToday != want || got.PaidAmountToday != 100*want {
					t.Fatalf("seed %d, node %d: the %s has %d payments of %d in total, want %d of 100 each",
						seed, node, s.Role, got.PaidCountToday, got.PaidAmountToday, want)
				}
			}
		}
	}
}

// A node can get a failed identity check for a payment that its sibling has checked.
func TestAFailureAtTheSiblingReleasesOnlyItsOwnAmount(t *testing.T) {
	for name, fail := range map[string]func(p *pair, report func()){
		"before the check arrives": func(_ *pair, report func()) { report() },
		"again after a crash": func(p *pair, report func()) {
			p.exchange()
			report()
			mustCheck(t, p.nodes[1], newPayment(200, numberedSubject(risk.KindCard, risk.RolePayer, 1)))
			p.exchange()
			p.start(1)
			p.positions[0] = 0
			p.exchange()
			p.copyTo(1)
			report()
		},
	} {
		now, payer := startTime, numberedSubject(risk.KindCard, risk.RolePayer, 1)
		p := newPair(t, &now)
		for id := range 199 {
			mustCheck(t, p.nodes[0], newPayment(1+id, payer))
		}
		p.exchange()
		q := newPayment(0, payer)
		q.Now = time.UnixMilli(now)
		advice := mustCheck(t, p.nodes[0], q).Advice
		fail(p, func() { p.nodes[1].Correct(q, advice, Unverified) })
		mustCheck(t, p.nodes[0], newPayment(200, payer))
		p.exchange()
		for node, c := range p.nodes {
			if got := velocityOf(t, c, payer); got.PaidCountToday != 200 || got.PaidAmountToday != 200*100 {
				t.Errorf("%s: node %d has %d payments of %d in total, want 200 of 100 each", name, node, got.PaidCountToday, got.PaidAmountToday)
			}
		}
	}
}

func TestApprovalOutlastsRestartsAndOutdatedSiblings(t *testing.T) {
	for _, earlier := range []int{0, 200} { // a list, and buckets
		for _, mcc := range []string{"", deniedMCC} {
			now, payer := startTime, numberedSubject(risk.KindCard, risk.RolePayer, 1)
			p := newPair(t, &now)
			for id := range earlier {
				mustCheck(t, p.nodes[0], newPayment(1+id, payer))
			}
			q := newPayment(0, payer)
			q.Now, q.Payment.MCC = time.UnixMilli(now), mcc
			advice := mustCheck(t, p.nodes[0], q).Advice
			p.exchange()
			p.nodes[0].Correct(q, advice, Approved)
			p.restart(0)
			p.nodes[1].Correct(q, advice, Declined)
			if mcc == deniedMCC {
				p.restart(1) // so that only the copy has the decline
			}
			p.exchange()
			p.exchange()
			p.copyTo(0)
			p.copyTo(1)
			p.nodes[1].Correct(q, advice, Approved)
			for node, c := range p.nodes {
				if got := velocityOf(t, c, payer).PaidAmountToday; got != int64(100*earlier+100) {
					t.Errorf("%s after %d payments: node %d has %d paid", advice, earlier, node, got)
				}
			}
		}
	}
}

func TestPayingAndReceivingCountSeparatelyFromProtocol11(t *testing.T) {
	for kind, want := range map[risk.Kind][2]int64{ // paid and received after the upgrade
		risk.KindAccount: {300, 100}, risk.KindCard: {300, 100}, risk.KindCompany: {300, 100},
		risk.KindMerchant: {100, 300}, risk.KindStore: {100, 300},
	} {
		now := startTime
		c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), modelRules, &now)
		payer, payee := numberedSubject(kind, risk.RolePayer, 1), numberedSubject(kind, risk.RolePayee, 1)
		expect := func(when string, want [2]int64) {
			if got := [2]int64{velocityOf(t, c, payer).PaidAmountToday, velocityOf(t, c, payee).PaidAmountToday}; got != want {
				t.Errorf("%s, %s: paid and received are %v, want %v", kind, when, got, want)
			}
		}
		c.ApplyBatch(Batch{Version: 2, Protocol: risk.FirstProtocolWithDuties - 1})
		mustCheck(t, c, newPayment(1, payer))
		mustCheck(t, c, newPayment(2, payee))
		expect("under protocol 10", [2]int64{200, 200})

		c.ApplyBatch(Batch{Version: 3, Protocol: risk.FirstProtocolWithDuties})
		toItself := newPayment(3, payer, payee)
		toItself.Now = time.UnixMilli(now)
		mustCheck(t, c, toItself)
		expect("after the upgrade", want)
		c.Correct(toItself, risk.Allow, Declined)
		expect("after a decline", [2]int64{want[0] - 100, want[1] - 100})
	}
}

// One node has the payer's first payments in a list, and the other has all of them in buckets.
func TestCopyKeepsTodaysSpendingInAnyZone(t *testing.T) {
	const hour = 3_600_000
	payer := numberedSubject(risk.KindCard, risk.RolePayer, 1)
	for _, zone := range []string{"+09:00", "-05:00", "+14:00"} {
		own, err := rules.CompileOwn(fmt.Appendf(nil, "%sutc_offset: %q\n%s", setHead, zone, ruleLines("payer.paid_amount_today > 900000, advice: deny")))
		if err != nil {
			t.Fatal(err)
		}
		for now := startTime; now < startTime+24*hour; now += 5 * hour {
			p := &pair{t: t, now: &now}
			for i, payments := range []int{200, 10} {
				p.nodes[i] = newCountingChecker(t, NewVelocityCounters(1000, 0, 0), setHead+ruleLines("payment.amount < 0, advice: deny"), &now)
				p.nodes[i].SetOwnRules(OwnRules{Program: own})
				for id := range payments {
					mustCheck(t, p.nodes[i], newPayment(id, payer))
				}
			}
			p.copyTo(0)
			p.nodes[1].SetOwnRules(OwnRules{}) // a replaced node can get the counters before the rules
			p.copyTo(1)
			p.nodes[1].SetOwnRules(OwnRules{Program: own})
			for node, c := range p.nodes {
				if got := velocityOf(t, c, payer).PaidAmountToday; got != 20_000 {
					t.Errorf("zone %s at %s: node %d has %d paid, want 20000", zone, time.UnixMilli(now).UTC(), node, got)
				}
			}
		}
	}
}

func TestOnlyLimitsStopPaymentsWhileCountersLoad(t *testing.T) {
	for rule, want := range map[string]risk.Advice{
		"payer.paid_amount_today > 1000, advice: deny":               risk.StepUp,
		"card.amount_24h > 1000, advice: step_up":                    risk.StepUp,
		"payer.paid_amount_today > 1000, advice: deny, mode: shadow": risk.Allow,
		"payer.count_1h > 5, advice: observe":                        risk.Allow,
		"payer.excess > 400, advice: step_up":                        risk.Allow,
		"merchant.paid_amount_today > 1000, advice: deny":            risk.Allow,
	} {
		now, d := startTime, NewVelocityCounters(1000, 0, 0)
		c := newCountingChecker(t, d, modelRules, &now)
		c.SetOwnRules(OwnRules{Program: ownProgram(t, 1, rule)})
		c.SetLastGoodCopy(&LastGoodCopy{ConfirmedAt: time.UnixMilli(now), MaxAge: time.Hour})
		q, restorer := newPayment(1, numberedSubject(risk.KindCard, risk.RolePayer, 1)), d.Restore(now)
		if v := q.FinalVerdict(mustCheck(t, c, q)); v.Advice != want || v.Stale != (want == risk.StepUp) || !hasNote(v, restoringNote()) {
			t.Errorf("%s: got %+v, want %s and a reason", rule, v, want)
		}
		restorer.Done()
		d.SetIncomplete(true)
		if v := q.FinalVerdict(mustCheck(t, c, q)); v.Advice != want || v.Stale != (want == risk.StepUp) || !hasNote(v, incompleteNote()) {
			t.Errorf("%s: got %+v while copying, want %s and a reason", rule, v, want)
		}
	}
}
