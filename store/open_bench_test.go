package store

import (
	"errors"
	"testing"

	"github.com/risknet/risknet/risk"
)

// createManyTables creates and closes a state whose badger tables are separated by key prefix, as
// in a large state. It returns the tables that are fully verified only after Open, and those that
// are verified before.
func createManyTables(t testing.TB, dir string) (log *testLog, verifiedLater, verifiedFirst []tableRef) {
	t.Helper()
	log = newTestLog()
	const each = 256
	old := tableBytes
	tableBytes = 2 << 20 // small, so that these listings fill several tables
	t.Cleanup(func() { tableBytes = old })
	for i := range 128 {
		var items []risk.Item
		var bodies []risk.Body
		for n := i * each; n < (i+1)*each; n++ {
			note := sha([]byte{byte(n), byte(n >> 8)}).String()
			item, body := log.newListing(n*10_368_889&0xff_ffff, note+note+note+note, 100*day, 0)
			items, bodies = append(items, item), append(bodies, body)
		}
		log.propose(log.acquirer, &risk.Listings{}, items, bodies)
	}
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	gen := s.committed.Load().gen
	mergeTables(t, gen.db)
	mustClose(t, s)
	options := badgerOptions(gen.dir, 32<<20, discardLogger)
	verifiedLater, err := verifyBeforeOpen(gen.dir, options, false)
	if err != nil {
		t.Fatal(err)
	}
	later := map[uint64]bool{}
	for _, ref := range verifiedLater {
		later[ref.id] = true
	}
	manifest, err := readManifest(gen.dir, options)
	if err != nil {
		t.Fatal(err)
	}
	for _, ref := range manifestTables(gen.dir, manifest) {
		if !later[ref.id] {
			verifiedFirst = append(verifiedFirst, ref)
		}
	}
	if len(verifiedLater) == 0 || len(verifiedFirst) == 0 {
		t.Fatalf("got %d tables verified later and %d verified first, want some of each", len(verifiedLater), len(verifiedFirst))
	}
	return log, verifiedLater, verifiedFirst
}

// BenchmarkOpen measures the start with 12,288 listings, until the first check and until the first
// command.
func BenchmarkOpen(b *testing.B) {
	dir := b.TempDir()
	createManyTables(b, dir)
	for _, whole := range []bool{false, true} {
		b.Run(map[bool]string{false: "answers", true: "applies"}[whole], func(b *testing.B) {
			for b.Loop() {
				s, err := Open(dir, Options{Logger: discardLogger})
				if err == nil && whole {
					err = s.WaitForChecksums(ctx)
				}
				b.StopTimer()
				if err := errors.Join(err, s.Close()); err != nil {
					b.Fatal(err)
				}
				b.StartTimer()
			}
		})
	}
}
