package today

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

const (
	// maxPaymentsToRead limits how many stopped payments the start page reads. The newest are read
	// first.
	maxPaymentsToRead = 2000
	// maxComparedPayments limits how many stopped payments are examined to find the cause of an
	// unusual hour.
	maxComparedPayments = 1000
	// stoppedPaymentsCacheTTL is how long the stopped payments are cached.
	stoppedPaymentsCacheTTL = 50 * time.Second
	// Row limits for two tables on the start page: refused payments and top reasons.
	maxRefusalRows, maxReasonRows = 4, 6
)

// stoppedSummary summarizes the payments stopped in the last 24 hours.
type stoppedSummary struct {
	stoppedCount      int
	isComplete        bool  // all stopped payments were read
	oldestMs          int64 // time of the oldest payment read
	hasOwnRules       bool  // own rules have changed an advice, which the hourly counts do not show
	refusedCount      int
	amounts           map[string]int64 // refused amounts, by currency
	reasons           []stopReason     // the most frequent first
	newestRefused     []*apiv1.Decision
	goodCustomers     [2]int        // stopped payments later confirmed good; [0] last 24 h, [1] the 24 h before
	dominantPayeeKind string        // set if one payee dominates the unusual hour
	dominantReason    *apiv1.Reason // set if one reason dominates the unusual hour
	dominantShare     float64       // share of that payee or reason; 0 if neither is set
	unusualHourStart  int64         // in Unix ms; 0 if no hour was unusual
	err               error         // if set, all other fields are empty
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
	s := &stoppedSummary{isComplete: true, amounts: map[string]int64{}, unusualHourStart: worstHour.startMs}
	reasons := map[string]*stopReason{}
	next, err := h.Node.Decisions(ctx, &apiv1.ListDecisionsRequest{
		FromMs: now.Add(-displayedHours * time.Hour).UnixMilli(),
		Advice: risk.StepUp.String(),
		Limit:  maxPaymentsToRead,
	}, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			s.add(d, reasons)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.isComplete = next == ""
	for _, r := range reasons {
		s.reasons = append(s.reasons, *r)
	}
	slices.SortFunc(s.reasons, func(a, b stopReason) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(reasonKey(a.Reason), reasonKey(b.Reason)))
	})
	if _, err := h.Node.Decisions(ctx, &apiv1.ListDecisionsRequest{
		FromMs:  now.Add(-2 * displayedHours * time.Hour).UnixMilli(),
		Advice:  risk.StepUp.String(),
		Outcome: "confirmed_good",
		Limit:   maxPaymentsToRead,
	}, func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			if now.UnixMilli()-decision.AtMs < dayMillis {
				s.goodCustomers[0]++
			} else {
				s.goodCustomers[1]++
			}
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if worstHour.startMs != 0 {
		err = h.findDominantCause(ctx, s, worstHour)
	}
	return s, err
}

func (s *stoppedSummary) add(decision *apiv1.Decision, reasons map[string]*stopReason) {
	s.stoppedCount++
	s.oldestMs = decision.AtMs
	if network := decision.Answer.GetNetworkAdvice(); network != "" && network != decision.Answer.Advice {
		s.hasOwnRules = true
	}
	if r := strictestReason(decision); r != nil {
		if reasons[reasonKey(r)] == nil {
			reasons[reasonKey(r)] = &stopReason{Reason: r}
		}
		reasons[reasonKey(r)].count++
	}
	if decision.Answer.GetAdvice() != risk.Deny.String() {
		return
	}
	s.refusedCount++
	if amount := decision.Payment.GetAmount(); amount != 0 {
		s.amounts[decision.Payment.GetCurrency()] += amount
	}
	if len(s.newestRefused) < maxRefusalRows {
		s.newestRefused = append(s.newestRefused, decision)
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
		Limit:  maxComparedPayments,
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
		return l.Translate("%s for one reason: %s", quantifier, reasonText(l, s.dominantReason))
	}
	return ""
}

// reasonText explains why a payment was stopped, using the rule's text or the listing's risk type.
func reasonText(l web.Locale, r *apiv1.Reason) string {
	if r == nil {
		return ""
	}
	if r.Rule == "" {
		return l.Translate("Listed: %s", cmp.Or(l.RiskTypeName(r.Code), fmt.Sprint(r.Code)))
	}
	return cmp.Or(l.Localize(r.Text, r.TextZh), r.Text, r.Rule)
}

// hasMissingAnswers reports whether the node counted more payments than the page has read. Each
// payment is read from the stored answer to its risk check. A gap of up to 10% is ignored, because
// the counter can be slightly ahead.
func hasMissingAnswers(answers int, counted uint64) bool { return 10*uint64(answers) < 9*counted }

// missingAnswersReason explains why the page lacks the answers for some payments.
func missingAnswersReason(pc *web.Page, s *stoppedSummary) string {
	if !s.isComplete {
		return pc.Translate("this page reads only the newest answers")
	}
	return pc.Translate("the answers for the other payments were not stored or are on an unreachable node")
}

// figures returns the start page's figures that are computed from individual answers.
// countedRefusals is the node's own count of refused payments.
func (s *stoppedSummary) figures(l web.Locale, countedRefusals uint64, missingReason string) []web.Stat {
	notes := []string{l.WithCount(web.Phrase("%d payments"), s.refusedCount)}
	if hasMissingAnswers(s.refusedCount, countedRefusals) {
		notes[0] = l.Translate("covers only %s out of %s refused payments, because %s",
			explain.FormatNumber(s.refusedCount), explain.FormatNumber(countedRefusals), missingReason)
	}
	refused := web.Stat{Label: l.Translate("Amount refused"), Number: web.PlaceholderTotal(s.refusedCount)}
	if sums := l.FormatTotals(s.amounts); len(sums) > 0 {
		refused.Number, refused.Unit, _ = strings.Cut(sums[0], " ")
		notes = append(notes, sums[1:]...)
	}
	if !s.isComplete {
		notes = append(notes, l.Translate("{ledgerheadline}since %s", web.FormatTimeOfDay(s.oldestMs)))
	}
	refused.Note = strings.Join(notes, " · ")
	goodCustomers := web.Stat{
		Label:  l.Translate("Good customers stopped"),
		Number: explain.FormatNumber(s.goodCustomers[0]),
	}
	switch change := s.goodCustomers[0] - s.goodCustomers[1]; {
	case change < 0:
		goodCustomers.Note = l.WithCount(web.Phrase("%d fewer than the day before"), -change)
	case change > 0:
		goodCustomers.Note = l.WithCount(web.Phrase("%d more than the day before"), change)
	case s.goodCustomers[0] > 0:
		goodCustomers.Note = l.Translate("as many as the day before")
	default:
		goodCustomers.Note = l.Translate("among the payments whose outcome you have recorded")
	}
	return []web.Stat{refused, goodCustomers}
}
