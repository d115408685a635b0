package check

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

func limitSet(counter, limit string) string {
	return fmt.Sprintf(`name: limit
on_error: {pre: step_up, in: step_up, post: observe}
counters: {spent: %s}
rules:
  - {id: limit, phase: [pre, in], when: counters.spent.amount + payment.amount > %s, advice: deny, reason: {en: A., zh: 甲。}}
`, counter, limit)
}

const yearly = "{by: payer, only: paid, window: year}"

func newDeclaredRun(t *testing.T, source string) *declaredRun {
	r := &declaredRun{T: t, source: source, now: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC).UnixMilli()}
	r.cluster = newCluster(t, &r.now, 1, r.newNode)
	return r
}

var paymentNumbers atomic.Int64

// transfer returns a new payment, which has 32 bits for its payer.
func (r *declaredRun) transfer(payer int, amount int64) *Query {
	token := risk.Token{byte(payer), byte(payer >> 8), byte(payer >> 16), byte(payer >> 24), 1}
	return &Query{
		Payment:  risk.Payment{TransactionID: fmt.Sprint(paymentNumbers.Add(1)), Amount: amount, Currency: "CNY", Phase: risk.PhaseIn},
		Subjects: []Subject{{Role: risk.RolePayer, Kind: risk.KindAccount, Asked: []risk.TokenLookup{{Kind: risk.KindAccount, Token: token}}}},
	}
}

func (r *declaredRun) advise(q *Query) risk.Advice {
	var v risk.Verdict
	if err := r.nodes[0].Check(q, &v); err != nil {
		r.Error(err)
	}
	return q.FinalVerdict(&v).Advice
}

func (r *declaredRun) counter() *Counter {
	return r.nodes[0].VelocityCounters().Registry().Get(r.nodes[0].Load().Program.Set().Counters[0])
}

func TestDeclaredLimitIsExactUnderSimultaneousChecks(t *testing.T) {
	r := newDeclaredRun(t, limitSet(yearly, "1000"))
	for payer := range 100 {
		var allowed atomic.Int32
		var group sync.WaitGroup
		for range 8 {
			group.Go(func() {
				if r.advise(r.transfer(payer, 300)) == risk.Allow {
					allowed.Add(1)
				}
			})
		}
		if group.Wait(); allowed.Load() != 3 {
			t.Fatalf("%d payments of 300 passed a limit of 1000", allowed.Load())
		}
	}
}

func TestGuestHasItsOwnDeclaredCountsAndHistory(t *testing.T) {
	r := newDeclaredRun(t, limitSet(yearly, "1000"))
	r.nodes[0].config.Institution = "host"
	r.advise(r.transfer(1, 900))
	r.now += dayMillis
	q := r.transfer(1, 900)
	q.Institution = "guest"
	if advice := r.advise(q); advice != risk.Allow || q.Facts().Counters[0].History != 0 {
		t.Errorf("the guest gets %s with %+v", advice, q.Facts().Counters[0])
	}
	q = r.transfer(1, 900)
	if advice := r.advise(q); advice != risk.Deny || q.Facts().Counters[0].History != dayMillis/1000 {
		t.Errorf("the host gets %s with %+v", advice, q.Facts().Counters[0])
	}
}

func TestYearlyLimitTakesAtMost64BytesForEachIdentifier(t *testing.T) {
	r, payers := newDeclaredRun(t, limitSet(yearly, "1000000")), tier.Count(50_000, 400_000)
	for payer := 1; payer <= payers; payer++ {
		r.advise(r.transfer(payer, 1))
		r.advise(r.transfer(1+payer/10, 1))
		if payer >= 25_000 && payer%5000 == 0 {
			if each := r.counter().Store().Bytes() / int64(payer); each > 64 {
				t.Fatalf("%d identifiers take %d bytes each", payer, each)
			}
		}
	}
}

func TestShrunkLimitLetsNothingAboveItPass(t *testing.T) {
	const payers, limit = 20_000, 100_000
	r, rng := newDeclaredRun(t, limitSet(yearly, fmt.Sprint(limit))), rand.New(rand.NewPCG(1, 2))
	spent := make([]int64, payers)
	for payer := range spent {
		spent[payer] = 1 + rng.Int64N(pick[int64](rng, 5_000, 5_000, 20_000, 60_000))
		r.advise(r.transfer(payer, spent[payer]))
	}
	store := r.counter().Store()
	target := store.Bytes() / 2
	if store.Shrink(target, r.now); store.Bytes() > target {
		t.Errorf("got %d bytes, want at most %d", store.Bytes(), target)
	}
	passed := 0
	for payer := range spent {
		over, small := r.transfer(payer, limit-spent[payer]+1), r.transfer(payer, 5_000)
		over.IsLookUp, small.IsLookUp = true, true
		if r.advise(over) == risk.Allow {
			t.Fatalf("payer %d passes the limit", payer)
		}
		if r.advise(small) == risk.Allow {
			passed++
		}
	}
	if passed*100 < payers*99 {
		t.Errorf("only %d of %d small payments pass", passed, payers)
	}
}

