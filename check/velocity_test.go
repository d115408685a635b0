package check

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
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

// pair is two nodes of an institution, and a single node that gets all their checks.
type pair struct {
	t         *testing.T
	now       *int64
	nodes     [2]*Checker
	single    *Checker
	positions [2]uint64
}

func newPair(t *testing.T, now *int64) *pair {
	p := &pair{t: t, now: now}
	p.single = newCountingChecker(t, newCountersWithHabits(8192, 100_000), modelRules, now)
	p.start(0)
	p.start(1)
	return p
}

// start replaces a node by one without counters.
func (p *pair) start(i int) {
	p.nodes[i], p.positions[i] = newCountingChecker(p.t, newCountersWithHabits(8192, 100_000), modelRules, p.now), 0
	p.feed(i)
}

func (p *pair) feed(i int) *PaymentFeed { return p.nodes[i].VelocityCounters().StartFeed() }

// exchange passes each node's new payments to the other, twice.
func (p *pair) exchange() {
	for i := range p.nodes {
		payments, next, _ := p.feed(i).Append(nil, p.positions[i], 1<<20)
		p.positions[i] = next
		for range 2 {
			if err := p.nodes[1-i].VelocityCounters().ApplyFeed(payments, *p.now, 0, func(*Query) {}); err != nil {
				p.t.Fatal(err)
			}
		}
	}
}

func (p *pair) copyTo(i int) {
	merged := p.nodes[i].TakeCopy()
	defer merged.Done()
	for group, isFirst := 0, true; isFirst || group != 0; isFirst = false {
		var portion []byte
		portion, group = p.nodes[1-i].VelocityCounters().AppendCopy(nil, group, *p.now)
		if len(portion) > MaxPortion {
			p.t.Fatalf("a portion has %d bytes", len(portion))
		}
		if len(portion) == 0 {
			continue
		}
		if err := merged.Add(portion, *p.now); err != nil {
			p.t.Fatal(err)
		}
	}
}

// check sends a query to one of the nodes, and compares its facts with those of the single node.
func (p *pair) check(q *Query, node int) {
	p.t.Helper()
	same := *q
	same.work = nil
	mustCheck(p.t, p.single, &same)
	mustCheck(p.t, p.nodes[node], q)
	for kind := range q.Facts().ByKind {
		if got, want := q.Facts().ByKind[kind].Moves, same.Facts().ByKind[kind].Moves; got != want {
			p.t.Fatalf("payment %s, %s:\ngot  %+v\nwant %+v", q.Payment.TransactionID, risk.Kind(kind), got, want)
		}
	}
}

// Checks and their retries are dealt at random. Now and then a node loses everything, and takes a copy.
func TestTwoNodesReadTheFactsOfOne(t *testing.T) {
	tr := &traffic{rng: rand.New(rand.NewPCG(2, 67)), now: startTime}
	p := newPair(t, &tr.now)
	for n := range 12_000 {
		q, node := tr.next(), tr.rng.IntN(2)
		p.check(q, node)
		p.exchange()
		if correction := Correction(tr.rng.IntN(60)); correction <= NotSuspicious && !q.Payment.IsRefund {
			stored := &Query{Payment: q.Payment, Subjects: q.Subjects, Institution: q.Institution, DecisionID: q.DecisionID, Now: time.UnixMilli(tr.now)}
			for _, c := range []*Checker{p.single, p.nodes[0], p.nodes[1]} { // both nodes may have an answer
				c.Correct(stored, risk.Allow, correction)
			}
		}
		p.exchange()
		if n%3000 == 2999 {
			p.start(node)
			p.copyTo(node)
			p.copyTo(node)
			p.copyTo(1 - node)
		}
	}
}

func TestRetryThatOvertakesTheFeedCountsOnce(t *testing.T) {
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

// earlierRelease holds portions that v0.3.0 has saved, and the facts that it read at that time.
type earlierRelease struct {
	Now      int64
	Portions [][]byte // oldest first
	Facts    []rules.Velocity
}

func readEarlierRelease(t testing.TB) (saved earlierRelease) {
	data, err := os.ReadFile("testdata/counters-v0.3.0.json")
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

func TestCountersOfAnEarlierReleaseOpen(t *testing.T) {
	old := readEarlierRelease(t)
	saved := &savedPortions{portions: old.Portions, savedAt: slices.Repeat([]int64{old.Now}, len(old.Portions))}
	d, _ := saved.restart(t, old.Now, 1000)
	d.TrackChanges()
	saved.save(d, old.Now, true) // the older files stay until the new one is complete
	again, _ := saved.restart(t, old.Now, 1000)
	for i, want := range old.Facts {
		got := velocityAt(d, newPhoneKey(i), old.Now, 5000)
		if got.Payments != want.Payments || !isNearlyEqual(got.Mean, want.Mean) || !isNearlyEqual(got.Spread, want.Spread) || got.StolenCardSigns != want.StolenCardSigns {
			t.Errorf("subject %d has another habit:\ngot  %+v\nwant %+v", i, got, want)
		}
		for w := range got.Count { // a window was shorter than its name, so it may have gained payments
			most := want.Count[min(w+1, rules.Windows-1)]
			if got.Count[w] < want.Count[w] || got.Count[w] > most || got.Count[w] == want.Count[w] && got.Amount[w] != want.Amount[w] || got.Parties[w] < want.Parties[w] {
				t.Errorf("subject %d, %s:\ngot  %+v\nwant %+v", i, rules.WindowNames[w], got, want)
			}
		}
		if second := velocityAt(again, newPhoneKey(i), old.Now, 5000); second != got {
			t.Errorf("subject %d after a second start:\ngot  %+v\nwant %+v", i, second, got)
		}
		known := paymentAt(newPhoneKey(i), old.Now, 1)
		known.Party = counters.PartyOf(1)
		d.store.Add(known)
		if after := velocityAt(d, newPhoneKey(i), old.Now, 1); got.Count[5] > 0 && got.Parties[5] == 3 && after.Parties[5] != 3 {
			t.Errorf("subject %d: a known counterparty counts twice: %+v", i, after)
		}
	}
}
