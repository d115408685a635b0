package search

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/payment/activity"
	"github.com/risknet/risknet/internal/usecase"
)

// recordsMaxAge is how long a page gets the same records, unless the user sends a form.
const recordsMaxAge = 10 * time.Second

// ownRecords is what the institution's own nodes have recorded about one subject.
type ownRecords struct {
	activity   *apiv1.SubjectActivity // nil after an error
	holds      []*apiv1.Hold
	exceptions []*apiv1.Override
	errs       []error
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
	subject, r := request.Subject, &ownRecords{errs: make([]error, 3)}
	r.activity, r.errs[0] = payments.ReadActivity(ctx, h.Node, request)
	if errors.Is(r.errs[0], errors.ErrUnsupported) {
		r.activity, r.errs[0] = h.searchActivity(ctx, subject)
	}
	r.holds, r.errs[1] = h.holdsOf(ctx, subject, r.activity.GetTransactionIds())
	r.exceptions, _, r.errs[2] = h.Node.OverridesWithoutListing(ctx, usecase.MaxExceptionsToRead)
	r.exceptions = slices.DeleteFunc(slices.Clone(r.exceptions), func(e *apiv1.Override) bool {
		return e.Kind != subject.Kind || !slices.ContainsFunc(e.Tokens, func(t *apiv1.AskedListing) bool { return hasToken(subject, t.Token) })
	})
	return r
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
