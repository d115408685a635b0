package rules

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// tallyJSON counts a group of payments, such as all payments stopped by one rule, with a breakdown
// by outcome.
type tallyJSON struct {
	Name string `json:"name,omitempty"`
	shared.CountJSON
	Approved       shared.CountJSON `json:"approved"`
	Declined       shared.CountJSON `json:"declined"`
	ChargedBack    shared.CountJSON `json:"charged_back"`
	ConfirmedFraud shared.CountJSON `json:"confirmed_fraud"`
	ConfirmedGood  shared.CountJSON `json:"confirmed_good"`
}

type changedPaymentsJSON struct {
	tallyJSON
	ByRule    []tallyJSON `json:"by_rule"`
	ByAdvice  []tallyJSON `json:"by_advice"`
	ByChannel []tallyJSON `json:"by_channel"`
	ByAmount  []tallyJSON `json:"by_amount"`
}

type trialExampleJSON struct {
	Decision    string   `json:"decision_id"`
	Transaction string   `json:"transaction_id"`
	At          string   `json:"at"`
	Amount      int64    `json:"amount"`
	Currency    string   `json:"currency"`
	Advice      string   `json:"advice"`
	Rules       []string `json:"rules"`
	Outcome     string   `json:"outcome"`

	atMs int64
}

type trialJSON struct {
	shared.CoverageJSON
	InForce          uint32              `json:"in_force"` // version of the active rule set
	Hash             string              `json:"hash"`
	CurrentlyAllowed shared.CountJSON    `json:"passing"`           // payments that the active set lets through
	Stopped          changedPaymentsJSON `json:"stopped"`           // payments that only the new set stops
	NewlyAllowed     changedPaymentsJSON `json:"released"`          // payments that only the active set stops
	MissingCounters  []tallyJSON         `json:"blind"`             // per rule: payments for which counters were missing
	Unknown          *shared.CountJSON   `json:"unknown,omitempty"` // for `policy try`: payments without a result
	Examples         []trialExampleJSON  `json:"examples"`
	BeforeFacts      uint64              `json:"before_facts,omitempty"` // for an own set: payments that were left out
	CounterBytes     map[string]int64    `json:"counter_bytes,omitempty"`

	ShadowRules usecase.ShadowRules `json:"shadow_rules,omitempty"`
	ShadowTrial *trialJSON          `json:"shadow_trial,omitempty"` // as if ShadowRules were enforced

	result *apiv1.TrialResult
}

func newTallyJSON(t *apiv1.Tally) tallyJSON {
	return tallyJSON{
		t.GetName(),
		shared.NewCountJSON(t.GetAll()),
		shared.NewCountJSON(t.GetApproved()),
		shared.NewCountJSON(t.GetDeclined()),
		shared.NewCountJSON(t.GetChargedBack()),
		shared.NewCountJSON(t.GetConfirmedFraud()),
		shared.NewCountJSON(t.GetConfirmedGood()),
	}
}

// sortedTallies converts tallies and sorts them, largest first.
func sortedTallies(tallies []*apiv1.Tally) []tallyJSON {
	out := []tallyJSON{}
	for _, t := range tallies {
		out = append(out, newTallyJSON(t))
	}
	slices.SortStableFunc(out, func(a, b tallyJSON) int { return cmp.Compare(b.Payments, a.Payments) })
	return out
}

func newChangeJSON(c *apiv1.Change) changedPaymentsJSON {
	return changedPaymentsJSON{
		newTallyJSON(c.GetAll()),
		sortedTallies(c.GetByRule()),
		sortedTallies(c.GetByAdvice()),
		sortedTallies(c.GetByChannel()),
		sortedTallies(c.GetByAmount()),
	}
}

func newTrialJSON(r *apiv1.TrialResult) *trialJSON {
	out := &trialJSON{
		CoverageJSON:     shared.NewCoverageJSON(r.Reach),
		InForce:          r.Version,
		Hash:             fmt.Sprintf("%x", r.Hash),
		CurrentlyAllowed: shared.NewCountJSON(r.Passing),
		Stopped:          newChangeJSON(r.Stopped),
		NewlyAllowed:     newChangeJSON(r.Released),
		MissingCounters:  sortedTallies(r.Blind),
		Examples:         []trialExampleJSON{},
		BeforeFacts:      r.BeforeFacts,
		result:           r,
	}
	// Scripts need to check only one field of a total.
	for _, total := range []*shared.CountJSON{&out.Stopped.CountJSON, &out.NewlyAllowed.CountJSON} {
		if total.Few > 0 || out.QuietMembers > 0 || out.Institutions == 0 {
			*total = shared.NewCountJSON(&apiv1.Count{Payments: total.Payments, Few: total.Few, Incomplete: true})
		}
	}
	if r.Unknown != nil {
		out.Unknown = new(shared.NewCountJSON(r.Unknown))
	}
	out.CounterBytes = map[string]int64{}
	for _, c := range r.Counters {
		out.CounterBytes[c.Name] = c.Bytes
	}
	for _, e := range r.Examples {
		out.Examples = append(out.Examples, trialExampleJSON{
			e.DecisionId, e.TransactionId, cli.TimeText(e.AtMs), e.Amount, e.Currency, e.Advice,
			append([]string{}, e.Rules...), e.Outcome, e.AtMs,
		})
	}
	return out
}

