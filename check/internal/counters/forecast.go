package counters

import (
	"math"

	"github.com/risknet/risknet/check/internal/lists"
)

// Forecast returns the bytes that the store will take once it has factor times as many payments.
//
// Customers come back, so their number grows more slowly than that. The subjects with one and with two payments tell how
// many have not been seen yet (Chao's estimator).
func (s *Store) Forecast(factor float64) int64 {
	var subjects, once, twice, payments, sightings float64
	s.eachShard(func(sh *shard) {
		for _, key := range sh.subjects() {
			count := sh.weigh(key).Count
			subjects, payments = subjects+1, payments+float64(count)
			sightings += float64(len(sh.sightings.Get(key)))
			switch count {
			case 1:
				once++
			case 2:
				twice++
			}
		}
	})
	if unseen := once * (once - 1) / (2 * (twice + 1)); unseen > 0 {
		subjects += unseen * -math.Expm1(-(factor-1)*once/unseen)
	}
	bytes := lists.BytesFor[word](subjects, min(payments*factor, subjects*busyWindow))
	if s.hasTotals {
		bytes = lists.BytesFor[total](subjects, subjects)
	}
	if s.shape.HasDistinct {
		bytes += lists.BytesFor[sighting](subjects, min(sightings*factor, subjects*4*sampleSize))
	}
	return int64(bytes)
}
