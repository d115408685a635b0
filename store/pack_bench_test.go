package store

import (
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

// BenchmarkSmallImports measures the disk space used per import of a single listing, including the
// listing itself. It compacts badger's tables before measuring. Run it with many iterations,
// because badger does not compact a small number of tables:
//
//	go test ./store -run '^$' -bench SmallImports -benchtime 100000x
func BenchmarkSmallImports(b *testing.B) {
	dir, log := b.TempDir(), newTestLog()
	s := openStore(b, dir, Options{MemTableBytes: 24 << 20})
	for i := range b.N {
		log.now += 1000
		log.publish(log.acquirer, "", i)
		if len(log.entries) >= 50 || i == b.N-1 {
			mustApply(b, s, log.entries)
			log.entries = log.entries[:0]
		}
	}
	mustClose(b, s)
	b.StopTimer()
	db, err := badger.OpenManaged(badgerOptions(filepath.Join(dir, "state-1"), 24<<20, discardLogger))
	if err != nil {
		b.Fatal(err)
	}
	db.SetDiscardTs(s.Version())
	if err := db.Flatten(compactors); err != nil {
		b.Fatal(err)
	}
	diskBytes := int64(0)
	for _, table := range db.Tables() {
		diskBytes += int64(table.OnDiskSize)
	}
	b.ReportMetric(float64(diskBytes)/float64(b.N), "disk-B/op")
	if err := db.Close(); err != nil {
		b.Fatal(err)
	}
}
