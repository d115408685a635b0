package search

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/usecase"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// maxCountedPayments limits how many stopped payments the page counts. The newest are counted
	// first.
	maxCountedPayments = 5000
	// maxShownPayments limits the rows in the page's table of stopped payments.
	maxShownPayments = 10
	// activityMaxAge is how long a cached activity summary stays fresh.
	activityMaxAge = 20 * time.Second
)

// activity summarizes what the institution's own nodes have recorded about one subject, such as a
// merchant or a phone number.
type activity struct {
	days            [web.ActivityDays]stoppedCounts // the last element is today
	stoppedCount    int
	hasMore         bool // there are older stopped payments, which were not counted
	stoppedSums     map[string]int64
	fraudCount      int // stopped payments later confirmed as fraud or charged back
	fraudSums       map[string]int64
	newestDecisions []*apiv1.Decision
	holds           []*apiv1.Hold // requests to withhold the money for these payments
	exceptions      []*apiv1.Override
	errs            []error
	searchedFrom    int64 // see ListDecisionsResponse.SearchedFromMs
}

// stoppedCounts counts one day's stopped payments, grouped by the advice they received.
type stoppedCounts struct{ stepUp, limited, refused uint64 }

func (s *stoppedCounts) add(advice string) {
	switch advice {
	case risk.StepUp.String():
		s.stepUp++
	case risk.Deny.String():
		s.refused++
	default:
		s.limited++
	}
}

// activityCache caches the activity of one subject.
type activityCache struct {
	subject string // as returned by EncodeSubject
	web.BackgroundValue[*activity]
}

// startReadingActivity starts reading the activity of a subject in the background, unless the
// cached value is still fresh. The returned function waits for the result.
func (h *Handlers) startReadingActivity(s *apiv1.Subject) func(time.Duration) (*activity, int64) {
	subject := web.EncodeSubject(s)
	cache := h.activities.Find(func(entry *activityCache) bool { return entry.subject == subject })
	if cache == nil {
		cache = &activityCache{subject: subject}
		h.activities.Add(cache)
	}
	return cache.Refresh(activityMaxAge, h.Tasks.Running.Go, func() (*activity, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		return h.readActivity(ctx, s), nil
	})
}

func (h *Handlers) readActivity(ctx context.Context, subject *apiv1.Subject) *activity {
	result := &activity{stoppedSums: map[string]int64{}, fraudSums: map[string]int64{}}
	orderIDs := map[string]bool{}
	today := web.StartOfDay(wallclock.Now())
	nextPage, err := h.Node.Decisions(ctx, stoppedPaymentsRequest(subject, maxCountedPayments),
		func(page *apiv1.ListDecisionsResponse) error {
			result.searchedFrom = page.SearchedFromMs
			for _, decision := range page.Decisions {
				result.add(decision, today)
				orderIDs[decision.Payment.GetTransactionId()] = true
			}
			return nil
		})
	result.hasMore = nextPage != ""
	result.errs = append(result.errs, err)
	delete(orderIDs, "")
	if len(orderIDs) > 0 {
		result.errs = append(result.errs, h.addHolds(ctx, orderIDs, result))
	}
	exceptions, _, err := h.Node.OverridesWithoutListing(ctx, usecase.MaxExceptionsToRead)
	for _, exception := range exceptions {
		if exception.Kind == subject.Kind &&
			slices.ContainsFunc(exception.Tokens, func(t *apiv1.AskedListing) bool { return hasToken(subject, t.Token) }) {
			result.exceptions = append(result.exceptions, exception)
		}
	}
	result.errs = append(result.errs, err)
	return result
}

// addHolds adds the hold requests for the given orders to result.
func (h *Handlers) addHolds(ctx context.Context, orderIDs map[string]bool, result *activity) error {
	readCount := 0
	err := h.Node.Holds(ctx, &apiv1.ListHoldsRequest{NewestFirst: true}, func(hold *apiv1.Hold) error {
		readCount++
		if readCount > holds.MaxPartnerRecords || len(result.holds) == maxHits {
			return web.ErrLimitReached
		}
		if orderIDs[hold.Order] {
			result.holds = append(result.holds, hold)
		}
		return nil
	})
	if errors.Is(err, web.ErrLimitReached) {
		return nil
	}
	return err
}

func hasToken(s *apiv1.Subject, token []byte) bool {
	return slices.ContainsFunc(s.Tokens, func(t *apiv1.AskedToken) bool { return bytes.Equal(t.Token, token) })
}

func (a *activity) add(decision *apiv1.Decision, today time.Time) {
	a.stoppedCount++
	if len(a.newestDecisions) < maxShownPayments {
		a.newestDecisions = append(a.newestDecisions, decision)
	}
	if daysAgo := web.DaysBetween(web.StartOfDay(time.UnixMilli(decision.AtMs)),
		today); 0 <= daysAgo && daysAgo < web.ActivityDays {
		a.days[web.ActivityDays-1-daysAgo].add(decision.Answer.GetAdvice())
	}
	currency := decision.Payment.GetCurrency()
	amount := decision.Payment.GetAmount()
	if amount != 0 {
		a.stoppedSums[currency] += amount
	}
	switch decision.LastFinding().GetResult() {
	case "confirmed_fraud", "charged_back":
		a.fraudCount++
		if amount != 0 {
			a.fraudSums[currency] += amount
		}
	}
}

// alertGroupsForListings returns the alerts caused by the given listings. An alert means that an
// earlier payment would get a different answer now, such as "deny" instead of "allow".
func (h *Handlers) alertGroupsForListings(pc *web.Page, listings []*apiv1.Listing) (groups []*payments.AlertGroup, err error) {
	if h.Node.Profile().Role() != web.RoleMember && h.Node.Profile().Role() != "" {
		return nil, nil // nodes store alerts only for member institutions
	}
	alerts, _, _, err := h.payments.Alerts.Read(pc.Context(), h.Node)
	for _, g := range payments.GroupAlerts(alerts) {
		if slices.ContainsFunc(listings, func(l *apiv1.Listing) bool { return l.Id == g.Newest.Listing }) {
			groups = append(groups, g)
		}
	}
	return groups, err
}

// isActiveAccusation reports whether a listing is in force and its subject is not marked as a
// victim.
func isActiveAccusation(l *apiv1.Listing) bool {
	return !listings.ListingHasEnded(l) && l.State != risk.Suspended.String() && l.Role != risk.CaseRoleVictim.String()
}
