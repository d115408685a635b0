package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// The category of a payment decides its advice.
const declaredRules = `name: declared
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: denied, phase: [pre, in], when: payment.mcc == "0001", advice: deny, reason: {en: A., zh: 甲。}}
  - {id: stopped, phase: [pre, in], when: payment.mcc == "0002", advice: step_up, reason: {en: A., zh: 甲。}}
  - {id: built-in, phase: [pre, in], advice: deny, reason: {en: A., zh: 甲。},
     when: payee.count_30d + payer.amount_24h + payer.paid_amount_today + card.count_7d + card.parties_7d < 0}
counters:
  busy: {by: payee, window: 30d}
  recent: {by: payer, window: 24h}
  today: {by: payer, only: paid, window: day}
  card: {by: payer.card, window: 7d, distinct: payee.account}
`

// askBuiltIn replaces the values of a declared counter by the built-in facts that mean the same.
func askBuiltIn(name string, facts *rules.Facts, values rules.Reading) rules.Reading {
	payer, payee, card := &facts.ByRole[risk.RolePayer].Moves, &facts.ByRole[risk.RolePayee].Moves, &facts.ByKind[risk.KindCard].Moves
	switch name {
	case "busy":
		values.Count, values.Amount = payee.Count[5], payee.Amount[5]
	case "recent": // the count would include the device
		values.Amount = payer.Amount[3]
	case "today":
		values.Count, values.Amount = payer.PaidCountToday, payer.PaidAmountToday
	case "card":
		values.Count, values.Amount, values.Distinct = card.Count[4], card.Amount[4], card.Parties[4]
	}
	return values
}

func randomCounters(rng *rand.Rand) string {
	var text strings.Builder
	for i := range 16 {
		only := []string{"attempts", "passed", "stopped", "paid"}[i%4]
		by := pick(rng, "payer", "payee", "payer.card", "device", "[payer, payee]", "[payer, card]", "payee, read_for: payer")
		window := pick(rng, "10m", "8h", "24h", "7d", "30d", "day", "90d", "month", "year")
		if only != "paid" && rng.IntN(3) == 0 && !strings.Contains(by, "[") {
			window = pick(rng, "8h", "7d", "day") + ", distinct: payee.account"
		}
		where := pick(rng, "", "", `, where: 'payment.channel == "app"'`, `, where: 'payment.currency == "CNY" && payment.channel != "app"'`)
		fmt.Fprintf(&text, "  c%d: {by: %s, only: %s, window: %s%s}\n", i, by, only, window, where)
	}
	return text.String()
}

// listedPayment is a payment in the plain list. Its identifiers are numbers, and 0 is none.
type listedPayment struct {
	id                         string
	payer, card, device, payee int
	currency, channel          string
	firstAt, at, stoppedAt     int64
	amount                     int64
	last                       *Query
	advice                     risk.Advice
	side                       []int // the nodes that may get its checks

	hasPassed, wasStopped, isUsual, isReleased, isApproved bool
}

func (p *listedPayment) countsIn(c *rules.Counter) (at int64, counts bool) {
	switch {
	case strings.Contains(c.Where, "!=") && (p.currency != "CNY" || p.channel == "app"), strings.Contains(c.Where, `== "app"`) && p.channel != "app":
		return 0, false
	case c.Only == rules.Passed:
		return p.at, p.hasPassed || p.isApproved
	case c.Only == rules.Stopped:
		return p.stoppedAt, p.wasStopped
	case c.Only == rules.Paid:
		return p.at, p.isApproved || !p.isReleased
	}
	return p.at, true
}

// keys returns the names under which a payment counts, or under which it reads.
func (p *listedPayment) keys(c *rules.Counter, isRead bool) (keys []string) {
	by := c.By
	if isRead && c.ReadFor != 0 {
		by.Role = c.ReadFor
	}
	add := func(kind string, number int) {
		switch {
		case number == 0, c.With.Role == risk.RolePayee && kind == "account" && number == p.payee:
		case c.With == rules.Selector{}:
			keys = append(keys, fmt.Sprint(kind, number))
		case c.With.Role == risk.RolePayee:
			keys = append(keys, fmt.Sprint(kind, number, " to ", p.payee))
		case p.card != 0 && kind != "card":
			keys = append(keys, fmt.Sprint(kind, number, " with ", p.card))
		}
	}
	switch {
	case by.Kind == risk.KindDevice:
		add("device", p.device)
	case by.Role == risk.RolePayee:
		add("account", p.payee)
	case by.Kind == 0:
		add("account", p.payer)
		fallthrough
	default:
		add("card", p.card)
	}
	return keys
}

