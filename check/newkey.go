package check

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/rules"
)

// keyChanges says from when the counters are complete. While two token keys are in use, a check links a subject's
// counts under both, but not its counterparties. After that, it needs [Query.Closed].
type keyChanges struct{ counts, parties keyChange }

type keyChange struct {
	at   int64 // Unix milliseconds; 0 if nothing was lost
	note *Note
}

func newKeyChange(at int64) keyChange {
	when := time.UnixMilli(at).UTC().Format(time.RFC3339)
	text := i18n.Textf("the token key was replaced at %s, so velocity counters may omit earlier payments", when)
	return keyChange{at, newCounterNote(text.String(), text.Chinese())}
}

// SetKeyChanges sets when the oldest and the newest token key in use were introduced, in Unix milliseconds. Zero
// stands for the network's first key. Answers say so while a rule looks back beyond a change that has cut its counts.
func (d *VelocityCounters) SetKeyChanges(oldestSince, newestSince int64) {
	if newestSince == 0 {
		d.keyChanges.Store(nil)
		return
	}
	d.keyChanges.Store(&keyChanges{counts: newKeyChange(oldestSince), parties: newKeyChange(newestSince)})
}

func (w *workspace) addKeyChangeNote(q *Query, changes *keyChanges) {
	lacksClosedKey := func(use counterUse) bool { return len(q.tokensOf(bits.TrailingZeros32(use.subjects))[1]) == 0 }
	var note *Note
	for i := range w.counting.counters {
		c := &w.counting.counters[i]
		switch start := max(c.Window.Start(w.now), w.now-c.Reach()); {
		case !c.IsBuiltIn || c.Only == rules.Suspicious || !c.isRead():
		case c.HasDistinct && start < changes.parties.at:
			note = changes.parties.note
		case start < changes.counts.at && slices.ContainsFunc(c.uses, lacksClosedKey):
			note = cmp.Or(note, changes.counts.note)
		}
	}
	if note != nil {
		w.addNote(note)
	}
}

// ReadsBeforeKeyChange reports whether a rule looks back to a token key that is closed, so that subjects need
// [Query.Closed].
func (c *Checker) ReadsBeforeKeyChange(now int64) bool {
	d := c.config.Dynamics
	if d == nil {
		return false
	}
	changes := d.keyChanges.Load()
	if changes == nil || changes.counts.at == 0 {
		return false
	}
	reach := int64(0)
	for _, counter := range c.Load().ownPeriodAt(now).neededFacts.Counters {
		reach = max(reach, counter.Reach())
	}
	return now-reach < changes.counts.at+maxKeyOverlap.Milliseconds()
}

// maxKeyOverlap allows for the siblings that have learned of a new token key later.
const maxKeyOverlap = time.Hour
