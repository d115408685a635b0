package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// Load is the state of one file's history.
type Load struct {
	Counts LoadCounts
	steps  paymentSteps
}

// LoadCounts says how a [Checker] has taken the rows that count as payments.
type LoadCounts struct {
	Paid, Failed int // rows of history, by their results
	Assumed      int // those without a result, which count as paid
	Pending      int // they count by their advice

	// Among the rows of history; see [apiv1.CheckResponse.HistoryNote].
	Known, Covered, Unstored int
}

// loadedRow is what a Checker keeps of a row until it is answered.
type loadedRow struct {
	rowResult
	err    error
	at     int64 // the row's own time, if it is a further step
	paidAt int64 // that of its payment; 0 if it is not known
}

// HasResults reports whether a file has a column that says what has happened to its payments.
func HasResults(rows *RowReader) bool {
	return slices.ContainsFunc(rows.Columns, func(c Column) bool { return isResultField(c.Field) })
}

// Survey reads a file before [Checker.Run] does, so that a further step of a payment is recognized even if it precedes
// that payment. Run reports any errors.
func (l *Load) Survey(rows *RowReader) {
	for HasResults(rows) {
		row, err := rows.Next()
		if err != nil {
			return
		}
		l.readRow(rows.Columns, &row)
	}
}

// readRow must get the rows in the order of the file.
func (l *Load) readRow(columns []Column, row *Row) (r loadedRow) {
	if row.Fault == "" {
		r.rowResult, r.err = readResult(columns, row)
	}
	if r.rowResult != (rowResult{}) && !listfile.IsRefundByType(columns, row) {
		r.paidAt = l.steps.add(columns, row, r.step)
	}
	return r
}

// markHistory decides whether the question of a row is history.
func (run *checkRun) markHistory(q *Question, r *loadedRow, now time.Time) (err error) {
	p := q.Payment
	if !q.IsPast || p.GetRefund() || !countsAsPayment(&apiv1.CheckRequest{Payment: p, LookUp: q.IsLookUp}) {
		return nil
	}
	isOld := p.GetTimeMs() != 0 && now.UnixMilli()-p.TimeMs > payment.RepeatWindowMillis
	if q.history, err = r.history(run.Rows, isOld); q.history != "" && r.paidAt != 0 {
		r.at, p.TimeMs = p.TimeMs, r.paidAt
	}
	return cmp.Or(r.err, err)
}

// reportResults records the findings of an answered batch, and the results of the payments that the node had already.
func (run *checkRun) reportResults(ctx context.Context, b *batch) error {
	var outcomes []*apiv1.PaymentOutcome
	var answers []*Answer
	load := run.Load.Counts // the batch is sent again after an error
	for i := range b.questions {
		q, answer, row := &b.questions[i], &b.answers[b.answerIndex[i]], &b.loaded[b.answerIndex[i]]
		if answer.Response == nil || answer.Response.Error != "" || !q.IsPast {
			continue
		}
		load.count(q, answer.Response.HistoryNote)
		for _, o := range row.outcomes(q, answer.Response) {
			outcomes, answers = append(outcomes, o), append(answers, answer)
		}
	}
	results, err := run.Client.ReportOutcomes(ctx, outcomes)
	if err == nil {
		run.Load.Counts = load
	}
	for i, result := range results {
		if result.Error != "" && outcomes[i].DecisionId != "" {
			answers[i].Error = problem.Errorf("status: the row was checked, but its result was not recorded: %s", result.Error).Error()
		}
	}
	return err
}

func (l *LoadCounts) count(q *Question, note string) {
	switch q.history {
	case "":
		if !q.Payment.GetRefund() && countsAsPayment(&apiv1.CheckRequest{Payment: q.Payment, LookUp: q.IsLookUp}) {
			l.Pending++
		}
	case apiv1.PaidHistory:
		l.Assumed++
	case paymentoutcome.Approved.String():
		l.Paid++
	default:
		l.Failed++
	}
	switch note {
	case apiv1.HistoryKnown:
		l.Known++
	case apiv1.HistoryCovered:
		l.Covered++
	case apiv1.HistoryUnstored:
		l.Unstored++
	}
}

// outcomes returns those that the check of a row has not recorded. Without a decision, they may find an earlier one.
func (r *loadedRow) outcomes(q *Question, answer *apiv1.CheckResponse) (list []*apiv1.PaymentOutcome) {
	isKnown := answer.HistoryNote == apiv1.HistoryKnown
	add := func(result string, at int64) {
		o := &apiv1.PaymentOutcome{DecisionId: answer.DecisionId, Result: result, AtMs: min(at, wallclock.Now().UnixMilli())}
		if paidAt := q.Payment.GetTimeMs(); o.DecisionId == "" && paidAt != 0 {
			o.TransactionId, o.PaidFromMs, o.PaidToMs = q.Payment.TransactionId, paidAt-time.Minute.Milliseconds(), paidAt+time.Minute.Milliseconds()
		}
		if o.DecisionId != "" || isKnown && o.TransactionId != "" {
			list = append(list, o)
		}
	}
	if q.history == "" || q.Payment.GetTransactionId() == "" || answer.HistoryNote == apiv1.HistoryCovered {
		return nil
	}
	if isKnown && q.history != apiv1.PaidHistory {
		add(q.history, 0)
	}
	if r.hasFinding() {
		add(r.finding.String(), cmp.Or(r.reportedAt, r.at, q.Payment.GetTimeMs()))
	}
	return list
}
