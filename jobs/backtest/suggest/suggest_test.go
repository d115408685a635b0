package suggest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/rules"
)

var options = Options{Budget: 0.01, Delay: 48 * time.Hour}

// row is a made-up payment. Its second counts from the start of 100 days.
type row struct {
	second, payer, score int
	level, isNew         string
	isFraud              bool
}

// madeUpRows have two kinds of fraud: bursts of one card, and a high score of an account without identification.
func madeUpRows(seed uint64) (rows []row) {
	random := rand.New(rand.NewPCG(seed, 5))
	usual := func() row {
		return row{
			second: random.IntN(100 * 86_400), payer: random.IntN(600), score: random.IntN(1000),
			level: []string{"Full", "full", "basic", "none"}[random.IntN(4)], isNew: []string{"yes", "no", ""}[random.IntN(3)],
		}
	}
	for range 4000 {
		r := usual()
		r.isFraud = r.score >= 900 && r.level == "none"
		rows = append(rows, r)
	}
	for range 40 {
		r := usual()
		for range 4 {
			r.second, r.isFraud = r.second+100, true
			rows = append(rows, r)
		}
	}
	return rows
}

func historyOf(t *testing.T, rows []row) *history.History {
	t.Helper()
	lines := []string{"time,payer,amount_decimal,facts.score,facts.level,facts.is_new,facts.ratio,fraud"}
	for _, r := range rows {
		lines = append(lines, fmt.Sprintf("%d,p%d,10,%d,%s,%s,0.5,%t", 1_767_225_600+r.second, r.payer, r.score, r.level, r.isNew, r.isFraud))
	}
	reader := history.NewReader(history.Options{})
	table, err := reader.OpenPayments(strings.NewReader(strings.Join(lines, "\n")), listfile.RowOptions{Format: listfile.FormatCSV})
	if err == nil {
		err = reader.ReadPayments("payments.csv", table, func(int) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	h, _, err := reader.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func mustRun(t *testing.T, h *history.History) *Result {
	t.Helper()
	result, err := Run(t.Context(), h, options)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestPlantedFraudsAreFoundAndAReplayAgrees(t *testing.T) {
	t.Parallel()
	h := historyOf(t, madeUpRows(1))
	result := mustRun(t, h)
	chosen := result.Chosen()
	if err := result.Verify(); err != nil || 10*chosen.Together.Frauds.Payments < 7*result.Later.Frauds.Payments {
		t.Fatalf("%v: %d of %d later frauds match\n%s", err, chosen.Together.Frauds.Payments, result.Later.Frauds.Payments, chosen.Source)
	}
	if fmt.Sprint(result.UnusedFacts) != "[ratio]" {
		t.Errorf("the facts %v are not used, want only ratio", result.UnusedFacts)
	}
	program, err := rules.CompileOwn(chosen.Source)
	if err != nil {
		t.Fatal(err)
	}
	if warnings := append(program.Warnings(), program.NoticeWarnings()...); len(warnings) > 0 {
		t.Errorf("lint warns: %v", warnings)
	}
	replayed, err := simulation.Run(t.Context(), h, simulation.Options{
		Institutions: 1, Delay: options.Delay, Life: simulation.DefaultLife, OwnRules: chosen.Source, Since: result.LaterFrom,
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range chosen.Rules {
		got := replayed.Card.Row(scorecard.Cause{Rule: r.ID, Mode: scorecard.Shadow}).Matched
		if fmt.Sprint(got) != fmt.Sprint(r.Matched.Split) {
			t.Errorf("%s: a replay gives %v, and the search %v", r.ID, got, r.Matched.Split)
		}
	}
}

// The labels of the later payments, and those that became known only then, must not change the rules.
func TestOnlyLabelsThatWereKnownAreSearched(t *testing.T) {
	t.Parallel()
	rows := madeUpRows(2)
	before := mustRun(t, historyOf(t, rows))
	unknownFrom := int((before.LaterFrom-options.Delay.Milliseconds())/1000) - 1_767_225_600
	for i := range rows {
		if rows[i].second > unknownFrom {
			rows[i].isFraud = rows[i].isNew == "yes"
		}
	}
	h := historyOf(t, rows)
	after, err := runWithSplit(t.Context(), h, options, splitAt(h, before.LaterFrom, options.Delay))
	if err != nil {
		t.Fatal(err)
	}
	if string(after.Chosen().Source) != string(before.Chosen().Source) {
		t.Errorf("got\n%s\nwant\n%s", after.Chosen().Source, before.Chosen().Source)
	}
	if after.Verify() == nil {
		t.Error("the rules hold, although the later frauds are of another kind")
	}
}

func TestTooFewFraudsAreRefused(t *testing.T) {
	if _, err := Run(t.Context(), historyOf(t, madeUpRows(4)[:300]), options); err == nil || !strings.Contains(err.Error(), "too few frauds") {
		t.Errorf("got %v", err)
	}
}

func TestEachKindOfOwnFactCanBeWritten(t *testing.T) {
	h := historyOf(t, madeUpRows(5)[:100])
	features, _ := ownFeatures(h)
	var found []rule
	for _, f := range features {
		c := condition{column: &column{feature: f, thresholds: []int64{500}, words: []string{f.own.defaultValue}}, comparison: differs}
		if f.number != nil {
			c.comparison = below
		}
		found = append(found, rule{c})
	}
	source, err := writeSet(h, found)
	if err != nil {
		t.Fatal(err)
	}
	if program, err := rules.CompileOwn(source); err != nil || len(program.Set().Facts) != 3 {
		t.Errorf("%v\n%s", err, source)
	}
}

func TestAmountsAreDescribedAsMoney(t *testing.T) {
	amount := &feature{meaning: i18n.Pair("the amount", "金额"), isMoney: true}
	c := condition{column: &column{feature: amount, thresholds: []int64{90_000}}, comparison: atLeast}
	for currency, want := range map[string]string{"CNY": "900.00 CNY", "JPY": "90,000 JPY", "": "90,000 minor units"} {
		if got := c.describe(currency).String(); got != "the amount ≥ "+want {
			t.Errorf("currency %q: got %q, want %q", currency, got, want)
		}
	}
}

func TestThresholdsAreRound(t *testing.T) {
	for number, want := range map[int64]int64{0: 0, 23: 23, 27: 25, 93: 95, 337: 350, 33_712: 35_000, 994: 1000, -412: -400} {
		if got := round(number); got != want {
			t.Errorf("%d: got %d, want %d", number, got, want)
		}
	}
}