// The hub may publish again while a counter is being filled.
func TestFormerVersionStandsInUntilTheCounterIsFilled(t *testing.T) {
	sets := []string{limitSet("{by: payer, window: 24h}", "1000"), limitSet(yearly, "500"), limitSet(yearly, "400")}
	r := newDeclaredRun(t, sets[0])
	r.advise(r.transfer(1, 300))
	node := r.nodes[0]
	node.VelocityCounters().Registry().Manage(func(uint64) CounterStage { return CounterFilling })
	published := []RuleSet{{Version: 1, Text: []byte(sets[0])}}
	for _, text := range sets[1:] {
		published = slices.Insert(published, 0, RuleSet{Version: uint32(len(published) + 1), Text: []byte(text)})
		node.ApplyBatch(Batch{Version: uint64(len(published)), Rules: published, FormerSet: published[1]})
		below, above := r.transfer(1, 700), r.transfer(1, 701)
		below.IsLookUp, above.IsLookUp = true, true
		if verdict := mustCheck(t, node, below); verdict.Advice != risk.Allow || !slices.Equal(verdict.Shadow, []string{"limit"}) || verdict.Stale {
			t.Errorf("within the former limit: got %+v", verdict)
		}
		if advice := r.advise(above); advice != risk.Deny {
			t.Errorf("above the former limit: got %s", advice)
		}
	}
	node.VelocityCounters().Registry().SetStore(r.counter(), NewCounterStore(r.counter().CounterShape))
	r.counter().SetStage(CounterReady)
	node.RefreshRules()
	if waiting, _ := node.Load().WaitingRules(); r.advise(r.transfer(2, 401)) != risk.Deny || len(waiting) > 0 {
		t.Errorf("the new limit is not in force; waiting: %v", waiting)
	}
}

func TestLongerWindowChangesNoOtherRulesCounts(t *testing.T) {
	counts := func(other string) (all []int64) {
		r := newDeclaredRun(t, fmt.Sprintf(`name: a
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: a, phase: in, when: payer.count_10m < 0 || %s < 0, advice: deny, reason: {en: A., zh: 甲。}}
`, other))
		rng := rand.New(rand.NewPCG(3, 4))
		for i := range 600 {
			r.now += 1000 * rng.Int64N(pick[int64](rng, 900, 900, 30_000))
			q := r.transfer(1, 1)
			q.Payment.TransactionID = fmt.Sprint(i)
			r.advise(q)
			all = append(all, q.Facts().ByRole[risk.RolePayer].Moves.Count[slices.Index(rules.WindowNames[:], "10m")])
		}
		return all
	}
	if !slices.Equal(counts("payment.amount"), counts("payer.count_30d")) {
		t.Error("the counts of ten minutes differ")
	}
}

func TestDeclaredCountersDoNotAllocate(t *testing.T) {
	r := newDeclaredRun(t, declaredRules+randomCounters(rand.New(rand.NewPCG(5, 6))))
	var queries []*Query
	for i := range 2001 {
		queries = append(queries, r.query(&listedPayment{id: fmt.Sprint(i), payer: 1, card: 1, device: 1, payee: 2, currency: "CNY", channel: "app"}, risk.PhaseIn, "5411", 1))
	}
	var v risk.Verdict
	q := &Query{}
	allocations := testing.AllocsPerRun(len(queries)-1, func() {
		q.Payment, q.Subjects, queries = queries[0].Payment, queries[0].Subjects, queries[1:]
		_ = r.nodes[0].Check(q, &v)
	})
	if allocations > 0 {
		t.Errorf("got %v allocations for each check", allocations)
	}
}

func TestRowsWithoutAnIDSeeEachOtherAndChangeNoDeclaredCounter(t *testing.T) {
	for _, counter := range []string{yearly, "{by: payer, only: passed, window: 1h}"} {
		r := newDeclaredRun(t, limitSet(counter, "1000"))
		r.advise(r.transfer(1, 300))
		var file FileRows
		for i, want := range []risk.Advice{risk.Allow, risk.Allow, risk.Deny} {
			row := r.transfer(1, 300)
			row.Payment.TransactionID, row.Payment.Time, row.IsPast, row.File = "", r.now, true, &file
			if got := r.advise(row); got != want {
				t.Errorf("%s: row %d gets %s, want %s", counter, i+1, got, want)
			}
		}
		if got := r.advise(r.transfer(1, 700)); got != risk.Allow {
			t.Errorf("%s: the rows have used up the live limit", counter)
		}
	}
}
