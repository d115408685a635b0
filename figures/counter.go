package figures

import (
	"cmp"
	"slices"
	"time"
)

// lineKey identifies a line.
type lineKey struct{ name, channel, country, currency string }

// lineSums has the totals of one line: for the month and for the month before, and up to the end of
// the month from January and from the launch.
type lineSums struct{ month, monthBefore, year, launch Total }

// The tables of a [Month].
const (
	allTable = iota
	railTable
	railChannelTable
	foreignWalletTable
	allForeignWalletTable
	institutionTable // this table and the following ones have no totals since launch
	sceneTable
	countryTable
	tableCount
)

// monthCounter collects the sums for the report of a month.
type monthCounter struct {
	month, monthBefore string
	closedDays         dayCounts            // days that at least one institution has closed
	ownDays            map[string]dayCounts // closed days of each institution
	isComparable       bool                 // the same institutions have closed days in both months
	tables             [tableCount]map[lineKey]*lineSums
	launch             Launch
	// withWallets and withoutWallets have the institutions that have closed a day with inbound
	// payments in one of the two months, with and without names of wallets.
	withWallets, withoutWallets map[string]bool
}

// dayCounts has the number of closed days in the month, and in the month before.
type dayCounts struct{ month, monthBefore int }

func newMonthCounter(start time.Time, earlier *EarlierTotals) *monthCounter {
	c := &monthCounter{month: start.Format("2006-01"), monthBefore: start.AddDate(0, -1, 0).Format("2006-01"), withWallets: map[string]bool{}, withoutWallets: map[string]bool{}}
	for i := range c.tables {
		c.tables[i] = map[lineKey]*lineSums{}
	}
	if earlier == nil || earlier.Until >= start.AddDate(0, 1, 0).Format(time.DateOnly) {
		return c
	}
	c.launch = Launch{From: earlier.Launched, EarlierUntil: earlier.Until, EarlierVersion: earlier.Version}
	for i := range earlier.Figures {
		f := &earlier.Figures[i]
		c.visitLines("", f, func(s *lineSums) { s.launch.add(f) })
	}
	return c
}

// visitLines visits the sums of each line in which a figure of an institution counts.
func (c *monthCounter) visitLines(institution string, f *Figure, visit func(*lineSums)) {
	for table, k := range [tableCount]lineKey{
		railTable:          {name: f.Rail},
		railChannelTable:   {name: f.Rail, channel: f.chapterChannel()},
		foreignWalletTable: {name: f.Wallet, country: cmp.Or(f.Country, wallets[f.Wallet].home)},
		institutionTable:   {name: institution},
		sceneTable:         {name: f.reportScene()},
		countryTable:       {name: f.Scene, country: f.Country},
	} {
		isForeignWalletTable := table == foreignWalletTable || table == allForeignWalletTable
		if table == countryTable && f.Scene == "domestic" || isForeignWalletTable && f.Scene != "inbound" {
			continue
		}
		k.currency = f.Currency
		s := c.tables[table][k]
		if s == nil {
			s = &lineSums{}
			c.tables[table][k] = s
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
	if dayMonth >= c.monthBefore {
		c.recordWalletNames(d)
	}
	for i := range d.Figures {
		f := &d.Figures[i]
		c.visitLines(d.Institution, f, func(s *lineSums) {
			if dayMonth == c.month {
				s.month.add(f)
			}
			if dayMonth == c.monthBefore {
				s.monthBefore.add(f)
			}
			if dayMonth[:4] == c.month[:4] {
				s.year.add(f)
			}
			if d.Date > c.launch.EarlierUntil {
				s.launch.add(f)
			}
		})
	}
}

// recordWalletNames records whether a day with inbound payments names their wallets.
func (c *monthCounter) recordWalletNames(d *Day) {
	switch {
	case d.HasWallets():
		c.withWallets[d.Institution] = true
	case slices.ContainsFunc(d.Figures, func(f Figure) bool { return f.Scene == "inbound" }):
		c.withoutWallets[d.Institution] = true
	}
}

// areWalletsPartlyNamed reports whether an institution has named wallets on only some days of the
// two months. The change of a wallet would then mostly show when the institution began to name it.
func (c *monthCounter) areWalletsPartlyNamed() bool {
	for institution := range c.withWallets {
		if c.withoutWallets[institution] {
			return true
		}
	}
	return false
}

func (c *monthCounter) fillTables(m *Month) {
	m.Launch, m.walletsPartlyNamed = c.launch, c.areWalletsPartlyNamed()
	for table, lines := range [tableCount]*[]Line{allTable: &m.All, railTable: &m.Rails, railChannelTable: &m.RailChannels, foreignWalletTable: &m.ForeignWallets,
		allForeignWalletTable: &m.AllForeignWallets, institutionTable: &m.By, sceneTable: &m.Scenes, countryTable: &m.Wallets} {
		*lines = c.sortedLines(table)
	}
	sortByRailAndChannel(m.RailChannels)
}

// sortedLines returns the rows of a table. Rows in yuan come first, then rows in other currencies.
// For each currency, the largest amounts come first. The averages of an institution are over its
// own closed days.
func (c *monthCounter) sortedLines(table int) []Line {
	lines, mayCompare := []Line{}, c.isComparable && (table != foreignWalletTable || !c.areWalletsPartlyNamed())
	for k, s := range c.tables[table] {
		days, isComparable, sinceLaunch := c.closedDays, mayCompare, s.launch
		if table >= institutionTable {
			sinceLaunch = Total{}
		}
		if s.month.Count == 0 && s.year.Count == 0 && s.monthBefore.Count == 0 && sinceLaunch.Count == 0 {
			continue
		}
		if table == institutionTable {
			days, isComparable = c.ownDays[k.name], true
		}
		line := Line{Of: k.name, Channel: k.channel, Country: k.country, Currency: k.currency, Count: s.month.Count, Amount: s.month.Amount, Sum: s.year, SinceLaunch: sinceLaunch,
			Days: days.month, Daily: Average{average(s.month.Count, days.month), average(s.month.Amount, days.month)}}
		if isComparable && s.monthBefore.Count > 0 && s.monthBefore.Amount > 0 && days.month > 0 {
			line.Change = &Change{changePerMille(s.month.Count, days.month, s.monthBefore.Count, days.monthBefore), changePerMille(s.month.Amount, days.month, s.monthBefore.Amount, days.monthBefore)}
		}
		lines = append(lines, line)
	}
	slices.SortFunc(lines, func(a, b Line) int {
		return cmp.Or(compareCurrencies(a.Currency, b.Currency), cmp.Compare(b.Amount, a.Amount), cmp.Compare(b.Sum.Amount, a.Sum.Amount), cmp.Compare(a.Of, b.Of), cmp.Compare(a.Country, b.Country))
	})
	return lines
}

// compareCurrencies puts the yuan before all other currencies.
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
