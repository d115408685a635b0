package registry

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// BenchmarkFindPage measures the cost of one page over 200,000 listings, with filters that match no
// listings, a few, or all of them. It shows how long a search competes with checks for CPU, and how
// fast a client can read the whole list.
//
// The reporter and the code are part of a listing's database key. A filter on the time of change
// costs more, because it must read each listing's record.
func BenchmarkFindPage(b *testing.B) {
	const listingCount = 200_000
	service := newTestService(b)
	for from := 0; from < listingCount; from += risk.MaxItems {
		var batch []listingSpec
		for n := from; n < from+risk.MaxItems; n++ {
			batch = append(batch, listingSpec{subject: n, code: uint16(1 + n%500)})
		}
		service.reportListings(service.Members[0], batch...)
	}
	code := uint32(77)
	for name, req := range map[string]*apiv1.FindListingsRequest{
		"match=none,by=reporter":    {Reporter: service.Members[1].ID.String()},
		"match=few,by=code":         {Code: &code},
		"match=none,by=change_time": {ChangedSinceMs: service.At.AddDate(1, 0, 0).UnixMilli()},
		"match=all,limit=50":        {Limit: 50},
		"match=all,limit=1000":      {},
	} {
		b.Run(name, func(b *testing.B) {
			recordsRead := 0
			for b.Loop() {
				page, err := service.findPage(b.Context(), req, maxPageReads)
				if err != nil {
					b.Fatal(err)
				}
				recordsRead += int(page.Read)
				if req.After = page.Next; page.Next == "" || len(page.Listings) > 0 && req.Limit == 50 {
					req.After = ""
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(recordsRead), "ns/record")
		})
	}
}
