//go:build guides

package mistakes

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

const (
	restoreRule  = "an import and its undo leave the answers as they were"
	oneErrorRule = "an import and its undo cost one error at most"
)

// verifyRestored compares each slot that nobody else has changed with its state before the import.
func (g *game) verifyRestored(u undo) {
	u.isUndone = true
	changed := changedSlots(u.before, g.now)
	var restored []slot
	for _, place := range allSlots() {
		wasInvolved := slices.Contains(changed, place) || slices.Contains(g.history.stacks[place], u.change)
		switch {
		case g.history.isLastChange(place, u.change) && g.canRestore(u.change, place):
			g.history.removeLastChange(place)
			restored = append(restored, place)
			if u.isAbuse { // the hub's finding stays, and keeps older reports from coming back
				g.history.recordForeignChange(place)
			}
		case wasInvolved, u.isAbuse && place.reporter == u.reporter && slices.Contains(u.merchants, place.merchant):
			g.history.recordForeignChange(place)
		}
	}
	for _, place := range restored {
		g.exercise("an undo restores the listings")
		if len(u.before.filter(isSuspended, place)) > 0 && len(u.earlier.filter(isInForce, place)) > 0 {
			g.exercise("an undo restores the listings, after a suspension")
		}
		if got, want := g.now.describe(place), u.earlier.describe(place); got != want {
			failf(restoreRule, "%s has the listings %s, and had %s before %s", place.merchant, got, want, u.change)
		}
		g.verifyAnswer(u.change, place.merchant)
	}
}

// canRestore reports whether docs/mistakes.md promises that the undo of c restores a slot.
func (g *game) canRestore(c *change, place slot) bool {
	older := c.earlier.filter(isCurrent, place)
	if len(older) == 0 {
		return true
	}
	isVersionKept := g.now.at.Sub(c.earlier.at).Milliseconds() < risk.EarlierVersionMillis
	return isVersionKept && !slices.ContainsFunc(older, func(l *apiv1.Listing) bool {
		isConceded := isDisputed(l) && !g.isStillCurrent(l) // a withdrawal concedes an open complaint
		return isConceded || l.ExpiresAtMs <= nowMillis()
	})
}

func (g *game) isStillCurrent(l *apiv1.Listing) bool {
	now := g.now.find(l.Id)
	return now != nil && isCurrent(now)
}

// verifyAnswer compares the check of a merchant with the check before c, if all its listings are the same.
func (g *game) verifyAnswer(c *change, m merchant) {
	for _, place := range changedSlots(c.earlier, g.now) {
		if place.merchant == m {
			return
		}
	}
	// The advice also depends on the weight, which falls with an error and with age.
	hasSameWeights := g.now.at.Sub(c.earlier.at) < time.Hour
	for i, reporter := range g.now.reporters {
		hasSameWeights = hasSameWeights && reporter.Precision == c.earlier.reporters[i].Precision
	}
	if hasSameWeights {
		g.exercise("an undo restores the advice")
	}
	before, now := c.earlier.answers[m], g.now.answers[m]
	got, want := describeReasons(now), describeReasons(before)
	if hasSameWeights {
		got, want = got+", advice "+now.Advice, want+", advice "+before.Advice
		got, want = got+", settlement "+now.Settlement, want+", settlement "+before.Settlement
	}
	if got != want {
		failf(restoreRule, "the check of %s says %q, and said %q before %s", m, got, want, c)
	}
}

func describeReasons(answer *apiv1.CheckResponse) string {
	var listings []string
	for _, reason := range answer.Reasons {
		listings = append(listings, reason.Listing)
	}
	slices.Sort(listings)
	return fmt.Sprintf("listed %t by %v", answer.Listed, listings)
}

// verifyOneError leaves out abuse and complaints, because these are findings of others.
func (g *game) verifyOneError(u undo) {
	for _, m := range u.merchants {
		place := slot{u.reporter, m}
		if len(u.earlier.filter(isDisputed, place))+len(u.before.filter(isDisputed, place)) > 0 {
			return
		}
	}
	if u.isAbuse {
		return
	}
	g.exercise(oneErrorRule)
	u.errors += newErrors(u.before, g.now, u.reporter)
	if u.errors > 1 {
		failf(oneErrorRule, "%s has cost %d errors", u.change, u.errors)
	}
}
