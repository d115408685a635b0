package store

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// BenchmarkVerifyAll verifies a store with 100,000 listings (blacklist entries) in badger's table
// files. As in a real network, the hashed identifiers and the expiry times are in random order. One
// listing in twenty was revised. One in fifty was lifted (ended early), and its identifier was then
// listed again.
//
// On one machine, verification takes 8.7 µs per listing, of which 3 µs are spent on the state's
// digest. An earlier version, which made four lookups per listing, took 26.3 µs.
func BenchmarkVerifyAll(b *testing.B) {
	const perCommand, commands = 500, 200
	log := newTestLog()
	firstIndex := log.index
	for i := range commands {
		log.publishScattered("", i*perCommand, perCommand)
	}
	for i := 0; i < commands; i += 20 {
		log.publishScattered("worse", i*perCommand, perCommand)
	}
	for i := 1; i < commands; i += 50 {
		log.liftAll(firstIndex+uint64(i), perCommand)
		log.publishScattered("again", i*perCommand, perCommand)
	}
	dir := b.TempDir()
	s := openStore(b, dir, Options{})
	mustApply(b, s, log.entries)
	mustClose(b, s)
	s = openStore(b, dir, Options{})
	defer s.Close()
	listings := s.Count()
	for b.Loop() {
		if counts, err := s.VerifyAll(ctx); err != nil || counts.Listings != listings || listings <= perCommand*commands {
			b.Fatal(counts, err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(listings), "ns/listing")
}

// publishScattered appends a command that lists n identifiers, starting at number from. Their
// hashes are in random order, their expiry times differ, and their notes have a realistic length.
func (log *testLog) publishScattered(note string, from, n int) {
	var items []risk.Item
	var bodies []risk.Body
	for i := from; i < from+n; i++ {
		subject := i * 10_368_889 & 0xff_ffff // an odd factor keeps the subjects distinct
		item, body := log.newListing(subject, note+strings.Repeat("x", 200), day*int64(1+subject%365), 0)
		items, bodies = append(items, item), append(bodies, body)
	}
	log.propose(log.acquirer, &risk.Listings{}, items, bodies)
}

// liftAll appends a command that lifts the first n listings of the given ledger entry.
func (log *testLog) liftAll(leaf uint64, n int) {
	var items []risk.Item
	var bodies []risk.Body
	for i := range n {
		body := risk.NewBody(nil)
		target := risk.ListingID{Leaf: leaf, Item: uint16(i)}
		items = append(items, risk.Item{Op: risk.ItemLift, Target: target, Reason: risk.LiftWithdrawn, Commitment: body.Commit()})
		bodies = append(bodies, body)
	}
	log.propose(log.acquirer, &risk.Listings{}, items, bodies)
}
