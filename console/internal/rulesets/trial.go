package rulesets

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// trialTimeoutSeconds limits how long nodes spend replaying past payments against a rule set. It
// also applies when the hub asks for rule hit counts. Both are background tasks, so the limit can be
// generous.
const trialTimeoutSeconds = 300

// trialView shows the result of a trial. A trial replays past payments against a rule set to find
// out which payments would be stopped or allowed.
type trialView struct {
	TaskNumber string
	Period     string
	*trialInput
	CanPublish      bool
	HasNoise        bool // members have added noise to the figures for privacy
	IsMerged        bool // a payment that several nodes checked counts once
	Summary         []string
	Caveats         []string
	SuppressionNote string // explains why counts are unknown or lower bounds
	Charts          *trialCharts
	Tallies         []tallyRow
	Examples        []exampleRow
}

// tallyRow counts a group of payments, such as those matching one rule, broken down by outcome.
type tallyRow struct {
	Effect, Name                                                         string
	Payments, Fraud, ChargedBack, Good, Approved, Declined, AdviceCounts string
	count                                                                uint64
	exportedEffect                                                       string // replaces Effect in the CSV file, whose values keep their released wording
}

type exampleRow struct {
	ID, Advice, Transaction, Amount, Rules, Outcome string
	AtMS                                            int64
}

// trialResult is a trial's result together with its inputs.
type trialResult struct {
	*apiv1.TrialResult
	*trialInput
	days   int
	shadow shadowTrial
}

// shadowTrial is the effect of enforcing a set's new shadow rules.
type shadowTrial struct {
	rules  usecase.ShadowRules
	result *apiv1.TrialResult // nil if there are none
}

func (h *Handlers) tryShadowRules(ctx context.Context, request *apiv1.TryRulesRequest) (shadowTrial, error) {
	ids := usecase.NewShadowRules(ctx, h.Node, request)
	result, err := ids.Try(ctx, h.Node, request)
	return shadowTrial{ids, result}, err
}

// trialInput is a rule set to try, and where the user goes on from the result.
type trialInput struct {
	Source  string
	IsOwn   bool
	After   string // the set that Source was made from
	MayStop string // the stop limit of an own set, as it was typed
	SignURL string // URL of the page for signing the set, or empty

	// These are set by the form for a new rule.
	FormURL, Condition string
	Warnings           []string
	NewRule            string // the id of an own rule, which can begin in shadow
}

// startPublishedTrial starts a trial of a published rule set.
func (h *Handlers) startPublishedTrial(pc *web.Page) error {
	sets, err := h.Node.RuleSets(pc.Context())
	if err != nil {
		return err
	}
	version, err := parseVersion(pc, "version", pc.PostForm.Get("version"), sets)
	if err != nil {
		return err
	}
	source, err := h.Node.RuleSource(pc.Context(), version)
	if err != nil {
		return err
	}
	signURL := ""
	if draft := pc.PostForm.Get("draft"); draft != "" {
		id, err := risk.ParseHash(draft)
		if err != nil {
			return web.ErrPageNotFound
		}
		signURL = "drafts/" + id.String()
	} else if version != sets.Active && h.Node.Profile().Role() == web.RoleHub {
		signURL = fmt.Sprintf("rules/change?do=activate&version=%d", version)
	}
	return h.startTrial(pc, &trialInput{Source: string(source), SignURL: signURL})
}

// startTrial starts a trial and redirects to its page. The task keeps the result, so reloading the
// page does not repeat the trial. Repeats are costly, because each member limits the number of
// hub queries per day.
func (h *Handlers) startTrial(pc *web.Page, input *trialInput) error {
	source := []byte(input.Source)
	days, err := strconv.Atoi(cmp.Or(pc.PostForm.Get("days"), trialDayOptions[0]))
	if err != nil || !slices.Contains(trialDayOptions, strconv.Itoa(days)) {
		return web.Errorf("days: choose one of %s", strings.Join(trialDayOptions, ", "))
	}
	request := &apiv1.TryRulesRequest{
		Source:   source,
		Own:      input.IsOwn,
		FromMs:   wallclock.Now().AddDate(0, 0, -days).UnixMilli(),
		Seconds:  trialTimeoutSeconds,
		Examples: web.RowsPerPage,
	}
	lang := pc.Locale
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		t.SetProgress(web.Progress{Text: lang.Translate("Reading past payments.")})
		result, err := h.Node.AskTrial(ctx, request)
		if err != nil {
			return nil, err
		}
		shadow, err := h.tryShadowRules(ctx, request)
		if err != nil {
			return nil, err
		}
		summary := client.DraftTrial{Text: formatOneLine(lang, shadow.rules.Qualify(explain.Trial(result)))}
		if stopped, isKnown := explain.StoppedShare(result); isKnown {
			summary.Stopped = &stopped
		}
		h.signing.RememberTrial(source, summary)
		return &trialResult{result, input, days, shadow}, nil
	})
	return pc.Redirect("rules/trials/" + strconv.Itoa(number))
}

