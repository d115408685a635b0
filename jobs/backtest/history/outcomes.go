package history

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk/outcome"
)

// outcomeRow is what the tables of outcomes say about one transaction id, whatever the order of their rows.
type outcomeRow struct {
	hasChargeback bool
	// These are the times of the latest row of each kind, or 0 for rows without a time.
	fraudAt, goodAt, authorizationAt      int64
	reportedAt                            int64 // of the first fraud; 0 if no row says
	payments                              int32
	wonAt                                 int64
	hasFraud, hasGood, isConfirmed, isWon bool
	authorization                         outcome.Result
}

// OpenOutcomes reads the header of a table of outcomes. It knows the titles that "decision outcome" does.
func (r *Reader) OpenOutcomes(in io.Reader, o listfile.RowOptions) (*listfile.RowReader, error) {
	flags := mappings(o.Columns)
	o.Fields, o.Sheet, o.AreOutcomes = outcomeFields, "", true
	o.Titles = client.OutcomeRows(o).Titles
	maps.Copy(o.Titles, fieldsByTitle)
	rows, err := openTable(in, o, func(titles []string) []listfile.Column {
		columns, used := flags.forOutcomes(titles)
		r.usedByOutcomes = append(r.usedByOutcomes, used...)
		return columns
	})
	if err == nil && !hasColumn(rows.Columns, fieldID) {
		err = errNoIDColumn
	}
	return rows, err
}

var errNoIDColumn = problem.Errorf("column: outcomes are matched by transaction id, but there is no such column; add --column TITLE=transaction_id")

// outcomeTable reads the rows of one table of outcomes.
type outcomeTable struct {
	*Reader
	rows      *listfile.RowReader
	indexes   cellsByField
	labels    *labelReader
	hasLabels bool
	// unlabelled holds the rows without a label. They are frauds only if no row has one.
	unlabelled []unlabelledOutcome
}

type unlabelledOutcome struct {
	id string
	at int64
}

// ReadOutcomes reads labels that replace those in the tables of payments. It may be called for several tables.
func (r *Reader) ReadOutcomes(rows *listfile.RowReader) error {
	if len(r.builder.history.Payments) > 0 && r.builder.transactionIDs.Len() == 0 {
		return problem.Errorf("column: no payment has a transaction id, so outcomes cannot be matched; map the id column with --column TITLE=transaction_id")
	}
	rows.SetDefaultZone(r.zone)
	t := &outcomeTable{Reader: r, rows: rows, indexes: indexColumns(rows.Columns), labels: newLabelReader(rows.Columns)}
	if err := r.forEachRow(rows, t.readRow); err != nil {
		return err
	}
	r.noteZone(rows)
	if t.hasLabels || rows.Format() == listfile.FormatCSV && len(t.indexes[fieldFraud]) > 0 {
		r.odd.unlabelledOutcomes += len(t.unlabelled)
		return nil
	}
	if err := rows.RefuseUnusedLabels(true); err != nil {
		return problem.Usage.Wrap(err)
	}
	for _, row := range t.unlabelled {
		r.remarks.HasChargebacks = true
		if err := r.outcomeOf(row.id).add(outcome.ChargedBack, row.at, 0); err != nil {
			return err
		}
	}
	return nil
}

func (t *outcomeTable) readRow(row *listfile.Row) error {
	id := t.readTransactionID(row.Cells, t.indexes[fieldID])
	if id == "" {
		t.remarks.UnmatchedOutcomes++
		return nil
	}
	l, err := t.labels.read(row.Cells)
	if row.WinsDispute {
		l, err = label{result: outcome.DisputeWon}, nil
	}
	if err != nil {
		return err
	}
	reportedAt, err := parseReportTime(firstFilled(row.Cells, t.indexes[fieldReported]), t.rows.Zone())
	if err != nil {
		return err
	}
	// The column time only orders the rows, and may be unreadable. It may well be the time of the
	// payment, so taking it for that of the report would flatter the figures.
	span, _ := listfile.ParseSpan(firstFilled(row.Cells, t.indexes[fieldTime]), t.rows.Zone())
	at := cmp.Or(reportedAt, span.First)
	if !l.result.IsAuthorization() {
		at = cmp.Or(reportedAt, row.DayEnd(), at)
	}
	t.outcomeRows++
	switch {
	case row.WinsDispute:
	case l.result != outcome.None:
		t.hasLabels = true
	case reportedAt != 0: // only a fraud is reported
		l = label{result: outcome.ChargedBack, isChargeback: true}
	default:
		t.unlabelled = append(t.unlabelled, unlabelledOutcome{strings.Clone(id), at})
		return nil
	}
	t.remarks.HasChargebacks = t.remarks.HasChargebacks || l.isChargeback
	return t.outcomeOf(id).add(l.result, at, reportedAt)
}

