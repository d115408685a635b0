package declared

import (
	"math"
	"unsafe"
)

// Forecast returns the bytes that the store will take once it has factor times as many payments.
//
// Customers come back, so their number grows more slowly than that. The subjects with one and with two payments tell how
// many have not been seen yet (Chao's estimator).
func (s *Store) Forecast(factor float64) int64 {
	var subjects, once, twice, payments, sightings float64
	s.eachShard(func(sh *shard) {
		for _, heads := range [...][]head{sh.tiles.heads, sh.totals.heads} {
			for _, h := range heads {
				if h.length == 0 {
					continue
				}
				count := sh.weigh(h.key).Count
				subjects, payments = subjects+1, payments+float64(count)
				sightings += float64(len(sh.sightings.get(h.key)))
				switch count {
				case 1:
					once++
				case 2:
					twice++
				}
			}
		}
	})
	if unseen := once * (once - 1) / (2 * (twice + 1)); unseen > 0 {
		subjects += unseen * -math.Expm1(-(factor-1)*once/unseen)
	}
	bytes := roomFor[word](subjects, min(payments*factor, subjects*busyWindow))
	if s.hasTotals {
		bytes = roomFor[total](subjects, subjects)
	}
	if s.shape.HasDistinct {
		bytes += roomFor[sighting](subjects, min(sightings*factor, subjects*4*sampleSize))
	}
	return int64(bytes)
}

// roomFor returns the bytes that lists take after growing.
func roomFor[T any](keys, items float64) float64 {
	var item T
	places := keys + (items-keys)*1.75 // a list's place is a power of two, and its earlier ones may be unused
	return keys*headsPercent/100*float64(unsafe.Sizeof(head{})) + places*(1+1.0/growthDivisor)*float64(unsafe.Sizeof(item))
}
