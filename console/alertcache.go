package console

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// maxAlerts limits the number of cached alerts. Nodes apply the same limit.
const maxAlerts = 100_000

// alertCache holds the alerts read from the node so far. An alert reports that an earlier payment
// would get a different answer now. The node sends alerts oldest first, so each page load fetches
// only the new ones.
type alertCache struct {
	mu         sync.Mutex
	lastCursor uint64 // cursor of the last alert that was read
	alerts     []*apiv1.Alert
	lostAlerts uint64 // number of alerts the node dropped before they were read
}

// read fetches new alerts from the node and returns all cached alerts. To keep the page responsive,
// it stops fetching after slowDataTimeout. In that case isComplete is false.
func (c *alertCache) read(ctx context.Context, node Node) (alerts []*apiv1.Alert, lostAlerts uint64, isComplete bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	start := time.Now()
	err = node.WatchAlerts(ctx, c.lastCursor, false, func(a *apiv1.Alert) error {
		c.alerts, c.lastCursor, c.lostAlerts = append(c.alerts, a), a.Cursor, c.lostAlerts+a.Lost
		if len(c.alerts)%1000 == 0 && time.Since(start) > slowDataTimeout {
			return errTimeBudgetExceeded
		}
		return nil
	})
	if excess := len(c.alerts) - maxAlerts; excess > 0 {
		c.alerts = slices.Clone(c.alerts[excess:])
	}
	isComplete = !errors.Is(err, errTimeBudgetExceeded)
	if !isComplete {
		err = nil
	}
	return c.alerts[:len(c.alerts):len(c.alerts)], c.lostAlerts, isComplete, err
}

// alertGroup holds alerts with the same cause. The cause is either a listing or a rule change.
type alertGroup struct {
	newest   *apiv1.Alert   // the newest alert in the group
	payments []*apiv1.Alert // the newest alert of each payment, newest first
}

// id returns the id of the listing, or the alert's RulesChange if the cause is a change of rules.
func (g *alertGroup) id() string { return groupID(g.newest) }

func groupID(a *apiv1.Alert) string { return cmp.Or(a.Listing, a.RulesChange) }

// groupAlerts groups alerts by cause, newest group first. An alert that a stopped payment can now
// proceed is dropped if a later alert shows that a listing applies to that payment.
func groupAlerts(alerts []*apiv1.Alert) (groups []*alertGroup) {
	type payment struct {
		id, transaction string
		checkedAtMs     int64
	}
	groupsByID, isSeen, hasListingAlert := map[string]*alertGroup{}, map[payment]bool{}, map[string]bool{}
	for _, a := range slices.Backward(alerts) {
		switch a.What {
		case "listed", "risen": // "risen" means stricter advice or a more severe risk level
			hasListingAlert[a.TransactionId] = true
		case paymentReleased:
			if hasListingAlert[a.TransactionId] {
				continue
			}
		}
		id := groupID(a)
		g := groupsByID[id]
		if g == nil {
			g = &alertGroup{newest: a}
			groupsByID[id] = g
			groups = append(groups, g)
		}
		p := payment{id, a.TransactionId, 0}
		if a.TransactionId == "" {
			p.checkedAtMs = a.CheckedAtMs
		}
		if !isSeen[p] {
			isSeen[p] = true
			g.payments = append(g.payments, a)
		}
	}
	return groups
}

// paymentReleased is the alert kind for a payment that was stopped by a rule but would be allowed
// now.
const paymentReleased = "can_go_on"

// wasNotBlocked reports whether the payment was neither denied nor held when it was checked, so the
// money may have been paid out.
func wasNotBlocked(a *apiv1.Alert) bool {
	return a.AdviceThen != "deny" && a.AdviceThen != "hold_funds"
}

// state returns "listed" while the group's listing is in force. Otherwise it returns the reason the
// listing ended, such as "withdrawn", or "lifted" if the alert has no reason.
func (g *alertGroup) state() string {
	switch {
	case g.newest.What != "lifted":
		return "listed"
	case g.newest.Cause == "":
		return "lifted"
	}
	return g.newest.Cause
}
