package today

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

const (
	benefitDays = 30
	// maxBenefitAnswers bounds the work of a node, which reads them in about ten seconds.
	maxBenefitAnswers = 100_000
	benefitMaxAge     = time.Hour
	// benefitRetry applies after an error, and while a node is missing.
	benefitRetry   = time.Minute
	benefitTimeout = 5 * time.Minute
	// benefitLookupTime limits the search for the later checks of the stopped payments.
	benefitLookupTime = 20 * time.Second
)

// benefit counts the payments that were stopped only because of other institutions' reports.
type benefit struct {
	stopped, good, wentThrough payments.Total
	frauds                     payments.Total // excludes missedFrauds
	missedFrauds               payments.Total // frauds that went through
	from, to                   time.Time
	outcomesFromMs             int64
	unreachable                []string
	err                        error
}

func (b *benefit) add(p *stored.Payment) {
	b.stopped.Add(p)
	if p.PassedAfterStop() {
		b.wentThrough.Add(p)
	}
	switch {
	case p.IsFraud() && (p.PassedAfterStop() || p.Authorization() == outcome.Approved):
		b.missedFrauds.Add(p)
	case p.IsFraud():
		b.frauds.Add(p)
	case p.Finding().Result == outcome.ConfirmedGood:
		b.good.Add(p)
	}
}

// benefitKey is that of the value which the sessions of a desk share.
type benefitKey struct{}

// loadBenefit returns the last result, or nil before the first.
func (h *Handlers) loadBenefit() *benefit {
	cache := &h.benefitCache
	if h.Desk != nil {
		shared, _ := h.Desk.Shared.LoadOrStore(benefitKey{}, cache)
		cache = shared.(*memo.BackgroundValue[*benefit])
	}
	maxAge := benefitMaxAge
	if last := cache.Value(); last != nil && (last.err != nil || len(last.unreachable) > 0) {
		maxAge = benefitRetry
	}
	result, _ := cache.Refresh(maxAge, h.Tasks.Running.Go, func() (*benefit, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, benefitTimeout)
		defer cancel()
		return countBenefit(ctx, h.Node, wallclock.Now()), nil
	})(web.BriefWait)
	return result
}

func countBenefit(ctx context.Context, node web.Node, now time.Time) *benefit {
	b := &benefit{from: web.StartOfDay(now).AddDate(0, 0, 1-benefitDays), to: now}
	causes := &causes{node: node, sets: map[setID]map[string][]string{}}
	var answers []*apiv1.Decision
	hasOtherCause := map[string]bool{} // by decision id
	var keptFrom, oldestRead int64
	request := &apiv1.ListDecisionsRequest{FromMs: b.from.UnixMilli(), Advice: risk.StepUp.String(), Limit: maxBenefitAnswers}
	next, err := node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		keptFrom = max(keptFrom, page.KeptFromMs)
		b.outcomesFromMs = max(b.outcomesFromMs, page.OutcomesFromMs)
		b.unreachable = slices.Compact(append(b.unreachable, page.Unreachable...))
		for _, d := range page.Decisions {
			oldestRead = d.AtMs
			isOwed, err := causes.areOnlyOthersReports(ctx, d.Answer)
			if err != nil {
				return err
			}
			answers = append(answers, activity.Brief(d))
			if !isOwed && stops(d.Answer.GetAdvice()) {
				hasOtherCause[d.Id] = true
			}
		}
		return nil
	})
	if err != nil {
		return &benefit{err: err}
	}
	if next != "" {
		keptFrom = max(keptFrom, oldestRead)
	}
	b.from = time.UnixMilli(max(b.from.UnixMilli(), keptFrom))
	owed := slices.DeleteFunc(activity.Stopped(answers), func(p *stored.Payment) bool {
		return slices.ContainsFunc(p.Checks, func(c *stored.Check) bool { return hasOtherCause[c.Source.Id] })
	})
	owed, isExact := activity.Complete(ctx, node, owed, benefitLookupTime)
	for _, p := range owed {
		b.add(p)
	}
	b.wentThrough.IsLowerBound = !isExact
	return b
}

// setID is a version of the network's rules, or the id of an own set.
type setID struct {
	version uint32
	own     string
}

// causes knows, for each rule set, the rules that cannot match without a listing.
type causes struct {
	node web.Node
	sets map[setID]map[string][]string
}

