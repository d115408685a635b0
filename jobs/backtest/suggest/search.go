package suggest

import (
	"cmp"
	"context"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"
)

// The search puts a price on each good payment that is stopped. It adds the rule with the largest gain that
// fits the remaining budget, until none gains any more. Each price gives one set, and the best set wins.

const (
	maxRules      = 5
	maxConditions = 3
	// conditionCost is the worth that each condition must bring, so that chance finds few.
	conditionCost = 1.5
	// beamWidth is how many unfinished rules get a further condition.
	beamWidth = 12
	// narrowing is about how many times fewer good payments a further condition may leave.
	narrowing = 4
	maxPrices = 12
	priceStep = 1.7
)

type comparison uint8

const (
	atLeast comparison = iota
	below
	equals
	differs
)

// condition compares a column with its threshold or word of this index.
type condition struct {
	*column
	comparison comparison
	index      int
}

func (c condition) holds(row int32) bool {
	bin := int(c.bins[row])
	switch c.comparison {
	case atLeast:
		return bin > c.index
	case below:
		return bin <= c.index
	case equals:
		return bin == c.index
	}
	return bin != c.index
}

// rule matches if all its conditions hold.
type rule []condition

func (r rule) matches(row int32) bool {
	return !slices.ContainsFunc(r, func(c condition) bool { return !c.holds(row) })
}

// candidate is a set of rules.
type candidate struct {
	rules []rule
	worth float64 // less the cost of its conditions
}

// search returns the best rules that together match at most the budget's share of the good payments.
func (t *table) search(ctx context.Context, budget float64) ([]rule, error) {
	rows := t.allRows()
	all := t.sum(rows)
	allowance := yield{good: int(budget * float64(all.good)), lateGood: int(budget * float64(all.lateGood))}
	prices := choosePrices(all, budget)
	byPrice := make([]candidate, len(prices))
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, price := range prices {
		group.Go(func() error {
			byPrice[i] = t.cover(ctx, rows, price, allowance)
			return ctx.Err()
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return slices.MaxFunc(byPrice, func(a, b candidate) int { return cmp.Compare(a.worth, b.worth) }).rules, nil
}

// choosePrices returns falling prices. At the first, all frauds together are worth only half the budget. None
// is so low that a rule with less than minLift would gain, because such rules fill the budget with noise.
func choosePrices(all yield, budget float64) (prices []float64) {
	worthPerGood := all.worth / float64(all.good)
	lowest := minLift * worthPerGood
	for price := 2 * worthPerGood / budget; price > lowest && len(prices) < maxPrices-1; price /= priceStep {
		prices = append(prices, price)
	}
	return append(prices, lowest)
}

// cover adds one rule after another, each for the rows that the previous ones do not match.
func (t *table) cover(ctx context.Context, rows rowSet, price float64, allowance yield) (set candidate) {
	for len(set.rules) < maxRules && ctx.Err() == nil {
		next := t.bestRule(rows, price, allowance)
		if next.rule == nil {
			break
		}
		set.rules = append(set.rules, next.rule)
		set.worth += next.worth - conditionCost*float64(len(next.rule))
		allowance = allowance.minus(next.yield)
		rows = rows.where(func(row int32) bool { return !next.matches(row) })
	}
	return set
}

// draft is a rule with what it matches.
type draft struct {
	rule
	yield
}

// bestRule returns the draft with the largest gain that fits the allowance. Its rule is nil if none gains anything.
func (t *table) bestRule(rows rowSet, price float64, allowance yield) (best draft) {
	bestGain := 0.0
	beam := []draft{{}}
	for length := 1; length <= maxConditions; length++ {
		var longer []draft
		for _, d := range beam {
			longer = t.appendLonger(longer, d.rule, rows)
		}
		for _, d := range longer {
			if gain := d.gain(price) - conditionCost*float64(length); gain > bestGain && d.fits(allowance) {
				best, bestGain = d, gain
			}
		}
		if length == maxConditions {
			break
		}
		hopedPrice := price
		for range maxConditions - length {
			hopedPrice /= narrowing
		}
		beam = mostPromising(longer, hopedPrice)
	}
	return best
}

// mostPromising returns the drafts with the largest gain, but only one for each choice of columns.
func mostPromising(drafts []draft, price float64) (beam []draft) {
	slices.SortStableFunc(drafts, func(a, b draft) int { return cmp.Compare(b.gain(price), a.gain(price)) })
	for _, d := range drafts {
		if len(beam) == beamWidth {
			break
		}
		if !slices.ContainsFunc(beam, d.readsLike) {
			beam = append(beam, d)
		}
	}
	return beam
}

func (d draft) readsLike(other draft) bool {
	return !slices.ContainsFunc(d.rule, func(c condition) bool { return !other.has(c.column, c.comparison) })
}

func (r rule) has(column *column, comparison comparison) bool {
	return slices.ContainsFunc(r, func(c condition) bool { return c.column == column && c.comparison == comparison })
}

// appendLonger appends r with each further condition that keeps a fraud.
func (t *table) appendLonger(drafts []draft, r rule, rows rowSet) []draft {
	for _, c := range r {
		rows = rows.where(c.holds)
	}
	all := t.sum(rows)
	add := func(c condition, y yield) {
		if y.worth >= conditionCost && y.good < all.good && !r.has(c.column, c.comparison) {
			drafts = append(drafts, draft{append(slices.Clip(r), c), y})
		}
	}
	for _, c := range t.columns {
		bins := t.sumByBin(c, rows)
		var lower yield
		for i := range c.thresholds {
			lower = lower.plus(bins[i])
			add(condition{c, atLeast, i}, all.minus(lower))
			add(condition{c, below, i}, lower)
		}
		for i := range c.words {
			add(condition{c, equals, i}, bins[i])
		}
		if len(c.words) > 0 { // other than the usual one
			add(condition{c, differs, 0}, all.minus(bins[0]))
		}
	}
	return drafts
}
