package shared

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
)

func TestRestoreBringsBackOnlyWhatNobodyHasRemoved(t *testing.T) {
	const day = 24 * time.Hour
	start := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		age        time.Duration
		from       owndata.Restored
		want       string
		isComplete bool
	}{
		"tombstones would still exist": {day, owndata.Restored{KnownUntilMs: start.UnixMilli()}, "early late newer", true},
		"a sibling has not answered":   {7 * day, owndata.Restored{}, "newer", false},
		"no sibling has had them":      {7 * day, owndata.Restored{HasAllContacts: true}, "early late newer", true},
		"a sibling has had one": {
			7 * day, owndata.Restored{HasAllContacts: true, KnownUntilMs: start.UnixMilli()}, "late newer", true},
	} {
		t.Run(name, func(t *testing.T) {
			require := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			now := start
			open := func() *Set {
				store := New(&env.Env{Config: &config.Config{Data: t.TempDir()}, Log: slog.New(slog.DiscardHandler),
					Now: func() time.Time { return now }})
				t.Cleanup(func() { require(store.Close()) })
				set, err := store.Open(Kind{Name: "notes", MaxRecords: 10, MaxBytes: 1000, TombstoneRetention: 2 * day})
				require(err)
				return set
			}
			lost := open()
			require(lost.Put(Record{ID: "a", Value: "early"}, Record{ID: "b", Value: "older"}))
			now = now.Add(time.Minute)
			require(lost.Put(Record{ID: "c", Value: "late"}, Record{ID: "d", Value: "removed"}))
			require(lost.Put(Record{ID: "e", Value: "expired", EndsAt: now.Add(time.Hour).UnixMilli()}))
			c.from.Dir, c.from.MadeAtMs = t.TempDir(), now.UnixMilli()
			snapshot, err := lost.snapshot()
			require(err)
			file, err := os.Create(filepath.Join(c.from.Dir, "records"))
			require(err)
			require(snapshot.Streams[0].Write(file, 0))
			require(file.Close())

			now = now.Add(c.age)
			set := open()
			require(set.Put(Record{ID: "b", Value: "newer"}, Record{ID: "d", IsRemoved: true}))
			isComplete, err := set.restore(&c.from)
			require(err)
			var values []string
			for record := range set.All() {
				values = append(values, record.Value)
			}
			slices.Sort(values)
			if got := strings.Join(values, " "); got != c.want || isComplete != c.isComplete {
				t.Errorf("got %q, complete: %t", got, isComplete)
			}
			if data, err := os.ReadFile(set.path); err != nil || strings.Contains(string(data), "expired") {
				t.Errorf("the expired value is on the disk again (%v)", err)
			}
		})
	}
}
