package figures

import (
	"cmp"
	"slices"
	"time"
)

// lineKey identifies a row in one of the report's tables.
type lineKey struct{ name, channel, country, currency string }

// lineSums holds the totals of one row. yearToDate and sinceLaunch run to the end of the report's
// month.
type lineSums struct{ month, prevMonth, yearToDate, sinceLaunch Total }

// The tables of a [Month].
const (
	allTable = iota
	railTable
	railChannelTable
	foreignWalletTable
	foreignWalletTotalTable // one total row per currency
	institutionTable        // this table and those below omit the since-launch totals
	scenarioTable           // by payment scenario, such as offline or app
	crossBorderTable        // by direction (Scene) and foreign country
	tableCount
)

// monthCounter accumulates the sums for a monthly report. A day is "closed" once an institution has
// submitted its figures.
type monthCounter struct {
	month, prevMonth  string
	closedDays        dayCounts // days closed by at least one institution
	daysByInstitution map[string]dayCounts
	isComparable      bool // the same institutions reported in both months
	tables            [tableCount]map[lineKey]*lineSums
	launch            Launch // the period that the sinceLaunch totals cover
	// withWallets is the set of institutions that included wallet names in a day's inbound payments.
	// withoutWallets is the set of those that omitted the names. Both cover this month and the
	// previous one, and an institution can be in both.
	withWallets, withoutWallets map[string]bool
}

type dayCounts struct{ month, prevMonth int }

func newMonthCounter(start time.Time, earlier *EarlierTotals) *monthCounter {
	c := &monthCounter{month: start.Format("2006-01"), prevMonth: start.AddDate(0, -1, 0).Format("2006-01"), withWallets: map[string]bool{}, withoutWallets: map[string]bool{}}
	for i := range c.tables {
		c.tables[i] = map[lineKey]*lineSums{}
	}
	if earlier == nil || earlier.Until >= start.AddDate(0, 1, 0).Format(time.DateOnly) {
		return c
	}
	c.launch = Launch{From: earlier.Launched, EarlierUntil: earlier.Until, EarlierVersion: earlier.Version}
	for i := range earlier.Figures {
		f := &earlier.Figures[i]
		c.visitLines("", f, func(s *lineSums) { s.sinceLaunch.add(f) })
	}
	return c
}

// visitLines calls visit for each row that f contributes to, creating rows as needed.
func (c *monthCounter) visitLines(institution string, f *Figure, visit func(*lineSums)) {
	for table, key := range [tableCount]lineKey{
		railTable:          {name: f.Rail},
		railChannelTable:   {name: f.Rail, channel: f.displayedChannel()},
		foreignWalletTable: {name: f.Wallet, country: cmp.Or(f.Country, wallets[f.Wallet].homeCountry)},
		institutionTable:   {name: institution},
		scenarioTable:      {name: f.scenario()},
		crossBorderTable:   {name: f.Scene, country: f.Country},
	} {
		isForeignWalletTable := table == foreignWalletTable || table == foreignWalletTotalTable
		if table == crossBorderTable && f.Scene == "domestic" || isForeignWalletTable && f.Scene != "inbound" {
			continue
		}
		key.currency = f.Currency
		s := c.tables[table][key]
		if s == nil {
			s = &lineSums{}
			c.tables[table][key] = s
		}
		visit(s)
	}
}

// add adds the figures of a day to each table.
func (c *monthCounter) add(d *Day) {
	dayMonth := d.Date[:len(c.month)]
	if dayMonth > c.month {
		return
	}
	if c.launch.EarlierUntil == "" {
		c.launch.From = min(cmp.Or(c.launch.From, d.Date), d.Date)
	}
	if dayMonth >= c.prevMonth {
		c.recordWalletNames(d)
	}
	for i := range d.Figures {
		f := &d.Figures[i]
		c.visitLines(d.Institution, f, func(s *lineSums) {
			if dayMonth == c.month {
				s.month.add(f)
			}
			if dayMonth == c.prevMonth {
				s.prevMonth.add(f)
			}
			if dayMonth[:4] == c.month[:4] {
				s.yearToDate.add(f)
			}
			if d.Date > c.launch.EarlierUntil {
				s.sinceLaunch.add(f)
			}
		})
	}
}

