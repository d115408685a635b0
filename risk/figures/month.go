package figures

import (
	"maps"
	"math"
	"math/big"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

// Month is a monthly payment report for one or more institutions. A day is "closed" once an
// institution has submitted its figures for that day.
type Month struct {
	Name         string          `json:"month"`          // such as 2026-12
	Institutions []string        `json:"institutions"`   // institutions that closed a day this month
	Days         int             `json:"days"`           // calendar days in the month
	Closed       int             `json:"closed_days"`    // number of days closed by at least one institution
	Missing      []Remark        `json:"missing"`        // past days that are not closed
	Corrected    []Remark        `json:"corrected"`      // days with more than one version
	Late         []Remark        `json:"late"`           // days first closed after the LateAfter deadline
	Unread       []Remark        `json:"unread"`         // unreadable days, excluded from all totals
	Joined       []Remark        `json:"joined"`         // institutions that are new this month
	Uncommitted  []Remark        `json:"uncommitted"`    // days that do not match their hash in the ledger
	Known        []RiskStatistic `json:"known"`          // risk statistics, counted by the nodes
	All          []Line          `json:"all"`            // a line for each currency
	By           []Line          `json:"by_institution"` // breakdown by institution, one line each
	Rails        []Line          `json:"rails"`
	Scenes       []Line          `json:"scenes"`  // by payment scenario, such as offline or app
	Wallets      []Line          `json:"wallets"` // cross-border payments, by country
	Daily        []DaySum        `json:"daily"`
	PeakDay      *DaySum         `json:"peak_day"`     // the day with the most payments; null without payments
	YearChanges  []YearChange    `json:"year_on_year"` // a line for each currency

	// The following tables form the first chapter of the report. Their lines include totals since
	// the launch of the service.
	RailChannels      []Line `json:"rail_channels"`
	ForeignWallets    []Line `json:"foreign_wallets"`     // inbound payments, by wallet and country
	AllForeignWallets []Line `json:"all_foreign_wallets"` // total of ForeignWallets per currency
	Launch            Launch `json:"launch"`

	start              time.Time // start of the month
	walletsPartlyNamed bool      // some institution supplied wallet names on only some days
}

// LateAfter is the deadline for closing a day, measured from the end of that day.
const LateAfter = 24 * time.Hour

// Line is a row of the report.
type Line struct {
	Of       string  `json:"of"` // name of the rail, scenario, wallet or institution
	Channel  string  `json:"channel,omitempty"`
	Country  string  `json:"country,omitempty"`
	Currency string  `json:"currency"`
	Count    int64   `json:"count"`
	Amount   int64   `json:"amount"` // minor units
	Days     int     `json:"days"`   // closed days; the divisor of Daily
	Daily    Average `json:"daily"`
	Change   *Change `json:"change"`        // null if the two months cannot be compared
	Sum      Total   `json:"since_january"` // year-to-date total
	// SinceLaunch is set only in these tables of a [Month]: All, Rails, RailChannels, ForeignWallets
	// and AllForeignWallets.
	SinceLaunch Total `json:"since_launch,omitzero"`
}

// Average is a daily average, rounded half up.
type Average struct {
	Count  int64 `json:"count"`
	Amount int64 `json:"amount"`
}

// Change is the month-on-month change of a daily average, in per mille.
type Change struct {
	Count  int64 `json:"count_per_mille"`
	Amount int64 `json:"amount_per_mille"`
}

// Total is a sum of payments.
type Total struct {
	Count  int64 `json:"count"`
	Amount int64 `json:"amount"`
}

// DaySum is the total of all institutions for one day.
type DaySum struct {
	Date   string `json:"date"`
	Count  int64  `json:"count"`
	Amount int64  `json:"amount_cny"` // CNY payments only, in fen
}

func parseMonth(month string) (time.Time, error) {
	start, err := time.Parse("2006-01", month)
	if err != nil || start.Year() < 2000 {
		return start, problem.Errorf("month: must be a year and a month, like 2026-12")
	}
	return start, nil
}

// Span returns the range of days needed to build a month's report: the year to date and the
// previous month. Only the totals since launch and the change on the year before need earlier days.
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

// ReportSinceLaunch builds the report for a month. days holds the latest version of each closed day
// up to the end of the month. unreadable lists the closed days that cannot be read.
//
// It adds the [EarlierTotals] to the totals since launch.
// Days covered by those totals are not counted twice. The earlier argument is ignored if it is nil.
// It is also ignored if its period extends past the month, because totals cannot be split by day.
func ReportSinceLaunch(month string, earlier *EarlierTotals, days []Day, unreadable []Remark, now time.Time) (*Month, error) {
	start, err := parseMonth(month)
	if err != nil {
		return nil, err
	}
	m := &Month{Name: month, Institutions: []string{}, Daily: []DaySum{}, Joined: []Remark{}, Uncommitted: []Remark{}, Known: []RiskStatistic{}, start: start, Days: start.AddDate(0, 1, -1).Day()}
	counter := newMonthCounter(start, earlier)
	unreadable = slices.Clone(unreadable)
	for i := range unreadable {
		unreadable[i].Institution = sanitizeName(unreadable[i].Institution)
	}
	daily, prevDays, closedByInstitution := map[string]*DaySum{}, map[string]bool{}, map[string]map[string]bool{}
	for _, day := range days {
		d := &day
		if len(d.Date) != len(time.DateOnly) {
			continue
		}
		d.Institution = sanitizeName(d.Institution)
		dayMonth := d.Date[:len(month)]
		if (dayMonth == counter.month || dayMonth == counter.prevMonth) && closedByInstitution[d.Institution] == nil {
			closedByInstitution[d.Institution] = map[string]bool{}
		}
		switch dayMonth {
		case counter.month:
			if daily[d.Date] == nil {
				daily[d.Date] = &DaySum{Date: d.Date}
			}
			daily[d.Date].add(d)
			closedByInstitution[d.Institution][d.Date] = true
			m.addRemarks(d)
			if !slices.Contains(m.Institutions, d.Institution) {
				m.Institutions = append(m.Institutions, d.Institution)
			}
		case counter.prevMonth:
			prevDays[d.Date], closedByInstitution[d.Institution][d.Date] = true, true
		}
		counter.add(d)
	}
	counter.compareInstitutions(m, closedByInstitution)
	for _, r := range unreadable { // an unreadable day was closed, so it is not missing
		if closedByInstitution[r.Institution] != nil {
			closedByInstitution[r.Institution][r.From] = true
		}
	}
	m.Unread = MergeRemarks(unreadable)
	slices.Sort(m.Institutions)
	m.findMissing(closedByInstitution, now.Format(time.DateOnly))
	for _, date := range slices.Sorted(maps.Keys(daily)) {
		m.Daily = append(m.Daily, *daily[date])
	}
	m.Closed, counter.closedDays = len(daily), dayCounts{len(daily), len(prevDays)}
	counter.fillTables(m)
	m.PeakDay, m.YearChanges = findPeakDay(m.Daily), m.compareWithYearBefore(days)
	return m, nil
}

// compareInstitutions counts each institution's closed days and lists the newcomers in m.Joined. It
// also determines whether the same institutions reported in this month and the previous one. If
// not, the report omits the month-on-month change of the totals, which would mostly reflect
// institutions joining or leaving.
func (c *monthCounter) compareInstitutions(m *Month, closedByInstitution map[string]map[string]bool) {
	c.daysByInstitution, c.isComparable = map[string]dayCounts{}, true
	var joined []Remark
	for institution, dates := range closedByInstitution {
		var days dayCounts
		span := Remark{Institution: institution}
		for _, date := range slices.Sorted(maps.Keys(dates)) {
			if date[:len(c.month)] == c.prevMonth {
				days.prevMonth++
				continue
			}
			if days.month++; days.month == 1 {
				span.From = date
			}
			span.To = date
		}
		if c.daysByInstitution[institution] = days; days.prevMonth == 0 {
			joined = append(joined, span)
		}
		c.isComparable = c.isComparable && days.month > 0 && days.prevMonth > 0
	}
	if len(joined) < len(closedByInstitution) { // if all are new, this is the first month
		m.Joined = MergeRemarks(joined)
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

// divideRounded divides and rounds half up. It returns zero if the divisor is zero.
func divideRounded(sum int64, divisor int) int64 {
	if divisor == 0 {
		return 0
	}
	n := int64(divisor)
	return sum/n + (2*(sum%n)+n)/(2*n)
}

// changePerMille returns the change between two daily averages in per mille. Only the final result
// is rounded, half up.
func changePerMille(count int64, days int, prevCount int64, prevDays int) int64 {
	numerator := new(big.Int).Mul(big.NewInt(count), big.NewInt(2000*int64(prevDays)))
	denominator := new(big.Int).Mul(big.NewInt(prevCount), big.NewInt(int64(days)))
	numerator.Add(numerator, denominator)
	ratio := numerator.Div(numerator, denominator.Lsh(denominator, 1))
	if !ratio.IsInt64() {
		return math.MaxInt64
	}
	return ratio.Int64() - 1000
}