// declaredRun deals payments to three nodes, and compares what they read with the list.
type declaredRun struct {
	*testing.T
	*cluster
	rng      *rand.Rand
	source   string
	now      int64
	list     []*listedPayment
	byKey    map[*rules.Counter]map[string][]*listedPayment
	history  []func(*Checker) // the stored decisions
	keyStage int              // 0: one key; 1: two keys; 2: the first is closed
	inexact  int
}

func (r *declaredRun) clock() time.Time { return time.UnixMilli(r.now) }

func (r *declaredRun) newNode() *Checker {
	c, err := New(Config{Dynamics: NewVelocityCounters(1024, 0, 256<<20), MaxAge: 1e5 * time.Hour, Now: r.clock})
	if err == nil {
		err = c.Reset(r.Context(), noListings{}, Batch{Version: 1, Protocol: risk.FirstProtocolWithDuties, Rules: []RuleSet{{Version: 1, Text: []byte(r.source)}}})
	}
	if err != nil || c.Load().Program == nil {
		_, why := rules.Compile([]byte(r.source))
		r.Fatal(err, why)
	}
	c.MarkViewComplete(r.clock())
	for _, definition := range c.Load().Program.Set().Counters {
		c.VelocityCounters().registry.Get(definition)
	}
	return c
}

type noListings struct{}

func (noListings) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, ListingChecksum, error) {
	return nil, 0, nil
}

func (noListings) Tokens(uint64, func(risk.Kind, risk.Token, ListingChecksum) error) error {
	return nil
}

func (r *declaredRun) query(p *listedPayment, phase risk.Phase, mcc string, amount int64) *Query {
	q := &Query{Now: r.clock(), Payment: risk.Payment{
		TransactionID: p.id, Time: r.now, Phase: phase, MCC: mcc, Amount: amount, Currency: p.currency, Channel: p.channel,
	}}
	add := func(role risk.Role, kind risk.Kind, number int) {
		token := func(epoch risk.Epoch) risk.TokenLookup {
			return risk.TokenLookup{Kind: kind, Epoch: epoch, Token: risk.Token{1, byte(epoch), byte(number >> 8), byte(number)}}
		}
		if number != 0 {
			asked := [][]risk.TokenLookup{{token(1)}, {token(2), token(1)}, {token(2)}}[r.keyStage]
			q.Subjects = append(q.Subjects, Subject{Role: role, Kind: kind, Asked: asked})
			q.Closed = append(q.Closed, [][]risk.TokenLookup{nil, nil, {token(1)}}[r.keyStage])
		}
	}
	add(risk.RolePayer, risk.KindAccount, p.payer)
	add(risk.RolePayer, risk.KindCard, p.card)
	add(risk.RolePayer, risk.KindDevice, p.device)
	add(risk.RolePayee, risk.KindAccount, p.payee)
	return q
}

// check sends one check of a payment, and then updates the list.
func (r *declaredRun) check(p *listedPayment, phase risk.Phase, amount int64) {
	mcc := pick(r.rng, "5411", "5411", "5411", "5411", "0001", "0002")
	q, node := r.query(p, phase, mcc, amount), pick(r.rng, p.side...)
	advice := mustCheck(r.T, r.nodes[node], q).Advice
	if r.cutOff < 0 {
		r.compare(q, p, false)
	}
	if other := pick(r.rng, p.side...); other != node && r.rng.IntN(6) == 0 { // a hedged copy overtakes the log
		mustCheck(r.T, r.nodes[other], r.query(p, phase, mcc, amount))
	}
	r.exchange()
	stored := r.query(p, phase, mcc, amount)
	stored.Closed = nil
	r.history = append(r.history, func(c *Checker) {
		r.now = stored.Now.UnixMilli()
		c.Recount(stored, &risk.Verdict{Advice: advice}, nil)
	})
	isDenied, isStopped := advice == risk.Deny, payment.Stops(advice)
	switch passesAgain := p.isUsual && !p.isReleased && !isStopped; {
	case p.firstAt == 0:
		p.firstAt, p.at, p.amount, p.isReleased = r.now, r.now, amount, isDenied
		r.add(p)
	case isDenied:
		p.isReleased = p.isReleased || amount == p.amount
	default:
		if !passesAgain {
			p.at = r.now
		}
		p.amount, p.isReleased = amount, false
	}
	if isStopped && !p.wasStopped {
		p.stoppedAt = r.now
	}
	p.hasPassed, p.wasStopped = p.hasPassed || !isStopped, p.wasStopped || isStopped
	if amount == p.amount {
		p.last, p.advice, p.isUsual = stored, advice, !isStopped
	}
}

