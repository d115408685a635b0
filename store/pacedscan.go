package store

import (
	"cmp"
	"context"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/pace"
)

// While a scan runs, badger keeps the overwritten records of its version, and the files that its iterators have
// open. A paced scan runs many times as long, so it returns to full speed before that costs much disk space.
const (
	// maxPacedWrites is the number of keys written during a scan that ends its pacing. An import writes about two
	// keys per listing, so it gets there within seconds.
	maxPacedWrites = 1 << 18
	// pacedScanBytes is the disk space, beyond the reserve, without which no scan is paced.
	pacedScanBytes = 256 << 20
)

// pacedScan is like scan, for a query that calls [pace.Step] with the context that it receives.
func (g *generation) pacedScan(ctx context.Context, version uint64, answer func(context.Context, *badger.Txn) error) error {
	release, err := g.versions.pin(version)
	if err != nil {
		return err
	}
	defer release()
	endWork := pace.BeginWork(ctx)
	defer endWork()
	writesAtStart := g.totalWrites.Load()
	ctx = pace.HurryWhile(ctx, func() bool { return g.mustHurry(writesAtStart) })
	return g.view(version, func(txn *badger.Txn) error { return answer(ctx, txn) })
}

// mustHurry reports whether a scan must release its version soon. A restore closes the replaced generation.
func (g *generation) mustHurry(writesAtStart int64) bool {
	return g.isClosing.Load() || g.totalWrites.Load()-writesAtStart >= maxPacedWrites || g.requireSpace(pacedScanBytes) != nil
}

// pacedScanNewest is like scanNewest, for a query that calls [pace.Step] with the context that it receives.
func (s *Store) pacedScanNewest(ctx context.Context, query func(context.Context, *meta, *badger.Txn) error) error {
	return s.retryOnNewest(func(m *meta) error {
		return m.gen.pacedScan(ctx, m.version(), func(ctx context.Context, txn *badger.Txn) error { return query(ctx, m, txn) })
	})
}

// pacedSort sorts as part of a scan. Ten million numbers take over a second.
func pacedSort(ctx context.Context, numbers []uint64) {
	if !pace.IsPaced(ctx) {
		slices.Sort(numbers)
		return
	}
	const comparisonsPerStep = 4096
	comparisons := 0
	slices.SortFunc(numbers, func(a, b uint64) int {
		if comparisons++; comparisons%comparisonsPerStep == 0 {
			_ = pace.Step(ctx) // after a cancellation, the rest is sorted without pauses
		}
		return cmp.Compare(a, b)
	})
}
