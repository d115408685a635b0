package check

import (
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/rules"
)

// keyChanges says from when the counters are complete. While two token keys are in use, a subject takes its counts
// over from the older one, without its counterparties. A subject that is not checked in that time loses them.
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

func (w *workspace) addKeyChangeNote(changes *keyChanges, wants *rules.NeededFacts) {
	windowStart := w.now - counters.LongestWindow(wants.Windows).Milliseconds()
	earliest := min(windowStart, w.now-neededHabitRetention(wants.Habits).Milliseconds())
	if wants.Today {
		earliest = min(earliest, w.payment.Midnight())
	}
	switch {
	case wants.Parties && windowStart < changes.parties.at:
		w.addNote(changes.parties.note)
	case earliest < changes.counts.at:
		w.addNote(changes.counts.note)
	}
}
