//go:build guides

package mistakes

import (
	"fmt"
	"maps"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const (
	entryRule      = "a suspended listing is covered by an open entry at the hub, one for each suspension"
	suspensionRule = "a suspension ends by its resumption, or by the undo of its import"
)

// suspension is why a listing is suspended.
type suspension struct {
	entry string  // names its entry at the hub; see nameSuspension
	of    *change // nil if single listings were suspended
}

// isEndedByUndoOf reports whether the undo of c restores a version from before the suspended import.
func (s suspension) isEndedByUndoOf(c *change) bool { return s.of != nil && c.from <= s.of.from }

// recordSuspension attributes the listings that were suspended since before to s.
func (g *game) recordSuspension(before *snapshot, s suspension) {
	for _, l := range g.now.filter(isSuspended, allSlots()...) {
		if !isSuspended(before.find(l.Id)) {
			g.suspensions[l.Id] = s
		}
	}
}

// verifyEndedSuspensions fails if the last step has ended a suspension for which mayEnd is false.
func (g *game) verifyEndedSuspensions(mayEnd func(suspension) bool) {
	for _, l := range g.now.filter(isInForce, allSlots()...) {
		s, wasSuspended := g.suspensions[l.Id]
		delete(g.suspensions, l.Id)
		if !wasSuspended {
			continue
		}
		g.exercise(suspensionRule)
		if !mayEnd(s) {
			failf(suspensionRule, "%s is in force in spite of %s", l.Id, s.entry)
		}
	}
}

func (g *game) verifyResumed(c *change) {
	for _, l := range g.now.filter(isSuspended, allSlots()...) {
		if s := g.suspensions[l.Id]; s.of == c {
			failf(suspensionRule, "%s is still suspended", l.Id)
		}
	}
}

func (g *game) verifySuspensionEntries() {
	want := map[string]uint32{}
	for _, l := range g.now.filter(isSuspended, allSlots()...) {
		s, isKnown := g.suspensions[l.Id]
		if !isKnown {
			failf(suspensionRule, "%s is suspended, but its last suspension has ended", l.Id)
		}
		want[s.entry]++
	}
	if len(want) > 0 {
		g.exercise(entryRule)
	}
	eventually(entryRule, lag, func() error {
		got := map[string]uint32{}
		for _, entry := range g.hub.openEntries(g.ctx, "suspension_open") {
			name := g.nameSuspension(entry)
			if got[name] > 0 {
				return fmt.Errorf("%s has two entries", name)
			}
			got[name] = entry.Count
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("the open entries count %v, want %v", got, want)
		}
		return nil
	})
}

// nameSuspension returns the id of an entry, but with the range that the import has printed. The entry
// leaves out the commands of an import that changed no listing.
func (g *game) nameSuspension(entry *apiv1.InboxEntry) string {
	for _, c := range g.history.suspended {
		isOfReporter := entry.Reporter == g.reporters[c.reporter].author.Reporter.String()
		if isOfReporter && c.from <= entry.UndoFrom && entry.UndoTo <= c.to {
			return "suspension-" + c.String()
		}
	}
	return entry.Id
}
