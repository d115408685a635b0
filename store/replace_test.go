package store

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/risk"
)

// A crash during ReplaceState must leave either the complete old state or the complete new state.
func TestReplaceLeavesTheOldOrTheNewState(t *testing.T) {
	moveNewState := func(dir, source string) error {
		return os.Rename(filepath.Join(source, "state-1"), filepath.Join(dir, "state-2"))
	}
	for _, test := range []struct {
		name    string
		replace func(dir, source string) error
		wantNew bool
	}{
		{"killed before CURRENT is updated", moveNewState, false},
		{"killed before the old state is removed", func(dir, source string) error {
			if err := moveNewState(dir, source); err != nil {
				return err
			}
			return (&Store{dir: dir}).setCurrent("state-2")
		}, true},
		{"completed", ReplaceState, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			log := newTestLog()
			dir, source := t.TempDir(), filepath.Join(t.TempDir(), "made")
			s := openStore(t, dir, Options{})
			mustApply(t, s, log.entries)
			oldHead := s.Head()
			mustClose(t, s)
			log.publish(log.bank, "more", 1, 2, 3)
			sourceStore := openStore(t, t.TempDir(), Options{})
			mustApply(t, sourceStore, log.entries)
			newHead := sourceStore.Head()
			archive, _ := archiveOf(t, sourceStore)
			mustClose(t, sourceStore)
			if _, err := ReadArchive(source, bytes.NewReader(archive), Options{Network: log.network, Logger: discardLogger}); err != nil {
				t.Fatal(err)
			}
			if err := test.replace(dir, source); err != nil {
				t.Fatal(err)
			}
			want := map[bool]risk.Head{false: oldHead, true: newHead}[test.wantNew]
			s = openStore(t, dir, Options{Network: log.network})
			defer mustClose(t, s)
			if s.Head() != want {
				t.Errorf("the state is %v, want %v", s.Head(), want)
			}
			if states, err := filepath.Glob(filepath.Join(dir, "state-*")); err != nil || len(states) != 1 {
				t.Errorf("got state directories %v, %v; want one", states, err)
			}
		})
	}
}
