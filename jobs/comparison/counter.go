package comparison

import (
	"cmp"
	"hash/maphash"
	"slices"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

type check = payment.Check[causes]

const shardCount = 4096

// counter collects checks and scores their payments. All checks of a payment are in the same shard.
// Shards are grouped one at a time, so only a small share of the payments is in memory at once.
type counter struct {
	result      Result
	youngFromMs int64
	seed        maphash.Seed
	shards      [shardCount][]*check // newest first
}

func newCounter(now time.Time) *counter {
	return &counter{
		result:      Result{Card: scorecard.Card{Rows: []*scorecard.Row{}}},
		youngFromMs: now.AddDate(0, 0, -ChargebackDays).UnixMilli(),
		seed:        maphash.MakeSeed(),
	}
}

// addAnswer expects the newest answers first.
func (c *counter) addAnswer(d *apiv1.Decision) {
	if d.History { // nobody has acted on its advice, and it is of another period
		return
	}
	next := stored.CheckOf(d, causesOf(d.Answer))
	if next.IsPayment() {
		c.result.Answers++
		c.result.FirstMs = min(cmp.Or(c.result.FirstMs, d.AtMs), d.AtMs)
		c.result.LastMs = max(c.result.LastMs, d.AtMs)
	} else {
		c.result.OtherChecks++
		if next.TransactionID == "" {
			return
		}
	}
	shard := &c.shards[c.hash(next)%shardCount]
	shareMemory(next, *shard)
	*shard = append(*shard, next)
}

// hash is equal for all checks of a payment.
func (c *counter) hash(next *check) uint64 {
	if next.TransactionID != "" {
		return maphash.String(c.seed, next.TransactionID)
	}
	return maphash.Comparable(c.seed, next.Amount) + next.Parties.Payee().Hash
}

// shareMemory reuses the id and parties of a recent check, which are usually equal for one payment.
func shareMemory(next *check, shard []*check) {
	const recent = 4
	for _, other := range shard[max(0, len(shard)-recent):] {
		if other.TransactionID == next.TransactionID && slices.Equal(other.Parties, next.Parties) {
			next.TransactionID, next.Parties = other.TransactionID, other.Parties
			return
		}
	}
}

func (c *counter) finish() *Result {
	for i := range c.shards {
		slices.Reverse(c.shards[i])
		for _, p := range payment.Group(c.shards[i]) {
			c.count(p)
		}
		c.shards[i] = nil
	}
	result := c.result // a copy, so that the result does not keep the counter in memory
	return &result
}

func (c *counter) count(p *payment.Payment[causes]) {
	scored := score(p)
	c.result.Add(&scored)
	if p.First().TransactionID == "" {
		c.result.WithoutID++
	}
	if scored.Old == scorecard.NotKnown {
		c.result.WithoutOldDecision++
	}
	if p.Finding().Result != outcome.None {
		return
	}
	if p.HasLostOutcomes() {
		c.result.OutcomesDeleted++
	} else if scored.Old == scorecard.NotKnown {
		c.result.WithoutOutcome++
	}
	if scored.Label == scorecard.Good && p.Last().AtMs >= c.youngFromMs {
		c.result.Young++
	}
	if slices.ContainsFunc(p.Checks, isEnforcedStop) {
		c.result.Enforced++
	}
}

func isEnforcedStop(c *check) bool { return payment.Stops(c.Advice) && !c.IsUnenforced }
