package check

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const setHead = "name: set\non_error: {pre: step_up, in: step_up, post: observe}\n"

// ruleLines makes rules from texts such as "payment.amount > 5, advice: deny".
func ruleLines(conditions ...string) string {
	text := "rules:\n"
	for i, condition := range conditions {
		text += fmt.Sprintf("  - {id: r%d, phase: in, reason: {en: r, zh: r}, when: %s}\n", i, condition)
	}
	return text
}

// ownProgram declares the facts f0, f1, and so on.
func ownProgram(t testing.TB, facts int, conditions ...string) *rules.Program {
	t.Helper()
	source := setHead + "facts:\n"
	for i := range facts {
		source += fmt.Sprintf("  f%d: {type: 0..1000, default: -1, meaning: {en: f, zh: f}}\n", i)
	}
	program, err := rules.CompileOwn([]byte(source + ruleLines(conditions...)))
	if err != nil {
		t.Fatal(err)
	}
	return program
}

func finalVerdict(t testing.TB, c *Checker, q *Query) *risk.Verdict {
	t.Helper()
	network := &risk.Verdict{}
	if err := c.Check(q, network); err != nil {
		t.Fatal(err)
	}
	return q.FinalVerdict(network)
}

func drawRules(rng *rand.Rand, conditions []string) (list []string) {
	for range 1 + rng.IntN(4) {
		advice := risk.Observe + risk.Advice(rng.IntN(6))
		rule := fmt.Sprintf("%s, advice: %s", conditions[rng.IntN(len(conditions))], advice)
		if advice == risk.Limit && rng.IntN(3) > 0 {
			rule += fmt.Sprintf(", limit: %d - payment.amount", rng.IntN(20))
		}
		list = append(list, rule)
	}
	return list
}

func TestOwnRulesNeverMakeAnAnswerMilder(t *testing.T) {
	conditions := []string{"payment.amount > 3", "payment.amount < 7", "payment.amount == 5", "payee.listed",
		"payee.listed || payment.amount == 1", "9 / (payment.amount - 2) > 4", "payee.count_1h == 0"}
	raised := 0
	for seed := range uint64(tier.Count(100, 400)) {
		rng := rand.New(rand.NewPCG(seed, 69))
		c := newCheckerWithListedPayee(t, time.UnixMilli(startTime), newPayerQuery(1, 2, 3, 4), func(l *risk.ListingDetail) {
			l.Body.Action = risk.Observe + risk.Advice(rng.IntN(6))
			l.Listing.Item.Code = []uint16{9, 12}[rng.IntN(2)]
		})
		hubSet := RuleSet{2, []byte(setHead + ruleLines(drawRules(rng, conditions)...))}
		c.ApplyBatch(Batch{Version: c.Load().Version, Protocol: 7 + rng.Uint32N(3), Rules: []RuleSet{hubSet}})
		saveIdentityCheck(c, newPayerQuery(1, 2, 3, 4), 1000, farFuture)
		own := OwnRules{Program: ownProgram(t, 1, drawRules(rng, append(conditions, "facts.f0 > 4"))...)}
		for range 50 {
			q := newPayerQuery(1, 2, 3+rng.IntN(2), 4+rng.IntN(2))
			q.Payment.Amount = rng.Int64N(10)
			c.SetOwnRules(OwnRules{})
			want := finalVerdict(t, c, q)
			c.SetOwnRules(own)
			q.OwnFacts = []risk.Fact{{Name: "f0", Value: fmt.Sprint(rng.IntN(10))}}
			network := &risk.Verdict{}
			if err := c.Check(q, network); err != nil || !reflect.DeepEqual(network, want) {
				t.Fatalf("seed %d: own rules have changed the network's verdict; %v", seed, err)
			}
			final := q.FinalVerdict(network)
			if isMilder(final, network) || final.NetworkAdvice != network.Advice {
				t.Fatalf("seed %d:\n%+v\nis milder than\n%+v", seed, final, network)
			}
			if final.Advice != network.Advice {
				raised++
			}
		}
	}
	if raised < 500 {
		t.Errorf("own rules have changed only %d answers", raised)
	}
}

func isMilder(final, network *risk.Verdict) bool {
	stops := func(v *risk.Verdict) int {
		return slices.Index([]risk.Advice{risk.StepUp, risk.Limit, risk.Deny}, v.Advice)
	}
	letsMoreThrough := final.Limit.IsSet && stops(network) >= 0 && (!network.Limit.IsSet || final.Limit.Amount > network.Limit.Amount)
	return stops(final) < stops(network) || stops(final) < 0 && final.Advice < network.Advice || letsMoreThrough ||
		final.Settlement < network.Settlement || final.SettlementUntil != 0 && final.SettlementUntil != network.SettlementUntil ||
		network.WarnsPayer && !final.WarnsPayer
}

func newOwnChecker(t testing.TB, own OwnRules) *Checker {
	now := time.UnixMilli(startTime)
	config := Config{Institution: "acme", Dynamics: NewVelocityCounters(1024, 0, 0), Now: func() time.Time { return now }}
	c := newChecker(t, newTestSource(), 0, config)
	c.MarkViewComplete(now)
	c.SetOwnRules(own)
	return c
}

