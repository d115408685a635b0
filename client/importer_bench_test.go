package client_test

import (
	"context"
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/load"
	"github.com/risknet/risknet/risk"
)

// signing is a sender that signs commands and does not send them.
type signing struct{ *client.Author }

func (s signing) Do(_ context.Context, p risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	signed, err := s.Sign(p, items, bodies)
	if err != nil {
		return nil, err
	}
	signed.Encode()
	receipt := &apiv1.Receipt{Outcomes: make([]*apiv1.Outcome, len(items))}
	created := &apiv1.Outcome{Status: risk.Created.String()}
	for i := range items {
		receipt.Outcomes[i] = created
	}
	return receipt, nil
}

// BenchmarkImporter measures an import without the sending.
func BenchmarkImporter(b *testing.B) {
	const count = 50 * risk.MaxItems
	template := client.NewReport(risk.KindDevice, time.Now())
	if err := template.Set("expires", "1h"); err != nil {
		b.Fatal(err)
	}
	keys := testKeyring(b, 1)
	to := signing{newNetwork(b).author()}
	b.ReportAllocs()
	for b.Loop() {
		rows, err := template.OpenRows(load.BenchValues(count, time.Now()), time.Now(), client.RowOptions{Format: client.FormatValues})
		if err != nil {
			b.Fatal(err)
		}
		im := &client.Importer{Template: template, Keys: keys, To: to}
		if got, err := im.Run(b.Context(), rows); err != nil || got.Accepted != count {
			b.Fatal(got, err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/count, "ns/listing")
}

// unchangedList is a network in which each record has a listing with the same content. It records the largest heap
// that it has seen.
type unchangedList struct {
	compared atomic.Uint64
	mu       sync.Mutex
	heap     uint64
}

func (u *unchangedList) CompareReports(_ context.Context, c *risk.Comparison) (risk.ComparisonResult, error) {
	result, leaf := risk.ComparisonResult{Size: 1 << 40}, u.compared.Add(1)
	c.Encode()
	for i := range c.Items {
		result.Matches = append(result.Matches, risk.Match{Index: i, Listing: risk.ListingID{Leaf: leaf, Item: uint16(i)}, Extends: true})
	}
	return result, nil
}

func (u *unchangedList) Do(_ context.Context, p risk.Params, _ []risk.Item, _ []risk.Body) (*apiv1.Receipt, error) {
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(heap)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.heap = max(u.heap, heap[0].Value.Uint64())
	return &apiv1.Receipt{Outcomes: slices.Repeat([]*apiv1.Outcome{{Status: risk.Extended.String()}}, len(p.(*risk.Extend).Listings))}, nil
}

// BenchmarkUnchangedImport measures one import of b.N commands without the sending, and its memory.
func BenchmarkUnchangedImport(b *testing.B) {
	count, template, network := b.N*risk.MaxItems, client.NewReport(risk.KindDevice, time.Now()), &unchangedList{}
	rows, err := template.OpenRows(load.BenchValues(count, time.Now()), time.Now(), client.RowOptions{Format: client.FormatValues})
	if err != nil {
		b.Fatal(err)
	}
	im := &client.Importer{Template: template, Keys: testKeyring(b, 1), To: network, Comparer: network}
	if got, err := im.Run(b.Context(), rows); err != nil || got.Extended != count {
		b.Fatal(got, err)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(count), "ns/listing")
	b.ReportMetric(float64(network.heap)/1e6, "live-heap-MB")
}
