package inbox

import (
	"encoding/binary"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// testWatcher wraps the part of a [Keeper] that stores the institution's list of customers, called
// watched subjects. It has no inbox.
type testWatcher struct {
	*Keeper
	*testing.T
	records *shared.Store
}

func newTestWatcher(t *testing.T) *testWatcher {
	now := time.Unix(1_790_000_000, 0)
	watcher := &testWatcher{T: t, Keeper: newKeeper(&env.Env{Config: &config.Config{Data: t.TempDir()}, ID: risk.ID{1}, Log: slog.New(slog.DiscardHandler), Now: func() time.Time { return now }})}
	watcher.restart()
	t.Cleanup(func() { _ = watcher.records.Close() })
	return watcher
}

// restart reads the subjects as a restarted process does.
func (watcher *testWatcher) restart() {
	watcher.Helper()
	if err := watcher.records.Close(); err != nil {
		watcher.Fatal(err)
	}
	watcher.Keeper, watcher.records = newKeeper(watcher.Env), shared.New(watcher.Env)
	if err := watcher.openWatched(watcher.records); err != nil {
		watcher.Fatal(err)
	}
}

// newTokens returns count consecutive tokens, starting at from.
func newTokens(from, count int) (tokens []*apiv1.AskedToken) {
	for i := range count {
		tokens = append(tokens, &apiv1.AskedToken{Epoch: 1, Token: binary.BigEndian.AppendUint64(make([]byte, 8), uint64(from+i))})
	}
	return tokens
}

// If a request's field Anew is true, the request replaces all subjects of its kind. Otherwise it
// adds to them.
func TestReplacingOneKindKeepsOtherKindsWatched(t *testing.T) {
	watcher := newTestWatcher(t)
	for _, step := range []struct {
		name    string
		kind    risk.Kind
		request *apiv1.WatchSubjectsRequest
		want    int // watched subjects of the kind; -1 for an error
		wantAll int // watched subjects of all kinds
	}{
		{"three merchants", risk.KindMerchant, &apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(0, 3)}, 3, 3},
		{"two phones", risk.KindPhone, &apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(0, 2)}, 2, 5},
		{"one merchant instead of three", risk.KindMerchant, &apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(10, 1)}, 1, 3},
		{"the first part of a list that is too long", risk.KindMerchant, &apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(20, 2), Total: maxWatched}, -1, 3},
		{"the first part of the longest possible list", risk.KindMerchant, &apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(20, 2), Total: maxWatched - 2}, 2, 4},
		{"the next part of this list", risk.KindMerchant, &apiv1.WatchSubjectsRequest{Tokens: newTokens(30, 2), Total: maxWatched - 2}, 4, 6},
		{"an empty list of phones", risk.KindPhone, &apiv1.WatchSubjectsRequest{Anew: true}, 0, 4},
		{"an empty list for all kinds", 0, &apiv1.WatchSubjectsRequest{Anew: true}, 0, 0},
	} {
		got, err := watcher.watch(step.request, step.kind)
		if err != nil {
			got = -1
		}
		if got != step.want || len(watcher.watched) != step.wantAll {
			t.Errorf("%s: got %d subjects of the kind and %d in total; want %d and %d (%v)", step.name, got, len(watcher.watched), step.want, step.wantAll, err)
		}
		if watcher.restart(); len(watcher.watched) != step.wantAll {
			t.Errorf("%s: got %d subjects after a restart", step.name, len(watcher.watched))
		}
	}
}

// Adding subjects must not rewrite the whole list, which would be slow for long lists. Adding them
// one at a time must not create one record per subject.
func TestAddingSubjectsCreatesFewRecords(t *testing.T) {
	watcher := newTestWatcher(t)
	subjectsPerRequest := maxRecordSubjects + 10
	for i := range 3 {
		if _, err := watcher.watch(&apiv1.WatchSubjectsRequest{Anew: i == 0, Tokens: newTokens(i*subjectsPerRequest, subjectsPerRequest)}, risk.KindPhone); err != nil {
			t.Fatal(err)
		}
	}
	records := watcher.watchedSet.Len()
	for i := range 2 * minRecordSubjects {
		if count, err := watcher.watch(&apiv1.WatchSubjectsRequest{Tokens: newTokens(3*subjectsPerRequest+i, 1)}, risk.KindPhone); count != 3*subjectsPerRequest+i+1 || err != nil {
			t.Fatalf("got %d subjects, error %v", count, err)
		}
	}
	if added := watcher.watchedSet.Len() - records; records > 7 || added > 2 {
		t.Errorf("got %d records and then %d more, want at most 7 and 2", records, added)
	}
	if watcher.restart(); len(watcher.watched) != 3*subjectsPerRequest+2*minRecordSubjects || watcher.watchLists[risk.KindPhone].subjectCount != len(watcher.watched) {
		t.Errorf("got %d subjects after a restart", len(watcher.watched))
	}
}

// An earlier release stored the subjects in a separate file. The file may be truncated, here in the
// middle of the third subject.
func TestLegacyWatchedFileIsMigrated(t *testing.T) {
	watcher := newTestWatcher(t)
	var data []byte
	for _, token := range newTokens(0, 3) {
		data = append(binary.BigEndian.AppendUint32(append(data, uint8(risk.KindPhone)), 7), token.Token...)
	}
	path := filepath.Join(watcher.Config.Data, "watched")
	if err := os.WriteFile(path, data[:len(data)-5], 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		watcher.restart()
		if token := watcher.watched[store.Key{Kind: risk.KindPhone, Token: risk.Token(newTokens(1, 1)[0].Token)}]; len(watcher.watched) != 2 || token.epoch != 7 {
			t.Errorf("%d subjects are watched, one of them with epoch %d", len(watcher.watched), token.epoch)
		}
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the old file still exists: %v", err)
		}
	}
	if n, err := watcher.watch(&apiv1.WatchSubjectsRequest{Anew: true, Tokens: newTokens(5, 1)}, risk.KindPhone); n != 1 || err != nil {
		t.Errorf("got %d subjects, error %v", n, err)
	}
}
