package payers

import (
	"math"
	"slices"

	"github.com/risknet/risknet/risk/blame"
)

// periodCount is the count of a payee's payers in one [blame.Period].
type periodCount struct {
	alternatives     []*periodCount // see strongest
	firstUncheckedMs int64          // of the first fraud without a decision, or zero

	payers  blame.Payers
	firstMs int64 // of the first payer
	// lacksHistory means that decisions of the period are missing, and that the file does not replace them.
	lacksHistory bool
	// reliesOnRows means that only undisputed rows show that the file replaces the missing decisions.
	reliesOnRows bool
	undatedLine  int
	fromMs       int64
	uncounted    int // rows that are not stored, and lack a payer or a time
}

func (c *periodCount) asOf(h *History, atMs int64) blame.Payers {
	count := c.payers
	count.AreMore = count.AreMore || c.isIncomplete(h)
	count.IsNew = count.All > 0 && !c.payers.AreMore && blame.IsNewPayee(c.firstMs, h.FromMs, atMs)
	return count
}

// counter counts the stored payments and a file's rows in one period.
type counter struct {
	*join
	history        *History
	from, to       int64
	missingUntilMs int64 // earlier decisions may be missing
	isCleared      map[Order]bool

	added     []Sale         // the payers of rows that are not stored
	byPayer   map[uint64]int // indexes into added
	nextCount int            // the length of added at which to count again

	isCertain        bool
	coversGap        bool // a row without a dispute or a finding lies before missingUntilMs
	hasUndatedPayers bool
	undatedLine      int // of the first such payer
	uncounted        int
}

// countPeriod counts the payers as of a time. It can fail only if there is a file.
func (p *Payee) countPeriod(h *History, file *File, atMs int64) (*periodCount, error) {
	c := &counter{join: p.newJoin(), history: h, missingUntilMs: p.search.CompleteFromMs, byPayer: map[uint64]int{}, nextCount: manyPayers}
	c.isCleared = p.isCleared
	c.from, c.to = periodOf(c.sales(), atMs)
	if p.IsOnlyInFile {
		c.missingUntilMs = math.MaxInt64
	}
	isSharedAlias, err := c.findSharedAliases(file, p.identifiers())
	if err != nil {
		return nil, err
	}
	err = file.visitRows(p.identifiers(), func(row *Row) bool {
		if row.hasAlias() && isSharedAlias[row.Payer[0]] {
			row.Payer = row.Payer[:0]
		}
		if row.Status == Paid && (file.LacksColumns || row.AtMs == 0) {
			c.addUncounted(row)
		}
		if row.Status == Paid && !file.LacksColumns {
			return c.addRow(row)
		}
		// The row adds no payer, but may show that several victims are one person, even after their refunds.
		if row.Status == Paid || p.unpaid[row.Order] != Paid {
			c.merge(row)
		}
		return true
	})
	count := c.count()
	count.undatedLine, count.fromMs, count.uncounted = c.undatedLine, c.from, c.uncounted
	count.payers.AreMore = c.isCertain
	isComplete := file != nil && file.IsComplete && !c.hasUndatedPayers
	count.lacksHistory = c.missingUntilMs > c.from && !c.coversGap && !isComplete && !c.isCertain
	count.reliesOnRows = c.coversGap && !isComplete
	c.noteUncheckedFrauds(count)
	return count, err
}

func (c *counter) isInPeriod(s Sale) bool { return c.from < s.AtMs && s.AtMs <= c.to }

func (c *counter) addUncounted(row *Row) {
	isKnown := len(c.byOrder[row.Order]) > 0 || c.search.isDisputed(row.Order, row.Payer)
	mayBeInPeriod := row.AtMs == 0 || c.isInPeriod(Sale{AtMs: row.AtMs})
	if !isKnown && mayBeInPeriod {
		c.uncounted++
	}
}

// addRow returns false once further rows can change nothing.
func (c *counter) addRow(row *Row) bool {
	sale, isStored := c.merge(row)
	if sale.AtMs == 0 && !c.hasUndatedPayers {
		c.hasUndatedPayers, c.undatedLine = true, row.Line
	}
	if !sale.makesPayer || !c.isInPeriod(sale.Sale) {
		return true
	}
	c.coversGap = c.coversGap || !sale.isDisputed && !sale.hasFinding && !c.isCleared[row.Order] && sale.AtMs < c.missingUntilMs
	if isStored {
		return true
	}
	key := row.payerKey()
	if i, isKnown := c.byPayer[key]; isKnown && key != 0 {
		c.added[i].AtMs = min(c.added[i].AtMs, row.AtMs)
		return true
	}
	c.byPayer[key] = len(c.added)
	c.added = append(c.added, Sale{Parties: slices.Clone(row.Payer), AtMs: row.AtMs})
	if len(c.added) >= c.nextCount {
		c.nextCount = len(c.added) * 3 / 2
		c.isCertain = areEnough(c.count().payers)
	}
	return !c.isCertain
}

// payerKey is equal for rows with the same identifiers, and for copies of a row without any. Zero equals nothing.
func (r *Row) payerKey() (key uint64) {
	if len(r.Payer) == 0 && r.Order != 0 {
		return uint64(r.Order) + uint64(r.AtMs/day)
	}
	for _, id := range r.Payer {
		key += id.Hash
	}
	return key
}

func (c *counter) count() *periodCount {
	sales := slices.DeleteFunc(c.sales(), func(s Sale) bool { return !c.isInPeriod(s) })
	sales = append(sales, c.added...)
	count := &periodCount{payers: c.history.tally(sales), firstMs: c.to}
	for _, sale := range sales {
		count.firstMs = min(count.firstMs, sale.AtMs)
	}
	return count
}

// areEnough reports whether a payee has so many payers that further ones change nothing.
func areEnough(count blame.Payers) bool { return count.All >= manyPayers && count.AreTooMany() }