func (t *trialJSON) describeBeforeFacts() i18n.Text {
	return i18n.Textf("skipped: %s from before a fact was declared or a rule read a named list; to collect both, publish the set with its rules in shadow mode",
		i18n.Count(int(t.BeforeFacts), "payment"))
}

// printWithShadowTrial omits the trial of the set as written if only its shadow rules make a difference.
func (t *trialJSON) printWithShadowTrial(w io.Writer) {
	if t.ShadowTrial == nil {
		t.print(w)
		return
	}
	if none := (shared.CountJSON{}); t.Stopped.CountJSON != none || t.NewlyAllowed.CountJSON != none {
		t.print(w)
		fmt.Fprintln(w)
	}
	cli.Printf(w, "%s\n", t.ShadowRules.Heading())
	t.ShadowTrial.print(w)
}

func (t *trialJSON) print(w io.Writer) {
	t.Print(w)
	if t.BeforeFacts > 0 {
		cli.Printf(w, "%s\n", t.describeBeforeFacts())
	}
	if warning := explain.WithheldWarning(t.result); warning.String() != "" {
		cli.Printf(w, "%s\n", warning)
	}
	for _, memory := range explain.CounterMemory(t.result) {
		cli.Printf(w, "%s\n", memory)
	}
	if t.Institutions == 0 {
		return
	}
	if !t.result.GetReach().GetMerged() {
		printCountingLimits(w)
	}
	cli.Printf(w, "%s\n", explain.NewlyStopped(t.result))
	cli.Printf(w, "%s\n", explain.NewlyAllowed(t.result))
	if unknown := explain.UnknownPayments(t.result); unknown.String() != "" {
		cli.Printf(w, "%s\n", unknown)
	}
	for _, tally := range t.MissingCounters {
		if tally.Payments == 0 {
			continue
		}
		cli.Printf(w, "rule %s may match more often: for %s of the payments, the rule's counters had no data yet\n",
			tally.Name, tally.CountJSON)
	}
	t.Stopped.printBreakdown(w, cli.Tr("{column}would stop"))
	t.NewlyAllowed.printBreakdown(w, cli.Tr("{column}would allow"))
	if t.Stopped.Few+t.Stopped.ConfirmedFraud.Few+t.Stopped.ConfirmedGood.Few+t.NewlyAllowed.Few > 0 {
		cli.Printf(w, "%s\n", explain.ExplanationOfFew)
	}
	if len(t.Examples) == 0 {
		return
	}
	fmt.Fprintln(w, cli.Tr("\nexamples of payments that would be stopped:"))
	var rows []table.Row
	for _, e := range t.Examples {
		outcome := cli.Glossed(e.Outcome, trialOutcomesInChinese[e.Outcome])
		rows = append(rows, table.Row{
			cli.LocalTime(e.atMs),
			cli.AdviceText(e.Advice),
			textform.OneLine(e.Transaction),
			client.AmountText(e.Amount, e.Currency),
			strings.Join(e.Rules, " "),
			cli.Tr("%s", outcome),
			e.Decision,
		})
	}
	cli.PrintTable(w, cli.Columns("time", "advice", "transaction", "amount", "rules", "outcome", "id"), rows)
}

func printCountingLimits(w io.Writer) {
	cli.Printf(w, "matches and trials also count checks outside a payment, such as onboarding\n")
}

// printBreakdown prints payment counts by rule, advice, channel and amount. It omits rows whose
// count is zero or unknown.
func (c *changedPaymentsJSON) printBreakdown(w io.Writer, title string) {
	var rows []table.Row
	addRows := func(tallies []tallyJSON, label func(name string) string) {
		for _, t := range tallies {
			if t.Payments > 0 {
				rows = append(rows, tallyRow(label(t.Name), &t))
			}
		}
	}
	addRows(c.ByRule, func(name string) string { return cli.Tr("{trial}rule %s", name) })
	addRows(c.ByAdvice, func(name string) string { return cli.Tr("{trial}advice %s", ruleAdviceText(name)) })
	addRows(c.ByChannel, func(name string) string { return cli.Tr("{trial}channel %s", name) })
	addRows(c.ByAmount, func(name string) string { return cli.Tr("{trial}amount %s", name) })
	if len(rows) > 0 {
		fmt.Fprintln(w)
		cli.PrintTable(w, tallyHeader(title), rows)
	}
}

func tallyHeader(title string) table.Row {
	return append(table.Row{title},
		cli.Columns("payments", "confirmed fraud", "charged back", "confirmed good", "approved", "declined")...)
}

func tallyRow(name string, t *tallyJSON) table.Row {
	return table.Row{name, t.CountJSON, t.ConfirmedFraud, t.ChargedBack, t.ConfirmedGood, t.Approved, t.Declined}
}

var trialOutcomesInChinese = map[string]string{
	"approved": "已批准", "declined": "已拒绝", "reversed": "已冲正", "charged_back": "拒付", "confirmed_fraud": "确认欺诈", "confirmed_good": "确认正常",
}

// ruleAdviceText is like cli.AdviceText, but without colour.
func ruleAdviceText(name string) i18n.Text {
	advice, err := risk.ParseAdvice(name)
	if err != nil {
		return cli.Glossed(name, "")
	}
	return cli.Glossed(name, advice.Chinese())
}
