//go:build guides

package mistakes

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// game plays one sequence on a network of its own.
type game struct {
	network
	ctx    context.Context
	counts tally
	played []step
	story  []string

	now         *snapshot // after the last step
	history     history
	ledger      shadowLedger
	suspensions map[string]suspension // the last one of each listing, by its id
	complaints  []complaint
	accounts    accounts
}

// outcome is the result of a game.
type outcome struct {
	played  sequence // the steps that acted, up to the failure
	story   []string
	failure *failure
}

func (o *outcome) String() string {
	story := strings.Join(o.story, "\n  ")
	return fmt.Sprintf("The game:\n  %s\nBroken: %v", story, o.failure)
}

func play(t *testing.T, s sequence, counts tally) (result outcome) {
	dir, err := os.MkdirTemp("", "n")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	synctest.Test(t, func(*testing.T) {
		ctx, stop := context.WithCancel(context.Background())
		g := &game{ctx: ctx, counts: counts, suspensions: map[string]suspension{}}
		defer g.close()
		defer stop()
		result.failure = catchFailure(func() {
			g.start(ctx, dir)
			g.observe()
			for _, next := range s.steps {
				g.playStep(next)
			}
		})
		result.played, result.story = sequence{g.played}, g.story
	})
	return result
}

func (g *game) playStep(s step) {
	g.played = append(g.played, s)
	told := len(g.story)
	for _, action := range actions {
		if action.name == s.action {
			action.run(g, s)
		}
	}
	if len(g.story) == told { // the step found nothing to act on
		g.played = g.played[:len(g.played)-1]
		return
	}
	g.counts["steps"]++
	g.counts["step: "+s.action]++
	g.verifySuspensionEntries()
	g.verifyMoney()
}

// tell adds a line to the story.
func (g *game) tell(format string, args ...any) {
	g.story = append(g.story, fmt.Sprintf(format, args...))
}

// tellResult adds to the last line of the story.
func (g *game) tellResult(format string, args ...any) {
	g.story[len(g.story)-1] += ": " + fmt.Sprintf(format, args...)
}

// exercise counts that an invariant was put to the test.
func (g *game) exercise(invariant string) { g.counts["verified: "+invariant]++ }

var pauses = []time.Duration{
	5 * time.Second, 5 * time.Second, time.Hour, time.Hour, 23 * time.Hour, 25 * time.Hour, 25 * time.Hour, 2 * day,
	71 * time.Hour, 71 * time.Hour, 73 * time.Hour, 6 * day, 8 * day, 8 * day, 31 * day, 100 * day,
}

func (g *game) passTime(s step) {
	pause := pauses[s.variant]
	switch {
	case pause%day == 0:
		g.tell("%d days pass", pause/day)
	case pause%time.Hour == 0:
		g.tell("%d h pass", pause/time.Hour)
	default:
		g.tell("%s pass", pause)
	}
	g.advanceClocks(pause)
	g.observeForeignChange()
}

func (g *game) cutOrHeal(step) {
	if len(g.accounts.escrows) == 0 && !g.isCut {
		return
	}
	g.setCut(!g.isCut)
	if g.isCut {
		g.tell("the acquirer's nodes are cut off from each other")
	} else {
		g.tell("the cut heals")
	}
	g.observeForeignChange()
}
