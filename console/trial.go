package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// trialSeconds is the time that nodes may spend on a trial, or on counting hits for the hub, in
// seconds. Both run as tasks, so no page waits for them.
const trialSeconds = 300

// trialView is the page with the result of a trial: the payments that a rule set would have stopped
// or let through.
type trialView struct {
	Number   string
	Time     string   // period of the payments
	Back     string   // the page on which the set is signed; empty if the trial began elsewhere
	Changed  bool     // the figures come from members, which change them a little
	Lines    []string // the figures
	Gaps     []string
	Few      string
	Charts   *trialCharts
	Tallies  []tallyRow
	Examples []exampleRow
	Source   string
}

// A tally is a number of payments that have something in common, such as the rule. tallyRow has the
// numbers of such payments, by how they ended.
type tallyRow struct {
	What, Name                                                   string
	Payments, Fraud, ChargedBack, Good, Approved, Declined, Also string
	count                                                        uint64
}

type exampleRow struct {
	ID, Advice, Transaction, Amount, Rules, Outcome string
	AtMS                                            int64
}

// trialResult is the result of a trial, with the text of the rule set.
type trialResult struct {
	*apiv1.TrialResult
	source []byte
	days   int
	back   string // the page on which the set is signed; empty if the trial began elsewhere
}

// tryRules starts a trial of a published rule set.
func (c *Console) tryRules(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	sets, err := c.node.RuleSets(v.Context())
	if err != nil {
		return err
	}
	version, err := v.versionOf("version", v.PostForm.Get("version"), sets)
	if err != nil {
		return err
	}
	source, err := c.node.RuleSource(v.Context(), version)
	if err != nil {
		return err
	}
	draftAddress := ""
	if draft := v.PostForm.Get("draft"); draft != "" {
		id, err := risk.ParseHash(draft)
		if err != nil {
			return errNoPage
		}
		draftAddress = "drafts/" + id.String()
	} else if version != sets.Active && c.node.Profile().Role() == roleHub {
		draftAddress = fmt.Sprintf("rules/change?do=activate&version=%d", version)
	}
	return c.startTrial(v, source, draftAddress)
}

// startTrial starts a trial, and redirects to its page. The task keeps the result, so loading the
// page again starts no other trial. This matters to the hub, because each member's node answers it
// only a limited number of times a day.
func (c *Console) startTrial(v *visit, source []byte, back string) error {
	days, err := strconv.Atoi(cmp.Or(v.PostForm.Get("days"), trialDays[0]))
	if err != nil || !slices.Contains(trialDays, strconv.Itoa(days)) {
		return errors.New(v.translate("days: choose one of %s", strings.Join(trialDays, ", ")))
	}
	in := &apiv1.TryRulesRequest{Source: source, FromMs: wallclock.Now().AddDate(0, 0, -days).UnixMilli(), Seconds: trialSeconds, Examples: pageRows}
	l := v.locale
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Text: l.translate("The past payments are being read.")})
		result, err := c.node.AskTrial(ctx, in)
		if err != nil {
			return nil, err
		}
		c.rememberTrial(source, l.summaryOf(explain.Trial(result)))
		return &trialResult{result, source, days, back}, nil
	})
	return v.redirect("rules/trials/" + strconv.Itoa(number))
}

func (v *visit) newTrialView(r *trialResult) *trialView {
	view := &trialView{Number: v.PathValue("number"), Source: string(r.source), Gaps: v.formatAll(explain.Gaps(r.Reach)),
		Lines: []string{v.format(explain.Reach(r.Reach))}, Back: r.back, Time: v.either("Payments of the last 24 hours", "近 24 小时的交易")}
	if r.days > 1 {
		view.Time = v.withCount(phrase{"Payments of the last %d days", "近 %d 天的交易"}, r.days)
	}
	if r.GetReach().GetInstitutions() == 0 {
		return view
	}
	view.Changed = v.console.node.Profile().Role() == roleHub
	view.Lines = append(view.Lines, v.format(explain.Stopped(r.TrialResult)), v.format(explain.Released(r.TrialResult)))
	for _, b := range r.Blind {
		if b.GetAll().GetPayments() > 0 {
			view.Gaps = append(view.Gaps, v.translate("Rule %s may apply more often. It reads counters, and these had no data yet for %s of the payments.", b.Name, v.format(explain.Payments(b.All))))
		}
	}
	view.Charts = v.newTrialCharts(r.Stopped)
	view.Tallies = append(v.changeRows(v.translate("would stop"), r.Stopped), v.changeRows(v.translate("would let through"), r.Released)...)
	if r.GetStopped().GetAll().GetAll().GetFew()+r.GetReleased().GetAll().GetAll().GetFew() > 0 {
		view.Few = v.format(explain.FewMeans)
	}
	for _, e := range r.Examples {
		view.Examples = append(view.Examples, exampleRow{e.DecisionId, e.Advice, e.TransactionId, client.AmountText(e.Amount, e.Currency), strings.Join(e.Rules, " "), e.Outcome, e.AtMs})
	}
	return view
}

