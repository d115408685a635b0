package risk

import (
	"fmt"
	"testing"
)

// BenchmarkListings reports allocations too, because every node decodes and applies every listing.
func BenchmarkListings(b *testing.B) {
	for _, n := range []int{1, 100} {
		b.Run(fmt.Sprintf("decode-%d", n), func(b *testing.B) {
			header := newReportsEntry(b, newTestNetwork(b), n).Signed.Header
			b.ReportAllocs()
			for b.Loop() {
				if _, err := DecodeCommand(header); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprintf("apply-%d", n), func(b *testing.B) {
			network := newTestNetwork(b)
			entries := make([]*Entry, b.N)
			for i := range entries {
				entries[i] = newReportsEntry(b, network, n)
			}
			b.ReportAllocs()
			b.ResetTimer()
			for i, e := range entries {
				if res, err := Step(network.state, e, uint64(len(network.log)+i), nil); err != nil || res.Refusal != nil {
					b.Fatal(res.Refusal, err)
				}
			}
		})
	}
}

// newReportsEntry returns a log entry with one Listings command, which reports n new phone numbers.
// The entry has not been applied.
func newReportsEntry(b *testing.B, network *testNetwork, n int) *Entry {
	items, bodies := make([]Item, n), make([]Body, n)
	for i := range items {
		items[i], bodies[i] = reportOn(KindPhone, uint64(network.now)*1000+uint64(i), network.now).itemAndBody(b)
	}
	return network.entry(network.sign(network.command(acquirer, 1, &Listings{}, items...), bodies))
}
