package trials

import (
	"cmp"
	"math"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// gapCause says why rebuilt counters lack payments.
type gapCause int

const (
	gapNode gapCause = iota
	gapKept
	gapDropped
	gapLimit
	gapMemory
	gapKey
	gapOrder
	gapCauses
)

// gapNames holds the values of apiv1.Reach.CounterGaps.
var gapNames = [gapCauses]string{"node", "kept", "dropped", "limit", "memory", "key", "order"}

// counterGaps tracks, during a replay, since when the rebuilt counters are complete.
type counterGaps struct {
	until    [gapCauses]int64 // the end of the latest gap so far; zero for none
	isBlamed [gapCauses]bool
	upcoming []*apiv1.HistoryGap // sorted by start

	newestKey      risk.Epoch
	newestKeySince int64 // zero while only one token key was seen
}

func newCounterGaps(survey *apiv1.HistorySurvey, countFrom int64, needed *rules.NeededFacts) *counterGaps {
	g := &counterGaps{upcoming: slices.Clone(survey.Gaps)}
	g.extend(gapKept, survey.KeptFromMs)
	if needed.Counts(rules.Paid) || needed.ReadsSetbacks() {
		g.extend(gapKept, survey.OutcomesFromMs)
	}
	if survey.OldestMs != 0 && survey.OldestMs < countFrom {
		g.extend(gapLimit, countFrom)
	}
	slices.SortFunc(g.upcoming, func(a, b *apiv1.HistoryGap) int { return cmp.Compare(a.FromMs, b.FromMs) })
	return g
}

func (g *counterGaps) extend(cause gapCause, until int64) {
	g.until[cause] = max(g.until[cause], until)
}

func (g *counterGaps) advance(now int64) {
	for len(g.upcoming) > 0 && g.upcoming[0].FromMs <= now {
		g.extend(gapDropped, g.upcoming[0].ToMs)
		g.upcoming = g.upcoming[1:]
	}
}

// noteTokenKeys detects a key rotation. A subject inherits its counts only in a check with both keys, and never its
// counterparties.
func (g *counterGaps) noteTokenKeys(q *check.Query, readsParties bool) {
	if len(q.Subjects) == 0 || len(q.Subjects[0].Asked) == 0 {
		return
	}
	tokens := q.Subjects[0].Asked
	oldest, newest := tokens[0].Epoch, tokens[0].Epoch
	for i := range tokens {
		oldest, newest = min(oldest, tokens[i].Epoch), max(newest, tokens[i].Epoch)
	}
	if g.newestKey != 0 && newest > g.newestKey {
		g.newestKeySince = q.Now.UnixMilli()
	}
	g.newestKey = max(g.newestKey, newest)
	if readsParties || oldest == newest {
		g.extend(gapKey, g.newestKeySince)
	}
}

// completeFor returns how far back from a time the counters are complete, in milliseconds.
func (g *counterGaps) completeFor(at int64) int64 {
	if until := slices.Max(g.until[:]); until != 0 {
		return max(0, at-until)
	}
	return math.MaxInt64
}

// blame records that a rule lacked the payments since a time.
func (g *counterGaps) blame(since int64) {
	for cause, until := range g.until {
		g.isBlamed[cause] = g.isBlamed[cause] || until > max(0, since)
	}
}

func (g *counterGaps) blamedNames() (names []string) {
	for cause, name := range gapNames {
		if g.isBlamed[cause] {
			names = append(names, name)
		}
	}
	return names
}