// recordWalletNames updates withWallets and withoutWallets for a day.
func (c *monthCounter) recordWalletNames(d *Day) {
	switch {
	case d.HasWallets():
		c.withWallets[d.Institution] = true
	case slices.ContainsFunc(d.Figures, func(f Figure) bool { return f.Scene == "inbound" }):
		c.withoutWallets[d.Institution] = true
	}
}

// hasInconsistentWalletNames reports whether any institution supplied wallet names on some days but
// not on others. The month-on-month change of a wallet would then be misleading.
func (c *monthCounter) hasInconsistentWalletNames() bool {
	for institution := range c.withWallets {
		if c.withoutWallets[institution] {
			return true
		}
	}
	return false
}

func (c *monthCounter) fillTables(m *Month) {
	m.Launch, m.walletsPartlyNamed = c.launch, c.hasInconsistentWalletNames()
	// m.By is broken down by institution, m.Scenes by scenario, and m.Wallets by direction and country.
	for table, lines := range [tableCount]*[]Line{allTable: &m.All, railTable: &m.Rails, railChannelTable: &m.RailChannels, foreignWalletTable: &m.ForeignWallets,
		foreignWalletTotalTable: &m.AllForeignWallets, institutionTable: &m.By, scenarioTable: &m.Scenes, crossBorderTable: &m.Wallets} {
		*lines = c.sortedLines(table)
	}
	sortByRailAndChannel(m.RailChannels)
}

// sortedLines returns the rows of a table, ordered by currency with CNY first, and then by
// descending amount. An institution's averages are computed over the days that it closed.
func (c *monthCounter) sortedLines(table int) []Line {
	lines, isTableComparable := []Line{}, c.isComparable && (table != foreignWalletTable || !c.hasInconsistentWalletNames())
	for key, s := range c.tables[table] {
		days, isComparable, sinceLaunch := c.closedDays, isTableComparable, s.sinceLaunch
		if table >= institutionTable {
			sinceLaunch = Total{}
		}
		if s.month.Count == 0 && s.yearToDate.Count == 0 && s.prevMonth.Count == 0 && sinceLaunch.Count == 0 {
			continue
		}
		if table == institutionTable {
			days, isComparable = c.daysByInstitution[key.name], true
		}
		// Of is the row's name, and Sum is its year-to-date total.
		line := Line{Of: key.name, Channel: key.channel, Country: key.country, Currency: key.currency, Count: s.month.Count, Amount: s.month.Amount, Sum: s.yearToDate, SinceLaunch: sinceLaunch,
			Days: days.month, Daily: Average{divideRounded(s.month.Count, days.month), divideRounded(s.month.Amount, days.month)}}
		if isComparable && s.prevMonth.Count > 0 && s.prevMonth.Amount > 0 && days.month > 0 {
			line.Change = &Change{changePerMille(s.month.Count, days.month, s.prevMonth.Count, days.prevMonth), changePerMille(s.month.Amount, days.month, s.prevMonth.Amount, days.prevMonth)}
		}
		lines = append(lines, line)
	}
	slices.SortFunc(lines, func(a, b Line) int {
		return cmp.Or(compareCurrencies(a.Currency, b.Currency), cmp.Compare(b.Amount, a.Amount), cmp.Compare(b.Sum.Amount, a.Sum.Amount), cmp.Compare(a.Of, b.Of), cmp.Compare(a.Country, b.Country))
	})
	return lines
}

// compareCurrencies orders CNY first and the rest alphabetically.
func compareCurrencies(a, b string) int {
	switch {
	case a == b:
		return 0
	case a == "CNY":
		return -1
	case b == "CNY":
		return 1
	}
	return cmp.Compare(a, b)
}
