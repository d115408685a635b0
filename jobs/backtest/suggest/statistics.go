package suggest

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
)

// victim counts the frauds of one defrauded payer. The statistics treat payers as independent, but not
// payments, because one stolen card causes many similar frauds.
type victim struct{ frauds, matched int }

// victims returns the defrauded payers of all, in an order that does not depend on their identifiers.
func victims(all, matched *Counts) []victim {
	list := make([]victim, 0, all.DefraudedPayers)
	for payer, frauds := range all.fraudsByPayer {
		list = append(list, victim{frauds, matched.fraudsByPayer[payer]})
	}
	for range matched.fraudsWithoutPayer() {
		list = append(list, victim{frauds: 1, matched: 1})
	}
	for range all.fraudsWithoutPayer() - matched.fraudsWithoutPayer() {
		list = append(list, victim{frauds: 1})
	}
	slices.SortFunc(list, func(a, b victim) int { return cmp.Or(a.frauds-b.frauds, a.matched-b.matched) })
	return list
}

// negligible is a probability too small to affect a comparison with maxChance.
const negligible = 1e-18

// chanceOfAtLeast returns the probability that at least count victims have a matching fraud, if each fraud
// matches independently at the given rate. This is the upper tail of a Poisson binomial distribution.
func chanceOfAtLeast(count int, victims []victim, rate float64) (tail float64) {
	// chances[i] is the probability that exactly lowest+i of the victims so far have a match.
	chances, lowest := []float64{1}, 0
	for _, v := range victims {
		miss := math.Pow(1-rate, float64(v.frauds))
		chances = append(chances, 0)
		for i := len(chances) - 1; i > 0; i-- {
			chances[i] = chances[i]*miss + chances[i-1]*(1-miss)
		}
		chances[0] *= miss
		// Trimming both ends avoids quadratic time.
		for chances[0] < negligible {
			chances = chances[1:]
			lowest++
		}
		for chances[len(chances)-1] < negligible {
			chances = chances[:len(chances)-1]
		}
	}
	for i, chance := range chances {
		if lowest+i >= count {
			tail += chance
		}
	}
	return tail
}

// Interval is a 95% confidence interval for a share. Its ends are between 0 and 1.
type Interval struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

const resamples = 2000

// fraudShareInterval estimates the interval for the share of matched frauds with a percentile bootstrap
// over the victims. The same victims always give the same interval.
func fraudShareInterval(victims []victim) Interval {
	random := rand.New(rand.NewPCG(1, 1))
	shares := make([]float64, resamples)
	for i := range shares {
		var sum victim
		for range victims {
			v := victims[random.IntN(len(victims))]
			sum.frauds += v.frauds
			sum.matched += v.matched
		}
		shares[i] = float64(sum.matched) / float64(sum.frauds)
	}
	slices.Sort(shares)
	const outside = resamples / 40 // 2.5% at each end
	// If every victim is matched, or none, all resamples agree. The exact binomial bound covers these cases.
	bound := math.Pow(0.025, 1/float64(len(victims)))
	return Interval{Low: min(shares[outside], bound), High: max(shares[resamples-1-outside], 1-bound)}
}
