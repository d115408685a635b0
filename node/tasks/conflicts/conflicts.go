// Package conflicts makes an inbox entry when two nodes of an institution have acknowledged steps
// that cannot both count. That happens while the nodes are cut off from each other.
//
// Holds, warnings and orders in escrow keep all their steps, so [Find] replays them. Other records
// keep only the last change, so a [Log] records which steps each node knew when it made its own.
//
//   - conflicts.go: the inbox entry, and conflicts in a history of steps
//   - log.go: conflicts between changes of which the last one wins
//   - calls.go: the calls that the log records
//
// A new call that can overwrite a colleague's change needs a method in calls.go. Any call that changes own
// data also needs a line in client/ownwrites.
package conflicts

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/inbox"
)

// Inbox holds the entries that the institution's staff read.
type Inbox interface {
	Get(id string) *apiv1.InboxEntry
	Put(id string, change func(*apiv1.InboxEntry) (needsAction bool)) error
}

// Report makes the entry for two conflicting steps, unless it exists. Every node may report the same
// pair. subject has the fields of the entry that say what the steps are about. now is in Unix
// milliseconds.
func Report(box Inbox, now int64, subject *apiv1.InboxEntry, a, b *apiv1.ConflictingStep) error {
	if now-max(a.AtMs, b.AtMs) >= inbox.DoneRetention.Milliseconds() {
		return nil // a person may have closed the entry, and the inbox may have deleted it
	}
	steps := []*apiv1.ConflictingStep{a, b}
	slices.SortFunc(steps, func(x, y *apiv1.ConflictingStep) int {
		return cmp.Or(cmp.Compare(x.AtMs, y.AtMs), cmp.Compare(x.What, y.What), cmp.Compare(x.Node, y.Node))
	})
	key := fmt.Appendf(nil, "%q %q %q %x", subject.Hold, subject.Warning, subject.Order, subject.Token.GetToken())
	for _, step := range steps {
		key = fmt.Appendf(key, " %q %d", step.What, step.AtMs)
	}
	id := fmt.Sprintf("conflict-%.12x", sha256.Sum256(key))
	if box.Get(id) != nil {
		return nil
	}
	return box.Put(id, func(e *apiv1.InboxEntry) bool {
		if e.What != "" { // it has just arrived from another node
			return false
		}
		proto.Merge(e, subject)
		e.What, e.Steps = "steps_conflict", steps
		return true
	})
}

// Pair is a step that a node would have refused if it had known the earlier step.
type Pair[Step any] struct{ Earlier, Later Step }

// Find returns the conflicts in a sorted history. isOwn reports whether the institution itself made
// a step. isAccepted reports whether a node that knows only the given steps accepts one more.
//
// A refused step that no own step explains is no conflict. It has crossed a partner's message, for
// example.
func Find[Step any](history []Step, isOwn func(Step) bool, isAccepted func([]Step, Step) bool) []Pair[Step] {
	var pairs []Pair[Step]
	for i, step := range history {
		if !isOwn(step) || isAccepted(history[:i], step) {
			continue
		}
		// Take away own steps, the newest first, until the rest is what the step's node knew.
		known := slices.Clone(history[:i])
		for j, earlier := range slices.Backward(history[:i]) {
			if !isOwn(earlier) {
				continue
			}
			known = slices.Delete(known, j, j+1)
			if isAccepted(known, step) {
				pairs = append(pairs, Pair[Step]{earlier, step})
				break
			}
		}
	}
	return pairs
}