func TestLimitOffersWhatIsLeftOfTheDay(t *testing.T) {
	c := newOwnChecker(t, OwnRules{Program: ownProgram(t, 1,
		"payer.paid_amount_today + payment.amount > 1000, advice: limit, limit: 1000 - payer.paid_amount_today",
		"payment.amount > 800, advice: limit, limit: 800",
		"payment.amount == 999, advice: step_up")})
	for i, step := range []struct {
		amount int64
		want   string
	}{
		{2000, "limit {800 true}"}, {700, "allow {0 false}"}, {900, "limit {300 true}"},
		{999, "limit {0 false}"}, {300, "allow {0 false}"}, {1, "limit {0 true}"},
	} {
		q := newPayerQuery(1, 0, 0, 4)
		q.Payment = risk.Payment{TransactionID: fmt.Sprint("T", i), Amount: step.amount, Currency: "CNY"}
		if v := finalVerdict(t, c, q); fmt.Sprint(v.Advice, v.Limit) != step.want {
			t.Errorf("%d: got %v %v, want %s", step.amount, v.Advice, v.Limit, step.want)
		}
	}
}

func TestOwnStepUpIsOnlyForOwnUnverifiedPayers(t *testing.T) {
	c := newOwnChecker(t, OwnRules{Program: ownProgram(t, 1, "true, advice: step_up")})
	own, verified := newPayerQuery(1, 2, 5, 4), newPayerQuery(1, 2, 3, 4)
	saveIdentityCheck(c, verified, 1, farFuture)
	for q, want := range map[*Query]risk.Advice{
		own: risk.StepUp, verified: risk.Allow, {Institution: "guest"}: risk.Allow, {Foreign: &ForeignDetails{}}: risk.Allow,
	} {
		if v := finalVerdict(t, c, q); v.Advice != want || (v.OwnRules != "") != (q.Institution == "acme") {
			t.Errorf("%q: got %+v, want %v", q.Institution, v, want)
		}
	}
}

func TestNotesAboutFactsHaveNoIdentifier(t *testing.T) {
	c := newOwnChecker(t, OwnRules{Program: ownProgram(t, risk.MaxFacts, "facts.f63 > 5, advice: deny")})
	const phone = "13800138000"
	v := finalVerdict(t, c, &Query{OwnFacts: []risk.Fact{{Name: "f63", Value: phone}, {Name: "p" + phone, Value: phone}}})
	text := fmt.Sprint(v.Reasons)
	if v.Advice != risk.Deny || len(v.Reasons) != 4 || strings.Contains(text, phone) || !strings.Contains(text, "58 more") {
		t.Errorf("%v: %s", v.Advice, text)
	}
}

// hundredOwnRules returns rules of which the index spares none, and a query with their 20 facts.
func hundredOwnRules(t testing.TB) (OwnRules, *Query) {
	forms := []string{
		"facts.f%d > %d, advice: deny",
		"facts.f%d < %d && payment.amount >= 5000%[2]d, advice: step_up",
		"facts.f%d * payment.amount > %d000000, advice: limit, limit: 100000 - facts.f%[1]d",
		"facts.f%d > %d || payment.amount == %[2]d, advice: hold_funds",
	}
	var conditions []string
	for i := range 100 {
		conditions = append(conditions, fmt.Sprintf(forms[i%len(forms)], i%20, 900+i))
	}
	q := newPayerQuery(1, 2, 3, 4)
	q.Payment = risk.Payment{Amount: 12_345, Currency: "CNY"}
	for i := range 20 {
		q.OwnFacts = append(q.OwnFacts, risk.Fact{Name: fmt.Sprint("f", i), Value: fmt.Sprint(100 + i)})
	}
	return OwnRules{Program: ownProgram(t, 20, conditions...)}, q
}

func TestOwnRulesDoNotAllocate(t *testing.T) {
	own, q := hundredOwnRules(t)
	c, v := newOwnChecker(t, own), &risk.Verdict{}
	for _, q.Payment.Amount = range []int64{12_345, 99_000_000} {
		for _, q.OwnFacts = range [][]risk.Fact{nil, {{Name: "f1", Value: "0.87"}}, q.OwnFacts} {
			if n := testing.AllocsPerRun(10, func() { _ = c.Check(q, v) }); n != 0 {
				t.Errorf("amount %d with %d facts: %v allocations", q.Payment.Amount, len(q.OwnFacts), n)
			}
		}
	}
	if got := q.FinalVerdict(v).Advice; got != risk.Limit {
		t.Errorf("the large payment got %v", got)
	}
}

func BenchmarkOwnRules(b *testing.B) {
	own, q := hundredOwnRules(b)
	for _, name := range []string{"100-rules-20-facts", "none"} {
		b.Run(name, func(b *testing.B) {
			c, v := newOwnChecker(b, own), &risk.Verdict{}
			b.ReportAllocs()
			for b.Loop() {
				if err := c.Check(q, v); err != nil {
					b.Fatal(err)
				}
			}
		})
		own, q.OwnFacts = OwnRules{}, nil
	}
}
