package figures

import (
	"errors"
	"maps"
	"math"
	"math/big"
	"slices"
	"time"
)

// Month is the report of one month, about one institution or several. An institution closes a day
// when it sends the figures of that day.
type Month struct {
	Name         string   `json:"month"`        // such as 2026-12
	Institutions []string `json:"institutions"` // institutions that have closed a day of the month
	Days         int      `json:"days"`         // days of the month in the calendar
	Closed       int      `json:"closed_days"`  // days that at least one institution has closed
	Missing      []Remark `json:"missing"`      // days that are over, but not closed
	Corrected    []Remark `json:"corrected"`    // days of which there is more than one version
	Late         []Remark `json:"late"`         // days that were first closed later than LateAfter
	Unread       []Remark `json:"unread"`       // closed days that cannot be read; they are in no total
	Joined       []Remark `json:"joined"`       // institutions that closed no day of the month before, if others did
	Uncommitted  []Remark `json:"uncommitted"`  // days that do not match their hash in the ledger
	Known        []Known  `json:"known"`        // figures from the network's own data
	All          []Line   `json:"all"`          // a line for each currency
	By           []Line   `json:"by_institution"`
	Rails        []Line   `json:"rails"`
	Scenes       []Line   `json:"scenes"`
	Wallets      []Line   `json:"wallets"` // payments with foreign wallets or abroad, by country
	Daily        []DaySum `json:"daily"`

	// The first chapter has the following tables. Their lines have totals since launch.
	RailChannels      []Line `json:"rail_channels"`
	ForeignWallets    []Line `json:"foreign_wallets"`     // inbound payments, by wallet and country
	AllForeignWallets []Line `json:"all_foreign_wallets"` // their sum in each currency
	Launch            Launch `json:"launch"`

	start              time.Time // start of the month
	walletsPartlyNamed bool      // see monthCounter.areWalletsPartlyNamed
}

// LateAfter is the time that an institution has to close a day, counted from the end of the day.
const LateAfter = 24 * time.Hour

// Line is a row of the report.
type Line struct {
	Of       string  `json:"of"` // rail, scene, wallet or institution that the line is about
	Channel  string  `json:"channel,omitempty"`
	Country  string  `json:"country,omitempty"`
	Currency string  `json:"currency"`
	Count    int64   `json:"count"`
	Amount   int64   `json:"amount"` // minor units
	Days     int     `json:"days"`   // closed days, over which Daily is computed
	Daily    Average `json:"daily"`
	Change   *Change `json:"change"` // null if the two months cannot be compared
	Sum      Total   `json:"since_january"`
	// SinceLaunch is set in the tables of the first chapter, and in All and Rails of [Month].
	SinceLaunch Total `json:"since_launch,omitzero"`
}

// Average is a daily average. It is rounded, and a half is rounded up.
type Average struct {
	Count  int64 `json:"count"`
	Amount int64 `json:"amount"`
}

// Change is the difference from the daily average of the month before, in thousandths of that
// average.
type Change struct {
	Count  int64 `json:"count_per_mille"`
	Amount int64 `json:"amount_per_mille"`
}

// Total is a sum of payments.
type Total struct {
	Count  int64 `json:"count"`
	Amount int64 `json:"amount"`
}

// DaySum has the payments of all institutions on one day, for the charts.
type DaySum struct {
	Date   string `json:"date"`
	Count  int64  `json:"count"`
	Amount int64  `json:"amount_cny"` // only payments in yuan; the unit is fen
}

func parseMonth(month string) (time.Time, error) {
	start, err := time.Parse("2006-01", month)
	if err != nil || start.Year() < 2000 {
		return start, errors.New("month: must be a year and a month, like 2026-12")
	}
	return start, nil
}

// Span returns the first and the last day that the report of a month needs, apart from the totals
// since launch. The first day is in January, because the report has totals since then. For the
// report of January itself, it is in the month before.
func Span(month string) (from, to string, err error) {
	start, err := parseMonth(month)
	if err != nil {
		return "", "", err
	}
	first, january := start.AddDate(0, -1, 0), time.Date(start.Year(), 1, 1, 0, 0, 0, 0, time.UTC)
	if first.After(january) {
		first = january
	}
	return first.Format(time.DateOnly), start.AddDate(0, 1, -1).Format(time.DateOnly), nil
}

func (t *Total) add(f *Figure) {
	t.Count, t.Amount = addCapped(t.Count, f.Count), addCapped(t.Amount, f.Amount)
}

// Report returns the report of a month. The argument days has the newest version of each closed day
// up to the end of the month. The argument unread has the days that were closed, but cannot be read.
func Report(month string, days []Day, unread []Remark, now time.Time) (*Month, error) {
	return ReportSinceLaunch(month, nil, days, unread, now)
}