func (r *Reader) outcomeOf(id string) *outcomeRow {
	o := r.outcomes[id]
	if o == nil {
		o = &outcomeRow{}
		r.outcomes[strings.Clone(id)] = o
	}
	return o
}

var errConflictingOutcomes = problem.Errorf("result: one row marks a payment as fraud and another as legitimate, and no timestamp shows which is later; add a time column, or remove one of the rows")

func (o *outcomeRow) add(result outcome.Result, at, reportedAt int64) error {
	switch {
	case result.IsFraud():
		o.hasFraud, o.fraudAt = true, max(o.fraudAt, at)
		o.isConfirmed, o.hasChargeback = o.isConfirmed || result == outcome.ConfirmedFraud, o.hasChargeback || result == outcome.ChargedBack
		if reportedAt != 0 && (o.reportedAt == 0 || reportedAt < o.reportedAt) {
			o.reportedAt = reportedAt
		}
	case result == outcome.DisputeWon:
		o.isWon, o.wonAt = true, max(o.wonAt, at)
	case result.IsFinding():
		o.hasGood, o.goodAt = true, max(o.goodAt, at)
	case o.authorization == outcome.Reversed:
	case o.authorization == outcome.None || result == outcome.Reversed || at > o.authorizationAt || at == o.authorizationAt && result == outcome.Approved:
		o.authorization, o.authorizationAt = result, at
	}
	if o.hasFraud && o.hasGood && o.fraudAt == o.goodAt && result.IsFinding() && at == o.fraudAt {
		return errConflictingOutcomes
	}
	return nil
}

// applyTo labels a payment. A finding beats the result of the authorization. A fraud is known from its first
// report, and holds unless a later row clears it.
func (o *outcomeRow) applyTo(p *Payment) {
	o.payments++
	p.WasChargedBack, p.Authorization = p.WasChargedBack || o.hasChargeback, cmp.Or(o.authorization, p.Authorization)
	isWon := o.isWon && !o.isConfirmed && o.wonAt >= o.fraudAt
	switch {
	case o.hasFraud && !isWon && (!o.hasGood || o.fraudAt > o.goodAt):
		p.Label, p.ReportedAt = scorecard.Fraud, cmp.Or(o.reportedAt, p.ReportedAt)
	case o.hasGood:
		p.Label = scorecard.Good
	case isWon && p.steps&listfile.StepFraud == 0:
		p.Label = scorecard.LabelOf(outcome.Approved)
	case !p.IsFraud():
		p.Label = scorecard.LabelOf(o.authorization)
	}
}

// applyOutcomes labels the payments. A declined payment is labelled only if all payments with its id were
// declined, so that a chargeback does not mark a card that never paid.
func (r *Reader) applyOutcomes(h *History) {
	outcomeOf := func(p *Payment) *outcomeRow { return r.outcomes[h.TransactionID(p)] }
	var declined []*Payment
	for i := range h.Payments {
		p := &h.Payments[i]
		switch o := outcomeOf(p); {
		case o == nil:
		case p.isDeclined():
			declined = append(declined, p)
		default:
			o.applyTo(p)
		}
	}
	declined = slices.DeleteFunc(declined, func(p *Payment) bool { return outcomeOf(p).payments > 0 })
	for _, p := range declined {
		outcomeOf(p).applyTo(p)
	}
	for _, o := range r.outcomes {
		r.remarks.HasLabels = r.remarks.HasLabels || o.payments > 0
		switch {
		case o.payments == 0:
			r.remarks.UnmatchedOutcomes++
		case o.payments > 1:
			r.remarks.SharedOutcomes++
		}
	}
}