// changeRows returns the payments of a change by rule, advice, channel and amount. Like tallyBars, it
// leaves out tallies without a known number of payments.
func (l locale) changeRows(what string, change *apiv1.Change) (rows []tallyRow) {
	for _, group := range []struct {
		name string
		list []*apiv1.Tally
	}{{l.translate("Rule"), change.GetByRule()}, {l.translate("Advice"), change.GetByAdvice()}, {l.translate("Channel"), change.GetByChannel()}, {l.translate("Amount"), change.GetByAmount()}} {
		var groupRows []tallyRow
		for _, t := range group.list {
			if t.GetAll().GetPayments() > 0 {
				groupRows = append(groupRows, l.newTallyRow(what, group.name+" "+l.word(t.Name), t))
			}
		}
		slices.SortStableFunc(groupRows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
		rows = append(rows, groupRows...)
	}
	return rows
}

func (l locale) newTallyRow(what, name string, t *apiv1.Tally) tallyRow {
	count := func(c *apiv1.Count) string { return l.format(explain.Payments(c)) }
	return tallyRow{What: what, Name: name, Payments: count(t.GetAll()), Fraud: count(t.GetConfirmedFraud()), ChargedBack: count(t.GetChargedBack()),
		Good: count(t.GetConfirmedGood()), Approved: count(t.GetApproved()), Declined: count(t.GetDeclined()), count: t.GetAll().GetPayments()}
}

func (c *Console) trialPage(v *visit) error {
	result, err := resultOf[*trialResult](c, v, "number", "Past payments")
	if result == nil || err != nil {
		return err
	}
	return v.show(http.StatusOK, "trial.html", "Past payments", "", v.newTrialView(result))
}

func (c *Console) trialSheet(v *visit) error {
	result, err := resultOf[*trialResult](c, v, "number", "Past payments")
	if result == nil || err != nil {
		return err
	}
	return v.sendSheet("trial", v.tallySheet(v.newTrialView(result).Tallies))
}

func (l locale) tallySheet(rows []tallyRow) [][]string {
	sheet := [][]string{{l.translate("What changes"), l.translate("Which payments"), l.translate("Payments"), l.translate("Confirmed fraud"), l.translate("Charged back"), l.translate("Confirmed good"), l.translate("Approved"), l.translate("Declined"), l.translate("Advised")}}
	for _, r := range rows {
		sheet = append(sheet, []string{r.What, r.Name, r.Payments, r.Fraud, r.ChargedBack, r.Good, r.Approved, r.Declined, r.Also})
	}
	return sheet
}

// hitsView shows how many payments of the members matched each rule.
type hitsView struct {
	Number       string
	Reach        string
	Gaps         []string
	Few          string
	LacksMembers bool // some members or nodes have not answered
	Rows         []tallyRow
	// Refusals describes how payments ended that members have refused, for each reason.
	Refusals []string
}

// askHits asks the members how many of their payments matched each rule.
func (c *Console) askHits(v *visit) error {
	in := &apiv1.CountHitsRequest{FromMs: wallclock.Now().Add(-hitsSpan).UnixMilli(), Seconds: trialSeconds}
	text := v.translate("The nodes of the members are counting their payments.")
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Text: text})
		result, err := c.node.AskHits(ctx, in)
		return result, err
	})
	return v.redirect("rules/hits/" + strconv.Itoa(number))
}

func (v *visit) newHitsView(r *apiv1.HitsResult) *hitsView {
	view := &hitsView{Number: v.PathValue("number"), Reach: v.format(explain.Reach(r.Reach)), Gaps: v.formatAll(explain.Gaps(r.Reach))}
	view.LacksMembers = len(r.GetReach().GetMissing()) > 0
	few := uint32(0)
	for _, rule := range r.Rules {
		// Members report zero as "few", so "few" does not show that a rule has run in the other mode.
		isShadow := rule.Mode == rules.Shadow.String() || strings.Contains(rule.Rule, "@") // "@" marks a staged rule
		if !isShadow || rule.Live.GetAll().GetPayments() > 0 {
			row := v.newTallyRow(v.translate("in force"), rule.Rule, rule.Live)
			row.Also = v.adviceCounts(rule.ByAdvice)
			view.Rows, few = append(view.Rows, row), few+rule.Live.GetAll().GetFew()
		}
		if isShadow || rule.Shadow.GetAll().GetPayments() > 0 {
			row := v.newTallyRow(v.translate("in shadow mode, without effect"), rule.Rule, rule.Shadow)
			view.Rows, few = append(view.Rows, row), few+rule.Shadow.GetAll().GetFew()
		}
	}
	slices.SortStableFunc(view.Rows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
	if few > 0 {
		view.Few = v.format(explain.FewMeans)
	}
	view.Refusals = v.networkRefusals()
	return view
}

func (l locale) adviceCounts(tallies []*apiv1.Tally) string {
	var parts []string
	for _, t := range tallies {
		if t.GetAll().GetPayments() > 0 {
			parts = append(parts, l.word(t.Name)+" "+l.format(explain.Payments(t.All)))
		}
	}
	return strings.Join(parts, ", ")
}

func (c *Console) hitsPage(v *visit) error {
	result, err := resultOf[*apiv1.HitsResult](c, v, "number", "Hits at the members")
	if result == nil || err != nil {
		return err
	}
	return v.show(http.StatusOK, "hits.html", "Hits at the members", "", v.newHitsView(result))
}

func (c *Console) hitsSheet(v *visit) error {
	result, err := resultOf[*apiv1.HitsResult](c, v, "number", "Hits at the members")
	if result == nil || err != nil {
		return err
	}
	return v.sendSheet("hits", v.tallySheet(v.newHitsView(result).Rows))
}
