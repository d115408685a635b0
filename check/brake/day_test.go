package brake

import (
	"fmt"
	"slices"
	"testing"
)

// countStopsUntilDetected returns how many payments a harmful rule stops before the counter
// identifies it. After earlierPayments have passed, the rule starts to stop the fraction stopShare
// of all payments. The fraction unknownShare of the payers is new to the node, so their payments
// are not counted.
func countStopsUntilDetected(seed, earlierPayments uint64, stopShare, unknownShare float64, payeeMix payeeDistribution) (stopped int) {
	rng := newRandom(seed)
	counter := newTestCounter(onePercent)
	counter.addPassed(earlierPayments)
	for {
		stops := []string(nil)
		if rng.Float64() < stopShare {
			stops = []string{"bad"}
			stopped++
		}
		if rng.Float64() >= unknownShare && counter.Add(rng.Uint64(), payeeMix.draw(rng), stops) != nil {
			return stopped
		}
	}
}

// The counter blames a rule that stops too many payments, and the brake then reverts that rule.
// This takes at least ten stops, because payments to ten different payees must have been stopped.
func TestRuleThatStopsEverythingIsBlamedBefore20Stops(t *testing.T) {
	const runs = 300
	for _, earlierPayments := range []uint64{0, 4_000_000} {
		for _, unknownShare := range []float64{0, 0.1} {
			for _, payeeMix := range []payeeDistribution{manyPayees, fiftyPayees, oneLargePayee, noPayees} {
				maxStops, sum, slowRuns := 0, 0, 0
				for seed := range uint64(runs) {
					stopped := countStopsUntilDetected(seed, earlierPayments, 1, unknownShare, payeeMix)
					maxStops, sum = max(maxStops, stopped), sum+stopped
					if stopped >= 20 {
						slowRuns++
					}
				}
				t.Logf("%7d before, %2.0f%% of payers unknown, %-20s: %.1f on average, %d at most, 20 or more in %d of %d runs",
					earlierPayments, 100*unknownShare, payeeMix.name, float64(sum)/runs, maxStops, slowRuns, runs)
				if slowRuns > runs/50 {
					t.Errorf("the brake needed 20 stops or more in %d of %d runs", slowRuns, runs)
				}
			}
		}
	}
}

func TestHarmfulRuleIsFoundAtAnyTimeOfDay(t *testing.T) {
	const runs = 50
	for _, harm := range []struct {
		share    float64
		maxStops int // upper limit for the average
	}{{1, 12}, {0.5, 15}, {0.2, 20}, {0.1, 30}, {0.05, 50}, {0.03, 120}, {0.02, 400}} {
		for _, earlierPayments := range []uint64{0, 4_000_000} {
			sum := 0
			for seed := range uint64(runs) {
				sum += countStopsUntilDetected(seed, earlierPayments, harm.share, 0, manyPayees)
			}
			t.Logf("%3.0f%% of the payments after %7d others: braked after %d stops", 100*harm.share, earlierPayments, sum/runs)
			if sum/runs > harm.maxStops {
				t.Errorf("rule that stops %.0f%%: got %d stops before braking, want at most %d", 100*harm.share, sum/runs, harm.maxStops)
			}
		}
	}
}

// Nine attackers try to get a good rule reverted by making many payments that it stops.
func TestNinePayersDoNotTripTheBrake(t *testing.T) {
	rng := newRandom(1)
	known, counter := NewPayers(1<<16), NewDayCounter(onePercent)
	accounts := make([]uint64, 9)
	for i := range accounts {
		accounts[i] = rng.Uint64()
		known.Add(accounts[i])
	}
	for range 100_000 {
		// A made-up payer is not known, so its payments are not counted.
		if payer := rng.Uint64(); known.Has(payer) {
			t.Errorf("the made-up payer %x is in the table of known payers", payer)
		}
		// Only the nine real accounts count, even with a new payee for each payment.
		if blamed := counter.Add(accounts[rng.IntN(len(accounts))], rng.Uint64(), []string{"good"}); blamed != nil {
			t.Fatalf("nine payers have tripped the brake: %v", blamed)
		}
	}
	if figures := counter.Figures(); figures.Stopped != 9 || figures.Payments != 100_000 {
		t.Errorf("got %+v, want 9 stopped payers and 100000 payments", figures)
	}
}

func TestPaymentsToNinePayeesDoNotTripTheBrake(t *testing.T) {
	rng := newRandom(2)
	counter := NewDayCounter(onePercent)
	for range 100_000 {
		if blamed := counter.Add(rng.Uint64(), 1+rng.Uint64N(9), []string{"good"}); blamed != nil {
			t.Fatalf("got blamed rules %v, want none", blamed)
		}
	}
	if blamed := counter.Add(rng.Uint64(), 10, []string{"good"}); !slices.Equal(blamed, []string{"good"}) {
		t.Errorf("tenth payee: got blamed rules %v, want [good]", blamed)
	}
}

