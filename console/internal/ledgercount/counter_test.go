package ledgercount

import (
	"context"
	"crypto/ed25519"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// memoryLedger is an in-memory ledger with one leaf per second. It counts the leaves that it
// serves.
type memoryLedger struct {
	leaves       [][]byte
	bodies       []risk.Body // returned for every leaf
	servedLeaves atomic.Uint64
	release      chan struct{} // if set, reads of older leaves block until it is closed
}

func (l *memoryLedger) Close() {}

func (l *memoryLedger) Bodies(context.Context, uint64) ([]risk.Body, error) { return l.bodies, nil }

func (l *memoryLedger) Checkpoint(context.Context) (*audit.SignedCheckpoint, error) {
	return &audit.SignedCheckpoint{Checkpoint: ledger.Checkpoint{Size: uint64(len(l.leaves))}}, nil
}

func (l *memoryLedger) Leaves(ctx context.Context, from, size uint64, visit func(uint64, [][]byte) error) error {
	if l.release != nil && size+LeavesPerBundle <= uint64(len(l.leaves)) {
		select {
		case <-l.release:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	l.servedLeaves.Add(size - from)
	return visit(from, l.leaves[from:size])
}

// appendLeaves appends n leaves. Even leaves turn a rule off, and odd leaves report two
// identifiers.
func (l *memoryLedger) appendLeaves(t *testing.T, startMs int64, n int) {
	t.Helper()
	_, key, _ := ed25519.GenerateKey(nil)
	for range n {
		i := int64(len(l.leaves))
		command := &risk.Command{Author: risk.ID{1}, Time: startMs, NotAfter: startMs + 1000, Params: &risk.SwitchRule{Version: 1, Rule: "large", Millis: 1000}}
		leaf := &risk.Leaf{At: startMs + 1000*i, Outcomes: []risk.Outcome{}}
		if i%2 == 1 {
			command.Params = &risk.Listings{}
			item := risk.Item{Op: risk.ItemPublish, Commitment: risk.Hash{1}, Kind: risk.KindMerchant, Code: 12, Level: 1, List: risk.ListBlack, Expiry: startMs + 1e9, SourceDate: startMs, Origin: risk.Origin{Kind: risk.OriginOwn}}
			command.Items = []risk.Item{item, {Op: risk.ItemAddIdentifier, Commitment: risk.Hash{2}, Kind: risk.KindPhone}}
			leaf.Outcomes = []risk.Outcome{{Status: risk.Created}, {Status: risk.Created}}
		}
		public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
		command.Signers = []risk.Signer{{Reporter: command.Author, Key: public.ID(), Algorithm: risk.Ed25519}}
		var err error
		if leaf.Header, err = command.Encode(); err != nil {
			t.Fatal(err)
		}
		leaf.Signatures = [][]byte{make([]byte, 64)}
		l.leaves = append(l.leaves, leaf.Encode())
	}
}

func TestEachEntryOfLedgerIsCountedOnce(t *testing.T) {
	const startMs = 1_790_000_000_000
	l := &memoryLedger{}
	l.appendLeaves(t, startMs, 10_000)
	var counter Counter
	spawn := func(f func()) { go f() }
	open := func() (web.LeafReader, error) { return l, nil }
	since := int64(startMs + 9_000*1000) // the last 1,000 leaves
	countNewLeaves := func() Counts {
		t.Helper()
		counter.StartReading(t.Context(), spawn, since, open)
		state := counter.WaitForCounts(since, time.Minute)
		if state.Err != nil || !state.ReachedOldest || !state.ReachedNewest {
			t.Fatalf("counting is incomplete: %+v", state)
		}
		return state.Counts
	}
	counts := countNewLeaves()
	if counts.LeafCount != 1000 || counts.Listings[ListingKey{risk.ID{1}, 12}].Created != 1000 || len(counts.Rules) != 500 || counts.Rules[0].leaf != 9998 {
		t.Errorf("got %d leaves, %d rule events, listings %+v; want 1000, 500, and 1000 created", counts.LeafCount, len(counts.Rules), counts.Listings)
	}
	if served := l.servedLeaves.Load(); served > 4000 {
		t.Errorf("read %d leaves to count 1000, want at most 4000", served)
	}
	l.servedLeaves.Store(0)
	l.appendLeaves(t, startMs, 100)
	if counts = countNewLeaves(); counts.LeafCount != 1100 || l.servedLeaves.Load() != 100 {
		t.Errorf("counted %d leaves and read %d; want 1100 and 100", counts.LeafCount, l.servedLeaves.Load())
	}
}

func TestCountsAreShownWhileLedgerIsRead(t *testing.T) {
	const startMs = 1_790_000_000_000
	l := &memoryLedger{release: make(chan struct{})}
	l.appendLeaves(t, startMs, 5000)
	var counter Counter
	spawn, open := func(f func()) { go f() }, func() (web.LeafReader, error) { return l, nil }
	counter.StartReading(t.Context(), spawn, startMs, open)
	state := counter.WaitForCounts(startMs, 50*time.Millisecond)
	for range 100 {
		if state.LeafCount > 0 {
			break
		}
		state = counter.WaitForCounts(startMs, 50*time.Millisecond)
	}
	if state.Err != nil || state.ReachedOldest || state.LeafCount == 0 || state.LeafCount == 5000 || state.NewestMs != startMs+4999*1000 {
		t.Errorf("got %d leaves, newest %d, reachedOldest %v, err %v; want a partial count", state.LeafCount, state.NewestMs, state.ReachedOldest, state.Err)
	}
	close(l.release)
	if state = counter.WaitForCounts(startMs, time.Minute); state.Err != nil || !state.ReachedOldest || !state.ReachedNewest || state.LeafCount != 5000 {
		t.Errorf("got %d leaves, reachedOldest %v, reachedNewest %v, err %v; want all 5000", state.LeafCount, state.ReachedOldest, state.ReachedNewest, state.Err)
	}
}

func TestUnreachableLedgerIsReadAgain(t *testing.T) {
	l := &memoryLedger{}
	l.appendLeaves(t, 1_790_000_000_000, 10)
	var counter Counter
	isDown := true
	open := func() (web.LeafReader, error) {
		if isDown {
			return nil, errors.New("out of reach")
		}
		return l, nil
	}
	spawn := func(f func()) { go f() }
	counter.StartReading(t.Context(), spawn, 1, open)
	if state := counter.WaitForCounts(1, time.Minute); state.Err == nil || state.ReachedOldest {
		t.Errorf("unexpected state %+v", state)
	}
	isDown = false
	counter.StartReading(t.Context(), spawn, 1, open)
	if state := counter.WaitForCounts(1, time.Minute); state.Err != nil || !state.ReachedOldest || state.LeafCount != 10 {
		t.Errorf("unexpected state %+v", state)
	}
}

func TestWeeklyReportCounts(t *testing.T) {
	sunday := time.Date(2026, 12, 20, 23, 0, 0, 0, time.Local)
	var counts, older Counts
	addEntry := func(target *Counts, reportedAt time.Time, items []risk.Item, outcomes ...risk.Outcome) {
		target.add(1, &risk.Leaf{At: reportedAt.UnixMilli(), Outcomes: outcomes}, &risk.Command{Author: risk.ID{1}, Params: &risk.Listings{}, Items: items})
	}
	publish := risk.Item{Op: risk.ItemPublish, Code: 12}
	addEntry(&counts, sunday, []risk.Item{publish, publish, publish}, risk.Outcome{Status: risk.Created}, risk.Outcome{Status: risk.Refused}, risk.Outcome{Status: risk.Created})
	addEntry(&older, sunday.AddDate(0, 0, -6), []risk.Item{publish}, risk.Outcome{Status: risk.CreatedAdditional})
	addEntry(&counts, sunday.Add(2*time.Hour), []risk.Item{{Op: risk.ItemLift, Reason: risk.LiftWrongReport}, {Op: risk.ItemLift, Reason: risk.LiftWithdrawn}}, risk.Outcome{Status: risk.Lifted}, risk.Outcome{Status: risk.Lifted})
	counts.merge(&older)
	for day, want := range map[int]weekCounts{14: {3, 0}, 21: {0, 1}} {
		week := ReporterWeek{risk.ID{1}, time.Date(2026, 12, day, 0, 0, 0, 0, time.Local).UnixMilli()}
		if got := counts.Weeks[week]; got != want {
			t.Errorf("week of %d December: got %+v, want %+v", day, got, want)
		}
	}
}
