package simulation

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
)

// counterRule is a rule on counters, with a plain model of it.
type counterRule struct {
	when    string
	isPayee bool
	window  time.Duration
	matches func(earlier []*history.Payment) bool
}

func atLeast(count int) func([]*history.Payment) bool {
	return func(earlier []*history.Payment) bool { return len(earlier) >= count }
}

var counterRules = []counterRule{
	{"payer.count_1h >= 4", false, time.Hour, atLeast(4)},
	{"payer.count_30d >= 40", false, 30 * 24 * time.Hour, atLeast(40)},
	{"payee.count_7d >= 30", true, 7 * 24 * time.Hour, atLeast(30)},
	{"payer.amount_24h > 33700", false, 24 * time.Hour, func(earlier []*history.Payment) bool {
		sum := int64(0)
		for _, p := range earlier {
			sum += p.Amount
		}
		return sum > 33700
	}},
	{"payer.parties_24h >= 4", false, 24 * time.Hour, func(earlier []*history.Payment) bool {
		payees := map[history.ID]bool{}
		for _, p := range earlier {
			payees[p.Payee] = true
		}
		return len(payees) >= 4
	}},
}

// model reports for each payment whether the rule matches, if its window has the given length.
func (r counterRule) model(h *history.History, window time.Duration) []bool {
	bySubject := map[history.ID][]*history.Payment{}
	matches := make([]bool, len(h.Payments))
	for i := range h.Payments {
		p, subject := &h.Payments[i], h.Payments[i].Payer
		if r.isPayee {
			subject = p.Payee
		}
		earlier := bySubject[subject]
		for len(earlier) > 0 && p.At-earlier[0].At > window.Milliseconds() {
			earlier = earlier[1:]
		}
		matches[i] = r.matches(earlier)
		bySubject[subject] = append(earlier, p)
	}
	return matches
}

// RISKNET_FEATURESPACE may name the file transactions_obf.csv.gz of that public set.
func TestRulesOnCountersMatchAsInAPlainModel(t *testing.T) {
	h := burstyHistory(t)
	if path := os.Getenv("RISKNET_FEATURESPACE"); path != "" {
		h = readFeaturespace(t, path)
	}
	var rules [][4]string
	for i, r := range counterRules {
		rules = append(rules, [4]string{fmt.Sprint("r", i), "in", r.when, "shadow"})
	}
	o := oneInstitution()
	o.OwnRules = ruleSet("", rules...)
	var answers [][]scorecard.Cause
	o.Answer = func(a *Answer) error {
		answers = append(answers, slices.Clone(a.Causes))
		return nil
	}
	result, err := Run(t.Context(), h, o)
	if err != nil {
		t.Fatalf("got %+v, %v", result, err)
	}
	for i, r := range counterRules {
		cause := scorecard.Cause{Rule: fmt.Sprint("own/r", i), Mode: scorecard.Shadow}
		// The window of a busy subject is up to an eighth longer.
		must, may := r.model(h, r.window-time.Millisecond), r.model(h, r.window+r.window/8)
		for n, causes := range answers {
			if matched := slices.Contains(causes, cause); matched && !may[n] || !matched && must[n] {
				t.Fatalf("%s, line %d: matched is %t, unlike in the model", r.when, h.Payments[n].Line, matched)
			}
		}
		hits := result.Card.Row(cause).Matched.Payments()
		t.Logf("%s matches %d payments; the model %d, or %d with the blur", r.when, hits, countTrue(must), countTrue(may))
		if hits == 0 || hits == len(answers) {
			t.Errorf("%s matches %d of %d payments, which tests nothing", r.when, hits, len(answers))
		}
	}
}

func countTrue(flags []bool) int {
	return len(slices.DeleteFunc(slices.Clone(flags), func(flag bool) bool { return !flag }))
}

// burstyHistory has no transaction ids, and many payments that look alike.
func burstyHistory(t *testing.T) *history.History {
	random := rand.New(rand.NewPCG(3, 4))
	lines := []string{"time,payer,payee,amount_decimal"}
	for range 1500 {
		at, payer := 1_767_225_600+random.IntN(90*86_400), int(random.ExpFloat64()*15)
		for range 1 + random.IntN(6) {
			at += random.IntN(3) * 600
			lines = append(lines, fmt.Sprintf("%d,p%d,m%d,%d", at, payer, int(random.ExpFloat64()*8), 40*(1+random.IntN(3))))
		}
	}
	return readHistory(t, lines...)
}

func readFeaturespace(t *testing.T, path string) *history.History {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	return readTable(t, file, []listfile.Column{
		{Name: "transactionTime", Field: "time"}, {Name: "eventId", Field: "transaction_id"}, {Name: "accountNumber", Field: "payer"},
		{Name: "merchantId", Field: "payee"}, {Name: "transactionAmount", Field: "amount"},
	})
}
