package check

import (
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

// shuffleOrder checks one order at both nodes, and reports outcomes, while the logs lag behind. It returns whether
// the order was approved. Otherwise it ends as declined.
func (p *cluster) shuffleOrder(random *rand.Rand, order *Query) (isApproved bool) {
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
			correction := []Correction{Approved, NotDeclined, Declined, Declined, Declined}[random.IntN(5)]
			reports[random.IntN(len(reports))](correction)
			isApproved = isApproved || correction == Approved || correction == NotDeclined
		default:
			p.deliver(node, 1-node, random.IntN(4))
		}
	}
	p.exchange()
	for _, report := range reports {
		report(Declined)
	}
	p.exchange()
	return isApproved
}

// Each seed has its own payer, whose payments are listed. The merchant is soon busy.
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
	for name, fail := range map[string]func(p *cluster, report func()){
		"before the check arrives": func(_ *cluster, report func()) { report() },
		"again after a crash": func(p *cluster, report func()) {
			p.exchange()
			report()
			mustCheck(t, p.nodes[1], newPayment(200, numberedSubject(risk.KindCard, risk.RolePayer, 1)))
			p.exchange()
			p.wipe(1)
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
		fail(p, func() { p.nodes[1].Correct(q, advice, Declined) })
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
	for _, earlier := range []int{0, 200} { // 200 make the payer busy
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
			p.restart(1)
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

func TestUsualDirectionKeepsItsCountsInProtocol11(t *testing.T) {
	for kind, want := range map[risk.Kind][2]int64{ // paid and received after the upgrade
		risk.KindAccount: {200, 100}, risk.KindCard: {200, 100}, risk.KindCompany: {200, 100},
		risk.KindMerchant: {100, 200}, risk.KindStore: {100, 200},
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
		expect("under protocol 10", [2]int64{100, 100})

		c.ApplyBatch(Batch{Version: 3, Protocol: risk.FirstProtocolWithDuties})
		toItself := newPayment(3, payer, payee)
		toItself.Now = time.UnixMilli(now)
		mustCheck(t, c, toItself)
		expect("after the upgrade", want)
		c.Correct(toItself, risk.Allow, Declined)
		expect("after a decline", [2]int64{want[0] - 100, want[1] - 100})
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
		q := newPayment(1, numberedSubject(risk.KindCard, risk.RolePayer, 1))
		d.Registry().Manage(func(uint64) CounterStage { return CounterBehind })
		if v := q.FinalVerdict(mustCheck(t, c, q)); v.Advice != want || v.Stale != (want == risk.StepUp) || !hasNote(v, restoringNote()) {
			t.Errorf("%s: got %+v, want %s and a reason", rule, v, want)
		}
		d.AwaitsSibling.Store(true)
		if v := q.FinalVerdict(mustCheck(t, c, q)); v.Advice != want || v.Stale != (want == risk.StepUp) || !hasNote(v, incompleteNote()) {
			t.Errorf("%s: got %+v while copying, want %s and a reason", rule, v, want)
		}
	}
}
