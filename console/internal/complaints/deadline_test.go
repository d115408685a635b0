package complaints

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// newSteps returns complaint steps. acts[i] happens on day days[i] of the Unix epoch.
func newSteps(acts []string, days ...int64) (steps []*apiv1.ComplaintStep) {
	for i, act := range acts {
		steps = append(steps, &apiv1.ComplaintStep{Act: act, AtMs: days[i] * 24 * time.Hour.Milliseconds()})
	}
	return steps
}

func TestClosedComplaintDeadline(t *testing.T) {
	day := 24 * time.Hour.Milliseconds()
	holiday := []*apiv1.ClosedPeriod{{FromMs: 110 * day, ToMs: 117 * day}} // a period in which deadlines are paused
	for _, tc := range []struct {
		name           string
		state          string
		steps          []*apiv1.ComplaintStep
		holidays       []*apiv1.ClosedPeriod
		wantDueDay     int64 // day of the Unix epoch
		wantUpperBound bool
		wantLateText   string
	}{
		{"the hub decided in time", "upheld", newSteps([]string{"open", "confirm", "uphold"}, 100, 103, 116), nil, 117, false, ""},
		{"the hub decided late", "overturned", newSteps([]string{"open", "confirm", "overturn", "share"}, 100, 103, 120, 130), nil, 117, false, "was overdue by 3 days"},
		{"the hub decided in time because of a holiday", "upheld", newSteps([]string{"open", "confirm", "uphold"}, 100, 103, 120), holiday, 124, false, ""},
		{"the reporter answered late", "conceded", newSteps([]string{"open", "concede"}, 100, 108), nil, 107, false, "was overdue by 1 day"},
		{"papers were requested and sent", "conceded", newSteps([]string{"open", "ask_papers", "send_papers", "concede"}, 100, 102, 105, 109), nil, 110, false, ""},
		{"papers were requested and not sent", "conceded", newSteps([]string{"open", "ask_papers", "concede"}, 100, 102, 115), nil, 114, false, "was overdue by 1 day"},
		{"the reporter did not answer", "lapsed", newSteps([]string{"open", ""}, 100, 121), nil, 107, false, "was overdue by 14 days"},
		{"the reporter did not answer, and the ledger has no step for it yet", "lapsed", newSteps([]string{"open"}, 100), nil, 0, false, ""},
		{"the steps do not show who had to answer", "upheld", newSteps([]string{"open", "uphold"}, 100, 110), nil, 114, true, ""},
		{"an open complaint", "open", newSteps([]string{"open", "share"}, 100, 101), nil, 0, false, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			state, err := risk.ParseComplaintState(tc.state)
			if err != nil {
				t.Fatal(err)
			}
			row := complaintRow{}
			row.addLastDeadline(web.Locale{}, &apiv1.Complaint{State: tc.state, WaitsFor: state.WaitsFor(), Steps: tc.steps}, tc.holidays)
			dueText := web.FormatTime(tc.wantDueDay * day)
			if tc.wantUpperBound {
				dueText += " at the latest"
			}
			if row.DueMS != tc.wantDueDay*day || row.Due != dueText || row.TimeLeft != tc.wantLateText || row.IsLate != (tc.wantLateText != "") {
				t.Errorf("unexpected row: due day %d (%s), TimeLeft %q, IsLate %t", row.DueMS/day, row.Due, row.TimeLeft, row.IsLate)
			}
		})
	}
}
