package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
)

// The nodes of an institution count each other's payments. Each node keeps its newest payments in a
// [PaymentFeed], which the others read and pass to [VelocityCounters.ApplyFeed]. A node that cannot
// continue where it stopped also takes a [CountersCopy].

// PaymentFeed holds the newest payments that this node has checked itself.
type PaymentFeed = counters.Feed

// The feed gets a sixteenth of the memory for counts, within these limits. The upper one holds about
// 280,000 entries, which the table of repeated payments can still recognise.
const (
	feedDivisor  = 16
	minFeedBytes = 64 << 10
	maxFeedBytes = 16 << 20
)

// StartFeed begins to keep the newest payments. Later calls return the same feed.
func (d *VelocityCounters) StartFeed() *PaymentFeed {
	return d.store.StartFeed(min(maxFeedBytes, max(minFeedBytes, d.bytes/feedDivisor)))
}

// ApplyFeed counts payments from another node's feed, each of them once. now is this node's time in Unix
// milliseconds. onAllowed gets a query for each allowed payment, which names only the payer. Declared counters
// leave the payments before followedSince, which may be 0, to a replay of that node's decisions.
func (d *VelocityCounters) ApplyFeed(payments []byte, now, followedSince int64, onAllowed func(*Query)) error {
	payer := []Subject{{Role: risk.RolePayer, Asked: make([]risk.TokenLookup, 1)}}
	q := &Query{Payment: risk.Payment{Phase: risk.PhaseIn}, Subjects: payer}
	return d.store.Apply(payments, now, func(kind risk.Kind, token risk.Token) {
		if kind.Valid() {
			payer[0].Kind = kind
			payer[0].Asked[0] = risk.TokenLookup{Kind: kind, Token: token}
			onAllowed(q)
		}
	}, func(e *counters.EncodedEvent, now int64) { d.declared.ApplyEvent(e, now, followedSince) })
}

// sharePayer puts the payer of an allowed payment into the feed, even if no rule reads counters.
func (w *workspace) sharePayer(q *Query) {
	d := w.checker.config.Dynamics
	if d == nil || !d.store.HasFeed() || w.verdict.Advice != risk.Allow || q.Foreign != nil || !w.isPayment(&q.Payment) {
		return
	}
	payer := q.PayerIndex()
	if payer < 0 {
		return
	}
	s := &q.Subjects[payer]
	for i := range s.Asked {
		if s.Asked[i].Kind == s.Kind {
			d.store.AddPayer(s.Kind, &s.Asked[i].Token, w.now)
		}
	}
}

// AppendCopy appends one portion of a copy of all counters. from is 0 for the first portion, and
// after that the previous next. next is 0 after the last portion. A portion may be empty.
func (d *VelocityCounters) AppendCopy(dst []byte, from int, now int64) (portion []byte, next int) {
	portion, next = d.store.AppendCopy(dst, from, now)
	if next == d.store.GroupCount() {
		return portion, 0
	}
	return portion, next
}

// CountersCopy merges the portions of another node's [VelocityCounters.AppendCopy] into the counters.
// Payments that both nodes have counted do not count twice.
type CountersCopy struct {
	checker *Checker
	loader  *counters.Restorer
}

// TakeCopy starts a copy. The caller must call Done, even if the copy is incomplete.
func (c *Checker) TakeCopy() *CountersCopy {
	return &CountersCopy{c, c.config.Dynamics.store.TakeCopy(c.config.Now().UnixMilli())}
}

// Add merges a portion that was made at madeAt. The payments that the other node had counted by then
// must already be applied, or they would be counted again when they arrive.
func (c *CountersCopy) Add(portion []byte, madeAt int64) error {
	now := c.checker.config.Now().UnixMilli()
	c.loader.SetTime(now, c.checker.Load().ownPeriodAt(now).utcOffsetMinutes)
	return c.loader.Add(portion, madeAt)
}

// Done ends the copy.
func (c *CountersCopy) Done() { c.loader.Done() }

// SetIncomplete sets whether answers that depend on counters say that payments of the institution's
// other nodes are missing. They are then stale if they depend on a limit.
func (d *VelocityCounters) SetIncomplete(isIncomplete bool) { d.isIncomplete.Store(isIncomplete) }
