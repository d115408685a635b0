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

// trialTimeoutSeconds limits how long nodes spend on a trial or on counting rule hits for the hub.
// Both run as background tasks, so the limit can be generous.
const trialTimeoutSeconds = 300

// trialView shows the result of a trial, which replays past payments against a rule set to see
// which would be stopped or let through.
type trialView struct {
	Number   string
	Time     string   // the period covered
	Back     string   // URL of the page for signing the set, or empty
	Changed  bool     // members have added noise to the figures for privacy
	Lines    []string // summary sentences
	Gaps     []string
	Few      string
	Charts   *trialCharts
	Tallies  []tallyRow
	Examples []exampleRow
	Source   string
}

// tallyRow counts a group of payments, such as those matching one rule, broken down by outcome.
type tallyRow struct {
	What, Name                                                   string
	Payments, Fraud, ChargedBack, Good, Approved, Declined, Also string
	count                                                        uint64
}

type exampleRow struct {
	ID, Advice, Transaction, Amount, Rules, Outcome string
	AtMS                                            int64
}

// trialResult is a trial's result together with its inputs.
type trialResult struct {
	*apiv1.TrialResult
	source  []byte
	days    int
	signURL string // URL of the page for signing the set, or empty
}

// startPublishedTrial starts a trial of a published rule set.
func (c *Console) startPublishedTrial(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	sets, err := c.node.RuleSets(v.Context())
	if err != nil {
		return err
	}
	version, err := v.parseVersion("version", v.PostForm.Get("version"), sets)
	if err != nil {
		return err
	}
	source, err := c.node.RuleSource(v.Context(), version)
	if err != nil {
		return err
	}
	signURL := ""
	if draft := v.PostForm.Get("draft"); draft != "" {
		id, err := risk.ParseHash(draft)
		if err != nil {
			return errNoPage
		}
		signURL = "drafts/" + id.String()
	} else if version != sets.Active && c.node.Profile().Role() == roleHub {
		signURL = fmt.Sprintf("rules/change?do=activate&version=%d", version)
	}
	return c.startTrial(v, source, signURL)
}

// startTrial starts a trial and redirects to its page. The task keeps the result, so reloading the
// page does not repeat the trial. This matters because each member accepts only a limited number of
// queries from the hub per day.
func (c *Console) startTrial(v *visit, source []byte, signURL string) error {
	days, err := strconv.Atoi(cmp.Or(v.PostForm.Get("days"), trialDays[0]))
	if err != nil || !slices.Contains(trialDays, strconv.Itoa(days)) {
		return errors.New(v.translate("days: choose one of %s", strings.Join(trialDays, ", ")))
	}
	request := &apiv1.TryRulesRequest{Source: source, FromMs: wallclock.Now().AddDate(0, 0, -days).UnixMilli(), Seconds: trialTimeoutSeconds, Examples: rowsPerPage}
	lang := v.locale
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Text: lang.translate("The past payments are being read.")})
		result, err := c.node.AskTrial(ctx, request)
		if err != nil {
			return nil, err
		}
		c.rememberTrial(source, lang.formatOneLine(explain.Trial(result)))
		return &trialResult{result, source, days, signURL}, nil
	})
	return v.redirect("rules/trials/" + strconv.Itoa(number))
}

