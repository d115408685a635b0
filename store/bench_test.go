package store

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// BenchmarkTokens measures the data for a filter. Each link is read once and counted.
func BenchmarkTokens(b *testing.B) {
	const each, commands = 500, 100
	log := newTestLog()
	for i := range commands {
		log.publish(log.acquirer, "", subjectRange(i*each, each)...)
	}
	s := openStore(b, b.TempDir(), Options{})
	defer s.Close()
	mustApply(b, s, log.entries)
	for b.Loop() {
		if n, err := countTokens(s); err != nil || n != each*commands {
			b.Fatal(n, err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/each/commands, "ns/token")
}

// While the store adds outcomes, it deletes as many old ones. Records that were deleted earlier
// must cost nothing. Each command has one item and a transaction of its own.
func BenchmarkApplyWhileForgetting(b *testing.B) {
	log := newTestLog()
	s := openStore(b, b.TempDir(), Options{})
	defer s.Close()
	mustApply(b, s, log.entries)
	log.now += day
	for b.Loop() {
		b.StopTimer()
		log.now += minute // 15 are remembered at a time
		log.publish(log.acquirer, "", 1)
		entry := log.entries[len(log.entries)-1:]
		b.StartTimer()
		mustApply(b, s, entry)
	}
}

// The store must not copy the records of all members for each transaction.
func BenchmarkApplyAmongManyMembers(b *testing.B) {
	log := newTestLog()
	for i := range 2_000 {
		key := publicKeyOf(newAuthor('k', 1).keys[0])
		log.propose(log.hub, &risk.Admit{Reporter: risk.ID{'m', byte(i), byte(i >> 8)}, Role: risk.RoleMember, Keys: []risk.PublicKey{key}}, nil, nil)
	}
	s := openStore(b, b.TempDir(), Options{})
	defer s.Close()
	mustApply(b, s, log.entries)
	for b.Loop() {
		b.StopTimer()
		log.publish(log.acquirer, "", 1)
		entry := log.entries[len(log.entries)-1:]
		b.StartTimer()
		mustApply(b, s, entry)
	}
}
