package store

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// BenchmarkRenewal compares two ways to extend 512 listings: reporting them again in full, or
// sending only their ids. It measures the CPU time of one replica, including badger's background
// work.
func BenchmarkRenewal(b *testing.B) {
	const commands = 100
	for _, method := range []struct {
		name  string
		renew func(log *testLog, command int)
	}{
		{"reports", func(log *testLog, command int) { log.publishMany(command, log.now) }},
		{"ids", func(log *testLog, command int) { log.extendMany(3 + uint64(command)) }},
	} {
		b.Run(method.name, func(b *testing.B) {
			log := newTestLog()
			for i := range commands {
				log.publishNew(i)
			}
			firstRenewal := len(log.entries)
			for i := range commands {
				method.renew(log, i)
			}
			cpuNanos := int64(0)
			for b.Loop() {
				recorder := &commitRecorder{}
				// OnCut is called with the changes of each committed transaction. Lacks tells the store
				// that a subject has no listings.
				s := openStore(b, b.TempDir(), Options{OnCut: recorder.onCut, Lacks: recorder.isUnlisted, Sum: recorder.sum})
				mustApply(b, s, log.entries[:firstRenewal])
				start := cpuTime()
				for _, e := range log.entries[firstRenewal:] {
					if outcomes := mustApply(b, s, []Entry{e})[0].Result.Outcomes; outcomes[len(outcomes)-1].Status != risk.Extended {
						b.Fatal(outcomes)
					}
				}
				cpuNanos += cpuTime() - start
				mustClose(b, s)
			}
			b.ReportMetric(float64(cpuNanos)/float64(b.N)/commands/risk.MaxItems, "cpu-ns/listing")
		})
	}
}

// extendMany extends all listings created by the given ledger entry.
func (log *testLog) extendMany(leaf uint64) {
	p := &risk.Extend{Size: leaf + 1, Expiry: log.now + 31*day, SourceDate: log.now}
	for i := range uint16(risk.MaxItems) {
		p.Listings = append(p.Listings, risk.ListingID{Leaf: leaf, Item: i})
	}
	log.propose(log.acquirer, p, nil, nil)
}
