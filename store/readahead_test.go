package store

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
)

// reportNightly blacklists 40 subjects, and then performs count random steps, such as reporting
// some of them again, lifting (withdrawing) listings or advancing the time.
func (log *testLog) reportNightly(t *rapid.T, count int) {
	list := make([]int, 40)
	for i := range list {
		list[i] = i
	}
	log.publish(log.acquirer, "", list...)
	for range count {
		from := rapid.IntRange(0, len(list)-1).Draw(t, "from")
		subset := list[from:rapid.IntRange(from+1, len(list)).Draw(t, "to")]
		switch rapid.IntRange(0, 9).Draw(t, "night") {
		case 0:
			log.publish(log.bank, "", subset...)
		case 1:
			log.publish(log.acquirer, rapid.SampledFrom([]string{"worse", listOne, listTwo}).Draw(t, "note"), subset...)
		case 2:
			log.now += rapid.SampledFrom([]int64{minute, day - minute, 2 * day, 200 * day}).Draw(t, "later")
		case 3, 4:
			leaf := rapid.Uint64Range(3, log.index).Draw(t, "leaf")
			for _, n := range subset[:min(6, len(subset))] {
				log.lift(log.acquirer, risk.ListingID{Leaf: leaf, Item: uint16(n)})
			}
		case 5:
			log.report(log.acquirer, "", log.now, subset[0], subset[0]+1)
		case 6:
			if rapid.IntRange(0, 3).Draw(t, "reset") == 0 {
				log.now -= day
				log.propose(log.hub, &risk.ResetTime{Time: log.now}, nil, nil)
			}
		default:
			log.publishWithSourceDate(log.acquirer, "", rapid.SampledFrom([]int64{0, log.now}).Draw(t, "source"), subset...)
		}
	}
}

// Reading ahead must not affect the outcomes, the ledger root, or the index changes reported in
// each [TransactionChanges].
func TestReadingAheadDoesNotChangeTheResult(t *testing.T) {
	t.Parallel()
	baseDir, guessedLinks := t.TempDir(), 0
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(baseDir, "")
		if err != nil {
			t.Fatalf("%v", err)
		}
		defer os.RemoveAll(dir)
		log := newTestLog()
		log.reportNightly(t, rapid.IntRange(2, 20).Draw(t, "nights"))
		recorder, aheadChanges, plainChanges := &commitRecorder{}, []TransactionChanges(nil), []TransactionChanges(nil)
		// Lacks tells the store that a subject has no listings. Only this store has that option, which
		// lets it skip reads. OnCut is called with the changes of each committed transaction.
		aheadStore := openStore(t, filepath.Join(dir, "ahead"), Options{Lacks: recorder.isUnlisted, OnCut: func(c TransactionChanges) {
			recorder.onCut(c)
			aheadChanges = append(aheadChanges, c)
		}, Sum: func(version uint64, k Key) (uint16, bool) {
			guessedLinks++
			return recorder.sum(version, k)
		}})
		defer aheadStore.Close()
		plainStore := openStore(t, filepath.Join(dir, "plain"), Options{OnCut: func(c TransactionChanges) { plainChanges = append(plainChanges, c) }})
		defer plainStore.Close()
		for from := 0; from < len(log.entries); {
			to := min(len(log.entries), from+rapid.IntRange(1, 5).Draw(t, "cut"))
			got, want := mustApply(t, aheadStore, log.entries[from:to]), mustApply(t, plainStore, log.entries[from:to])
			for i := range want {
				if got[i].Head != want[i].Head || !slices.Equal(got[i].Result.Outcomes, want[i].Result.Outcomes) {
					t.Fatalf("entry %d: %v %v; want %v %v", from+i+1, got[i].Head, got[i].Result.Outcomes, want[i].Head, want[i].Result.Outcomes)
				}
			}
			from = to
		}
		for i := range plainChanges {
			if !slices.Equal(aheadChanges[i].Linked, plainChanges[i].Linked) || !slices.Equal(aheadChanges[i].Unlinked, plainChanges[i].Unlinked) {
				t.Fatalf("transaction %d has linked %v and unlinked %v; want %v and %v", i, aheadChanges[i].Linked, aheadChanges[i].Unlinked, plainChanges[i].Linked, plainChanges[i].Unlinked)
			}
		}
		requireSameState(t, "reading ahead", aheadStore, plainStore)
		if _, err := aheadStore.VerifyAll(ctx); err != nil {
			t.Fatalf("verify: %v", err)
		}
	})
	// guessLink derives an index entry from a listing that was read ahead, and verifies it with a
	// checksum.
	if guessedLinks == 0 {
		t.Error("guessLink never asked for a checksum, so the optimization was not exercised")
	}
}
