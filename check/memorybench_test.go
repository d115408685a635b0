package check

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// monthlyLimits has a 30-day limit for each payer, in both ways that a rule can say it.
var monthlyLimits = []struct{ name, when, counters string }{
	{"built-in", "payer.amount_30d > 100000000", ""},
	{"declared", "counters.month.amount > 100000000", "counters: {month: {by: payer, window: 30d}}"},
}

// memoryOfAMonth runs the starter rules and a limit on the payments of 30 days. A payer has an account and a phone, and
// pays five times on average. It returns the heap that the counters take.
func memoryOfAMonth(tb testing.TB, when, counters string, payments int) (d *VelocityCounters, heap uint64) {
	limit := fmt.Sprintf("\n  - {id: month, phase: [pre, in], when: %s, advice: deny, reason: {en: A., zh: 甲。}}\n%s\n", when, counters)
	before, now := liveHeap(), time.UnixMilli(startTime)
	d = newLoggedCounters(32_768, 2*bytesPerCount*int64(payments))
	c := newChecker(tb, newTestSource(), 0, Config{Dynamics: d, MaxAge: 1000 * time.Hour, Now: func() time.Time { return now }})
	c.ApplyBatch(Batch{Rules: []RuleSet{{1, append(bytes.Clone(industry.Source), limit...)}}})
	if c.Load().Program == nil {
		tb.Fatal("the rules do not compile")
	}
	q, v, rng := &Query{}, &risk.Verdict{}, rand.New(rand.NewPCG(1, 2))
	for i, kind := range []risk.Kind{risk.KindAccount, risk.KindPhone, risk.KindMerchant} {
		role := []risk.Role{risk.RolePayer, risk.RolePayee}[i/2]
		q.Subjects = append(q.Subjects, Subject{Kind: kind, Role: role, Asked: []risk.TokenLookup{{Kind: kind}}})
	}
	for i := range payments {
		now = now.Add(30 * 24 * time.Hour / time.Duration(payments))
		q.Payment = risk.Payment{TransactionID: strconv.Itoa(1 + i), Amount: 1 + int64(20_000*rng.ExpFloat64()), Currency: "CNY", Phase: risk.PhaseIn}
		payer := 1 + rng.Uint64N(uint64(payments/5))
		for j, number := range [...]uint64{payer, payer, 1 + rng.Uint64N(5000)} {
			binary.BigEndian.PutUint64(q.Subjects[j].Asked[0].Token[:], number*0x9e3779b97f4a7c15)
		}
		if err := c.Check(q, v); err != nil {
			tb.Fatal(err)
		}
		if i%1000 == 0 {
			d.trimLog()
		}
		if i%(payments/15) == payments/16 { // a node sweeps every hour
			d.SweepPayments(now.UnixMilli())
			for _, counter := range d.registry.All() {
				counter.Store().Sweep(now.UnixMilli())
			}
		}
	}
	return d, liveHeap() - before
}

func liveHeap() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

// BenchmarkMemoryOfAMonth gives the figures of the sizing page. Run it with -benchtime 1x.
func BenchmarkMemoryOfAMonth(b *testing.B) {
	for _, payments := range []int{1_000_000, 10_000_000} {
		for _, limit := range monthlyLimits {
			b.Run(fmt.Sprint(limit.name, "/", payments), func(b *testing.B) {
				for b.Loop() {
					d, heap := memoryOfAMonth(b, limit.when, limit.counters, payments)
					room := min(heap/5, 256<<20) // as a node sets it for the garbage collector
					b.ReportMetric(float64(heap+room)/float64(payments), "B/payment")
					for _, counter := range d.registry.All() {
						b.ReportMetric(float64(counter.Store().Bytes())/float64(payments), counter.Name+"-B/payment")
					}
				}
			})
		}
	}
}
