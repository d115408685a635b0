package store

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// BenchmarkEveryNight measures the nightly import of a list in four cases: the listings are new,
// unchanged, renewed with a newer source date, or lifted (withdrawn). It measures the CPU time of
// one replica, including badger's background work.
func BenchmarkEveryNight(b *testing.B) {
	const commands = 400
	log := newTestLog()
	entries := map[string][]Entry{"founding": log.entries}
	recordEntries := func(name string, propose func(command int)) {
		from := len(log.entries)
		for i := range commands {
			propose(i)
		}
		entries[name] = log.entries[from:]
	}
	recordEntries("new", func(i int) { log.publishNew(i) })
	recordEntries("unchanged", func(i int) { log.publishNew(i) })
	recordEntries("renewed", func(i int) { log.publishMany(i, log.now) })
	recordEntries("lifted", func(i int) { log.liftMany(3 + uint64(i)) })
	cpuNanos := map[string]int64{}
	for b.Loop() {
		recorder := &commitRecorder{}
		// OnCut is called with the changes of each committed transaction. Lacks tells the store that a
		// subject has no listings. Sum gives it a checksum of a subject's index entries.
		s := openStore(b, b.TempDir(), Options{OnCut: recorder.onCut, Lacks: recorder.isUnlisted, Sum: recorder.sum})
		mustApply(b, s, entries["founding"])
		for _, night := range []struct {
			name string
			want risk.Status
		}{{"new", risk.Created}, {"unchanged", risk.Unchanged}, {"renewed", risk.Extended}, {"lifted", risk.Lifted}} {
			start := cpuTime()
			for _, e := range entries[night.name] {
				outcomes := mustApply(b, s, []Entry{e})[0].Result.Outcomes
				if len(outcomes) != risk.MaxItems || outcomes[7].Status != night.want {
					b.Fatalf("%s: %v", night.name, outcomes[7])
				}
			}
			cpuNanos[night.name] += cpuTime() - start
		}
		mustClose(b, s)
	}
	for name, ns := range cpuNanos {
		b.ReportMetric(float64(ns)/float64(b.N)/commands/risk.MaxItems, name+"-cpu-ns/listing")
	}
}
