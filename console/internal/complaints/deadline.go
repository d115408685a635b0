package complaints

import (
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// lastDeadline returns the deadline that applied when a complaint was closed. Closed complaints do
// not store a deadline, so it is derived from the times of the steps. The deadline depends on who
// had to answer: the listing's reporter or the hub. If the steps leave that unclear, lastDeadline
// returns the hub's deadline (the later of the two) and sets isUpperBound.
func lastDeadline(complaint *apiv1.Complaint, holidays *risk.Holidays) (due int64, isUpperBound bool) {
	openedAt := complaint.Steps[0].AtMs
	due = holidays.AddDays(openedAt, risk.AnswerDays)
	waitedForReporter := complaint.State == risk.Lapsed.String()
	var documentsDue int64
	for _, step := range complaint.Steps[1:] {
		switch step.Act {
		case risk.ConfirmListing.String(): // the reporter confirmed the listing, so the hub's deadline starts
			return holidays.AddDays(step.AtMs, risk.DecisionDays), false
		case risk.Concede.String():
			waitedForReporter = true
		case risk.AskPapers.String(): // a request for documents extends the deadline
			waitedForReporter = true
			documentsDue = holidays.AddDays(step.AtMs, risk.PapersDays)
			due += documentsDue - step.AtMs
		case risk.SendPapers.String(): // the unused part of the extension is removed
			due -= documentsDue - step.AtMs
		}
	}
	if !waitedForReporter {
		return holidays.AddDays(openedAt, risk.DecisionDays), true
	}
	return due, false
}

// closingTime returns the time of the step that closed a complaint, or zero if that step is not
// recorded yet. That can happen when a deadline is missed: the complaint closes immediately, but
// the closing step reaches the ledger later.
func closingTime(complaint *apiv1.Complaint) int64 {
	// A ShareKeys step only grants another institution access to the texts. Skip such steps,
	// because they can follow the closing step.
	for i, step := range slices.Backward(complaint.Steps) {
		switch {
		// Reaching the opening step means that there is no closing step. A lapsed complaint is
		// closed by an automatic step, whose Act is empty, so any other step does not count.
		case i == 0 || complaint.State == risk.Lapsed.String() && step.Act != "" && step.Act != risk.ShareKeys.String():
			return 0
		case step.Act != risk.ShareKeys.String():
			return step.AtMs
		}
	}
	return 0
}

// addLastDeadline sets the deadline in the row of a closed complaint. If the deadline was missed,
// it also sets TimeLeft to a text such as "was late by 2 days".
func (r *complaintRow) addLastDeadline(l web.Locale, complaint *apiv1.Complaint, holidayPeriods []*apiv1.ClosedPeriod) {
	closedAt := closingTime(complaint)
	if complaint.WaitsFor != "" || closedAt == 0 {
		return
	}
	holidays := &risk.Holidays{}
	for _, p := range holidayPeriods {
		holidays.Periods = append(holidays.Periods, risk.Holiday{From: p.FromMs, To: p.ToMs})
	}
	due, isUpperBound := lastDeadline(complaint, holidays)
	r.DueMS = due
	r.Due = web.FormatTime(due)
	if isUpperBound {
		r.Due = l.Translate("%s at the latest", r.Due)
	}
	r.IsLate = closedAt >= due
	if r.IsLate {
		r.TimeLeft = l.WithCount(web.Phrase("was overdue by %d days"),
			web.DaysLate(min(-1, time.Duration(due-closedAt)*time.Millisecond)))
	}
}

// fetchHolidays returns the periods, such as holidays, that do not count towards complaint
// deadlines.
func (h *Handlers) fetchHolidays(pc *web.Page) (holidays []*apiv1.ClosedPeriod, err error) {
	_, err = h.Node.Complaints(pc.Context(), &apiv1.ListComplaintsRequest{Limit: 1},
		func(page *apiv1.ListComplaintsResponse) error {
			holidays = page.Closed
			return nil
		})
	return holidays, err
}
