package mistakes

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

type controlKind string

const (
	ownRule         controlKind = "rule"
	ownList         controlKind = "list"
	strictException controlKind = "exception"
)

// control is an own rule, own list or strict exception. It denies one payment, which nothing else stops.
// The model keeps a control until the bank has replaced it, was told of its end, or has accepted its loss.
type control struct {
	kind   controlKind
	number int

	// The following fields are zero for a rule.
	endsAt   time.Time
	epoch    risk.Epoch // of its newest token
	madeOn   string     // the day, by the clock of the network
	importID string     // only of a list

	madeAt  time.Time
	holders map[*sibling]bool // the nodes that have applied it, and still have their disk
	loss    *loss             // nil while it has a holder
}

// loss is the loss of the last disk that had a control.
type loss struct {
	node *sibling
	atMs int64
	// hasSurvivor is true if the other node had its own data, but had not received this control. Its copy
	// makes the node ready, because neither can know what is missing.
	hasSurvivor bool
}

const usualAmount = 9_900

func (c *control) String() string   { return fmt.Sprint(c.kind, " ", c.number) }
func (c *control) ruleID() string   { return fmt.Sprint("rule-", c.number) }
func (c *control) merchant() string { return fmt.Sprint("0102/shop", c.number) }

func (c *control) amount() int64 {
	if c.kind == ownRule {
		return usualAmount + int64(c.number)
	}
	return usualAmount
}

// isCauseOf tells a renewed control from its earlier version by the expiry.
func (c *control) isCauseOf(r *apiv1.Reason) bool {
	return r.Advice == "deny" && (c.kind == ownRule || r.ExpiresAtMs == c.endsAt.UnixMilli())
}

func (g *controlGame) newControl(kind controlKind) *control {
	g.made++
	return &control{kind: kind, number: g.made}
}

func (g *controlGame) addControl(c *control, at *sibling) {
	c.madeAt, c.holders = time.Now(), map[*sibling]bool{at: true}
	g.controls = append(g.controls, c)
	if g.areConnected() {
		g.payFor(copyTime, time.Second)
	}
}

func (c *control) hasExpired() bool { return c.kind != ownRule && !wallclock.Now().Before(c.endsAt) }

func (g *controlGame) hasLostItsKey(c *control) bool {
	return c.kind != ownRule && c.epoch < g.oldestEpoch
}

func (g *controlGame) isInForce(c *control) bool {
	return c.loss == nil && !c.hasExpired() && !g.hasLostItsKey(c)
}

func (g *controlGame) recordLoss(at *sibling) {
	at.lacksControls, at.lostAtMs = true, nowMillis()
	for _, c := range g.controls {
		delete(c.holders, at)
		if len(c.holders) == 0 && c.loss == nil {
			c.loss = &loss{node: at, atMs: at.lostAtMs, hasSurvivor: !g.otherThan(at).lacksControls}
		}
	}
}

// recordAcceptance forgets the lost controls. Those that a sibling still has must act, or be marked as missing.
func (g *controlGame) recordAcceptance() {
	for _, c := range slices.Clone(g.controls) {
		if c.loss != nil {
			g.forget(c, afterAcceptedLoss)
		}
	}
}

func (g *controlGame) forget(c *control, why string) {
	g.tell("  (%v no longer counts: %s)", c, why)
	g.counts[why]++
	g.controls = slices.DeleteFunc(g.controls, func(other *control) bool { return other == c })
}
