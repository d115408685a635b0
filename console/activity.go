package console

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	// shownDays is the number of days for which the page of a subject shows stopped payments.
	shownDays = 30
	// maxCountedPayments is the largest number of stopped payments that the page counts, the newest
	// first.
	maxCountedPayments = 5000
	// maxShownPayments is the largest number of stopped payments in the table of the page.
	maxShownPayments = 10
	// activityMaxAge is the time after which the console reads the nodes again.
	activityMaxAge = 20 * time.Second
)

// activity has the stopped payments, hold requests and exceptions of a subject, as the
// institution's own nodes have recorded them. A hold request asks an acquirer to keep the money of
// an order back. An exception is the institution's own advice about a subject.
type activity struct {
	days       [shownDays]stoppedCounts // the last element is today
	stopped    int
	hasMore    bool // there are older stopped payments, which were not counted
	amounts    map[string]int64
	frauds     int // stopped payments that were fraud or were charged back
	fraudSums  map[string]int64
	newest     []*apiv1.Decision
	holds      []*apiv1.Hold // about the orders of the stopped payments
	exceptions []*apiv1.Override
	faults     []error
}

// stoppedCounts counts the stopped payments of a day by advice.
type stoppedCounts struct{ verify, limited, refused uint64 }

func (s *stoppedCounts) add(advice string) {
	switch advice {
	case risk.StepUp.String():
		s.verify++
	case risk.Deny.String():
		s.refused++
	default:
		s.limited++
	}
}

// activityCache has the activity of one subject.
type activityCache struct {
	subject string // subject as in addresses of pages
	backgroundValue[*activity]
}

// startActivity starts to read the activity of a subject, unless it was read less than
// activityMaxAge ago. The returned function waits for the result.
func (d *searchDesk) startActivity(s *apiv1.Subject) func(time.Duration) (*activity, int64) {
	subject := subjectText(s)
	cache := d.activities.find(func(b *activityCache) bool { return b.subject == subject })
	if cache == nil {
		cache = &activityCache{subject: subject}
		d.activities.add(cache)
	}
	return cache.refresh(activityMaxAge, d.tasks.running.Go, func() (*activity, error) {
		ctx, cancel := context.WithTimeout(d.tasks.context, requestTimeout)
		defer cancel()
		return d.readActivity(ctx, s), nil
	})
}

func (d *searchDesk) readActivity(ctx context.Context, s *apiv1.Subject) *activity {
	result := &activity{amounts: map[string]int64{}, fraudSums: map[string]int64{}}
	orders, today := map[string]bool{}, dayOf(wallclock.Now())
	next, err := d.node.Decisions(ctx, stoppedPayments(s, maxCountedPayments), func(page *apiv1.ListDecisionsResponse) error {
		for _, decision := range page.Decisions {
			result.add(decision, today)
			orders[decision.Payment.GetTransactionId()] = true
		}
		return nil
	})
	result.hasMore, result.faults = next != "", append(result.faults, err)
	if delete(orders, ""); len(orders) > 0 {
		result.faults = append(result.faults, d.addHolds(ctx, orders, result))
	}
	list, _, err := d.node.OverridesWithoutListing(ctx, maxReadExceptions)
	for _, exception := range list {
		if exception.Kind == s.Kind && slices.ContainsFunc(exception.Tokens, func(t *apiv1.AskedListing) bool { return hasToken(s, t.Token) }) {
			result.exceptions = append(result.exceptions, exception)
		}
	}
	result.faults = append(result.faults, err)
	return result
}

// addHolds adds the hold requests about some orders to the activity.
func (d *searchDesk) addHolds(ctx context.Context, orders map[string]bool, result *activity) error {
	readCount := 0
	err := d.node.Holds(ctx, &apiv1.ListHoldsRequest{NewestFirst: true}, func(hold *apiv1.Hold) error {
		if readCount++; readCount > maxReadHolds || len(result.holds) == maxHits {
			return errLimitReached
		}
		if orders[hold.Order] {
			result.holds = append(result.holds, hold)
		}
		return nil
	})
	if errors.Is(err, errLimitReached) {
		return nil
	}
	return err
}

func hasToken(s *apiv1.Subject, token []byte) bool {
	return slices.ContainsFunc(s.Tokens, func(t *apiv1.AskedToken) bool { return bytes.Equal(t.Token, token) })
}

func (a *activity) add(decision *apiv1.Decision, today time.Time) {
	a.stopped++
	if len(a.newest) < maxShownPayments {
		a.newest = append(a.newest, decision)
	}
	if daysAgo := daysBetween(dayOf(time.UnixMilli(decision.AtMs)), today); 0 <= daysAgo && daysAgo < shownDays {
		a.days[shownDays-1-daysAgo].add(decision.Answer.GetAdvice())
	}
	currency, amount := decision.Payment.GetCurrency(), decision.Payment.GetAmount()
	if amount != 0 {
		a.amounts[currency] += amount
	}
	switch decision.Found().GetResult() {
	case "confirmed_fraud", "charged_back":
		if a.frauds++; amount != 0 {
			a.fraudSums[currency] += amount
		}
	}
}

// dayOf returns the beginning of a day in the time zone of this machine.
func dayOf(at time.Time) time.Time {
	year, month, day := at.Local().Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.Local)
}

// daysBetween counts the days between two midnights. Some days have 23 or 25 hours.
func daysBetween(from, to time.Time) int {
	return int((to.Sub(from) + 12*time.Hour) / (24 * time.Hour))
}

// formatSums formats the total for each currency, the greatest first.
func (l locale) formatSums(amounts map[string]int64) (texts []string) {
	for _, currency := range slices.SortedFunc(maps.Keys(amounts), func(a, b string) int {
		return cmp.Or(cmp.Compare(amounts[b], amounts[a]), strings.Compare(a, b))
	}) {
		texts = append(texts, l.money(amounts[currency], currency))
	}
	return texts
}

// alertsAboutListings returns the alerts that the listings have caused. They are about payments
// that were checked before a listing was made or changed.
func (d *searchDesk) alertsAboutListings(v *visit, list []*apiv1.Listing) (groups []*alertGroup, err error) {
	if d.node.Profile().Role() != roleMember && d.node.Profile().Role() != "" {
		return nil, nil // nodes keep alerts only for members
	}
	alerts, _, _, err := d.alerts.read(v.Context(), d.node)
	for _, g := range groupAlerts(alerts) {
		if slices.ContainsFunc(list, func(l *apiv1.Listing) bool { return l.Id == g.newest.Listing }) {
			groups = append(groups, g)
		}
	}
	return groups, err
}

// isAccusing reports whether a listing is in force and accuses its subject.
func isAccusing(l *apiv1.Listing) bool {
	return !hasEnded(l) && l.State != risk.Suspended.String() && l.Role != risk.PartVictim.String()
}
