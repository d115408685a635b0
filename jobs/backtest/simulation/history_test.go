package simulation

import (
	"fmt"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
)

func readHistory(t *testing.T, lines ...string) *history.History {
	t.Helper()
	return readTable(t, strings.NewReader(strings.Join(lines, "\n")), nil)
}

func readTable(t *testing.T, in io.Reader, columns []listfile.Column) *history.History {
	t.Helper()
	reader := history.NewReader(history.Options{Currency: "CNY"})
	rows, err := reader.OpenPayments(in, listfile.RowOptions{Format: listfile.FormatCSV, Zone: time.UTC, Columns: columns})
	if err == nil {
		err = reader.ReadPayments("payments.csv", rows, func(int) {})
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

// ruleSet makes a set of rules that are given as id, phase, condition and mode.
func ruleSet(head string, rules ...[4]string) []byte {
	text := "name: test\non_error: {pre: step_up, in: step_up, post: observe}\n" + head + "\nrules:\n"
	for _, r := range rules {
		text += fmt.Sprintf("  - {id: %s, phase: %s, when: '%s', advice: step_up, mode: %s, reason: {en: A., zh: 甲。}}\n", r[0], r[1], r[2], r[3])
	}
	return []byte(text)
}

// mustRun also returns the ids of the stopped payments.
func mustRun(t *testing.T, h *history.History, o Options) (result *Result, stopped []string) {
	t.Helper()
	o.Answer = func(a *Answer) error {
		if a.Advice > risk.Observe {
			stopped = append(stopped, h.TransactionID(a.Payment))
		}
		return nil
	}
	result, err := Run(t.Context(), h, o)
	if err != nil {
		t.Fatal(err)
	}
	return result, stopped
}

func oneInstitution() Options {
	o := defaultOptions()
	o.Institutions, o.Rules = 1, ruleSet("", [4]string{"huge", "in", "payment.amount > 100000", "on"})
	return o
}

func TestALabelActsOnlyOnceItIsKnown(t *testing.T) {
	h := readHistory(t, "transaction_id,time,payer,payee,amount_decimal,fraud,reported",
		"a-stopped,2026-03-01 10:00,1,a,5000,1,", // known after the delay, although it was stopped
		"a-early,2026-03-08 09:59,2,a,1,0,",
		"a-late,2026-03-08 10:00,3,a,1,0,",
		"b-before,2026-03-01 09:00,4,b,1,0,",
		"b-fraud,2026-03-01 10:00,5,b,1,1,2026-02-01 00:00", // reported before it happened
		"b-after,2026-03-01 10:01,6,b,1,0,",
		"c-fraud,2026-03-01 10:00,7,c,1,1,2026-03-20", // at some time of that day
		"c-early,2026-03-20 23:00,8,c,1,0,",
		"c-late,2026-03-21 00:00,9,c,1,0,",
	)
	o := oneInstitution()
	o.Code = 12 // one fraud is enough to list its payee
	result, stopped := mustRun(t, h, o)
	if want := []string{"a-stopped", "b-after", "a-late", "c-late"}; !slices.Equal(stopped, want) {
		t.Errorf("stopped %q, want %q", stopped, want)
	}
	if plain := result.Policies[Alone]; plain.Stopped != 3 || plain.Caught() != 0 {
		t.Errorf("a plain list stops %d good payments and %d frauds, want 3 and 0", plain.Stopped, plain.Caught())
	}
	if result.HasAmountRule {
		t.Error("the simulation's rule has run on other payments")
	}
}

// With a life of 30 days, the plain lists are a model of the listings: whatever the network leaves
// unreported or renews late, no check may notice.
func TestAnOnlinePayeeIsListedFor30DaysAfterEachReport(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	lines := []string{"transaction_id,time,payer,payee,amount_decimal,fraud"}
	for i := range 1500 {
		at := 1_767_225_600 + random.IntN(400)*86_400 // whole days, so that reports and payments coincide
		lines = append(lines, fmt.Sprintf("t%d,%d,%d,m%d,1,%t", i, at, random.IntN(50), random.IntN(12), random.IntN(7) == 0))
	}
	o := oneInstitution()
	o.Institutions, o.Life, o.Code = 2, 30*24*time.Hour, 12
	result, stopped := mustRun(t, readHistory(t, lines...), o)
	for policy, model := range map[string]string{Default: SharedOne, DefaultUnshared: Alone} {
		got, want := result.Policies[policy], result.Policies[model]
		if got.Caught() != want.Caught() || got.Stopped != want.Stopped || want.Caught() == 0 {
			t.Errorf("%s stops %d frauds and %d good payments, want %d and %d", policy, got.Caught(), got.Stopped, want.Caught(), want.Stopped)
		}
	}
	random.Shuffle(len(lines)-1, func(i, j int) { lines[i+1], lines[j+1] = lines[j+1], lines[i+1] })
	if _, shuffled := mustRun(t, readHistory(t, lines...), o); !slices.Equal(shuffled, stopped) {
		t.Errorf("the order of the rows changes which payments are stopped: got %q, want %q", shuffled, stopped)
	}
}

func TestOwnRulesGetRowsAndSayWhatTheyLack(t *testing.T) {
	h := readHistory(t, "transaction_id,time,payer,amount_decimal,facts.score,fraud,old_decision",
		"1,2026-03-01 10:00,a,2000,950,1,approved",
		"2,2026-03-01 11:00,b,10,950,1,approved",
		"3,2026-03-01 12:00,c,10,950,,declined",
		"4,2026-03-01 13:00,d,10,high,0,declined",
		"5,2026-03-01 14:00,e,20,10,,approved",
	)
	o := oneInstitution()
	o.OwnRules = ruleSet("facts:\n  score: {type: 0..1000, default: -1, meaning: {en: S., zh: 分。}}\n  vip: {type: bool, default: false, meaning: {en: V., zh: 贵。}}",
		[4]string{"score", "pre", "facts.score > 900", "on"},
		[4]string{"twenty", "[pre, post]", "payment.amount >= 2000 && !facts.vip", "shadow"},
		[4]string{"device", "in", "payment.amount > 0 && (device.count_1h > 2 || facts.vip)", "on"},
		[4]string{"either", "in", `payment.mcc == "7995" || payment.amount == 1`, "on"},
		[4]string{"later", "post", "payment.amount > 0", "on"},
	)
	result, _ := mustRun(t, h, o)
	counts := func(s scorecard.Split) [3]int { return [3]int{s.Frauds.Payments, s.Good.Payments, s.Neither.Payments} }
	for cause, want := range map[scorecard.Cause][2][3]int{
		{Rule: "huge", Mode: scorecard.Stops}:        {{1, 0, 0}, {0, 0, 0}},
		{Rule: "own/score", Mode: scorecard.Stops}:   {{2, 0, 1}, {1, 0, 1}},
		{Rule: "own/twenty", Mode: scorecard.Shadow}: {{1, 1, 0}, {0, 1, 0}},
	} {
		row := result.Card.Row(cause)
		if got := [2][3]int{counts(row.Matched), counts(row.Alone)}; got != want {
			t.Errorf("%v: matched and alone are %v, want %v", cause, got, want)
		}
	}
	old := result.Card.Old
	if got, want := [3][3]int{counts(old.Both), counts(old.OnlyOld), counts(old.OnlyRisknet)}, [3][3]int{{0, 0, 1}, {0, 1, 0}, {2, 0, 0}}; got != want {
		t.Errorf("both, only the old system and only risknet: got %v, want %v", got, want)
	}
	if want := map[string][]string{"own/device": {"device", "facts.vip"}, "own/later": {"phase"}, "listing": {"payee"}}; !reflect.DeepEqual(result.CannotMatch, want) {
		t.Errorf("cannot match: got %v, want %v", result.CannotMatch, want)
	}
	if want := map[string]int{"score": 1, "vip": 5}; !reflect.DeepEqual(result.DefaultedFacts, want) {
		t.Errorf("defaults: got %v, want %v", result.DefaultedFacts, want)
	}
}
