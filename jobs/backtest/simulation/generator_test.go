package simulation

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/jobs/backtest/history"
)

func generatedFile(t *testing.T, payments []Payment) *bytes.Buffer {
	t.Helper()
	var file bytes.Buffer
	if err := WriteCSV(&file, payments); err != nil {
		t.Fatal(err)
	}
	return &file
}

// The tutorial and the published figures depend on these bytes.
func TestDefaultGeneratedFileIsUnchanged(t *testing.T) {
	const want = "7e1dac9b82ce288b64b46f39ee187d151920b55cde207ac6b381068f46abeea8"
	file := generatedFile(t, DefaultGenerator().Generate())
	if got := fmt.Sprintf("%x", sha256.Sum256(file.Bytes())); got != want {
		t.Errorf("the file has the hash %s, want %s", got, want)
	}
}

func TestLargeMerchantsAreHonestButSeeStolenCards(t *testing.T) {
	g := DefaultGenerator()
	g.Days, g.LargeMerchants, g.BurstsPerDay = 30, 2, 1
	payments := g.Generate()
	online, scenarios, payers := 0, map[uint8]int{}, map[uint32]bool{}
	for _, p := range payments {
		if p.isOnline {
			online++
			scenarios[p.Scenario]++
			payers[p.Customer] = true
		}
	}
	if share := float64(online) / float64(len(payments)); math.Abs(share-0.4) > 0.02 || len(payers) < g.Customers*9/10 {
		t.Errorf("the merchants take %.2f of the payments from %d customers, want 0.4 from nearly all", share, len(payers))
	}
	if scenarios[scenarioStolenCard] == 0 || scenarios[scenarioBurst] == 0 || scenarios[scenarioTerminal] > 0 {
		t.Errorf("payments by scenario: %v; want stolen cards and bursts, and no takeover", scenarios)
	}
}

func TestLongTailHasLargeGoodAmounts(t *testing.T) {
	g := DefaultGenerator()
	g.Days, g.LongTail = 30, true
	var good []int64
	for _, p := range g.Generate() {
		if p.Scenario == scenarioLargeAmount {
			t.Fatalf("%+v is a fraud because of its amount", p)
		}
		if !p.Fraud {
			good = append(good, p.Amount)
		}
	}
	slices.Sort(good)
	if median, top := good[len(good)/2], good[len(good)*99/100]; top < 8*median || top <= 220_00 {
		t.Errorf("the median is %d and the 99th percentile %d, want over 8 times the median and over 22000", median, top)
	}
}

func TestBurstsAreOrdinaryAmountsWithinMinutes(t *testing.T) {
	g := DefaultGenerator()
	g.Days, g.BurstsPerDay = 30, 2
	var bursts [][]Payment
	latest := map[uint32]int{} // index in bursts, by customer
	for _, p := range g.Generate() {
		if p.Scenario != scenarioBurst {
			continue
		}
		if !p.Fraud || p.Amount > 220_00 {
			t.Errorf("%+v: want a fraud of at most 220", p)
		}
		if i, isKnown := latest[p.Customer]; !isKnown || p.At-bursts[i][0].At > maxBurstLength.Milliseconds() {
			latest[p.Customer] = len(bursts)
			bursts = append(bursts, nil)
		}
		bursts[latest[p.Customer]] = append(bursts[latest[p.Customer]], p)
	}
	if len(bursts) != 60 {
		t.Errorf("%d bursts, want 60", len(bursts))
	}
	for _, burst := range bursts {
		if len(burst) < 3 || len(burst) > 8 {
			t.Errorf("a burst has %d payments, want 3 to 8", len(burst))
		}
	}
}

func TestOnlyVictimsWhoComplainHaveFrauds(t *testing.T) {
	for _, share := range []float64{0, 0.3, 1} {
		g := DefaultGenerator()
		g.Days, g.Customers, g.CheatingMerchants, g.ComplaintShare = 40, 100, 10, share
		complains, complaints := map[[2]uint32]bool{}, 0
		for _, p := range g.Generate() {
			if p.Terminal < g.cheatingMerchant(0) {
				continue
			}
			victim := [2]uint32{p.Terminal, p.Customer}
			hasComplained, isKnown := complains[victim]
			if isKnown && hasComplained != p.Fraud || p.Fraud != (p.Scenario == scenarioCheatingMerchant) || !p.isOnline {
				t.Fatalf("%+v: want an online payment with the label of the victim's other payments", p)
			}
			if !isKnown && p.Fraud {
				complaints++
			}
			complains[victim] = p.Fraud
		}
		if got := float64(complaints) / float64(len(complains)); len(complains) < 500 || math.Abs(got-share) > 0.05 {
			t.Errorf("%.2f of %d victims complain, want %.2f", got, len(complains), share)
		}
	}
}

func TestGeneratedFileAndHistoryAgree(t *testing.T) {
	for _, longTail := range []bool{false, true} {
		g := DefaultGenerator()
		g.Days, g.LargeMerchants, g.BurstsPerDay, g.CheatingMerchants, g.LongTail = 5, 2, 20, 20, longTail
		payments := g.Generate()
		if !slices.Equal(payments, g.Generate()) {
			t.Fatal("the same generator returned other payments")
		}
		for source, h := range map[string]*history.History{
			"file": readTable(t, generatedFile(t, payments), nil), "memory": historyOfPayments(history.NewBuilder(), payments),
		} {
			plan, err := newPlan(h, defaultOptions())
			if err != nil {
				t.Fatal(err)
			}
			if plan.hasAmountRule == longTail || len(h.Payments) != len(payments) {
				t.Fatalf("%s, long tail %t: amount rule %t, %d of %d payments", source, longTail, plan.hasAmountRule, len(h.Payments), len(payments))
			}
			for i, want := range payments {
				got := &h.Payments[i]
				if got.At != want.At || got.Amount != want.Amount || got.IsFraud() != want.Fraud ||
					got.Payee == history.None || got.IsAtPlace == want.isOnline {
					t.Fatalf("%s: got %+v, want %+v", source, got, want)
				}
				if plan.hasAmountRule && want.Amount > 220_00 && !want.Fraud {
					t.Fatalf("%s: the amount rule runs, but %+v is good", source, want)
				}
			}
		}
	}
}

func TestGeneratorNamesAnInvalidField(t *testing.T) {
	for want, g := range map[string]Generator{
		"days":               {},
		"large-merchants":    {World: DefaultWorld(), LargeMerchants: -1},
		"bursts-per-day":     {World: DefaultWorld(), BurstsPerDay: maxAdditions + 1},
		"cheating-merchants": {World: DefaultWorld(), CheatingMerchants: -1},
		"complaint-share":    {World: DefaultWorld(), ComplaintShare: math.NaN()},
	} {
		if err := g.Check(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
}