// ruleShare is a rule that stops a share of all payments, independently of other rules.
type ruleShare struct {
	id    string
	share float64
}

// runRules simulates payments under the given rules and returns the rules that were blamed. Once
// blamed, a rule stops no more payments.
func runRules(t *testing.T, counter *DayCounter, seed uint64, payments int, rules ...ruleShare) (blamedRules []string) {
	t.Helper()
	rng := newRandom(seed)
	for range payments {
		stops := []string(nil)
		for _, rule := range rules {
			if rng.Float64() < rule.share && !slices.Contains(blamedRules, rule.id) {
				stops = append(stops, rule.id)
			}
		}
		for _, id := range counter.Add(rng.Uint64(), manyPayees.draw(rng), stops) {
			if slices.Contains(blamedRules, id) {
				t.Fatalf("%s is blamed twice", id)
			}
			blamedRules = append(blamedRules, id)
		}
	}
	return blamedRules
}

func TestOnlyHarmfulRulesAreBlamed(t *testing.T) {
	for _, c := range []struct {
		name  string
		rules []ruleShare
		want  []string
	}{
		{"one rule stops all payments", []ruleShare{{"good", 0.003}, {"bad", 1}, {"fine", 0.002}}, []string{"bad"}},
		{"one rule stops a tenth of the payments", []ruleShare{{"good", 0.005}, {"bad", 0.1}, {"fine", 0.001}}, []string{"bad"}},
		{"one rule stops three times the limit", []ruleShare{{"good", 0.005}, {"bad", 0.03}}, []string{"bad"}},
		{"two rules stop half of the payments each", []ruleShare{{"bad", 0.5}, {"good", 0.003}, {"worse", 0.5}}, []string{"bad", "worse"}},
		{"all rules stop all payments", []ruleShare{{"a", 1}, {"b", 1}, {"c", 1}}, []string{"a", "b", "c"}},
		{"two rules exceed the limit only together", []ruleShare{{"less", 0.006}, {"more", 0.02}}, []string{"more"}},
		{"all rules together stay within the limit", []ruleShare{{"a", 0.003}, {"b", 0.003}, {"c", 0.003}}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			for seed := range uint64(20) {
				blamed := runRules(t, newTestCounter(onePercent), seed, 50_000, c.rules...)
				slices.Sort(blamed)
				if !slices.Equal(blamed, c.want) {
					t.Errorf("run %d: got blamed rules %v, want %v", seed, blamed, c.want)
				}
			}
		})
	}
}

// A good rule stops many payments during the day. At night, a harmful rule is detected after far
// fewer stops. Only the harmful rule may be blamed.
func TestRuleThatIsHarmfulOnlyAtNightIsBlamed(t *testing.T) {
	for seed := range uint64(20) {
		counter := newTestCounter(onePercent)
		if blamed := runRules(t, counter, seed, 200_000, ruleShare{"good", 0.007}); blamed != nil {
			t.Fatalf("run %d, by day: got blamed rules %v, want none", seed, blamed)
		}
		if blamed := runRules(t, counter, seed+100, 10_000, ruleShare{"good", 0.007}, ruleShare{"night", 0.3}); !slices.Equal(blamed, []string{"night"}) {
			t.Errorf("run %d, at night: got blamed rules %v, want [night]", seed, blamed)
		}
	}
}

func TestOtherRulesCanBeBlamedLater(t *testing.T) {
	counter := NewDayCounter(onePercent)
	first := runRules(t, counter, 1, 1000, ruleShare{"first", 1}, ruleShare{"second", 0.001})
	second := runRules(t, counter, 2, 1000, ruleShare{"second", 1})
	if got := fmt.Sprint(first, second); got != "[first] [second]" {
		t.Error(got)
	}
	figures := counter.Figures()
	if len(figures.ByRule) != 2 || figures.ByRule[0].Stopped < 10 || figures.Payments != 2000 {
		t.Errorf("got %+v, want 2 rules, at least 10 stopped payers and 2000 payments", figures)
	}
}

func TestHighStopLimitAllowsManyStops(t *testing.T) {
	if blamed := runRules(t, NewDayCounter(300_000), 1, 20_000, ruleShare{"wave", 0.28}); blamed != nil {
		t.Errorf("stop limit 30%%: got blamed rules %v, want none", blamed)
	}
	if blamed := runRules(t, NewDayCounter(300_000), 1, 1000, ruleShare{"wave", 1}); blamed == nil {
		t.Error("a rule that stops everything was not blamed under a limit of 30%")
	}
	for _, stopLimit := range []uint32{1_000_000, 1<<32 - 1} {
		if blamed := runRules(t, NewDayCounter(stopLimit), 1, 1000, ruleShare{"wave", 1}); blamed != nil {
			t.Errorf("no stop limit: got blamed rules %v, want none", blamed)
		}
	}
}