// ReportSinceLaunch is [Report] with earlier totals, which may be nil. Closed days that the earlier
// totals include are not added to the totals since launch again. If the earlier totals end after the
// month, they are left out, because they cannot be divided.
func ReportSinceLaunch(month string, earlier *EarlierTotals, days []Day, unread []Remark, now time.Time) (*Month, error) {
	start, err := parseMonth(month)
	if err != nil {
		return nil, err
	}
	m := &Month{Name: month, Institutions: []string{}, Daily: []DaySum{}, Joined: []Remark{}, Uncommitted: []Remark{}, Known: []Known{}, start: start, Days: start.AddDate(0, 1, -1).Day()}
	c := newMonthCounter(start, earlier)
	unread = slices.Clone(unread)
	for i := range unread {
		unread[i].Institution = printable(unread[i].Institution)
	}
	daily, daysBefore, closed := map[string]*DaySum{}, map[string]bool{}, map[string]map[string]bool{}
	for _, day := range days {
		d := &day
		if len(d.Date) != len(time.DateOnly) {
			continue
		}
		d.Institution = printable(d.Institution)
		dayMonth := d.Date[:len(month)]
		if (dayMonth == c.month || dayMonth == c.monthBefore) && closed[d.Institution] == nil {
			closed[d.Institution] = map[string]bool{}
		}
		switch dayMonth {
		case c.month:
			if daily[d.Date] == nil {
				daily[d.Date] = &DaySum{Date: d.Date}
			}
			daily[d.Date].add(d)
			closed[d.Institution][d.Date] = true
			m.addRemarks(d)
			if !slices.Contains(m.Institutions, d.Institution) {
				m.Institutions = append(m.Institutions, d.Institution)
			}
		case c.monthBefore:
			daysBefore[d.Date], closed[d.Institution][d.Date] = true, true
		}
		c.add(d)
	}
	c.compareMonths(m, closed)
	for _, r := range unread { // these days are closed, so they are not missing
		if closed[r.Institution] != nil {
			closed[r.Institution][r.From] = true
		}
	}
	m.Unread = Join(unread)
	slices.Sort(m.Institutions)
	m.findMissing(closed, now.Format(time.DateOnly))
	for _, date := range slices.Sorted(maps.Keys(daily)) {
		m.Daily = append(m.Daily, *daily[date])
	}
	m.Closed, c.closedDays = len(daily), dayCounts{len(daily), len(daysBefore)}
	c.fillTables(m)
	return m, nil
}

// compareMonths counts the closed days of each institution, and finds out whether the same
// institutions have closed days in both months. If an institution is new, the change of a total
// would mostly show that the institution is new, and not that payments have changed. So the report
// leaves such changes out.
func (c *monthCounter) compareMonths(m *Month, closed map[string]map[string]bool) {
	c.ownDays, c.isComparable = map[string]dayCounts{}, true
	var joined []Remark
	for institution, dates := range closed {
		var days dayCounts
		span := Remark{Institution: institution}
		for _, date := range slices.Sorted(maps.Keys(dates)) {
			if date[:len(c.month)] == c.monthBefore {
				days.monthBefore++
				continue
			}
			if days.month++; days.month == 1 {
				span.From = date
			}
			span.To = date
		}
		if c.ownDays[institution] = days; days.monthBefore == 0 {
			joined = append(joined, span)
		}
		c.isComparable = c.isComparable && days.month > 0 && days.monthBefore > 0
	}
	if len(joined) < len(closed) { // else no institution closed a day of the month before
		m.Joined = Join(joined)
	}
}

func (s *DaySum) add(d *Day) {
	for i := range d.Figures {
		f := &d.Figures[i]
		s.Count = addCapped(s.Count, f.Count)
		if f.Currency == "CNY" {
			s.Amount = addCapped(s.Amount, f.Amount)
		}
	}
}

func average(sum int64, days int) int64 {
	if days == 0 {
		return 0
	}
	n := int64(days)
	return sum/n + (2*(sum%n)+n)/(2*n)
}

// changePerMille compares two daily averages before they are rounded. It returns the difference in
// thousandths, and a half is rounded up.
func changePerMille(count int64, days int, countBefore int64, daysBefore int) int64 {
	numerator := new(big.Int).Mul(big.NewInt(count), big.NewInt(2000*int64(daysBefore)))
	denominator := new(big.Int).Mul(big.NewInt(countBefore), big.NewInt(int64(days)))
	numerator.Add(numerator, denominator)
	ratio := numerator.Div(numerator, denominator.Lsh(denominator, 1))
	if !ratio.IsInt64() {
		return math.MaxInt64
	}
	return ratio.Int64() - 1000
}