func (r *declaredRun) add(p *listedPayment) {
	r.list = append(r.list, p)
	for c, lists := range r.byKey {
		for _, key := range p.keys(c, false) {
			lists[key] = append(lists[key], p)
		}
	}
}

// end reports an outcome, as the archive of decisions does.
func (r *declaredRun) end(p *listedPayment, correction Correction) {
	if p.isApproved {
		return
	}
	now, advice, q := r.now, p.advice, *p.last
	q.Now, q.work = time.UnixMilli(p.firstAt), nil
	q.Before = payment.Counted{AtMs: p.at, Amount: p.amount, IsPaid: !p.isReleased, HasPassed: p.hasPassed}
	for range 1 + r.rng.IntN(2) {
		r.nodes[pick(r.rng, p.side...)].Correct(&q, advice, correction)
	}
	r.exchange()
	r.history = append(r.history, func(c *Checker) {
		r.now = now
		c.Correct(&q, advice, correction)
	})
	p.isApproved, p.isReleased = correction == Approved, correction == Declined
}

// expect returns the values of a counter for payments since start, without p.
func (r *declaredRun) expect(c *rules.Counter, p *listedPayment, start int64) (want rules.Reading, isBusy bool) {
	for _, key := range p.keys(c, true) {
		each, payees := rules.Reading{SinceLast: c.Window.Millis}, map[int]bool{}
		isBusy = isBusy || len(r.byKey[c][key]) > 32
		for _, e := range r.byKey[c][key] {
			at, counts := e.countsIn(c)
			if e == p || !counts || at < start {
				continue
			}
			each.Count++
			each.SinceFirst, each.SinceLast = max(each.SinceFirst, (r.now-at)/1000), min(each.SinceLast, (r.now-at)/1000)
			if e.currency == p.currency {
				each.Amount, each.Largest = each.Amount+e.amount, max(each.Largest, e.amount)
			}
			if c.HasDistinct && key != fmt.Sprint("account", e.payee) {
				payees[e.payee] = true
			}
		}
		each.Distinct = int64(len(payees))
		mergeReading(&want, &each)
		want.Present = true
	}
	if want.Present && want.Count == 0 {
		want.SinceLast = c.Window.Millis / 1000
	}
	return want, isBusy
}

func (r *declaredRun) compare(q *Query, p *listedPayment, mayLackDistinct bool) {
	r.Helper()
	for c := range r.byKey {
		i := slices.IndexFunc(q.Facts().Counters, func(reading rules.Reading) bool { return reading.ID == c.ID })
		got, start := q.Facts().Counters[i], c.Window.Start(r.now)
		want, isBusy := r.expect(c, p, start)
		most := want
		if isBusy && c.Window.Calendar == "" {
			most, _ = r.expect(c, p, start-c.Window.Millis/8)
		}
		for kind, got := range map[string]rules.Reading{"declared": got, "built-in": askBuiltIn(c.Name, q.Facts(), got)} {
			if !isReadingRight(c, &got, &want, &most, isBusy, mayLackDistinct) {
				r.Fatalf("after %d payments, %s %s for %+v:\ngot  %+v\nwant %+v\nmost %+v", len(r.list), kind, c.Definition(), *p, got, want, most)
			}
		}
		if got.Count != want.Count {
			r.inexact++
		}
	}
}

func isReadingRight(c *rules.Counter, got, want, most *rules.Reading, isBusy, mayLackDistinct bool) bool {
	isWithin := func(got, low, high int64) bool { return low <= got && got <= high }
	ok := got.Present == want.Present && isWithin(got.Count, want.Count, most.Count) && isWithin(got.Amount, want.Amount, most.Amount)
	if c.Only != rules.Paid {
		ok = ok && got.Largest >= want.Largest && (isBusy || got.Largest == want.Largest && got.SinceFirst == want.SinceFirst && got.SinceLast == want.SinceLast)
		ok = ok && (got.Distinct == want.Distinct || mayLackDistinct && got.Distinct < want.Distinct ||
			want.Distinct > 100 && isWithin(got.Distinct, want.Distinct*7/10, want.Distinct*13/10))
	}
	return ok
}

