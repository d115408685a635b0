package console

import (
	"cmp"
	"context"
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

// trialTimeoutSeconds limits how long nodes spend replaying past payments against a rule set. It
// also applies when the hub asks for rule hit counts. Both are background tasks, so the limit can be
// generous.
const trialTimeoutSeconds = 300

// trialView shows the result of a trial. A trial replays past payments against a rule set to find
// out which payments would be stopped or allowed.
type trialView struct {
	TaskNumber      string
	Period          string
	SignURL         string // URL of the page for signing the set, or empty
	HasNoise        bool   // members have added noise to the figures for privacy
	Summary         []string
	Caveats         []string
	SuppressionNote string // explains why small counts are shown as "few"
	Charts          *trialCharts
	Tallies         []tallyRow
	Examples        []exampleRow
	Source          string
}

// tallyRow counts a group of payments, such as those matching one rule, broken down by outcome.
type tallyRow struct {
	Effect, Name                                                         string
	Payments, Fraud, ChargedBack, Good, Approved, Declined, AdviceCounts string
	count                                                                uint64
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
func (c *Console) startPublishedTrial(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	sets, err := c.node.RuleSets(pc.Context())
	if err != nil {
		return err
	}
	version, err := pc.parseVersion("version", pc.PostForm.Get("version"), sets)
	if err != nil {
		return err
	}
	source, err := c.node.RuleSource(pc.Context(), version)
	if err != nil {
		return err
	}
	signURL := ""
	if draft := pc.PostForm.Get("draft"); draft != "" {
		id, err := risk.ParseHash(draft)
		if err != nil {
			return errPageNotFound
		}
		signURL = "drafts/" + id.String()
	} else if version != sets.Active && c.node.Profile().Role() == roleHub {
		signURL = fmt.Sprintf("rules/change?do=activate&version=%d", version)
	}
	return c.startTrial(pc, source, signURL)
}

// startTrial starts a trial and redirects to its page. The task keeps the result, so reloading the
// page does not repeat the trial. Repeats are costly, because each member limits the number of
// hub queries per day.
func (c *Console) startTrial(pc *pageContext, source []byte, signURL string) error {
	days, err := strconv.Atoi(cmp.Or(pc.PostForm.Get("days"), trialDayOptions[0]))
	if err != nil || !slices.Contains(trialDayOptions, strconv.Itoa(days)) {
		return newPageError("days: choose one of %s", strings.Join(trialDayOptions, ", "))
	}
	request := &apiv1.TryRulesRequest{Source: source, FromMs: wallclock.Now().AddDate(0, 0, -days).UnixMilli(), Seconds: trialTimeoutSeconds, Examples: rowsPerPage}
	lang := pc.locale
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Text: lang.translate("The past payments are being read.")})
		result, err := c.node.AskTrial(ctx, request)
		if err != nil {
			return nil, err
		}
		c.rememberTrial(source, lang.formatOneLine(explain.Trial(result)))
		return &trialResult{result, source, days, signURL}, nil
	})
	return pc.redirect("rules/trials/" + strconv.Itoa(number))
}

func (pc *pageContext) newTrialView(r *trialResult) *trialView {
	view := &trialView{TaskNumber: pc.PathValue("number"), Source: string(r.source), Caveats: pc.formatAll(explain.Gaps(r.Reach)),
		Summary: []string{pc.format(explain.TrialCoverage(r.Reach))}, SignURL: r.signURL, Period: pc.translate("Payments in the last 24 hours")}
	if r.days > 1 {
		view.Period = pc.withCount(phrase("Payments in the last %d days"), r.days)
	}
	if r.GetReach().GetInstitutions() == 0 {
		return view
	}
	view.HasNoise = pc.console.node.Profile().Role() == roleHub
	view.Summary = append(view.Summary, pc.format(explain.NewlyStopped(r.TrialResult)), pc.format(explain.NewlyAllowed(r.TrialResult)))
	for _, b := range r.Blind { // Blind lists the rules that lacked counter data for some payments
		if b.GetAll().GetPayments() > 0 {
			view.Caveats = append(view.Caveats, pc.translate("Rule %s may apply more often than this trial shows. It uses payment counters, which had no data yet for %s of the payments.", b.Name, pc.format(explain.Payments(b.All))))
		}
	}
	view.Charts = pc.newTrialCharts(r.Stopped)
	view.Tallies = append(pc.changeRows(pc.translate("would stop"), r.Stopped), pc.changeRows(pc.translate("would let through"), r.Released)...)
	if r.GetStopped().GetAll().GetAll().GetFew()+r.GetReleased().GetAll().GetAll().GetFew() > 0 {
		view.SuppressionNote = pc.format(explain.ExplanationOfFew) // explains why small counts are shown as "few"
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
				groupRows = append(groupRows, l.newTallyRow(effect, group.name+" "+l.termLabel(t.Name), t))
			}
		}
		slices.SortStableFunc(groupRows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
		rows = append(rows, groupRows...)
	}
	return rows
}

