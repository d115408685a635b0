package endings

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk/listname"
)

type singleEntries struct{ parts []Part }

func (s *singleEntries) Parts() []Part                                 { return s.parts }
func (s *singleEntries) IsImportedAgain(int64, string, check.Key) bool { return false }

func (s *singleEntries) add(now time.Time, namedList string) Part {
	number := len(s.parts)
	source := listname.Source{Name: listname.SingleName(namedList, bytes.Repeat([]byte{byte(number)}, 16)), Kinds: []string{"phone"}}
	s.parts = append(s.parts, Part{
		ControlID: fmt.Sprint("here-", number), Control: OwnList, Name: source.String(), Count: 1,
		MadeAt: now.UnixMilli(), EndsAt: now.Add(30 * day).UnixMilli(),
	})
	return s.parts[number]
}

func TestSingleEntriesOfOneDayShareATask(t *testing.T) {
	n, entries := newTestNode(t), &singleEntries{}
	n.lists = entries
	for i := range 3 {
		entries.add(n.now.Add(time.Duration(i)*time.Hour), "")
	}
	entries.add(n.now, "vip-a")
	entries.add(n.now.Add(day), "")
	entries.add(n.now.Add(day), "")
	n.after(25*day, "ending 1, ending 2, ending 3")
	entries.parts = entries.parts[:4] // the second day's entries are removed
	n.after(time.Minute, "ending 1, ending 3")
	n.after(6*day, "ended 1, ended 3")
}

// Releases up to v0.7.0 stored one task for each single entry.
func TestTaskOfAGroupReplacesTheStoredTaskOfASingleEntry(t *testing.T) {
	n, entries := newTestNode(t), &singleEntries{}
	n.lists = entries
	part := entries.add(n.now, "")
	entries.add(n.now, "")
	n.after(25*day, "ending 2")
	n.must(n.box.Put(endingPrefix+part.ControlID, func(e *apiv1.InboxEntry) bool {
		return (&round{Keeper: n.Keeper}).updateEnding(e, []Part{part})
	}))
	n.after(time.Minute, "ending 2")
}
