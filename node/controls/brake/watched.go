package brake

import (
	"crypto/sha256"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/brake"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The brake compares a new rule set with the previous set for one day. If the new set stops too
// many additional payments, the brake reverts the responsible rules.

// watchedSet is the active rule set together with the payment counts of its first day. Only the
// counter is mutable. To change any other field, replace the whole watchedSet.
type watchedSet struct {
	version       uint32    // 0 if no rule set is active
	formerVersion uint32    // the set to compare with; 0 if none
	hash          risk.Hash // zero until the node has loaded its state
	activeSince   int64     // in Unix ms; 0 if there is no set to compare with
	stopLimit     uint32    // tolerated additional stops per million payments
	counter       *brake.DayCounter
	isOff         bool // the institution has switched the brake off for this set
}

// afterBatch returns the watchedSet to use after b. activeRules holds the rules that the checker now
// evaluates. If nothing has changed, afterBatch returns w itself.
func (w *watchedSet) afterBatch(b *check.Batch, activeRules *rules.Program, firstDayStart int64) *watchedSet {
	next := &watchedSet{hash: sha256.Sum256(nil)}
	if activeRules != nil {
		next.version, next.hash = activeRules.Version, activeRules.Hash()
	}
	i := slices.IndexFunc(b.Rules, func(s check.RuleSet) bool { return s.Version == next.version && sha256.Sum256(s.Text) == next.hash })
	switch {
	case i == 0:
		next.formerVersion, next.activeSince, next.stopLimit = b.FormerSet.Version, max(b.ActiveSince, firstDayStart), b.StopLimitPPM
	case i < 0 || next.hash == w.hash: // the newest set failed to compile; the old set stays active
		return w
	case i+1 < len(b.Rules):
		next.formerVersion = b.Rules[i+1].Version
	}
	if next.counter, next.isOff = w.counter, w.isOff; *next == *w {
		return w
	}
	next.counter, next.isOff = brake.NewDayCounter(next.stopLimit), false
	return next
}

// firstDayEnd returns the end of the first day in Unix milliseconds, or 0 if the set is not
// compared with an earlier set.
func (w *watchedSet) firstDayEnd() int64 {
	if w.activeSince == 0 {
		return 0
	}
	return w.activeSince + check.FirstDay.Milliseconds()
}

func (w *watchedSet) isFirstDay(now int64) bool { return now < w.firstDayEnd() }

// state returns the value of BrakeStatus.State.
func (w *watchedSet) state(now int64) string {
	switch {
	case w.formerVersion == 0:
		return "idle"
	case w.isOff:
		return "off"
	case !w.isFirstDay(now):
		return "over"
	}
	return "watching"
}
