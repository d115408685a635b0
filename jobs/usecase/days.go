package usecase

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
	"github.com/risknet/risknet/rules"
)

// CloseDays sends an institution's totals of whole days to the hub, and their hashes to the ledger.
type CloseDays struct {
	Totals    *DayTotals
	EmptyDays []string // dates without a payment, such as 2026-10-01
	Correct   bool     // replace the totals of days that are closed
	Now       time.Time
}

// The warnings of [CloseDays].
const (
	DaysUnknownValues  WarningKind = "days_unknown_values"
	DaysZone           WarningKind = "days_zone"
	DaysOtherZone      WarningKind = "days_other_zone"
	DaysUnknownWallets WarningKind = "days_unknown_wallets"
)

// ErrDaysDiffer means that a day was closed with other totals, and that the request is no correction.
var ErrDaysDiffer = problem.Errorf("the files would change days that were closed earlier, so nothing was submitted; %s",
	problem.Remedy("if the files contain all payments for those days, add --correct",
		"choose the file again to see what it corrects"))

// DaysPlan says what closing would do to each day.
type DaysPlan struct {
	Caveats
	Days []days.CloseDayResult // with the states of [days.CompareDays]

	request CloseDays
	node    *client.Client
	days    []figures.Day
}

// PlanWithoutNode returns the totals of the files, in the state "not compared". It cannot be applied.
func (r CloseDays) PlanWithoutNode() (*DaysPlan, error) {
	plan, err := r.newPlan()
	if err != nil {
		return nil, err
	}
	plan.noteZone(nil)
	for _, day := range plan.days {
		plan.Days = append(plan.Days, days.CloseDayResult{
			Date:          day.Date,
			Payments:      day.Payments(),
			Amounts:       day.Amounts(),
			AmountsBefore: []figures.Sum{},
			State:         "not compared",
		})
	}
	return plan, nil
}

// Plan compares the totals with the days that are closed.
func (r CloseDays) Plan(ctx context.Context, node *client.Client) (*DaysPlan, error) {
	plan, err := r.newPlan()
	if err != nil {
		return nil, err
	}
	if len(plan.days) == 0 {
		return nil, problem.Errorf("file: no payments were found")
	}
	plan.node = node
	plan.noteZone(ZoneOfActiveRules(ctx, node))
	if err := plan.planHashes(ctx); err != nil {
		return nil, err
	}
	if err := plan.renameWallets(ctx); err != nil {
		return nil, err
	}
	if plan.Days, err = days.CompareDays(ctx, node, plan.days, r.Correct, r.Now); err != nil {
		return nil, err
	}
	return plan, nil
}

func (r CloseDays) newPlan() (*DaysPlan, error) {
	if count := len(r.Totals.Faults); count > 0 {
		return nil, problem.Errorf("file: %s cannot be read, so no day was closed; correct the file", i18n.Count(count, "row"))
	}
	plan := &DaysPlan{request: r, days: r.Totals.Book.Days(), Days: []days.CloseDayResult{}}
	for _, date := range r.EmptyDays {
		if err := plan.addEmptyDay(date); err != nil {
			return nil, err
		}
	}
	for _, text := range r.Totals.WarningTexts() {
		plan.Warnings.add(DaysUnknownValues, i18n.Textf("warning: %s", text))
	}
	return plan, nil
}

func (p *DaysPlan) addEmptyDay(date string) error {
	if _, err := time.Parse(time.DateOnly, date); err != nil {
		return problem.Usage.Errorf("none: %q is not a date like 2026-10-01", date)
	}
	index, exists := slices.BinarySearchFunc(p.days, date, func(day figures.Day, date string) int {
		return strings.Compare(day.Date, date)
	})
	if exists {
		return problem.Usage.Errorf("none: the files contain payments for %s; %s", date,
			problem.Remedy("remove that date from --none", "leave this field empty"))
	}
	p.days = slices.Insert(p.days, index, figures.Day{Date: date})
	return nil
}

