package today

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

const (
	// maxChecksToRead limits how many stopped checks the start page reads. The newest are read
	// first.
	maxChecksToRead = 2000
	// maxComparedChecks limits how many stopped checks are examined to find the cause of an
	// unusual hour.
	maxComparedChecks = 1000
	// stoppedPaymentsCacheTTL is how long the stopped payments are cached.
	stoppedPaymentsCacheTTL = 50 * time.Second
	// lookupTime limits the search for the later checks of the stopped payments.
	lookupTime = 10 * time.Second
	// Row limits for two tables on the start page: refused payments and top reasons.
	maxRefusalRows, maxReasonRows = 4, 6
)

// stoppedSummary summarizes the payments stopped in the last 24 hours.
type stoppedSummary struct {
	stoppedChecks        int   // for comparison with the hourly counts
	deniedChecks         int   // likewise
	isComplete           bool  // all stopped payments were read
	mayLackRetries       bool  // the later checks of some payments were not read
	oldestMs             int64 // time of the oldest payment read
	hasOwnRules          bool  // own rules have changed an advice
	stopped, wentThrough payments.Total
	refused              payments.Total
	reasons              []stopReason // the most frequent first
	newestRefused        []*stored.Payment
	goodCustomers        [2]int        // stopped payments later confirmed good; [0] last 24 h, [1] the 24 h before
	dominantPayeeKind    string        // set if one payee dominates the unusual hour
	dominantReason       *apiv1.Reason // set if one reason dominates the unusual hour
	dominantShare        float64       // share of that payee or reason; 0 if neither is set
	unusualHourStart     int64         // in Unix ms; 0 if no hour was unusual
	err                  error         // if set, all other fields are empty
}

// stopReason counts the payments stopped for one reason.
type stopReason struct {
	*apiv1.Reason
	count int
}

// strictestReason returns the reason that determined the decision's overall advice, or nil. If
// several reasons have that advice, it returns the first.
func strictestReason(d *apiv1.Decision) *apiv1.Reason {
	reasons := d.Answer.GetReasons()
	if i := slices.IndexFunc(reasons, func(r *apiv1.Reason) bool { return r.Advice == d.Answer.GetAdvice() }); i >= 0 {
		return reasons[i]
	}
	return nil
}

// reasonKey identifies a reason by its rule or, for a listing, by its risk type.
func reasonKey(r *apiv1.Reason) string { return cmp.Or(r.Rule, "listing "+fmt.Sprint(r.Code)) }

// startLoadingStoppedPayments starts reading the stopped payments in the background. Errors are
// cached too, so that the next page load does not retry immediately.
func (h *Handlers) startLoadingStoppedPayments(
	now time.Time, worstHour unusualHour,
) func(time.Duration) (*stoppedSummary, int64) {
	return h.stoppedPaymentsCache.Refresh(stoppedPaymentsCacheTTL, h.Tasks.Running.Go, func() (*stoppedSummary, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		s, err := h.readStoppedPayments(ctx, now, worstHour)
		if err != nil {
			s = &stoppedSummary{err: err}
		}
		return s, nil
	})
}

// readStoppedPayments reads the payments stopped in the last 24 hours. If worstHour is set, it also
// looks for a payee or reason that dominates that hour.
func (h *Handlers) readStoppedPayments(ctx context.Context, now time.Time, worstHour unusualHour) (*stoppedSummary, error) {
	s := &stoppedSummary{isComplete: true, unusualHourStart: worstHour.startMs}
	var decisions []*apiv1.Decision
	next, err := h.Node.Decisions(ctx, &apiv1.ListDecisionsRequest{
		FromMs: now.Add(-displayedHours * time.Hour).UnixMilli(),
		Advice: risk.StepUp.String(),
		Limit:  maxChecksToRead,
	}, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			s.addCheck(d)
		}
		decisions = append(decisions, page.Decisions...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.isComplete = next == ""
	stopped, isExact := activity.Complete(ctx, h.Node, activity.Stopped(decisions), lookupTime)
	s.stopped.IsLowerBound = !s.isComplete
	s.wentThrough.IsLowerBound = !s.isComplete || !isExact
	s.mayLackRetries = !isExact
	reasons := map[string]*stopReason{}
	for _, p := range stopped {
		s.addPayment(p, reasons)
	}
	for _, r := range reasons {
		s.reasons = append(s.reasons, *r)
	}
	slices.SortFunc(s.reasons, func(a, b stopReason) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(reasonKey(a.Reason), reasonKey(b.Reason)))
	})
	if s.goodCustomers, err = h.countGoodCustomers(ctx, now); err != nil {
		return nil, err
	}
	if worstHour.startMs != 0 {
		err = h.findDominantCause(ctx, s, worstHour)
	}
	return s, err
}

