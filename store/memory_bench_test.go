package store

import (
	"runtime/metrics"
	"testing"
)

// BenchmarkMemoryOfAnImport measures the heap during an import, with 512 new listings in each
// command. Most of the heap are badger's buffers. Their number and size depend on the deepest level
// of its tables, so the benchmark needs a few thousand commands:
//
//	go test ./store -run - -bench MemoryOfAnImport -benchtime 4000x
func BenchmarkMemoryOfAnImport(b *testing.B) {
	const each, often = 512, 16
	log := newTestLog()
	s := openStore(b, b.TempDir(), Options{MemTableBytes: 24 << 20})
	defer s.Close()
	mustApply(b, s, log.entries)
	used := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"}}
	highest, n := uint64(0), 0
	for b.Loop() {
		b.StopTimer()
		log.entries = log.entries[:0]
		log.publish(log.acquirer, "", subjectRange(n*each, each)...)
		b.StartTimer()
		mustApply(b, s, log.entries)
		if n++; n%often == 0 {
			metrics.Read(used)
			highest = max(highest, used[0].Value.Uint64()+used[1].Value.Uint64())
		}
	}
	b.ReportMetric(float64(highest)/(1<<20), "MiB")
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/each, "ns/listing")
}
