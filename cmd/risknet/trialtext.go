package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// coverageJSON describes which past payments a trial or `rules hits` examined. A trial replays past
// payments against a rule set.
type coverageJSON struct {
	From             string                  `json:"from"`
	To               string                  `json:"to"`
	Payments         countJSON               `json:"payments"`
	LeftOut          uint64                  `json:"left_out"` // checks that a node failed to store
	Institutions     uint32                  `json:"institutions"`
	QuietMembers     uint32                  `json:"quiet,omitempty"` // members with few or no payments
	Missing          []missingRespondentJSON `json:"missing"`
	WhyShortened     string                  `json:"cut,omitempty"` // empty if the whole period was examined
	OutcomesTimedOut bool                    `json:"outcomes_cut,omitempty"`

	reach *apiv1.Reach
}

type missingRespondentJSON struct {
	Name string `json:"name"`
	Why  string `json:"why"`
}

// countJSON is a number of payments. For privacy, a member institution reports the word "few"
// instead of a small count. Few is the number of members that did so.
type countJSON struct {
	Payments uint64 `json:"payments"`
	Few      uint32 `json:"few,omitempty"`
}

// tallyJSON counts a group of payments, such as all payments stopped by one rule, with a breakdown
// by outcome.
type tallyJSON struct {
	Name string `json:"name,omitempty"`
	countJSON
	Approved       countJSON `json:"approved"`
	Declined       countJSON `json:"declined"`
	ChargedBack    countJSON `json:"charged_back"`
	ConfirmedFraud countJSON `json:"confirmed_fraud"`
	ConfirmedGood  countJSON `json:"confirmed_good"`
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
	coverageJSON
	InForce          uint32              `json:"in_force"` // version of the active rule set
	Hash             string              `json:"hash"`
	CurrentlyAllowed countJSON           `json:"passing"`           // payments that the active set lets through
	Stopped          changedPaymentsJSON `json:"stopped"`           // payments that only the new set stops
	NewlyAllowed     changedPaymentsJSON `json:"released"`          // payments that only the active set stops
	MissingCounters  []tallyJSON         `json:"blind"`             // per rule: payments for which counters were missing
	Unknown          *countJSON          `json:"unknown,omitempty"` // for `policy try`: payments without a result
	Examples         []trialExampleJSON  `json:"examples"`

	result *apiv1.TrialResult
}

func newCountJSON(c *apiv1.Count) countJSON { return countJSON{c.GetPayments(), c.GetFew()} }

func newTallyJSON(t *apiv1.Tally) tallyJSON {
	return tallyJSON{t.GetName(), newCountJSON(t.GetAll()), newCountJSON(t.GetApproved()), newCountJSON(t.GetDeclined()), newCountJSON(t.GetChargedBack()), newCountJSON(t.GetConfirmedFraud()), newCountJSON(t.GetConfirmedGood())}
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
	return changedPaymentsJSON{newTallyJSON(c.GetAll()), sortedTallies(c.GetByRule()), sortedTallies(c.GetByAdvice()), sortedTallies(c.GetByChannel()), sortedTallies(c.GetByAmount())}
}

func newCoverageJSON(r *apiv1.Reach) coverageJSON {
	out := coverageJSON{From: timeText(r.GetFromMs()), To: timeText(r.GetToMs()), Payments: newCountJSON(r.GetPayments()), LeftOut: r.GetLeftOut(), Institutions: r.GetInstitutions(), QuietMembers: r.GetQuiet(), Missing: []missingRespondentJSON{}, WhyShortened: r.GetCut(), OutcomesTimedOut: r.GetOutcomesCut(), reach: r}
	for _, m := range r.GetMissing() {
		out.Missing = append(out.Missing, missingRespondentJSON{m.Name, m.Why})
	}
	return out
}

func newTrialJSON(r *apiv1.TrialResult) *trialJSON {
	out := &trialJSON{coverageJSON: newCoverageJSON(r.Reach), InForce: r.Version, Hash: fmt.Sprintf("%x", r.Hash), CurrentlyAllowed: newCountJSON(r.Passing),
		Stopped: newChangeJSON(r.Stopped), NewlyAllowed: newChangeJSON(r.Released), MissingCounters: sortedTallies(r.Blind), Examples: []trialExampleJSON{}, result: r}
	if r.Unknown != nil {
		out.Unknown = new(newCountJSON(r.Unknown))
	}
	for _, e := range r.Examples {
		out.Examples = append(out.Examples, trialExampleJSON{e.DecisionId, e.TransactionId, timeText(e.AtMs), e.Amount, e.Currency, e.Advice, append([]string{}, e.Rules...), e.Outcome, e.AtMs})
	}
	return out
}