// countGoodCustomers counts the stopped payments that proved good, in the last 24 hours and in the 24 before.
func (h *Handlers) countGoodCustomers(ctx context.Context, now time.Time) (counts [2]int, err error) {
	var decisions []*apiv1.Decision
	_, err = h.Node.Decisions(ctx, &apiv1.ListDecisionsRequest{
		FromMs:  now.Add(-2 * displayedHours * time.Hour).UnixMilli(),
		Advice:  risk.StepUp.String(),
		Outcome: outcome.ConfirmedGood.String(),
		Limit:   maxChecksToRead,
	}, func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.Decisions...)
		return nil
	})
	for _, p := range activity.Stopped(decisions) {
		if now.UnixMilli()-p.Last().AtMs < dayMillis {
			counts[0]++
		} else {
			counts[1]++
		}
	}
	return counts, err
}

func (s *stoppedSummary) addCheck(decision *apiv1.Decision) {
	s.stoppedChecks++
	s.oldestMs = decision.AtMs
	if network := decision.Answer.GetNetworkAdvice(); network != "" && network != decision.Answer.Advice {
		s.hasOwnRules = true
	}
	if decision.Answer.GetAdvice() == risk.Deny.String() {
		s.deniedChecks++
	}
}

func (s *stoppedSummary) addPayment(p *stored.Payment, reasons map[string]*stopReason) {
	s.stopped.Add(p)
	if p.PassedAfterStop() {
		s.wentThrough.Add(p)
	}
	strictest := slices.MaxFunc(p.Checks, func(a, b *stored.Check) int { return cmp.Compare(a.Advice, b.Advice) })
	if r := strictestReason(strictest.Source); r != nil {
		if reasons[reasonKey(r)] == nil {
			reasons[reasonKey(r)] = &stopReason{Reason: r}
		}
		reasons[reasonKey(r)].count++
	}
	if !p.IsRefused() {
		return
	}
	s.refused.AddAmount(p, p.Last().Amount)
	if len(s.newestRefused) < maxRefusalRows {
		s.newestRefused = append(s.newestRefused, p)
	}
}

