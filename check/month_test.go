//go:build guides

package check

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// simulationDivisor is the factor by which the test scales down a real node, which has a million
// customers, 100 checks per second and 2.5 GB of memory. Hashing spreads the customers evenly over the
// tables, so smaller tables with fewer customers behave the same.
const simulationDivisor = 1024

// TestUnusualAmountIsNoticedForAMonth simulates 30 days of payments. Each payment includes a
// customer's card and phone, and a unique IP address. One payment in a hundred is far larger than
// usual.
func TestUnusualAmountIsNoticedForAMonth(t *testing.T) {
	const customers, checksPerSecond, month = 1_000_000 / simulationDivisor, 100.0 / simulationDivisor, 30 * 24 * time.Hour
	rng, now := rand.New(rand.NewPCG(47, 1)), startTime
	d := NewVelocityCounters(32_768/simulationDivisor, 0, 0)
	checker := newChecker(t, newTestSource(), 0, Config{Dynamics: d, Now: func() time.Time { return time.UnixMilli(now) }, MaxAge: 1000 * time.Hour})
	const amountRule = "payer.excess > 400\n    advice: step_up\n"
	enforced := bytes.Replace(industry.Source, []byte(amountRule+"    mode: shadow\n"), []byte(amountRule), 1)
	checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: enforced}}})

	// Some customers pay often, others about once a week. weights is their cumulative distribution.
	var weights [customers]float64
	total := 0.0
	for i := range weights {
		total += math.Exp(rng.NormFloat64())
		weights[i] = total
	}
	paymentCounts := make([]int, customers)
	q, v := queryFor(keysFrom(0, 3)...), &risk.Verdict{}
	unusualPayments, detected, falseAlarms := 0, 0, 0
	for n := uint64(1); now < startTime+month.Milliseconds(); n++ {
		if n%1000 == 0 {
			checker.FitMemory()
		}
		now += int64(rng.ExpFloat64() * 1000 / checksPerSecond)
		customer := searchCumulative(weights[:], rng.Float64()*total)
		for i, kind := range []risk.Kind{risk.KindCard, risk.KindPhone, risk.KindIP} {
			token := risk.Token{byte(kind)}
			binary.BigEndian.PutUint64(token[:], attempts.MixHashes(uint64(kind), uint64(customer)))
			if kind == risk.KindIP {
				binary.BigEndian.PutUint64(token[:], attempts.MixHashes(uint64(kind), n))
			}
			q.Subjects[i] = Subject{Kind: kind, Role: risk.RolePayer, Asked: append(q.Subjects[i].Asked[:0], risk.TokenLookup{Kind: kind, Token: token})}
		}
		q.Payment = risk.Payment{TransactionID: fmt.Sprint(n), Amount: 9_000 + rng.Int64N(2_000), Currency: "CNY", Phase: risk.PhaseIn}
		isUnusual := paymentCounts[customer] >= counters.MinUsualAmounts && rng.IntN(100) == 0
		if isUnusual {
			q.Payment.Amount = 5_000_000
		}
		if err := checker.Check(q, v); err != nil {
			t.Fatal(err)
		}
		switch {
		case isUnusual:
			unusualPayments++
			if v.Advice == risk.StepUp {
				detected++
			}
		case v.Advice != risk.Allow:
			falseAlarms++
		default:
			paymentCounts[customer]++
		}
	}
	t.Logf("detected %d of %d unusual amounts, with %d false alarms", detected, unusualPayments, falseAlarms)
	if unusualPayments < 2000 || detected*100 < unusualPayments*99 || falseAlarms > 0 {
		t.Errorf("detected %d of %d unusual amounts, with %d false alarms", detected, unusualPayments, falseAlarms)
	}
}

// searchCumulative returns the first index whose sum exceeds value. sums must be ascending.
func searchCumulative(sums []float64, value float64) int {
	low, high := 0, len(sums)-1
	for low < high {
		if middle := (low + high) / 2; sums[middle] > value {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}