// String returns the number, or "few" if members reported only small counts.
func (c countJSON) String() string {
	return tr("%s", explain.Payments(&apiv1.Count{Payments: c.Payments, Few: c.Few}))
}

func (r *coverageJSON) print(w io.Writer) {
	printf(w, "%s\n", explain.TrialCoverage(r.reach))
	for _, gap := range explain.Gaps(r.reach) {
		printf(w, "%s\n", gap)
	}
}

func (t *trialJSON) print(w io.Writer) {
	t.coverageJSON.print(w)
	if t.Institutions == 0 {
		return
	}
	printf(w, "%s\n", explain.NewlyStopped(t.result))
	printf(w, "%s\n", explain.NewlyAllowed(t.result))
	if unknown := explain.UnknownPayments(t.result); unknown.String() != "" {
		printf(w, "%s\n", unknown)
	}
	for _, tally := range t.MissingCounters {
		if tally.Payments == 0 {
			continue
		}
		printf(w, "rule %s may match more often: for %s of the payments, the rule's counters had no data yet\n", tally.Name, tally.countJSON)
	}
	t.Stopped.printBreakdown(w, tr("{column}would stop"))
	t.NewlyAllowed.printBreakdown(w, tr("{column}would let through"))
	if t.Stopped.Few+t.Stopped.ConfirmedGood.Few+t.NewlyAllowed.Few > 0 {
		printf(w, "%s\n", explain.ExplanationOfFew)
	}
	if len(t.Examples) == 0 {
		return
	}
	fmt.Fprintln(w, tr("\nexamples of payments that would be stopped:"))
	var rows []table.Row
	for _, e := range t.Examples {
		outcome := glossed(e.Outcome, trialOutcomesInChinese[e.Outcome])
		rows = append(rows, table.Row{localTime(e.atMs), adviceText(e.Advice), oneLine(e.Transaction), client.AmountText(e.Amount, e.Currency), strings.Join(e.Rules, " "), tr("%s", outcome), e.Decision})
	}
	printTable(w, columns("time", "advice", "transaction", "amount", "rules", "outcome", "id"), rows)
}

// printBreakdown prints payment counts by rule, advice, channel and amount. It omits rows whose
// count is zero or known only as "few".
func (c *changedPaymentsJSON) printBreakdown(w io.Writer, title string) {
	var rows []table.Row
	addRows := func(tallies []tallyJSON, label func(name string) string) {
		for _, t := range tallies {
			if t.Payments > 0 {
				rows = append(rows, tallyRow(label(t.Name), &t))
			}
		}
	}
	addRows(c.ByRule, func(name string) string { return tr("{trial}rule %s", name) })
	addRows(c.ByAdvice, func(name string) string { return tr("{trial}advice %s", ruleAdviceText(name)) })
	addRows(c.ByChannel, func(name string) string { return tr("{trial}channel %s", name) })
	addRows(c.ByAmount, func(name string) string { return tr("{trial}amount %s", name) })
	if len(rows) > 0 {
		fmt.Fprintln(w)
		printTable(w, tallyHeader(title), rows)
	}
}

func tallyHeader(title string) table.Row {
	return append(table.Row{title}, columns("payments", "confirmed fraud", "charged back", "confirmed good", "approved", "declined")...)
}

func tallyRow(name string, t *tallyJSON) table.Row {
	return table.Row{name, t.countJSON, t.ConfirmedFraud, t.ChargedBack, t.ConfirmedGood, t.Approved, t.Declined}
}

var trialOutcomesInChinese = map[string]string{
	"approved": "批准", "declined": "未通过", "charged_back": "拒付", "confirmed_fraud": "确认欺诈", "confirmed_good": "确认正常",
}

// ruleAdviceText is like adviceText, but without colour.
func ruleAdviceText(name string) i18n.Text {
	advice, err := risk.ParseAdvice(name)
	if err != nil {
		return glossed(name, "")
	}
	return glossed(name, advice.Chinese())
}
