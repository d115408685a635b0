package suggest

import (
	"cmp"
	"context"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"
)

// The search puts a price on each good payment that is stopped, and adds the rule with the largest gain
// until none gains any more. Each of many prices gives some sets, and a budget takes the best that it allows.

const (
	maxRules      = 5
	maxConditions = 3
	// conditionCost is the worth that each condition must bring, so that chance finds few.
	conditionCost = 1.5
	// beamWidth is how many unfinished rules get a further condition.
	beamWidth = 12
	// narrowing is about how many times fewer good payments a further condition may leave.
	narrowing = 4
	prices    = 12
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

// yield is what some rows add up to.
type yield struct {
	worth float64
	good  int
}

func (y *yield) add(worth float64) {
	y.worth += worth
	if worth == 0 {
		y.good++
	}
}

func (y yield) gain(price float64) float64 { return y.worth - price*float64(y.good) }

// candidate is a set of rules.
type candidate struct {
	rules     []rule
	worth     float64 // less the cost of its conditions
	goodShare float64
}

func bestWithin(candidates []candidate, budget float64) []rule {
	var best candidate
	for _, c := range candidates {
		if c.goodShare <= budget && c.worth > best.worth {
			best = c
		}
	}
	return best.rules
}

// search returns sets for budgets up to maxBudget.
func (t *table) search(ctx context.Context, maxBudget float64) ([]candidate, error) {
	var all yield
	for _, worth := range t.worth {
		all.add(worth)
	}
	// At the first price, not even all frauds are worth the largest budget four times over.
	price := 4 * all.worth / (maxBudget * float64(t.good))
	byPrice := make([][]candidate, prices)
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range byPrice {
		thisPrice := price
		group.Go(func() error {
			byPrice[i] = t.cover(ctx, thisPrice, maxBudget)
			return ctx.Err()
		})
		price /= priceStep
	}
	err := group.Wait()
	return slices.Concat(byPrice...), err
}

// cover returns the sets of the first rule, of the first two, and so on.
func (t *table) cover(ctx context.Context, price, maxBudget float64) (sets []candidate) {
	rows := make([]int32, len(t.worth))
	for i := range rows {
		rows[i] = int32(i)
	}
	var found []rule
	for len(found) < maxRules && ctx.Err() == nil {
		next := t.bestRule(rows, price)
		if next == nil {
			break
		}
		found = append(slices.Clip(found), next)
		set := t.measure(found)
		if set.goodShare > maxBudget {
			break
		}
		sets = append(sets, set)
		rows = slices.DeleteFunc(rows, next.matches)
	}
	return sets
}

// measure takes the share of good payments from the last third of the rows if it is larger there. The
// counters begin empty, and a business grows.
func (t *table) measure(rules []rule) candidate {
	var matched, lately, matchedLately yield
	for row, worth := range t.worth {
		isMatched := slices.ContainsFunc(rules, func(r rule) bool { return r.matches(int32(row)) })
		isLate := 3*row >= 2*len(t.worth)
		if isMatched {
			matched.add(worth)
		}
		if isLate {
			lately.add(worth)
		}
		if isMatched && isLate {
			matchedLately.add(worth)
		}
	}
	return candidate{
		rules: rules, worth: matched.worth - conditionCost*float64(len(slices.Concat(rules...))),
		goodShare: max(float64(matched.good)/float64(t.good), float64(matchedLately.good)/float64(max(1, lately.good))),
	}
}

// draft is a rule with what it matches.
type draft struct {
	rule
	yield
}

// bestRule returns the rule with the largest gain among the rows, or nil if none gains anything.
func (t *table) bestRule(rows []int32, price float64) (best rule) {
	bestGain := 0.0
	beam := []draft{{}}
	for length := 1; length <= maxConditions; length++ {
		var longer []draft
		for _, d := range beam {
			longer = t.appendLonger(longer, d.rule, rows)
		}
		for _, d := range longer {
			if gain := d.gain(price) - conditionCost*float64(length); gain > bestGain {
				best, bestGain = d.rule, gain
			}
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
func (t *table) appendLonger(drafts []draft, r rule, rows []int32) []draft {
	if len(r) > 0 {
		rows = slices.DeleteFunc(slices.Clone(rows), func(row int32) bool { return !r.matches(row) })
	}
	var all yield
	for _, row := range rows {
		all.add(t.worth[row])
	}
	rest := func(part yield) yield { return yield{all.worth - part.worth, all.good - part.good} }
	add := func(c condition, y yield) {
		if y.worth >= conditionCost && y.good < all.good && !r.has(c.column, c.comparison) {
			drafts = append(drafts, draft{append(slices.Clip(r), c), y})
		}
	}
	for _, c := range t.columns {
		var bins [maxBins]yield
		for _, row := range rows {
			bins[c.bins[row]].add(t.worth[row])
		}
		var lower yield
		for i := range c.thresholds {
			lower = yield{lower.worth + bins[i].worth, lower.good + bins[i].good}
			add(condition{c, atLeast, i}, rest(lower))
			add(condition{c, below, i}, lower)
		}
		for i := range c.words {
			add(condition{c, equals, i}, bins[i])
		}
		if len(c.words) > 0 { // other than the usual one
			add(condition{c, differs, 0}, rest(bins[0]))
		}
	}
	return drafts
}