// ZoneOfActiveRules returns the utc_offset of the rule set in force, or nil if there is none to read.
func ZoneOfActiveRules(ctx context.Context, node *client.Client) *time.Location {
	if node == nil {
		return nil
	}
	sets, err := node.RuleSets(ctx)
	if err != nil || sets.Active == 0 {
		return nil
	}
	source, err := node.RuleSource(ctx, sets.Active)
	if err != nil {
		return nil
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil
	}
	return time.FixedZone("", int(set.UTCOffset.Seconds()))
}

// noteZone names the zone in which the days begin, if any time has a zone of its own. It warns if
// payments would be on another day in rulesZone, which may be nil.
func (p *DaysPlan) noteZone(rulesZone *time.Location) {
	totals := p.request.Totals
	if rulesZone == nil {
		rulesZone = totals.zone
	}
	zoned, moved := totals.CountZonedPayments(rulesZone)
	if zoned == 0 {
		return
	}
	zone := client.ZoneName(totals.zone)
	if moved == 0 {
		p.Warnings.add(DaysZone, i18n.Textf("days begin at midnight in %s", zone))
		return
	}
	offset := p.request.Now.In(rulesZone).Format("-07:00")
	text := i18n.Textf("warning: days begin at midnight in %s, but the active rules use UTC%s, where %s would be on another day",
		zone, offset, i18n.Count(moved, "payment"))
	p.Warnings.addWithRemedy(DaysOtherZone, text, problem.Remedy(
		"to close the days in that time zone, add --zone %s, or set TZ if the file specifies its zone",
		"to close the days in that zone, use risknet report close --zone %s", offset))
}

// planHashes fails if the ledger would refuse the hashes, because the days would be closed by then.
func (p *DaysPlan) planHashes(ctx context.Context) error {
	network, err := p.node.Network(ctx)
	if err != nil {
		return err
	}
	if err := client.RequireWritable(network.Protocol); err != nil {
		return err
	}
	reporter := p.node.Profile().Reporter
	if reporter == "" { // such a profile can compare days, but has no author for Apply
		return nil
	}
	institution, err := p.node.FindInstitution(ctx, strings.ToLower(reporter))
	if err != nil {
		return err
	}
	if institution.Stage != risk.StageLive.String() {
		return problem.Errorf("profile: your institution is %s, but it must be live to close days", institution.Stage)
	}
	return nil
}

// renameWallets gives wallets the names that reports use.
func (p *DaysPlan) renameWallets(ctx context.Context) error {
	if !slices.ContainsFunc(p.days, func(day figures.Day) bool { return day.HasWallets() }) {
		return nil
	}
	namer, err := days.NewWalletNamer(ctx, p.node)
	if err != nil {
		return err
	}
	for i := range p.days {
		p.days[i].Figures = namer.Rename(p.days[i].Figures)
	}
	if text := namer.WarningText(); text.String() != "" {
		p.Warnings.add(DaysUnknownWallets, i18n.Textf("warning: %s", text))
	}
	return nil
}

// Apply closes the days. It returns the days also with [ErrDaysDiffer].
func (p *DaysPlan) Apply(ctx context.Context, findAuthor func() (*client.Author, error)) (results []days.CloseDayResult, err error) {
	author, err := findAuthor()
	if err != nil {
		return nil, err
	}
	if results, err = days.CloseDays(ctx, p.node, p.days, p.request.Correct, p.request.Now); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(results, func(day days.CloseDayResult) bool { return day.State == "differs" }) {
		return results, ErrDaysDiffer
	}
	// If we stop here, the same request finds the days unchanged, and records their hashes.
	first, last := results[0].Date, results[len(results)-1].Date
	if _, err := days.CommitDays(ctx, p.node, author, first, last); err != nil {
		return nil, problem.Errorf("the days are closed, but their hashes are not in the ledger: %w; %s", err,
			problem.Remedy("run the command again", "send the file again"))
	}
	return results, nil
}
