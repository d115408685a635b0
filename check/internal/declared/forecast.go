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
	const headBytes = float64(unsafe.Sizeof(head{})) * spareHeadsPercent / 100
	items := min(payments*factor, subjects*busyTiles) * roomFor[tile]()
	if s.hasTotals {
		items = subjects * roomFor[total]()
	}
	if s.shape.HasDistinct {
		items += subjects*headBytes + min(sightings*factor, subjects*4*sampleSize)*roomFor[sighting]()
	}
	return int64(subjects*headBytes + items)
}

// roomFor returns the bytes that an item takes after a rebuild.
func roomFor[T any]() float64 {
	var item T
	return float64(unsafe.Sizeof(item)) * float64(spareItemsPercent[T]()) / 100
}
