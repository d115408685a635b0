package fills

import (
	"maps"
	"math"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	// margin allows for checks that are stored or sent late, and for the clocks of siblings. A counter recognizes the
	// checks that it gets twice.
	margin = int64(5_000)
	never  = int64(math.MaxInt64)
)

// gap is the part of one node's history that a counter may lack.
type gap struct{ from, liveSince int64 }

// firstNeeded returns the time of the oldest check that matters to a window. An earlier phase of a payment may precede it.
func firstNeeded(w *rules.Window, now int64) int64 { return w.Start(now) - min(w.Millis, day) }

// live returns the period in which a counter has got a node's checks as they happened. since is never if it has not.
// isUp is false for a sibling that does not answer. The caller holds k.mu.
func (k *Keeper) live(c *counter, node risk.ID) (since, until int64, isUp bool) {
	since, until, isUp = c.CountingSince(), k.now(), true
	if node != k.env.ID {
		var theirs siblingCounters
		var followedSince int64
		theirs, isUp = k.siblings[node]
		followedSince, until = k.Sync.Followed(node)
		if sentSince := theirs.declared[c.ID].GetCountingSinceMs(); min(since, sentSince, followedSince) > 0 {
			return max(since, sentSince, followedSince), until, isUp
		}
		since = 0
	}
	if since == 0 {
		return never, until, isUp
	}
	return since, until, isUp
}

// gapsOf returns the gaps of a counter that the stored history can close. The caller holds k.mu.
func (k *Keeper) gapsOf(c *counter) map[risk.ID]gap {
	gaps := map[risk.ID]gap{}
	for node, until := range c.until {
		since, _, isUp := k.live(c, node)
		copiedUntil := k.copiedUntil(node)
		isReadable := isUp && copiedUntil == never || copiedUntil != never && until+margin < copiedUntil && !slices.Contains(c.followed, node)
		if isReadable && until < since {
			gaps[node] = gap{max(until, firstNeeded(&c.definition.Window, k.now())), since}
		}
	}
	return gaps
}

// copiedUntil returns the time up to which the history has a node's checks. It is never if the node answers.
func (k *Keeper) copiedUntil(node risk.ID) int64 {
	if name, isSibling := k.names[node]; isSibling {
		return k.Histories.CopiedUntil(name)
	}
	return never
}

// advance notes what a counter has got live, and returns the start of its first gap. The caller holds k.mu.
func (k *Keeper) advance(c *counter) (from int64, hasGap bool) {
	switch {
	case c.rank == unwanted || c.Stage() == check.CounterTooLarge:
		return 0, false
	case c.until == nil:
		return firstNeeded(&c.definition.Window, k.now()), true
	}
	k.updateNodes(c)
	k.follow(c)
	k.setClocks(c)
	from = never
	for _, gap := range k.gapsOf(c) {
		from = min(from, gap.from)
	}
	return from, from != never || c.Stage() != check.CounterReady
}

// follow moves on the nodes without a gap. A sibling that goes down after that has sent all its checks.
func (k *Keeper) follow(c *counter) {
	lacksNode := false
	for node, until := range c.until {
		since, liveUntil, isUp := k.live(c, node)
		if until >= since {
			c.until[node] = max(until, liveUntil-margin)
		}
		if isUp && until >= since-margin && !slices.Contains(c.followed, node) {
			c.followed = append(c.followed, node)
		}
		lacksNode = lacksNode || (!isUp || k.copiedUntil(node) != never) && !slices.Contains(c.followed, node)
	}
	c.SetLacksNode(lacksNode)
}

// updateNodes follows the institution's nodes. A new one has no older history, or that of a node that it replaces.
func (k *Keeper) updateNodes(c *counter) {
	newest := slices.Max(append(slices.Collect(maps.Values(c.until)), 0))
	for _, node := range k.nodes {
		if _, isKnown := c.until[node]; !isKnown {
			c.until[node] = newest - margin
		}
	}
	if !k.isStarting.Load() {
		maps.DeleteFunc(c.until, func(node risk.ID, _ int64) bool { return !slices.Contains(k.nodes, node) })
	}
}

func (k *Keeper) setClocks(c *counter) {
	trustedUntil, _ := k.env.TrustedTime.Bounds(k.now())
	c.Store().SetClocks(trustedUntil, slices.Min(append(slices.Collect(maps.Values(c.until)), never)))
}