func (v *visit) newTrialView(r *trialResult) *trialView {
	view := &trialView{Number: v.PathValue("number"), Source: string(r.source), Gaps: v.formatAll(explain.Gaps(r.Reach)),
		Lines: []string{v.format(explain.TrialCoverage(r.Reach))}, Back: r.signURL, Time: v.either("Payments of the last 24 hours", "近 24 小时的交易")}
	if r.days > 1 {
		view.Time = v.withCount(phrase{"Payments of the last %d days", "近 %d 天的交易"}, r.days)
	}
	if r.GetReach().GetInstitutions() == 0 {
		return view
	}
	view.Changed = v.console.node.Profile().Role() == roleHub
	view.Lines = append(view.Lines, v.format(explain.NewlyStopped(r.TrialResult)), v.format(explain.NewlyAllowed(r.TrialResult)))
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

// changeRows breaks down the affected payments by rule, advice, channel and amount. It omits groups
// whose count is zero or unknown.
func (l locale) changeRows(effect string, change *apiv1.Change) (rows []tallyRow) {
	for _, group := range []struct {
		name string
		list []*apiv1.Tally
	}{{l.translate("Rule"), change.GetByRule()}, {l.translate("Advice"), change.GetByAdvice()}, {l.translate("Channel"), change.GetByChannel()}, {l.translate("Amount"), change.GetByAmount()}} {
		var groupRows []tallyRow
		for _, t := range group.list {
			if t.GetAll().GetPayments() > 0 {
				groupRows = append(groupRows, l.newTallyRow(effect, group.name+" "+l.word(t.Name), t))
			}
		}
		slices.SortStableFunc(groupRows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
		rows = append(rows, groupRows...)
	}
	return rows
}

func (l locale) newTallyRow(effect, name string, t *apiv1.Tally) tallyRow {
	count := func(c *apiv1.Count) string { return l.format(explain.Payments(c)) }
	return tallyRow{What: effect, Name: name, Payments: count(t.GetAll()), Fraud: count(t.GetConfirmedFraud()), ChargedBack: count(t.GetChargedBack()),
		Good: count(t.GetConfirmedGood()), Approved: count(t.GetApproved()), Declined: count(t.GetDeclined()), count: t.GetAll().GetPayments()}
}

func (c *Console) trialPage(v *visit) error {
	result, err := taskResult[*trialResult](c, v, "number", "Past payments")
	if result == nil || err != nil {
		return err
	}
	return v.show(http.StatusOK, "trial.html", "Past payments", "", v.newTrialView(result))
}

func (c *Console) trialCSV(v *visit) error {
	result, err := taskResult[*trialResult](c, v, "number", "Past payments")
	if result == nil || err != nil {
		return err
	}
	return v.sendCSV("trial", v.tallyTable(v.newTrialView(result).Tallies))
}

func (l locale) tallyTable(rows []tallyRow) [][]string {
	table := [][]string{{l.translate("What changes"), l.translate("Which payments"), l.translate("Payments"), l.translate("Confirmed fraud"), l.translate("Charged back"), l.translate("Confirmed good"), l.translate("Approved"), l.translate("Declined"), l.translate("Advised")}}
	for _, r := range rows {
		table = append(table, []string{r.What, r.Name, r.Payments, r.Fraud, r.ChargedBack, r.Good, r.Approved, r.Declined, r.Also})
	}
	return table
}

// hitsView shows how many of the members' payments matched each rule.
type hitsView struct {
	Number       string
	Reach        string
	Gaps         []string
	Few          string
	LacksMembers bool // some members or nodes did not answer
	Rows         []tallyRow
	// Refusals summarizes the outcomes of payments that members refused, by reason.
	Refusals []string
}

// startHitCount asks the members how many of their payments matched each rule.
func (c *Console) startHitCount(v *visit) error {
	request := &apiv1.CountHitsRequest{FromMs: wallclock.Now().Add(-hitsWindow).UnixMilli(), Seconds: trialTimeoutSeconds}
	text := v.translate("The nodes of the members are counting their payments.")
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Text: text})
		result, err := c.node.AskHits(ctx, request)
		return result, err
	})
	return v.redirect("rules/hits/" + strconv.Itoa(number))
}

func (v *visit) newHitsView(r *apiv1.HitsResult) *hitsView {
	view := &hitsView{Number: v.PathValue("number"), Reach: v.format(explain.TrialCoverage(r.Reach)), Gaps: v.formatAll(explain.Gaps(r.Reach))}
	view.LacksMembers = len(r.GetReach().GetMissing()) > 0
	fewCount := uint32(0)
	for _, rule := range r.Rules {
		// A rule is either in force or in shadow mode. Show a row for its other mode only if that
		// mode has a numeric count, because members report even zero payments as "few".
		isShadow := rule.Mode == rules.Shadow.String() || strings.Contains(rule.Rule, "@") // "@" marks a staged rule
		if !isShadow || rule.Live.GetAll().GetPayments() > 0 {
			row := v.newTallyRow(v.translate("in force"), rule.Rule, rule.Live)
			row.Also = v.adviceCounts(rule.ByAdvice)
			view.Rows, fewCount = append(view.Rows, row), fewCount+rule.Live.GetAll().GetFew()
		}
		if isShadow || rule.Shadow.GetAll().GetPayments() > 0 {
			row := v.newTallyRow(v.translate("in shadow mode, without effect"), rule.Rule, rule.Shadow)
			view.Rows, fewCount = append(view.Rows, row), fewCount+rule.Shadow.GetAll().GetFew()
		}
	}
	slices.SortStableFunc(view.Rows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
	if fewCount > 0 {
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
	result, err := taskResult[*apiv1.HitsResult](c, v, "number", "Hits at the members")
	if result == nil || err != nil {
		return err
	}
	return v.show(http.StatusOK, "hits.html", "Hits at the members", "", v.newHitsView(result))
}

func (c *Console) hitsCSV(v *visit) error {
	result, err := taskResult[*apiv1.HitsResult](c, v, "number", "Hits at the members")
	if result == nil || err != nil {
		return err
	}
	return v.sendCSV("hits", v.tallyTable(v.newHitsView(result).Rows))
}