func newTrialView(pc *web.Page, r *trialResult) *trialView {
	view := &trialView{
		TaskNumber: pc.PathValue("number"),
		trialInput: r.trialInput,
		Caveats:    describeGaps(pc.Locale, r.Reach),
		Summary:    []string{pc.Format(explain.TrialCoverage(r.Reach))},
		CanPublish: pc.Session.Role == web.RoleHub && r.SignURL == "" && !r.IsOwn,
		Period:     pc.Translate("Payments in the last 24 hours"),
	}
	if r.days > 1 {
		view.Period = pc.WithCount(web.Phrase("Payments in the last %d days"), r.days)
	}
	if leftOut := r.GetBeforeFacts(); leftOut > 0 {
		view.Caveats = append(view.Caveats, pc.Translate(
			"Excluded: %s from before a fact was declared or a rule read a named list. To collect this data, run the rule in shadow mode first.",
			i18n.Count(int(leftOut), "payment")))
	}
	if warning := explain.WithheldWarning(r.TrialResult); warning.String() != "" {
		view.Caveats = append(view.Caveats, pc.Format(warning))
	}
	for _, memory := range explain.CounterMemory(r.TrialResult) {
		view.Caveats = append(view.Caveats, pc.Format(memory))
	}
	if r.GetReach().GetInstitutions() == 0 {
		return view
	}
	view.HasNoise = pc.Session.Node.Profile().Role() == web.RoleHub && !r.IsOwn
	view.IsMerged = r.Reach.Merged
	stopped := explain.NewlyStopped
	if view.HasNoise {
		stopped = explain.RoughlyStopped
	}
	view.Summary = append(view.Summary, pc.Format(r.shadow.rules.Qualify(stopped(r.TrialResult))), pc.Format(explain.NewlyAllowed(r.TrialResult)))
	if r.shadow.result != nil {
		view.Summary = append(view.Summary, pc.Format(r.shadow.rules.Heading()), pc.Format(explain.Trial(r.shadow.result)))
	}
	for _, b := range r.Blind { // Blind lists the rules that lacked counter data for some payments
		if b.GetAll().GetPayments() > 0 {
			view.Caveats = append(view.Caveats,
				pc.Translate("Rule %s may match more often than this trial shows. It uses velocity counters, which had no data yet for %s of the payments.",
					b.Name, pc.Format(explain.Payments(b.All))))
		}
	}
	view.Charts = newTrialCharts(pc.Locale, r.Stopped)
	view.Tallies = changeRows(pc.Locale, pc.Translate("would stop"), r.Stopped)
	for _, row := range changeRows(pc.Locale, pc.Translate("would allow"), r.Released) {
		row.exportedEffect = pc.Translate("would let through")
		view.Tallies = append(view.Tallies, row)
	}
	if r.GetStopped().GetAll().GetAll().GetFew()+r.GetReleased().GetAll().GetAll().GetFew() > 0 {
		view.SuppressionNote = pc.Format(explain.ExplanationOfFew)
	}
	for _, e := range r.Examples {
		view.Examples = append(view.Examples, exampleRow{
			e.DecisionId,
			e.Advice,
			e.TransactionId,
			client.AmountText(e.Amount, e.Currency),
			strings.Join(e.Rules, " "),
			e.Outcome,
			e.AtMs,
		})
	}
	return view
}

