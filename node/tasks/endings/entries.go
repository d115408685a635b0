package endings

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk/listname"
)

// The id of an entry is one of these prefixes and the id of its control.
const endingPrefix, endedPrefix = "ending-", "ended-"

// singlesPrefix starts the id of a control that groups one day's single entries, and the ids of its inbox entries.
const singlesPrefix = "singles_"

func entryID(prefix, controlID string) string {
	if group, isSingles := strings.CutPrefix(controlID, singlesPrefix); isSingles {
		return singlesPrefix + prefix + group
	}
	return prefix + controlID
}

// groupID returns the control that a part belongs to. Single entries are grouped by their day and named list.
func groupID(part *Part) string {
	if !listname.IsSingle(part.Name) {
		return part.ControlID
	}
	return singlesPrefix + time.UnixMilli(part.MadeAt).UTC().Format(time.DateOnly) + listname.InSource(part.Name)
}

// maxSkewMillis is how far the clock of a sibling may be ahead before its entries count as wrong.
const maxSkewMillis = int64(time.Hour / time.Millisecond)

// round is one update of all entries.
type round struct {
	*Keeper
	view     *check.View
	now      int64
	controls map[string]*control
}

// control has the parts of a control that need an entry, sorted by their ends.
type control struct {
	ending, ended []Part
}

func newRound(k *Keeper, view *check.View, since, now int64, parts []Part) *round {
	r := &round{Keeper: k, view: view, now: now, controls: map[string]*control{}}
	parts = slices.DeleteFunc(parts, func(p Part) bool { return p.EndsAt <= since || p.EndsAt > now+weekMillis })
	slices.SortFunc(parts, func(a, b Part) int {
		return cmp.Or(cmp.Compare(a.EndsAt, b.EndsAt), bytes.Compare(a.Example.Token[:], b.Example.Token[:]))
	})
	for _, part := range parts {
		switch c := r.control(groupID(&part)); {
		case part.EndsAt <= now:
			c.ended = append(c.ended, part)
		case part.EndsAt-part.MadeAt > weekMillis:
			c.ending = append(c.ending, part)
		}
	}
	return r
}

func (r *round) control(id string) *control {
	if r.controls[id] == nil {
		r.controls[id] = &control{}
	}
	return r.controls[id]
}

// addEntries adds the controls that have an entry, which may have to be closed.
func (r *round) addEntries(entries []*apiv1.InboxEntry) {
	for _, e := range entries {
		switch _, id, _ := strings.Cut(e.Id, "-"); {
		case e.Ending == nil || e.Ending.IsObsolete:
		case strings.HasPrefix(e.Id, singlesPrefix):
			r.control(singlesPrefix + id)
		default:
			r.control(id)
		}
	}
}

func (r *round) save() error {
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(r.controls)) {
		errs = append(errs, r.saveControl(id, r.controls[id]))
	}
	return errors.Join(errs...)
}

func (r *round) saveControl(id string, c *control) error {
	announced := r.box.Get(entryID(endingPrefix, id))
	err := r.box.Put(entryID(endedPrefix, id), func(e *apiv1.InboxEntry) bool { return r.updateEnded(e, c.ended, announced) })
	if err != nil {
		return err // the announcement stays open
	}
	return r.box.Put(entryID(endingPrefix, id), func(e *apiv1.InboxEntry) bool { return r.updateEnding(e, c.ending) })
}

// updateEnding updates the announcement, and reports whether it needs a person.
func (r *round) updateEnding(e *apiv1.InboxEntry, parts []Part) (mustAct bool) {
	if len(parts) == 0 {
		closeEntry(e)
		return false
	}
	mustAct = parts[len(parts)-1].EndsAt > r.toldUntil(e)
	if mustAct || e.State != inbox.StateDone {
		e.What, e.Count, e.DueMs, e.Ending = "own_control_ending", countOf(parts), parts[0].EndsAt, describe(parts)
	}
	return mustAct
}

// updateEnded updates the entry about past ends, and reports whether it needs a person. The records of ended
// controls are deleted at different times by each node, so their absence alone changes nothing.
func (r *round) updateEnded(e *apiv1.InboxEntry, parts []Part, announced *apiv1.InboxEntry) (mustAct bool) {
	toldUntil := r.toldUntil(e)
	untold := slices.DeleteFunc(slices.Clone(parts), func(p Part) bool { return p.EndsAt <= toldUntil })
	switch {
	case len(untold) > 0:
		addEnded(e, countOf(untold), describe(untold))
		return true
	case e.Ending == nil && r.hasEndedUnseen(announced):
		addEnded(e, announced.Count, proto.CloneOf(announced.Ending))
		return true
	case e.Ending == nil || e.Ending.IsObsolete:
	case e.DueMs > r.now+maxSkewMillis, len(parts) == 0 && r.isWhollyRenewed(e):
		closeEntry(e)
	}
	return false
}

// isWhollyRenewed reports whether all that has ended was renewed. An entry keeps one example, which can stand
// for an import, but not for other exceptions or single entries.
func (r *round) isWhollyRenewed(e *apiv1.InboxEntry) bool {
	isMadeByHand := e.Ending.Control == exceptions || listname.IsSingle(e.Ending.Name)
	if isMadeByHand && e.Count > 1 {
		return false
	}
	return r.isRenewed(r.view, e.Ending)
}

// hasEndedUnseen reports whether an announced end has passed, and nothing was renewed.
func (r *round) hasEndedUnseen(announced *apiv1.InboxEntry) bool {
	ending := announced.GetEnding()
	return ending != nil && !ending.IsObsolete && ending.LastEndMs <= r.now && !r.isRenewed(r.view, ending)
}

// toldUntil returns the last end of which an entry has told a person. An obsolete entry has told of none, so
// it opens again if a renewal is undone, or if the control arrives after its entry. Only a node that trusts its
// clock may open it again.
func (r *round) toldUntil(e *apiv1.InboxEntry) int64 {
	if e.Ending.GetIsObsolete() && r.TrustedTime.IsTrusted(r.now) {
		return 0
	}
	return e.Ending.GetLastEndMs()
}

func addEnded(e *apiv1.InboxEntry, count uint32, ending *apiv1.OwnEnding) {
	if e.State != inbox.StateDone {
		count += e.Count
	}
	e.What, e.Count, e.DueMs, e.Ending = "own_control_ended", count, ending.LastEndMs, ending
}

func closeEntry(e *apiv1.InboxEntry) {
	if e.Ending != nil && !e.Ending.IsObsolete {
		e.State, e.Ending.IsObsolete = inbox.StateDone, true
	}
}

func countOf(parts []Part) (count uint32) {
	for i := range parts {
		count += uint32(parts[i].Count)
	}
	return count
}

func describe(parts []Part) *apiv1.OwnEnding {
	last := parts[len(parts)-1]
	return &apiv1.OwnEnding{
		Control: last.Control, LastEndMs: last.EndsAt, Name: last.Name, MadeAtMs: last.MadeAt,
		ExampleKind: last.Example.Kind.String(), ExampleToken: last.Example.Token[:],
	}
}
