package console

import (
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// lastDue returns the last deadline that a complaint had before it was closed. The record of a closed
// complaint has no deadline, so lastDue calculates it from the times of the steps. Sometimes the steps
// do not show whether the reporter or the hub had to answer. Then lastDue returns the later of their
// deadlines, and isUpperBound is true.
func lastDue(complaint *apiv1.Complaint, days *risk.ClosedDays) (due int64, isUpperBound bool) {
	opened := complaint.Steps[0].AtMs
	due = days.After(opened, risk.AnswerDays)
	waitedForReporter, papersDue := complaint.State == risk.Lapsed.String(), int64(0)
	for _, s := range complaint.Steps[1:] {
		switch s.Act {
		case risk.Confirm.String():
			return days.After(s.AtMs, risk.DecisionDays), false
		case risk.Concede.String():
			waitedForReporter = true
		case risk.AskPapers.String():
			waitedForReporter, papersDue = true, days.After(s.AtMs, risk.PapersDays)
			due += papersDue - s.AtMs
		case risk.SendPapers.String():
			due -= papersDue - s.AtMs
		}
	}
	if !waitedForReporter {
		return days.After(opened, risk.DecisionDays), true
	}
	return due, false
}

// endTimeOf returns the time of the step that closed a complaint. It returns zero if there is no such
// step. For example, a complaint ends when its deadline is missed, but the ledger gets that step later.
func endTimeOf(complaint *apiv1.Complaint) int64 {
	for i, s := range slices.Backward(complaint.Steps) {
		switch {
		case i == 0 || complaint.State == risk.Lapsed.String() && s.Act != "" && s.Act != risk.Share.String():
			return 0
		case s.Act != risk.Share.String():
			return s.AtMs
		}
	}
	return 0
}

// addLastDue shows the last deadline in the row of a closed complaint. If the answer came late, the row
// shows the delay in place of the time that is left.
func (r *complaintRow) addLastDue(l locale, complaint *apiv1.Complaint, closedPeriods []*apiv1.ClosedPeriod) {
	ended := endTimeOf(complaint)
	if complaint.WaitsFor != "" || ended == 0 {
		return
	}
	days := &risk.ClosedDays{}
	for _, p := range closedPeriods {
		days.Periods = append(days.Periods, risk.ClosedPeriod{From: p.FromMs, To: p.ToMs})
	}
	due, isUpperBound := lastDue(complaint, days)
	if r.DueMS, r.Due = due, formatTime(due); isUpperBound {
		r.Due = fmt.Sprintf(l.either("%s at the latest", "最迟 %s"), r.Due)
	}
	if r.Late = ended >= due; r.Late {
		r.Left = l.withCount(phrase{"was late by %d days", "曾逾期 %d 天"}, daysLate(min(-1, time.Duration(due-ended)*time.Millisecond)))
	}
}

// closedPeriods returns the periods, such as holidays, in which no deadline of a complaint runs.
func (d *complaintDesk) closedPeriods(v *visit) (closed []*apiv1.ClosedPeriod, err error) {
	_, err = d.node.Complaints(v.Context(), &apiv1.ListComplaintsRequest{Limit: 1}, func(page *apiv1.ListComplaintsResponse) error {
		closed = page.Closed
		return nil
	})
	return closed, err
}