// describeGaps is [explain.Gaps] for a browser, whose user cannot pass the flags that give a trial
// more time or other payments.
func describeGaps(l web.Locale, reach *apiv1.Reach) (gaps []string) {
	if reach == nil {
		return nil
	}
	otherGaps := proto.CloneOf(reach)
	otherGaps.OutcomesCut = false
	switch reach.Cut {
	case "time":
		gaps = append(gaps, l.Translate("timed out before older decisions were read"))
		otherGaps.Cut = ""
	case "room":
		gaps = append(gaps, l.Translate("the trial reached its payment limit, so older payments are excluded"))
		otherGaps.Cut = ""
	}
	if reach.OutcomesCut {
		gaps = append(gaps, l.Translate("timed out before all payment outcomes were read"))
	}
	return append(gaps, l.FormatAll(explain.Gaps(otherGaps))...)
}

// changeRows breaks down the affected payments by rule, advice, channel and amount. It omits groups
// whose count is zero or unknown.
func changeRows(l web.Locale, effect string, change *apiv1.Change) (rows []tallyRow) {
	for _, group := range []struct {
		name string
		list []*apiv1.Tally
	}{
		{l.Translate("Rule"), change.GetByRule()},
		{l.Translate("Advice"), change.GetByAdvice()},
		{l.Translate("Channel"), change.GetByChannel()},
		{l.Translate("Amount"), change.GetByAmount()},
	} {
		var groupRows []tallyRow
		for _, t := range group.list {
			if t.GetAll().GetPayments() > 0 {
				groupRows = append(groupRows, newTallyRow(l, effect, group.name+" "+l.TermLabel(t.Name), t))
			}
		}
		slices.SortStableFunc(groupRows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
		rows = append(rows, groupRows...)
	}
	return rows
}

func newTallyRow(l web.Locale, effect, name string, t *apiv1.Tally) tallyRow {
	count := func(c *apiv1.Count) string { return l.Format(explain.Payments(c)) }
	return tallyRow{
		Effect:      effect,
		Name:        name,
		Payments:    count(t.GetAll()),
		Fraud:       count(t.GetConfirmedFraud()),
		ChargedBack: count(t.GetChargedBack()),
		Good:        count(t.GetConfirmedGood()),
		Approved:    count(t.GetApproved()),
		Declined:    count(t.GetDeclined()),
		count:       t.GetAll().GetPayments(),
	}
}

func (h *Handlers) trialPage(pc *web.Page) error {
	result, err := web.TaskResult[*trialResult](pc, "number", "Rule trial")
	if result == nil || err != nil {
		return err
	}
	return pc.Render(http.StatusOK, "trial.html", "Rule trial", "", newTrialView(pc, result))
}

func (h *Handlers) trialCSV(pc *web.Page) error {
	result, err := web.TaskResult[*trialResult](pc, "number", "Rule trial")
	if result == nil || err != nil {
		return err
	}
	return sendTallies(pc, "trial", newTrialView(pc, result).Tallies)
}

func sendTallies(pc *web.Page, name string, rows []tallyRow) error {
	table := web.NewTable(pc, "rules", rows)
	table.AddColumn("What changes", func(r tallyRow) string { return cmp.Or(r.exportedEffect, r.Effect) })
	table.AddColumn("Which payments", func(r tallyRow) string { return r.Name })
	table.AddColumn("Payments", func(r tallyRow) string { return r.Payments })
	table.AddColumn("Confirmed fraud", func(r tallyRow) string { return r.Fraud })
	table.AddColumn("Charged back", func(r tallyRow) string { return r.ChargedBack })
	table.AddColumn("Confirmed good", func(r tallyRow) string { return r.Good })
	table.AddColumn("Approved", func(r tallyRow) string { return r.Approved })
	table.AddColumn("Declined", func(r tallyRow) string { return r.Declined })
	table.AddColumn("Advised", func(r tallyRow) string { return r.AdviceCounts })
	return table.SendCSV(name)
}

// formatOneLine formats a text as a single line.
func formatOneLine(l web.Locale, t explain.Text) string {
	return strings.Join(strings.Fields(l.Format(t)), " ")
}

// trialCharts visualizes the past payments that a proposed rule set would have stopped.
type trialCharts struct {
	OutcomeBar template.HTML // a bar split by the payments' outcomes
	Legend     []legendRow   // legend for OutcomeBar
	ByAmount   []web.Bar
	ByChannel  []web.Bar
}

// legendRow is one entry of a chart's legend.
type legendRow struct{ Class, Text string }

// amountBands lists the amount ranges used in trials, in ascending order.
var amountBands = []string{"none", "below 100", "100 to 999", "1,000 to 9,999", "10,000 to 99,999", "100,000 and more"}

// newTrialCharts returns the charts for the stopped payments, or nil if their number is zero or
// unknown.
func newTrialCharts(l web.Locale, stopped *apiv1.Change) *trialCharts {
	tally := stopped.GetAll()
	if tally.GetAll().GetPayments() == 0 {
		return nil
	}
	// Institutions suppress small counts for privacy. The Few field is the number of counts that
	// were suppressed.
	fraud := &apiv1.Count{
		Payments:   tally.GetConfirmedFraud().GetPayments() + tally.GetChargedBack().GetPayments(),
		Few:        tally.GetConfirmedFraud().GetFew() + tally.GetChargedBack().GetFew(),
		Incomplete: tally.GetAll().GetIncomplete(),
	}
	good := tally.GetConfirmedGood()
	total := tally.All.Payments
	unknown := total - min(total, fraud.Payments+good.GetPayments())
	// "stop", "all" and "main" are CSS classes that set the colors.
	charts := &trialCharts{
		Legend: []legendRow{
			{"stop", l.Translate("fraud or charged back: %s", l.Format(explain.Payments(fraud)))},
			{"all", l.Translate("outcome unknown: %s", explain.FormatNumber(unknown))},
			{"main", l.Translate("legitimate customers: %s", l.Format(explain.Payments(good)))},
		},
	}
	charts.OutcomeBar = sharesSVG([]columnchart.ColumnPart{
		{Class: "stop", Count: fraud.Payments},
		{Class: "all", Count: unknown},
		{Class: "main", Count: good.GetPayments()},
	}, charts.Legend)
	byAmount := slices.SortedStableFunc(slices.Values(stopped.ByAmount), func(a, b *apiv1.Tally) int {
		return cmp.Compare(slices.Index(amountBands, a.Name), slices.Index(amountBands, b.Name))
	})
	charts.ByAmount = tallyBars(l, byAmount)
	charts.ByChannel = tallyBars(l, stopped.ByChannel)
	return charts
}

// tallyBars returns a bar for each tally with a non-zero count. No bar is drawn for a count that
// was suppressed for privacy; see [explain.ExplanationOfFew].
func tallyBars(l web.Locale, tallies []*apiv1.Tally) (bars []web.Bar) {
	maxPayments := uint64(1)
	for _, t := range tallies {
		maxPayments = max(maxPayments, t.GetAll().GetPayments())
	}
	for _, t := range tallies {
		if n := t.GetAll().GetPayments(); n > 0 {
			bars = append(bars, web.Bar{
				Text:   l.TermLabel(t.Name),
				Number: l.Format(explain.Payments(t.All)),
				Class:  "main",
				Width:  columnchart.FormatPercent(100 * float64(n) / float64(maxPayments)),
			})
		}
	}
	return bars
}

// sharesSVG draws parts as proportional segments of one bar.
func sharesSVG(parts []columnchart.ColumnPart, legend []legendRow) template.HTML {
	var label []string
	for _, row := range legend {
		label = append(label, row.Text)
	}
	var total uint64
	x := 0.0
	for _, p := range parts {
		total += p.Count
	}
	var out strings.Builder
	fmt.Fprintf(&out, `<svg class="chart" height="16" role="img" aria-label="%s">`,
		template.HTMLEscapeString(strings.Join(label, ", ")))
	for _, p := range parts {
		width := 100 * float64(p.Count) / float64(max(1, total))
		if p.Count > 0 {
			fmt.Fprintf(&out, `<rect class="%s" x="%s%%" width="%s%%" height="16"/>`, template.HTMLEscapeString(p.Class),
				columnchart.FormatPercent(x), columnchart.FormatPercent(width))
		}
		x += width
	}
	return template.HTML(out.String() + "</svg>") //nolint:gosec // texts are escaped
}
