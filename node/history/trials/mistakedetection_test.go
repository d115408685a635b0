//go:build guides

package trials

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check/brake"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

// Columns of the result table, each a count of mistakes. The columns after harmfulColumn count only
// harmful mistakes.
const (
	generatedColumn   = iota
	lintErrorColumn   // `risknet rules lint` reports an error
	harmfulColumn     // the mistake stops at least 1% of the payments that should pass
	lintWarningColumn // `risknet rules lint` reports a warning
	trialColumn       // `risknet rules try` shows too many stopped payments
	brakeColumn       // the node reverts the rule within a day
	columnCount
)

// TestHarmfulMistakesAreFound injects some 400 mistakes into the starter rules, one at a time. Each
// harmful mistake must be caught by the linter, by a trial on yesterday's payments, or by the
// brake, which reverts bad rules in production. With -v, the test prints the figures of
// docs/hub/trials.md.
func TestHarmfulMistakesAreFound(t *testing.T) {
	const ordinaryPerDay, minHits = 5_000, 20
	active := compile(t, industry.Source)
	yesterday, today := newPaymentGenerator(1).generateDay(active, ordinaryPerDay, minHits), newPaymentGenerator(2).generateDay(active, ordinaryPerDay, minHits)
	goodPayments, _ := splitByAdvice(active, today)
	counts := make([][columnCount]int, len(mistakeKinds)+1) // the last row is the total
	for _, mistake := range generateMistakes(active.Rules()) {
		countIf := func(column int, cond bool) bool {
			if cond {
				counts[mistake.kind][column]++
				counts[len(mistakeKinds)][column]++
			}
			return cond
		}
		countIf(generatedColumn, true)
		rule, err := rules.CompileNew(mistake.ruleSource(mistake.rule))
		if countIf(lintErrorColumn, err != nil) {
			continue
		}
		passing, stopped := splitByAdvice(rule, goodPayments)
		if !countIf(harmfulColumn, exceedsStopLimit(len(stopped), len(goodPayments))) {
			continue
		}
		program := compile(t, mistake.ruleSource(active.Rules()...))
		foundByLint := countIf(lintWarningColumn, len(program.Warnings()) > 0)
		foundByTrial := countIf(trialColumn, trialExceedsStopLimit(t, active, program, yesterday))
		foundByBrake := countIf(brakeColumn, brakeRevertsRule(mistake.rule.ID, passing, stopped))
		share := 100 * float64(len(stopped)) / float64(len(goodPayments))
		t.Logf("%5.1f%% lint %-5v trial %-5v brake %-5v %s: %s: %s", share, foundByLint, foundByTrial, foundByBrake, mistakeKinds[mistake.kind].name, mistake.rule.ID, mistake.when)
		if !foundByLint && !foundByTrial && !foundByBrake {
			t.Errorf("undetected mistake stops %.1f%% of the good payments: rule %s: %s", share, mistake.rule.ID, mistake.when)
		}
	}
	t.Log(mistakeTable(counts))
}

func compile(t *testing.T, source []byte) *rules.Program {
	t.Helper()
	program, err := rules.Compile(source)
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// splitByAdvice partitions payments by whether program stops them.
func splitByAdvice(program *rules.Program, payments []*apiv1.Decision) (passing, stopped []*apiv1.Decision) {
	var facts rules.Facts
	var decision rules.Decision
	for _, d := range payments {
		readFacts(d, &facts)
		if program.Decide(&facts, &decision); payment.Stops(decision.Advice) {
			stopped = append(stopped, d)
		} else {
			passing = append(passing, d)
		}
	}
	return passing, stopped
}

// exceedsStopLimit reports whether the share of stopped payments reaches the default limit for a
// new rule set.
func exceedsStopLimit(stopped, total int) bool {
	return stopped*1_000_000 >= int(risk.DefaultStopLimit)*total
}

func trialExceedsStopLimit(t *testing.T, active, program *rules.Program, payments []*apiv1.Decision) bool {
	t.Helper()
	trial := New(active, program, 0, func(uint32) *rules.NeededFacts { return active.NeededFacts() })
	for _, d := range payments {
		if err := trial.Add(d); err != nil {
			t.Fatal(err)
		}
	}
	result := trial.Result()
	// The first All selects the total row, and the second selects payments with any outcome.
	return exceedsStopLimit(int(result.Stopped.All.All.Payments), int(result.Passing.Payments))
}

// brakeRevertsRule reports whether the brake reverts a rule within a day. It simulates 50 payments a
// second, each from a different payer.
func brakeRevertsRule(rule string, passing, stopped []*apiv1.Decision) bool {
	random, counter := rand.New(rand.NewPCG(3, 50)), brake.NewDayCounter(risk.DefaultStopLimit)
	for range 50 * 24 * 60 * 60 {
		i := random.IntN(len(passing) + len(stopped))
		if i < len(passing) {
			counter.Add(random.Uint64(), 1, nil)
			continue
		}
		payee := stopped[i-len(passing)].Subjects[0].Tokens[0].Token
		if counter.Add(random.Uint64(), binary.LittleEndian.Uint64(payee), []string{rule}) != nil {
			return true
		}
	}
	return false
}

func mistakeTable(counts [][columnCount]int) string {
	var text strings.Builder
	text.WriteString("\n| mistake | made | refused by lint | stop at least 1% | warned of by lint | seen in the trial | braked |\n|---|---|---|---|---|---|---|\n")
	for i, row := range counts {
		name := "all"
		if i < len(mistakeKinds) {
			name = mistakeKinds[i].name
		}
		fmt.Fprintf(&text, "| %s |", name)
		for _, n := range row {
			fmt.Fprintf(&text, " %d |", n)
		}
		text.WriteString("\n")
	}
	return text.String()
}
