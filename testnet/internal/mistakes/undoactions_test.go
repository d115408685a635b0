//go:build guides

package mistakes

import (
	"errors"
	"fmt"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// undo is an undo that was run.
type undo struct {
	*change
	by      *party
	isAbuse bool
	before  *snapshot
}

// planUndo returns the preview of `list undo`, or nil if the node finds no change.
func (g *game) planUndo(by *party, c *change, undoRange client.UndoRange) *client.UndoPlan {
	undoRange.Reporter, undoRange.From, undoRange.To = g.reporters[c.reporter].author.Reporter, c.from, c.to
	plan, err := by.PlanUndo(g.ctx, undoRange, nil)
	if _, isEmpty := errors.AsType[*client.NothingChangedError](err); isEmpty {
		g.tellResult("nothing has changed")
		return nil
	}
	return must(plan, err)
}

func (g *game) undoAsMember(s step) {
	if c, isFound := g.history.pick(s); isFound {
		g.runUndo(undo{change: c, by: g.reporters[c.reporter]})
	}
}

func (g *game) undoAsHub(s step) {
	if c, isFound := g.history.pick(s); isFound {
		g.runUndo(undo{change: c, by: g.hub, isAbuse: s.side == 1})
	}
}

func (g *game) runUndo(u undo) {
	if u.isAbuse {
		g.tell("%s undoes %s as abuse", u.by.name, u.change)
	} else {
		g.tell("%s undoes %s", u.by.name, u.change)
	}
	plan := g.planUndo(u.by, u.change, client.UndoRange{ByHub: u.by == g.hub, IsAbuse: u.isAbuse})
	if plan == nil {
		return
	}
	alternative := g.copyLedger()
	run := &client.UndoRun{Sender: u.by.author}
	result := must(run.Undo(g.ctx, plan, u.isAbuse))
	g.tellResult("%d ended, %d restored, %d back in force", result.Ended, result.Restored, result.Reinstated)
	u.before = g.observe()
	if u.isAbuse {
		g.accounts.recordFinding(u.merchants...)
	}
	g.verifyUndoPreview(u, plan, result)
	g.verifyRestored(u)
	g.verifyOneError(u)
	g.verifyCost(u, alternative)
	g.verifyEndedSuspensions(func(s suspension) bool { return s.isEndedByUndoOf(u.change) })
}

// suspendRange suspends an import. Often its reporter then undoes it, as docs/mistakes.md advises.
func (g *game) suspendRange(s step) {
	c, isFound := g.history.pick(s)
	if !isFound {
		return
	}
	g.tell("the hub suspends %s", c)
	before := g.runSuspend(c, risk.ItemSuspend)
	g.recordSuspension(before, suspension{entry: "suspension-" + c.String(), of: c})
	if s.variant >= 10 {
		g.verifySuspensionEntries()
		g.runUndo(undo{change: c, by: g.reporters[c.reporter]})
	}
}

func (g *game) resumeRange(s step) {
	c, isFound := latest(g.history.suspended, s.age)
	if s.variant >= 8 {
		c, isFound = g.history.pick(s)
	}
	if !isFound {
		return
	}
	g.tell("the hub resumes %s", c)
	g.runSuspend(c, risk.ItemResume)
	g.verifyEndedSuspensions(func(s suspension) bool { return s.of == c })
	g.verifyResumed(c)
}

// runSuspend suspends or resumes a range, and returns the snapshot before.
func (g *game) runSuspend(c *change, op risk.ItemOp) (before *snapshot) {
	plan := g.planUndo(g.hub, c, client.UndoRange{ByHub: true, SkipsPreview: true})
	if plan == nil {
		return g.now
	}
	run := &client.UndoRun{Sender: g.hub.author}
	result := must(run.Suspend(g.ctx, plan, op, ""))
	g.tellResult("%d changed", result.Ended)
	if op == risk.ItemSuspend && result.Ended > 0 {
		g.history.suspended = append(g.history.suspended, c)
	}
	before = g.observe()
	g.verifySuspendPreview(before, plan, op, result)
	for _, place := range changedSlots(before, g.now) {
		// The undo of an import also ends its suspension.
		if !g.history.isLastChange(place, c) {
			g.history.recordForeignChange(place)
		}
	}
	return before
}

func (g *game) suspendListings(s step) {
	listings := g.now.filter(isInForce, s.slots()...)
	if len(listings) == 0 {
		return
	}
	g.tell("the hub suspends the listings %s", g.now.name(listings...))
	receipt := must(client.Suspend(g.ctx, g.hub.author, risk.ItemSuspend, "", idsOf(listings)...))
	before := g.observeForeignChange()
	g.recordSuspension(before, suspension{entry: fmt.Sprint("suspension-", receipt.Leaf)})
}

func (g *game) resumeListings(s step) {
	listings := g.now.filter(isSuspended, s.slots()...)
	if len(listings) == 0 {
		return
	}
	g.tell("the hub resumes the listings %s", g.now.name(listings...))
	must(client.Suspend(g.ctx, g.hub.author, risk.ItemResume, "", idsOf(listings)...))
	before := g.observe()
	g.history.record(nil, changedSlots(before, g.now))
	g.verifyEndedSuspensions(func(suspension) bool { return true })
}
