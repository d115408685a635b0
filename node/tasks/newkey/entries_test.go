package newkey

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

func TestEntriesFollowWhatLacksTheNewKey(t *testing.T) {
	box, err := inbox.Open(filepath.Join(t.TempDir(), "inbox"), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	defer box.Close()
	lists := []*apiv1.OwnList{{Id: "cards", Epoch: 1}, {Id: "phones", Epoch: 1}}
	exceptions := map[risk.Epoch]uint64{1: 3}
	k := &Keeper{
		Env: &env.Env{Now: time.Now}, Inbox: box,
		OwnLists:        func() []*apiv1.OwnList { return lists },
		CountExceptions: func(older, _ risk.Epoch) uint64 { return exceptions[older] },
	}
	openedAt := time.Now().UnixMilli()
	wantOpen := func(step string, oldest, newest risk.Epoch, want ...string) {
		t.Helper()
		if err := k.updateEntries(opening{epoch: oldest}, opening{epoch: newest, at: openedAt}); err != nil {
			t.Fatal(err)
		}
		entries, _ := box.After(0, 10, []string{inbox.StateNew})
		var got []string
		for _, e := range entries {
			text := e.What
			for _, list := range e.TokenKey.OwnLists {
				text += " " + list.Id
			}
			got = append(got, fmt.Sprint(text, " ", e.TokenKey.Exceptions))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the open entries are %q, want %q", step, got, want)
		}
	}
	settle := func(id string) {
		if _, err := box.Handle(id, inbox.StateDone, "Li", ""); err != nil {
			t.Fatal(err)
		}
	}

	wantOpen("epoch 2 opens", 1, 2, "token_key_new cards phones 3")
	lists[0], exceptions[1] = &apiv1.OwnList{Id: "cards-2", Epoch: 2}, 1
	wantOpen("some are entered again", 1, 2, "token_key_new phones 1")
	settle(openedID)
	wantOpen("a person closes the entry", 1, 2)
	wantOpen("epoch 1 is closed anyway", 2, 2, "token_key_closed phones 1")
	lists, exceptions[1] = lists[:1], 0
	wantOpen("the rest is gone", 2, 2)

	wantOpen("epoch 3 opens", 2, 3, "token_key_new cards-2 0")
	lists = nil
	wantOpen("the list is gone", 2, 3)
	wantOpen("epoch 2 is closed", 3, 3)

	wantOpen("epoch 4 opens without own lists", 3, 4, "token_key_new 0")
	wantOpen("it stays for the reported lists", 3, 4, "token_key_new 0")
	wantOpen("epoch 3 is closed", 4, 4)

	openedAt -= inbox.DoneRetention.Milliseconds()
	wantOpen("an epoch that was opened long ago", 4, 5)
}
