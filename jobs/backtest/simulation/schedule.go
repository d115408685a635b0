package simulation

// runInterval is the time between two runs of risknet decision report, in milliseconds. The manual
// recommends an hour.
const runInterval = day / 24

// nextRun returns the time of the first run at or after a time. Institutions run on the hour.
func nextRun(at int64) int64 { return (at + runInterval - 1) / runInterval * runInterval }

// scheduleReport queues a known fraud for the next run.
func (d *fraudReporter) scheduleReport(fraud checkedPayment) {
	fraud.knownAt, fraud.step = nextRun(fraud.knownAt), stepReport
	d.due.add(fraud)
}

// scheduleReview has reportFraud called again no later than at.
func (d *fraudReporter) scheduleReview(r *report, at, now int64) {
	if r.reviewAt <= now || at < r.reviewAt {
		r.reviewAt = at
		d.due.add(checkedPayment{Payment: r.newestFraud, knownAt: at, step: stepReview})
	}
}
