package inbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledgertest"
)

func hubID(l *ledgertest.Ledger) risk.ID { return l.Hub.ID }

// wantOpenAtHub updates the hub's entries, and compares the counts of the open ones of a kind.
func (inbox *testInbox) wantOpenAtHub(step, what string, want ...uint32) {
	inbox.t.Helper()
	requireNoError(inbox.t, inbox.updateHubEntries(inbox.t.Context()))
	var got []uint32
	entries, _ := inbox.After(0, MaxEntries, []string{StateNew, StateClaimed})
	for _, e := range entries {
		if e.What == what {
			got = append(got, e.Count)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		inbox.t.Errorf("%s: the open %s entries have the counts %v, want %v", step, what, got, want)
	}
}

func TestEachSuspensionHasAnOpenEntryAtTheHub(t *testing.T) {
	inbox := newTestInbox(t, hubID)
	ids := inbox.reportMany(inbox.Members[0], 0, 10)
	inbox.applyHubOp(risk.ItemSuspend, ids[:3]...)
	inbox.applyHubOp(risk.ItemSuspend, ids[3])
	inbox.wantOpenAtHub("two suspensions", suspensionOpen, 1, 3)

	inbox.applyHubOp(risk.ItemResume, ids[0])
	withdrawal := inbox.Store.Head().Size
	inbox.Change(inbox.Members[0], risk.ItemLift, risk.LiftWithdrawn, ids[3])
	inbox.wantOpenAtHub("one listing resumed, and one withdrawn", suspensionOpen, 2)

	inbox.undo(inbox.Members[0], withdrawal, withdrawal+1, false, ids[3])
	inbox.wantOpenAtHub("the withdrawal undone", suspensionOpen, 1, 2)

	inbox.At = inbox.At.Add(6 * 366 * 24 * time.Hour)
	inbox.wantOpenAtHub("all listings expired", suspensionOpen)
}

func TestMembersHaveNoEntriesOfTheHub(t *testing.T) {
	inbox := newTestInbox(t, acquirerID)
	inbox.applyHubOp(risk.ItemSuspend, inbox.reportMany(inbox.Members[0], 0, 1)...)
	inbox.wantOpenAtHub("a suspension", suspensionOpen)
}

func TestHubIsToldOfTheThirdImportTakenBack(t *testing.T) {
	inbox := newTestInbox(t, hubID)
	for week, want := range [][]uint32{nil, nil, {3}, {4}} {
		inbox.At = inbox.At.Add(7 * 24 * time.Hour)
		ids := inbox.reportMany(inbox.Members[0], 10*week, 10)
		inbox.undo(inbox.Members[0], ids[0].Leaf, ids[0].Leaf+1, false, ids...)
		step := fmt.Sprint("week ", week+1)
		inbox.wantOpenAtHub(step, "member_takes_back", want...)
		if want != nil {
			_, err := inbox.Handle("taken-back-"+inbox.Members[0].ID.String(), StateDone, "Li", "")
			requireNoError(t, err)
			inbox.wantOpenAtHub(step+", after a person has closed the entry", "member_takes_back")
		}
	}
}

func TestHubIsToldOfErrorsBeforeTheySilenceAMember(t *testing.T) {
	inbox := newTestInbox(t, hubID)
	inbox.Apply(inbox.Hub, &risk.SetPolicy{Policy: *risk.InitialPolicy()}, nil, nil)
	member := inbox.Members[0]
	ids := inbox.reportMany(member, 0, 10)
	for i, want := range [][]uint32{nil, nil, {3}, nil, nil, {6}, {7}} {
		inbox.Change(inbox.Hub, risk.ItemLift, risk.LiftWrongReport, ids[i])
		inbox.wantOpenAtHub(fmt.Sprint("error ", i+1), "member_errors", want...)
		if i == 2 {
			_, err := inbox.Handle("errors-"+member.ID.String(), StateDone, "Li", "")
			requireNoError(t, err)
		}
	}
	inbox.wantOpenAtHub("seven errors", "member_silenced")
	inbox.Apply(inbox.Hub, &risk.StrikeErrors{Reporter: member.ID, Count: 5}, nil, nil)
	inbox.wantOpenAtHub("five errors canceled", "member_errors")
}
