package search

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/ranking"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// recordsMaxAge is how long a page gets the same records, unless the user sends a form.
const recordsMaxAge = 10 * time.Second

// ownRecords is what the institution's own nodes have recorded about one subject.
type ownRecords struct {
	activity    *apiv1.SubjectActivity // nil after an error
	wentThrough payments.Total         // of the stopped payments
	disputes    *ranking.Row           // nil unless the subject is a merchant with recent disputes
	holds       []*apiv1.Hold
	exceptions  []*apiv1.Override
	errs        []error
}

// recordsCache caches the records of one subject.
type recordsCache struct {
	subject         string // as returned by EncodeSubject
	withOtherPayees bool
	beganAt         time.Time
	memo.BackgroundValue[*ownRecords]
}

// startReadingRecords reads in the background. The returned function waits for the result.
func (h *Handlers) startReadingRecords(s *apiv1.Subject) func(time.Duration) (*ownRecords, int64) {
	subject, withOtherPayees := web.EncodeSubject(s), payments.SeesOtherPayees(h.Session)
	cache := h.records.Find(func(c *recordsCache) bool { return c.subject == subject && c.withOtherPayees == withOtherPayees })
	if cache == nil || cache.IsOlderThan(recordsMaxAge) || h.HasPostedSince(cache.beganAt) {
		cache = &recordsCache{subject: subject, withOtherPayees: withOtherPayees, beganAt: time.Now()}
		h.records.Add(cache)
	}
	return cache.Refresh(recordsMaxAge, h.Tasks.Running.Go, func() (*ownRecords, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		return h.readRecords(ctx, &apiv1.GetActivityRequest{Subject: s, WithOtherPayees: withOtherPayees}), nil
	})
}

func (h *Handlers) readRecords(ctx context.Context, request *apiv1.GetActivityRequest) *ownRecords {
	subject, r := request.Subject, &ownRecords{errs: make([]error, 4)}
	r.activity, r.errs[0] = h.readActivity(ctx, request)
	if subject.Kind == risk.KindMerchant.String() && r.activity != nil {
		r.disputes, r.errs[3] = ranking.DisputesOf(ctx, h.Node, activity.OwnTokens(subject), r.activity, wallclock.Now())
	}
	r.wentThrough = h.countWentThrough(ctx, subject, r.activity)
	r.holds, r.errs[1] = h.holdsOf(ctx, subject, r.activity.GetTransactionIds())
	r.exceptions, _, r.errs[2] = h.Node.OverridesWithoutListing(ctx, usecase.MaxExceptionsToRead)
	r.exceptions = slices.DeleteFunc(slices.Clone(r.exceptions), func(e *apiv1.Override) bool {
		return e.Kind != subject.Kind || !slices.ContainsFunc(e.Tokens, func(t *apiv1.AskedListing) bool { return hasToken(subject, t.Token) })
	})
	return r
}

func (h *Handlers) readActivity(ctx context.Context, request *apiv1.GetActivityRequest) (*apiv1.SubjectActivity, error) {
	a, err := h.Node.Activity(ctx, request)
	if errors.Is(err, errors.ErrUnsupported) {
		return h.searchActivity(ctx, request.Subject)
	}
	return a, err
}

// wentThroughTimeout limits how long countWentThrough delays the page.
const wentThroughTimeout = 2 * time.Second

// countWentThrough searches the subject's stopped payments, because the tallies have only their strictest advice.
func (h *Handlers) countWentThrough(ctx context.Context, subject *apiv1.Subject, a *apiv1.SubjectActivity) (total payments.Total) {
	oldest := slices.IndexFunc(a.GetTallies(), wasStopped)
	if oldest < 0 {
		return total
	}
	ctx, cancel := context.WithTimeout(ctx, wentThroughTimeout)
	defer cancel()
	request := stoppedPaymentsRequest(activity.OwnTokens(subject), activity.MaxAnswers)
	request.FromMs = max(a.ReadFromMs, a.Tallies[oldest].FromMs-payment.RepeatWindowMillis)
	var decisions []*apiv1.Decision
	_, err := h.Node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.Decisions...)
		return nil
	})
	stopped, isExact := activity.Complete(ctx, h.Node, activity.Stopped(decisions), wentThroughTimeout)
	for _, p := range stopped {
		if p.PassedAfterStop() {
			total.Add(p)
		}
	}
	total.IsLowerBound = err != nil || !isExact
	return total
}

// searchActivity is for nodes without an index of tokens. They read all their answers, so it finds no other payees.
func (h *Handlers) searchActivity(ctx context.Context, subject *apiv1.Subject) (*apiv1.SubjectActivity, error) {
	subject = activity.OwnTokens(subject)
	var answers []*apiv1.Decision
	coverage := &apiv1.Coverage{}
	request := &apiv1.ListDecisionsRequest{Subject: subject, Limit: activity.MaxAnswers + 1}
	_, err := h.Node.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		answers = append(answers, page.Decisions...)
		coverage.KeptFromMs, coverage.SearchedFromMs, coverage.LeftOut = page.KeptFromMs, page.SearchedFromMs, page.LeftOut
		coverage.OutcomesFromMs, coverage.Missing = page.OutcomesFromMs, page.Missing
		coverage.Unreachable = append(coverage.Unreachable, page.Unreachable...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.Sort(coverage.Unreachable)
	coverage.Unreachable = slices.Compact(coverage.Unreachable)
	summary := activity.Sum(subject, answers, activity.MaxAnswers)
	summary.Coverage = coverage
	return summary.SubjectActivity, nil
}

// maxHolds limits the holds of a subject that its page knows.
const maxHolds = 200

// holdsOf returns the newest holds that name a subject as their merchant, or are about one of its
// sorted orders.
func (h *Handlers) holdsOf(ctx context.Context, subject *apiv1.Subject, orders []string) (found []*apiv1.Hold, err error) {
	readCount := 0
	err = h.Node.Holds(ctx, &apiv1.ListHoldsRequest{NewestFirst: true}, func(hold *apiv1.Hold) error {
		readCount++
		if readCount > holds.MaxPartnerRecords || len(found) == maxHolds {
			return web.ErrLimitReached
		}
		_, isOurOrder := slices.BinarySearch(orders, hold.Order)
		if isOurOrder || slices.ContainsFunc(hold.MerchantTokens, func(t *apiv1.AskedToken) bool { return hasToken(subject, t.Token) }) {
			found = append(found, hold)
		}
		return nil
	})
	if errors.Is(err, web.ErrLimitReached) {
		return found, nil
	}
	return found, err
}

func hasToken(s *apiv1.Subject, token []byte) bool {
	return slices.ContainsFunc(s.Tokens, func(t *apiv1.AskedToken) bool { return bytes.Equal(t.Token, token) })
}