func (l locale) newTallyRow(effect, name string, t *apiv1.Tally) tallyRow {
	count := func(c *apiv1.Count) string { return l.format(explain.Payments(c)) }
	return tallyRow{Effect: effect, Name: name, Payments: count(t.GetAll()), Fraud: count(t.GetConfirmedFraud()), ChargedBack: count(t.GetChargedBack()),
		Good: count(t.GetConfirmedGood()), Approved: count(t.GetApproved()), Declined: count(t.GetDeclined()), count: t.GetAll().GetPayments()}
}

func (c *Console) trialPage(pc *pageContext) error {
	result, err := taskResult[*trialResult](pc, "number", "Past payments")
	if result == nil || err != nil {
		return err
	}
	return pc.render(http.StatusOK, "trial.html", "Past payments", "", pc.newTrialView(result))
}

func (c *Console) trialCSV(pc *pageContext) error {
	result, err := taskResult[*trialResult](pc, "number", "Past payments")
	if result == nil || err != nil {
		return err
	}
	return pc.sendCSV("trial", pc.tallyTable(pc.newTrialView(result).Tallies))
}

func (l locale) tallyTable(rows []tallyRow) [][]string {
	table := [][]string{{l.translate("What changes"), l.translate("Which payments"), l.translate("Payments"), l.translate("Confirmed fraud"), l.translate("Charged back"), l.translate("Confirmed good"), l.translate("Approved"), l.translate("Declined"), l.translate("Advised")}}
	for _, r := range rows {
		table = append(table, []string{r.Effect, r.Name, r.Payments, r.Fraud, r.ChargedBack, r.Good, r.Approved, r.Declined, r.AdviceCounts})
	}
	return table
}

// hitsView shows how many of the members' payments matched each rule.
type hitsView struct {
	TaskNumber      string
	Coverage        string
	Caveats         []string
	SuppressionNote string // explains why small counts are shown as "few"
	LacksMembers    bool   // some members or nodes did not answer
	Rows            []tallyRow
	// Refusals summarizes the outcomes of payments that members refused, by reason.
	Refusals []string
}

// startHitCount asks the members how many of their payments matched each rule.
func (c *Console) startHitCount(pc *pageContext) error {
	request := &apiv1.CountHitsRequest{FromMs: wallclock.Now().Add(-hitsWindow).UnixMilli(), Seconds: trialTimeoutSeconds}
	text := pc.translate("The nodes of the members are counting their payments.")
	number := c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Text: text})
		result, err := c.node.AskHits(ctx, request)
		return result, err
	})
	return pc.redirect("rules/hits/" + strconv.Itoa(number))
}

func (pc *pageContext) newHitsView(r *apiv1.HitsResult) *hitsView {
	view := &hitsView{TaskNumber: pc.PathValue("number"), Coverage: pc.format(explain.TrialCoverage(r.Reach)), Caveats: pc.formatAll(explain.Gaps(r.Reach))}
	view.LacksMembers = len(r.GetReach().GetMissing()) > 0
	suppressedCount := uint32(0)
	for _, rule := range r.Rules {
		// A rule is now either live or in shadow mode, where it has no effect. It may have been in
		// the other mode earlier. Always show a row for the current mode. Add a row for the other
		// mode only if that mode certainly had hits. A suppressed count is not enough, because it
		// may be zero.
		isShadow := rule.Mode == rules.Shadow.String() || strings.Contains(rule.Rule, "@") // "@" marks a staged rule
		if !isShadow || rule.Live.GetAll().GetPayments() > 0 {
			row := pc.newTallyRow(pc.translate("in force"), rule.Rule, rule.Live)
			row.AdviceCounts = pc.adviceCounts(rule.ByAdvice)
			view.Rows, suppressedCount = append(view.Rows, row), suppressedCount+rule.Live.GetAll().GetFew()
		}
		if isShadow || rule.Shadow.GetAll().GetPayments() > 0 {
			row := pc.newTallyRow(pc.translate("in shadow mode, without effect"), rule.Rule, rule.Shadow)
			view.Rows, suppressedCount = append(view.Rows, row), suppressedCount+rule.Shadow.GetAll().GetFew()
		}
	}
	slices.SortStableFunc(view.Rows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
	if suppressedCount > 0 {
		view.SuppressionNote = pc.format(explain.ExplanationOfFew)
	}
	view.Refusals = pc.networkRefusals()
	return view
}

func (l locale) adviceCounts(tallies []*apiv1.Tally) string {
	var parts []string
	for _, t := range tallies {
		if t.GetAll().GetPayments() > 0 {
			parts = append(parts, l.termLabel(t.Name)+" "+l.format(explain.Payments(t.All)))
		}
	}
	return strings.Join(parts, ", ")
}

func (c *Console) hitsPage(pc *pageContext) error {
	result, err := taskResult[*apiv1.HitsResult](pc, "number", "Hits at the members")
	if result == nil || err != nil {
		return err
	}
	return pc.render(http.StatusOK, "hits.html", "Hits at the members", "", pc.newHitsView(result))
}

func (c *Console) hitsCSV(pc *pageContext) error {
	result, err := taskResult[*apiv1.HitsResult](pc, "number", "Hits at the members")
	if result == nil || err != nil {
		return err
	}
	return pc.sendCSV("hits", pc.tallyTable(pc.newHitsView(result).Rows))
}
