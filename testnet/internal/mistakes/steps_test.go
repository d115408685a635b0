//go:build guides

package mistakes

import (
	"fmt"
	"strings"

	"pgregory.net/rapid"
)

// sequence is the input of one game.
type sequence struct {
	steps []step
}

// step is an action with its arguments. It names no listing and no ledger index, so it stays
// meaningful when the shrinker removes other steps. A step that finds nothing to act on does nothing.
type step struct {
	action    string
	side      int // 0 or 1: the reporter, or the acquirer's node
	merchants merchantSet
	age       int // selects among earlier changes, escrows or orders; 0 is the latest
	variant   int // 0 to 15; each action has its own meaning for it
	tag       int // a random number by which the shrinker tells similar steps apart
}

const (
	merchantCount = 4
	// maxSteps ends a sequence when its reporters have mostly lost their weight.
	maxSteps = 150
)

// merchantSet has one bit for each merchant.
type merchantSet uint8

func (set merchantSet) members() (merchants []merchant) {
	for m := range merchant(merchantCount) {
		if set&(1<<m) != 0 {
			merchants = append(merchants, m)
		}
	}
	return merchants
}

func (set merchantSet) file() string {
	var lines strings.Builder
	for _, m := range set.members() {
		fmt.Fprintln(&lines, m.number())
	}
	return lines.String()
}

type merchant int

func (m merchant) String() string { return string(rune('A' + m)) }
func (m merchant) number() string { return "0102/shop" + m.String() }

// actions has the weights with which features meet often. The test logs how often they did.
var actions = []struct {
	name   string
	weight int
	run    func(*game, step)
}{
	{"import", 15, (*game).importList},
	{"sync", 11, (*game).syncList},
	{"withdraw", 4, (*game).withdraw},
	{"lift as error", 3, (*game).liftAsError},
	{"undo", 16, (*game).undoAsMember},
	{"hub undo", 4, (*game).undoAsHub},
	{"suspend range", 8, (*game).suspendRange},
	{"resume range", 4, (*game).resumeRange},
	{"suspend", 3, (*game).suspendListings},
	{"resume", 4, (*game).resumeListings},
	{"complain", 3, (*game).complain},
	{"answer complaint", 2, (*game).answerComplaint},
	{"erase", 2, (*game).erase},
	{"pass time", 10, (*game).passTime},
	{"start escrow", 6, (*game).startEscrow},
	{"add order", 2, (*game).addOrder},
	{"deliver", 4, (*game).deliver},
	{"pay out", 10, (*game).payOut},
	{"hold", 7, (*game).hold},
	{"end hold", 12, (*game).endHold},
	{"cut or heal", 6, (*game).cutOrHeal},
}

func drawSequence(t *rapid.T) sequence {
	var s sequence
	var names []string
	for _, action := range actions {
		for range action.weight {
			names = append(names, action.name)
		}
	}
	t.Repeat(map[string]func(*rapid.T){"step": func(t *rapid.T) {
		s.steps = append(s.steps, step{
			action:    drawOne(t, names),
			side:      drawBits(t, 1),
			merchants: merchantSet(drawBits(t, merchantCount)),
			age:       drawOne(t, []int{0, 0, 0, 0, 1, 1, 2, 3}),
			variant:   drawBits(t, 4),
			tag:       drawBits(t, 12),
		})
	}})
	s.steps = s.steps[:min(len(s.steps), maxSteps)]
	return s
}

// drawBits draws a uniform number. The integers of rapid prefer small values, which would override
// the weights.
func drawBits(t *rapid.T, count int) (number int) {
	for range count {
		number *= 2
		if rapid.Bool().Draw(t, "bit") {
			number++
		}
	}
	return number
}

func drawOne[T any](t *rapid.T, choices []T) T {
	const bits = 10
	return choices[drawBits(t, bits)*len(choices)>>bits]
}

// latest returns the element that is age places before the last, or the first element.
func latest[T any](list []T, age int) (element T, isFound bool) {
	if len(list) == 0 {
		return element, false
	}
	return list[max(0, len(list)-1-age)], true
}
