package check

import (
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/rules"
)

// OwnRules is an institution's own rule set, with the state of its brake. It runs only for the
// institution's own callers.
type OwnRules struct {
	Program *rules.Program // from [rules.CompileOwn]; nil for none
	Since   int64          // when it came into force, in Unix milliseconds

	Former *rules.Program // the set with which the brake compares; nil for none
	Braked []string       // ids of the rules that run as in Former
	// Earlier returns the sets before this one, newest first, for the rules that wait for their counters. It may be nil.
	Earlier func() []EarlierSet
	// OnFirstDayPayment is like the field of [Config], but gets only Query, Payer, Payee and Stops. It
	// may be nil.
	OnFirstDayPayment func(*FirstDayPayment)
}

// ownRules is prepared for checks.
type ownRules struct {
	OwnRules
	id            string
	running       *rules.Program // Program without the braked rules
	brakeFallback *rules.Program // may be nil
	waiting       waitingRules
	fallbacks     []*rules.Program // brakeFallback and waiting.standIns
	lastExtended  atomic.Pointer[extendedPeriod]
}

// extendedPeriod is a copy of the network's period that also collects what own rules read.
type extendedPeriod struct {
	period
	original *period
}

// SetOwnRules replaces the institution's own rule set, starting with the next check.
func (c *Checker) SetOwnRules(set OwnRules) {
	c.updateView(func(v *View) bool {
		v.own, v.ownSince = c.prepareOwnRules(set), set.Since
		return true
	})
}

// prepareOwnRules returns nil if there is no set.
func (c *Checker) prepareOwnRules(set OwnRules) *ownRules {
	if set.Program == nil {
		return nil
	}
	if set.Earlier == nil {
		set.Earlier = func() []EarlierSet { return nil }
	}
	own := &ownRules{OwnRules: set, id: rules.OwnSetID(set.Program.Hash())}
	own.waiting = c.config.Dynamics.findWaiting(set.Program, set.Braked, set.Earlier)
	own.running = own.waiting.running(set.Program, set.Braked)
	if set.Former != nil && len(set.Braked) > 0 {
		own.brakeFallback = set.Former.WithOnly(replacementIDs(set.Program, set.Former, set.Braked)...)
	}
	own.fallbacks = own.waiting.fallbacks(own.brakeFallback)
	return own
}

// OwnRules returns the institution's own rule set. The caller must not change its list.
func (v *View) OwnRules() OwnRules {
	if v.own == nil {
		return OwnRules{Since: v.ownSince}
	}
	return v.own.OwnRules
}

// ID returns the name of the set, or "" for none.
func (o OwnRules) ID() string {
	if o.Program == nil {
		return ""
	}
	return rules.OwnSetID(o.Program.Hash())
}

// selectRules chooses the programs for a query at a time.
func (w *workspace) selectRules(view *View, q *Query, now int64) {
	if view.own != nil && w.checker.exceptionsApplyTo(q) {
		w.programs, w.own = view.ownPeriodAt(now), view.own
		return
	}
	w.programs, w.own = view.rules.periodAt(now), nil
}

// ownPeriodAt returns the period for the node's own institution. It says what the counters collect, and when their
// day begins.
func (v *View) ownPeriodAt(now int64) *period { return v.own.extend(v.rules.periodAt(now)) }

// extend returns p with the facts that the own rules need. o may be nil. A paid_… fact knows only one
// midnight, which is that of the hub's set if this reads it too.
func (o *ownRules) extend(p *period) *period {
	if o == nil {
		return p
	}
	if last := o.lastExtended.Load(); last != nil && last.original == p {
		return &last.period
	}
	extended := &extendedPeriod{period: *p, original: p}
	for _, program := range append([]*rules.Program{o.Program, o.Former}, o.waiting.standIns...) {
		if program == nil {
			continue
		}
		if !extended.neededFacts.ReadsToday() && program.NeededFacts().ReadsToday() {
			extended.utcOffset = program.UTCOffset()
		}
		extended.neededFacts.Merge(program.NeededFacts())
	}
	o.lastExtended.Store(extended)
	return &extended.period
}

// FactsFor is like [Query.Facts], with the own facts as program declares them. The result is valid
// until the next call.
func (q *Query) FactsFor(program *rules.Program) *rules.Facts {
	q.work.readFactsFor(q, program)
	return &q.work.facts
}

func (w *workspace) readFactsFor(q *Query, program *rules.Program) {
	w.facts.Own = &w.ownWork.otherFacts
	program.ReadFacts(q.OwnFacts, w.facts.Own)
}

// ReadOwnFacts returns the facts that the own set has read in the last check of q, or nil if none has run.
func (q *Query) ReadOwnFacts() *rules.OwnFacts {
	if q.work.own == nil || q.work.ownWork.final == nil {
		return nil
	}
	return &q.work.ownWork.facts
}

// joinBraked returns the braked rules of both sets. An answer keeps the list, so it cannot be reused.
func joinBraked(network, own []string) []string {
	switch {
	case len(own) == 0:
		return network
	case len(network) == 0:
		return own
	}
	return slices.Concat(network, own)
}
