package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

func newPayment(id int, subjects ...Subject) *Query {
	return &Query{Payment: risk.Payment{TransactionID: fmt.Sprint(id), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}, Subjects: subjects}
}

func hasNote(v *risk.Verdict, note *Note) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Text == note.Text })
}

func TestDeviceThatTriesFiftyCardsIsOnePayer(t *testing.T) {
	now := startTime
	c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), modelRules, &now)
	for card := range 50 {
		q := newPayment(card, numberedSubject(risk.KindCard, risk.RolePayer, 1+card), numberedSubject(risk.KindDevice, risk.RolePayer, 1))
		mustCheck(t, c, q)
		if got := q.Facts().ByRole[risk.RolePayer].Moves; got.Count[2] != int64(card) || got.Payments != 0 {
			t.Fatalf("card %d: %+v", card, got)
		}
	}
}

func TestOtherInstitutionsNeitherCountNorRead(t *testing.T) {
	now, payer := startTime, numberedSubject(risk.KindAccount, risk.RolePayer, 1)
	c := newCountingChecker(t, NewVelocityCounters(1000, 0, 0), modelRules, &now)
	for id, step := range []struct {
		institution string
		want        int64
	}{{"host", 0}, {"", 1}, {"other", 0}, {"other", 0}, {"guest", 0}, {"guest", 1}, {"second guest", 0}, {"host", 2}} {
		q := newPayment(id, payer)
		q.Institution = step.institution
		if step.institution == "other" {
			q.Foreign = &ForeignDetails{}
		}
		v := mustCheck(t, c, q)
		if got := q.Facts().ByRole[risk.RolePayer].Moves.Count[0]; got != step.want || hasNote(v, foreignCountsNote()) != (q.Foreign != nil) {
			t.Errorf("check %d, of %q: got %d payments and %+v, want %d", id, step.institution, got, v.Reasons, step.want)
		}
	}
}

func TestListedScopesDoNotChangeHowAnAddressCounts(t *testing.T) {
	lookup := func(length uint8, token byte) risk.TokenLookup {
		return risk.TokenLookup{Kind: risk.KindIP, Scope: risk.Scope{Family: risk.FamilyIPv6, Length: length}, Token: risk.Token{token}}
	}
	hash := func(lookups ...risk.TokenLookup) uint64 {
		return subjectHash(&Subject{Kind: risk.KindIP, Asked: lookups})
	}
	if alone := hash(lookup(64, 1)); alone == 0 || alone != hash(lookup(128, 2), lookup(64, 1), lookup(48, 3)) {
		t.Error("an address does not count by its /64")
	}
	if hash(lookup(48, 3)) != 0 {
		t.Error("neighbours count as one")
	}
}

// Checks and their retries are dealt at random. Now and then a node crashes.
func TestTwoNodesReadTheFactsOfOne(t *testing.T) {
	tr := &traffic{rng: rand.New(rand.NewPCG(2, 67)), now: startTime}
	p := newPair(t, &tr.now)
	for n := range 12_000 {
		q, node := tr.next(), tr.rng.IntN(2)
		p.check(q, node)
		p.exchange()
		if correction := Correction(tr.rng.IntN(60)); correction <= NotSuspicious && !q.Payment.IsRefund {
			stored := &Query{Payment: q.Payment, Subjects: q.Subjects, Institution: q.Institution, DecisionID: q.DecisionID, Now: time.UnixMilli(tr.now)}
			for _, c := range []*Checker{p.single, p.nodes[0], p.nodes[1]} { // both nodes may get the outcome
				c.Correct(stored, risk.Allow, correction)
			}
		}
		p.exchange()
		if n%3000 == 2999 {
			p.interrupt(node, n/3000)
		}
	}
}

func TestRetryThatOvertakesTheLogCountsOnce(t *testing.T) {
	now, payer := startTime, numberedSubject(risk.KindAccount, risk.RolePayer, 1)
	p := newPair(t, &now)
	denied, allowed := newPayment(1, payer), newPayment(1, payer)
	denied.Payment.MCC = deniedMCC
	mustCheck(t, p.nodes[0], denied)
	now += 20
	mustCheck(t, p.nodes[1], allowed)
	p.exchange()
	for i, c := range p.nodes {
		q := newPayment(2, payer)
		mustCheck(t, c, q)
		if got := q.Facts().ByRole[risk.RolePayer].Moves; got.Count[0] != 1 || got.PaidAmountToday != 100 || got.Payments != 1 {
			t.Errorf("node %d: %+v", i, got)
		}
	}
}