// areOnlyOthersReports errs on the low side. It returns false if the institution lists a subject itself, or if a
// rule that has stopped the payment could have matched without any listing.
func (c *causes) areOnlyOthersReports(ctx context.Context, answer *apiv1.CheckResponse) (hasListing bool, err error) {
	for _, r := range answer.GetReasons() {
		if r.Listing != "" && r.Reporter == c.node.Profile().Reporter {
			return false, nil
		}
		hasListing = hasListing || r.Listing != ""
	}
	if !hasListing || !stops(answer.Advice) {
		return false, nil
	}
	for _, r := range answer.Reasons {
		if r.Listing != "" || !stops(r.Advice) {
			continue
		}
		id := setID{version: answer.RulesVersion}
		if r.Own {
			id = setID{own: answer.OwnRules}
		}
		needListings, err := c.rulesThatNeedListings(ctx, id)
		if err != nil || needListings[r.Rule] == nil {
			return false, err
		}
	}
	return true, nil
}

func stops(name string) bool {
	advice, _ := risk.ParseAdvice(name)
	return payment.Stops(advice)
}

func (c *causes) rulesThatNeedListings(ctx context.Context, id setID) (map[string][]string, error) {
	if known, isKnown := c.sets[id]; isKnown {
		return known, nil
	}
	program, err := c.compile(ctx, id)
	if err != nil && !errors.Is(err, errNoProgram) && !web.IsNotFound(err) {
		return nil, err
	}
	c.sets[id] = nil
	if program != nil {
		c.sets[id] = program.RulesThatNeed(isAboutListings, risk.Payment{})
	}
	return c.sets[id], nil
}

var errNoProgram = errors.New("the rule set is gone, or is for a newer program")

func (c *causes) compile(ctx context.Context, id setID) (program *rules.Program, err error) {
	switch {
	case id.version != 0:
		source, err := c.node.RuleSource(ctx, id.version)
		if err != nil {
			return nil, err
		}
		program, _ = rules.Compile(source) // nil is reported below
	case id.own != "":
		status, err := c.node.OwnRules(ctx, id.own)
		if err != nil {
			return nil, err
		}
		program, _ = rules.CompileOwn(status.Source)
	}
	if program == nil {
		return nil, errNoProgram
	}
	return program, nil
}

var listingFacts = strings.Fields("listed level codes reporters origins confidence authority own black hint watch victim advice")

func isAboutListings(fact string) bool {
	_, name, _ := strings.Cut(fact, ".")
	return !strings.HasPrefix(fact, risk.FactPrefix) && slices.Contains(listingFacts, name)
}

// benefitView is a folded section of the start page. Its first figure, Warning and Error are always visible.
type benefitView struct {
	Figures   []web.Stat
	Period    string
	Warning   string
	IsLoading bool
	Error     *web.ErrorView
}

func newBenefitView(pc *web.Page, b *benefit) *benefitView {
	if b == nil {
		return &benefitView{IsLoading: true, Period: pc.Translate("Loading payments.")}
	}
	if b.err != nil {
		return &benefitView{Error: pc.ExplainError(b.err)}
	}
	frauds := b.frauds.Stat(pc.Locale, pc.Translate("Of these, confirmed fraud"))
	if b.missedFrauds.Count > 0 {
		frauds.Note = strings.TrimPrefix(frauds.Note+" · "+pc.Translate("excluding fraud that went through"), " · ")
	}
	view := &benefitView{
		Figures: []web.Stat{
			b.stopped.Stat(pc.Locale, pc.Translate("Stopped only because others reported")),
			frauds,
			b.good.Stat(pc.Locale, pc.Translate("Of these, false positives")),
		},
		Period: pc.Translate("From %s to %s; updated hourly. The other payments have no finding yet.",
			pc.FormatDayAndTime(b.from), pc.FormatDayAndTime(b.to)),
	}
	if b.wentThrough.Count > 0 || b.wentThrough.IsLowerBound {
		view.Figures = append(view.Figures, b.wentThrough.Stat(pc.Locale, pc.Translate("Went through after verification or a retry")))
	}
	if b.missedFrauds.Count > 0 {
		view.Figures = append(view.Figures, b.missedFrauds.Stat(pc.Locale, pc.Translate("Fraud that went through")))
	}
	if from := time.UnixMilli(b.outcomesFromMs); b.outcomesFromMs != 0 && from.After(b.from) {
		view.Period = pc.JoinSentences(view.Period, pc.Translate("Some payment outcomes from before %s were deleted for lack of space.", pc.FormatDayAndTime(from)))
	}
	if len(b.unreachable) > 0 {
		view.Warning = pc.Translate("Not all decisions of %s have been copied to this node yet.", strings.Join(b.unreachable, ", "))
	}
	return view
}
