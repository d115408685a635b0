package console

import (
	"time"

	"github.com/risknet/risknet/risk"
)

// displayedWeeks is the number of weeks charted on an institution's page, including the current
// week.
const displayedWeeks = 12

// reporterWeek identifies one institution and one week. Weeks start on Monday.
type reporterWeek struct {
	reporter risk.ID
	startMs  int64
}

// weekCounts holds an institution's totals for one week. Reported counts its reported listings.
// Errors counts the listings that it withdrew as false reports.
type weekCounts struct{ Reported, Errors uint64 }

func startOfWeek(t time.Time) time.Time {
	day := startOfDay(t)
	return day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
}

func (c *ledgerCounts) addReports(week reporterWeek, delta weekCounts) {
	if delta == (weekCounts{}) {
		return
	}
	if c.weeks == nil {
		c.weeks = map[reporterWeek]weekCounts{}
	}
	c.weeks[week] = weekCounts{c.weeks[week].Reported + delta.Reported, c.weeks[week].Errors + delta.Errors}
}

// reportsByWeek returns a chart of an institution's reports, or nil if the ledger cannot be read.
// isComplete is false while the ledger is still being read.
func (c *Console) reportsByWeek(pc *pageContext, reporter risk.ID) (result *chart, isComplete bool) {
	thisWeek := startOfWeek(pc.now())
	since := thisWeek.AddDate(0, 0, -7*(displayedWeeks-1)).UnixMilli()
	c.weeklyCounter.startReading(c.tasks.context, c.tasks.running.Go, since, c.openLedgerReader)
	counts := c.weeklyCounter.waitForCounts(since, slowDataTimeout)
	if counts.err != nil {
		return nil, true
	}
	result = &chart{Height: 84, HasScale: true}
	reported, falseReports := uint64(0), uint64(0)
	for i := range displayedWeeks {
		weekStart := thisWeek.AddDate(0, 0, 7*(i-displayedWeeks+1))
		week := counts.weeks[reporterWeek{reporter, weekStart.UnixMilli()}]
		reported, falseReports = reported+week.Reported, falseReports+week.Errors
		weekColumn := column{Parts: []columnPart{{"stop", week.Errors}, {"all", week.Reported}}, // "stop" and "all" are CSS classes
			Tooltip: pc.translate("week of %s: %d reported, %d withdrawn as false reports", pc.formatDay(weekStart, thisWeek), week.Reported, week.Errors)}
		if i%3 == 0 {
			weekColumn.AxisLabel = weekStart.Format(pc.translate("2 Jan"))
		}
		result.Columns = append(result.Columns, weekColumn)
	}
	result.Label = pc.translate("Last 12 weeks: %d reported, %d withdrawn as false reports", reported, falseReports)
	return result, counts.reachedOldest && counts.reachedNewest
}