func (r *declaredRun) newPayment() *listedPayment {
	account := func() int { return pick(r.rng, 1, 2+r.rng.IntN(8), 10+r.rng.IntN(400), 10+r.rng.IntN(400)) } // 1 is busy
	p := &listedPayment{
		id: fmt.Sprint("T-", len(r.list)), payer: account(), payee: account(),
		currency: pick(r.rng, "CNY", "CNY", "CNY", "USD"), channel: pick(r.rng, "app", "pos"),
	}
	p.card, p.device = pick(r.rng, 0, p.payer, 1+r.rng.IntN(50)), pick(r.rng, 0, 1+p.payer/2)
	if p.side = []int{0, 1, 2}; r.cutOff >= 0 {
		p.side = pick(r.rng, []int{r.cutOff}, slices.Delete(p.side, r.cutOff, r.cutOff+1))
	}
	return p
}

// wait passes whole seconds, because the times of distinct identifiers have no finer unit.
func (r *declaredRun) wait(seconds int) { r.now += 1000 * int64(1+r.rng.IntN(seconds)) }

func (r *declaredRun) pay() {
	r.wait(pick(r.rng, 5, 5, 600, 600, 6*3600, 2*3600))
	p, amount := r.newPayment(), 1+r.rng.Int64N(100_000)
	r.check(p, risk.PhasePre, amount)
	for i := range r.rng.IntN(3) {
		r.wait(pick(r.rng, 3, 1200))
		if r.rng.IntN(5) == 0 {
			r.end(p, Declined)
			r.wait(3)
		}
		if i == 0 && r.rng.IntN(4) == 0 {
			amount += 1 + r.rng.Int64N(1000)
		}
		if r.check(p, risk.PhaseIn, amount); p.amount != amount {
			break
		}
	}
	r.wait(3)
	if n := r.rng.IntN(10); n < 4 {
		r.end(p, pick(r.rng, Approved, Approved, Declined))
	} else if n == 4 { // mostly days or weeks later
		r.end(r.list[max(0, len(r.list)-1-r.rng.IntN(600))], pick(r.rng, Approved, Declined, Declined))
	}
}

// refill returns a new node that has counted the stored decisions. After a rotation it lacks the tokens of the closed
// key, under which distinct identifiers are noted too.
func (r *declaredRun) refill() *Checker {
	end, node := r.now, r.newNode()
	node.VelocityCounters().UseLog(countlog.New(0))
	refill := node.NewRefill()
	refill.config.Now = r.clock
	for _, c := range node.neededFacts().Counters {
		node.VelocityCounters().Registry().Get(c)
		refill.Add(c, NewCounterStore(c.CounterShape))
	}
	for _, record := range r.history {
		record(refill.Checker)
	}
	r.now = end
	r.must(refill.GoLive(r.Context(), func(*Counter, bool) bool { return true }))
	return node
}

func (r *declaredRun) lookUp(node *Checker, mayLackDistinct bool) {
	for range 50 {
		p := r.newPayment()
		q := r.query(p, risk.PhaseIn, "5411", 1)
		q.IsLookUp = true
		mustCheck(r.T, node, q)
		r.compare(q, p, mayLackDistinct)
	}
}

// disturb ends a partition, lets a node crash, and asks every node.
func (r *declaredRun) disturb(how int) {
	r.cutOff = -1
	r.exchange()
	r.interrupt(r.rng.IntN(3), how)
	r.save(r.rng.IntN(3))
	for _, node := range r.nodes {
		r.lookUp(node, false)
	}
}

// Three siblings answer the same questions from declared and from built-in counters.
func TestBothKindsOfCounterAgreeWithAList(t *testing.T) {
	for seed := range tier.Count(1, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng, payments := rand.New(rand.NewPCG(uint64(seed), 160)), tier.Count(2000, 4000)
			r := &declaredRun{T: t, rng: rng, source: declaredRules + randomCounters(rng), byKey: map[*rules.Counter]map[string][]*listedPayment{}}
			r.now = time.Date(2026, 12, 10, 0, 0, 0, 0, time.UTC).UnixMilli()
			r.cluster = newCluster(t, &r.now, 3, r.newNode)
			for _, c := range r.nodes[0].Load().Program.Set().Counters {
				r.byKey[c] = map[string][]*listedPayment{}
			}
			for i, step := 1, payments/10; i <= payments; i++ {
				if r.pay(); i%step == 0 {
					r.disturb(i / step)
				} else if i%step == step-40 { // for days
					r.cutOff = rng.IntN(3)
				}
				if i%(2*step) == 0 {
					r.lookUp(r.refill(), r.keyStage == 2)
					r.keyStage = min(2, max(0, i/(2*step)-2))
				}
			}
			if days := (r.now - r.list[0].firstAt) / dayMillis; days < 60 || r.inexact == 0 {
				t.Errorf("the run has %d days and %d readings of merged tiles; want two months, and a busy subject", days, r.inexact)
			}
		})
	}
}
