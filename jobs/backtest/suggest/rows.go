package suggest

// rowSet lists rows of a table by kind. Good payments from the last third of the table are kept apart,
// because rules must meet the budget there too: counters begin empty, and a business grows.
type rowSet struct{ frauds, earlyGood, lateGood []int32 }

// yield is what some rows add up to.
type yield struct {
	worth    float64
	good     int
	lateGood int // the part of good in the last third
}

func (y yield) plus(other yield) yield {
	return yield{y.worth + other.worth, y.good + other.good, y.lateGood + other.lateGood}
}

func (y yield) minus(other yield) yield {
	return yield{y.worth - other.worth, y.good - other.good, y.lateGood - other.lateGood}
}

func (y yield) gain(price float64) float64 { return y.worth - price*float64(y.good) }

// fits reports whether y has no more good payments than the allowance.
func (y yield) fits(allowance yield) bool {
	return y.good <= allowance.good && y.lateGood <= allowance.lateGood
}

func (t *table) allRows() (rows rowSet) {
	for row, worth := range t.worth {
		switch {
		case worth > 0:
			rows.frauds = append(rows.frauds, int32(row))
		case 3*row < 2*len(t.worth):
			rows.earlyGood = append(rows.earlyGood, int32(row))
		default:
			rows.lateGood = append(rows.lateGood, int32(row))
		}
	}
	return rows
}

// where returns the rows for which keep is true.
func (s rowSet) where(keep func(row int32) bool) rowSet {
	filter := func(rows []int32) (kept []int32) {
		for _, row := range rows {
			if keep(row) {
				kept = append(kept, row)
			}
		}
		return kept
	}
	return rowSet{filter(s.frauds), filter(s.earlyGood), filter(s.lateGood)}
}

func (t *table) sum(rows rowSet) yield {
	all := yield{good: len(rows.earlyGood) + len(rows.lateGood), lateGood: len(rows.lateGood)}
	for _, row := range rows.frauds {
		all.worth += t.worth[row]
	}
	return all
}

// sumByBin adds up the rows for each bin of a column. The search spends most of its time here.
func (t *table) sumByBin(c *column, rows rowSet) (bins [maxBins]yield) {
	for _, row := range rows.frauds {
		bins[c.bins[row]].worth += t.worth[row]
	}
	for _, row := range rows.earlyGood {
		bins[c.bins[row]].good++
	}
	for _, row := range rows.lateGood {
		bins[c.bins[row]].lateGood++
	}
	for i := range bins {
		bins[i].good += bins[i].lateGood
	}
	return bins
}
