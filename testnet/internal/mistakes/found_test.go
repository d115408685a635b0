//go:build guides

package mistakes

import (
	"slices"
	"testing"
	"time"
)

const merchantA, merchantB merchantSet = 1, 2

func wait(pause time.Duration) step {
	return step{action: "pass time", variant: slices.Index(pauses, pause)}
}

// Each of these sequences breaks an invariant without its mend.
var foundSequences = map[string][]step{
	"the preview promised a version that the undo's first command removed": {
		{action: "import", merchants: merchantA},
		{action: "sync", merchants: merchantB},
		wait(8 * day),
		{action: "undo"},
	},
	"the preview counted an erased listing as withdrawn": {
		{action: "import", merchants: merchantA},
		{action: "withdraw", merchants: merchantA},
		{action: "erase", merchants: merchantA},
		{action: "undo", age: 1},
	},
	"the preview charged a lapsed complaint, although the undo sends no command": {
		{action: "import", merchants: merchantA | merchantB},
		{action: "complain", merchants: merchantB},
		{action: "import", merchants: merchantA, variant: 1},
		wait(31 * day),
		{action: "undo"},
	},
	"a hold was returned at one node and released at the other": {
		{action: "start escrow", merchants: merchantA},
		{action: "hold"},
		{action: "cut or heal"},
		{action: "end hold", variant: 8},
		{action: "cut or heal"},
	},
}

func TestFoundSequences(t *testing.T) {
	for name, steps := range foundSequences {
		t.Run(name, func(t *testing.T) {
			result := play(t, sequence{steps}, tally{})
			if result.failure != nil {
				t.Fatal(&result)
			}
			if len(result.played.steps) != len(steps) {
				t.Errorf("some steps did nothing: %q", result.story)
			}
		})
	}
}