// findDominantCause determines whether one payee or one reason accounts for most payments stopped
// in an hour.
func (h *Handlers) findDominantCause(ctx context.Context, s *stoppedSummary, hour unusualHour) error {
	total := 0
	payees := map[string]int{}
	reasons := map[string]int{}
	kinds := map[string]string{}
	reasonByKey := map[string]*apiv1.Reason{}
	next, err := h.Node.Decisions(ctx, &apiv1.ListDecisionsRequest{
		FromMs: hour.startMs,
		ToMs:   hour.startMs + hourMillis,
		Advice: risk.StepUp.String(),
		Limit:  maxComparedChecks,
	}, func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			total++
			for _, subject := range decision.Subjects {
				if subject.Role == risk.RolePayee.String() && len(subject.Tokens) > 0 {
					key := string(subject.Tokens[0].Token)
					payees[key]++
					kinds[key] = subject.Kind
				}
			}
			if r := strictestReason(decision); r != nil {
				reasons[reasonKey(r)]++
				reasonByKey[reasonKey(r)] = r
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if next == "" { // no more pages, but the node may have counted more payments than it stored
		total = max(total, int(hour.payments))
	}
	mostFrequent := func(counts map[string]int) (key string, share float64) {
		for _, name := range slices.Sorted(maps.Keys(counts)) {
			if key == "" || counts[name] > counts[key] {
				key = name
			}
		}
		return key, float64(counts[key]) / float64(max(total, 1))
	}
	payee, payeeShare := mostFrequent(payees)
	reason, reasonShare := mostFrequent(reasons)
	switch {
	case payeeShare >= largeMajority || payeeShare > majority && reasonShare < largeMajority:
		s.dominantPayeeKind = kinds[payee]
		s.dominantShare = payeeShare
	case reasonShare > majority:
		s.dominantReason = reasonByKey[reason]
		s.dominantShare = reasonShare
	}
	return nil
}

// Thresholds above which the start page says "most" and "nearly all".
const majority, largeMajority = 0.5, 0.8

// describeDominantCause describes the payee or reason behind most stopped payments in an hour. It
// returns "" if there is no such cause, or if hourStartMs is not s.unusualHourStart.
func (s *stoppedSummary) describeDominantCause(l web.Locale, hourStartMs int64) string {
	if s == nil || s.unusualHourStart != hourStartMs {
		return ""
	}
	quantifier := l.Translate("most")
	if s.dominantShare >= 1 {
		quantifier = l.Translate("all")
	} else if s.dominantShare >= largeMajority {
		quantifier = l.Translate("nearly all")
	}
	switch {
	case s.dominantPayeeKind != "":
		return l.Translate("%s to the same %s", quantifier, l.SubjectLabel("", s.dominantPayeeKind))
	case s.dominantReason != nil:
		return l.Translate("%s for one reason: %s", quantifier, groupText(l, s.dominantReason))
	}
	return ""
}

// groupText is like reasonText, for all reasons with the same key.
func groupText(l web.Locale, r *apiv1.Reason) string {
	if r.Rule == risk.ReasonOverride {
		return l.Translate("Your private lists and exceptions")
	}
	return reasonText(l, r)
}

// reasonText explains why a payment was stopped, using the rule's text or the listing's risk type.
func reasonText(l web.Locale, r *apiv1.Reason) string {
	if r == nil {
		return ""
	}
	if r.Rule == "" {
		return l.Translate("Listed: %s", cmp.Or(l.RiskTypeName(r.Code), fmt.Sprint(r.Code)))
	}
	return cmp.Or(l.ReasonText(r.Text, r.TextZh), r.Text, r.Rule)
}

// hasMissingAnswers reports whether the node counted more checks than the page has read. A gap of
// up to 10% is ignored, because the counter can be slightly ahead.
func hasMissingAnswers(answers int, counted uint64) bool { return 10*uint64(answers) < 9*counted }

// missingAnswersReason explains why the page lacks the answers for some payments.
func missingAnswersReason(pc *web.Page, s *stoppedSummary) string {
	if !s.isComplete {
		return pc.Translate("this page reads only the latest decisions")
	}
	return pc.Translate("the other decisions were not stored or are not copied yet")
}

// figures returns the start page's figures that are computed from individual answers.
// counted is the node's own count of checks.
func (s *stoppedSummary) figures(l web.Locale, counted *apiv1.PaymentHour, missingReason string) (stopped, denied, falsePositives web.Stat) {
	notes := []string{l.WithCount(web.Phrase("%d payments"), s.refused.Count)}
	if hasMissingAnswers(s.deniedChecks, counted.Deny) {
		notes[0] = l.Translate("covers only %s out of %s denied checks, because %s",
			explain.FormatNumber(s.deniedChecks), explain.FormatNumber(counted.Deny), missingReason)
	}
	refused := web.Stat{Label: l.Translate("Amount denied"), Number: web.PlaceholderTotal(s.refused.Count)}
	if sums := l.FormatTotals(s.refused.Amounts); len(sums) > 0 {
		refused.Number, refused.Unit, _ = strings.Cut(sums[0], " ")
		notes = append(notes, sums[1:]...)
	}
	if !s.isComplete {
		notes = append(notes, l.Translate("{ledgerheadline}since %s", web.FormatTimeOfDay(s.oldestMs)))
	}
	if s.mayLackRetries {
		notes = append(notes, l.Translate("some may have passed on a retry"))
	}
	refused.Note = strings.Join(notes, " · ")
	goodCustomers := web.Stat{
		Label:  l.Translate("False positives"),
		Number: explain.FormatNumber(s.goodCustomers[0]),
	}
	switch change := s.goodCustomers[0] - s.goodCustomers[1]; {
	case change < 0:
		goodCustomers.Note = l.WithCount(web.Phrase("%d fewer than the day before"), -change)
	case change > 0:
		goodCustomers.Note = l.WithCount(web.Phrase("%d more than the day before"), change)
	case s.goodCustomers[0] > 0:
		goodCustomers.Note = l.Translate("same as the day before")
	default:
		goodCustomers.Note = l.Translate("among the payments whose outcome you have recorded")
	}
	return s.stoppedFigure(l, counted.Stopped()), refused, goodCustomers
}

func (s *stoppedSummary) stoppedFigure(l web.Locale, countedChecks uint64) web.Stat {
	stopped := s.stopped
	stopped.IsLowerBound = stopped.IsLowerBound || hasMissingAnswers(s.stoppedChecks, countedChecks)
	figure := stopped.Stat(l, l.Translate("Stopped payments"))
	figure.Note = l.Translate("%s went through after verification or a retry", s.wentThrough.Stat(l, "").Number)
	return figure
}
