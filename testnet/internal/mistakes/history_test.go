//go:build guides

package mistakes

import (
	"fmt"
	"slices"
)

// change is an import, a sync or a withdrawal that its reporter can undo.
type change struct {
	reporter int
	from, to uint64

	earlier   *snapshot // before the change
	merchants []merchant
	errors    int // charged for the change and for its undos
	isUndone  bool
}

func (c *change) String() string { return fmt.Sprintf("%d-%d", c.from, c.to) }

// history is the model of what an undo has to restore.
type history struct {
	changes   []*change
	suspended []*change // the ranges that the hub has suspended
	// stacks has the changes of each slot that were not undone, the newest last. A nil stands for a
	// foreign change: one that no undo reverts, such as a complaint or an expiry.
	stacks map[slot][]*change
}

func (h *history) record(c *change, slots []slot) {
	if h.stacks == nil {
		h.stacks = map[slot][]*change{}
	}
	for _, place := range slots {
		h.stacks[place] = append(h.stacks[place], c)
	}
}

func (h *history) recordForeignChange(place slot) { h.record(nil, []slot{place}) }

func (h *history) isLastChange(place slot, c *change) bool {
	last, _ := latest(h.stacks[place], 0)
	return last == c
}

func (h *history) removeLastChange(place slot) {
	h.stacks[place] = h.stacks[place][:len(h.stacks[place])-1]
}

// pick selects a change for a step. In one of eight steps it may have been undone before.
func (h *history) pick(s step) (c *change, isFound bool) {
	candidates := slices.Clone(h.changes)
	if s.variant%8 != 7 {
		candidates = slices.DeleteFunc(candidates, func(c *change) bool { return c.isUndone })
	}
	return latest(candidates, s.age)
}

func changedSlots(before, after *snapshot) []slot {
	return slices.DeleteFunc(allSlots(), func(place slot) bool {
		return before.describe(place) == after.describe(place)
	})
}

// observeChange completes c after its command has run, and records it.
func (g *game) observeChange(c *change) {
	c.earlier = g.observe()
	c.errors = newErrors(c.earlier, g.now, c.reporter)
	slots := changedSlots(c.earlier, g.now)
	for _, place := range slots {
		c.merchants = append(c.merchants, place.merchant)
	}
	g.history.changes = append(g.history.changes, c)
	g.history.record(c, slots)
	g.verifyEndedSuspensions(func(suspension) bool { return false })
}

// observeForeignChange follows a step that cannot be undone, and returns the snapshot before it.
func (g *game) observeForeignChange() (before *snapshot) {
	before = g.observe()
	g.history.record(nil, changedSlots(before, g.now))
	g.verifyEndedSuspensions(func(suspension) bool { return false })
	return before
}

// newErrors returns the errors that a step has cost, or zero if that is not known.
func newErrors(before, after *snapshot, reporter int) int {
	if before.hasUnchargedLapse {
		return 0
	}
	return int(after.reporters[reporter].Errors) - int(before.reporters[reporter].Errors)
}
