//go:build guides

package mistakes

import "testing"

// Random steps may miss a case, so each of these sequences must reach one.
var controlSequences = map[string]struct {
	steps   []controlStep
	reaches string
}{
	"a disk is lost beside a healthy sibling": {
		[]controlStep{{action: "publish rule"}, {action: "import list"}, {action: "put exception"}, {action: "lose disk"}},
		markedAsStale,
	},
	"both disks are lost": {
		[]controlStep{{action: "import list"}, {action: "cut"}, {action: "lose disk"}, {action: "lose disk", side: 1}},
		afterAcceptedLoss,
	},
	"a disk is lost with a change that was not copied": {
		[]controlStep{
			{action: "cut"}, {action: "put exception"}, {action: "lose disk"}, {action: "heal"}, {action: "pass seconds"},
		},
		afterUncopiedLoss,
	},
	"a node starts while its sibling is down": {
		[]controlStep{{action: "stop"}, {action: "publish rule", side: 1}, {action: "stop", side: 1}, {action: "start"}},
		markedAsOld,
	},
	"a cut outlasts stale.max_age": {
		[]controlStep{{action: "cut"}, {action: "put exception"}, {action: "pass seconds"}},
		markedAsOld,
	},
	"a list and an exception expire": {
		[]controlStep{{action: "import list"}, {action: "put exception"}, {action: "pass days"}},
		afterExpiry,
	},
	"the hub suspends the bank": {
		[]controlStep{{action: "publish rule"}, {action: "import list"}, {action: "put exception"}, {action: "suspend"}},
		stoppedInSuspension,
	},
	"the token key is replaced": {
		[]controlStep{{action: "import list"}, {action: "put exception"}, {action: "open epoch"}, {action: "close epoch"}},
		afterNewKey,
	},
}

func TestOwnControlsInKnownSequences(t *testing.T) {
	for name, sequence := range controlSequences {
		t.Run(name, func(t *testing.T) {
			counts := tally{}
			err := playControls(t, counts, func(g *controlGame) {
				for _, next := range sequence.steps {
					if !g.playStep(next) {
						failf("each step acts", "%v did nothing", next)
					}
				}
				g.repair(nil, 0)
			})
			if err != nil {
				t.Fatal(err)
			}
			if counts[sequence.reaches] == 0 {
				t.Errorf("the sequence did not reach %q, only %v", sequence.reaches, counts)
			}
		})
	}
}
