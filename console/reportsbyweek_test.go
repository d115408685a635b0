package console

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

func TestWeeklyReportCounts(t *testing.T) {
	sunday := time.Date(2026, 12, 20, 23, 0, 0, 0, time.Local)
	var counts, older ledgerCounts
	addEntry := func(target *ledgerCounts, reportedAt time.Time, items []risk.Item, outcomes ...risk.Outcome) {
		target.add(1, &risk.Leaf{At: reportedAt.UnixMilli(), Outcomes: outcomes}, &risk.Command{Author: risk.ID{1}, Params: &risk.Listings{}, Items: items})
	}
	publish := risk.Item{Op: risk.ItemPublish, Code: 12}
	addEntry(&counts, sunday, []risk.Item{publish, publish, publish}, risk.Outcome{Status: risk.Created}, risk.Outcome{Status: risk.Refused}, risk.Outcome{Status: risk.Created})
	addEntry(&older, sunday.AddDate(0, 0, -6), []risk.Item{publish}, risk.Outcome{Status: risk.CreatedAdditional})
	addEntry(&counts, sunday.Add(2*time.Hour), []risk.Item{{Op: risk.ItemLift, Reason: risk.LiftWrongReport}, {Op: risk.ItemLift, Reason: risk.LiftWithdrawn}}, risk.Outcome{Status: risk.Lifted}, risk.Outcome{Status: risk.Lifted})
	counts.merge(&older)
	for day, want := range map[int]weekCounts{14: {3, 0}, 21: {0, 1}} {
		week := reporterWeek{risk.ID{1}, time.Date(2026, 12, day, 0, 0, 0, 0, time.Local).UnixMilli()}
		if got := counts.weeks[week]; got != want {
			t.Errorf("week of %d December: got %+v, want %+v", day, got, want)
		}
	}
}
