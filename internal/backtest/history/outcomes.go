package history

import (
	"cmp"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/internal/problem"
)

// outcomeRow is what a table of outcomes says about one transaction id.
type outcomeRow struct {
	label     scorecard.Label
	isFinding bool
	at        listfile.Span
	payments  int
}

// OpenOutcomes reads the header of a table of outcomes.
func (r *Reader) OpenOutcomes(in io.Reader, o listfile.RowOptions) (*listfile.RowReader, error) {
	flags := mappings(o.Columns)
	o.Fields, o.Sheet = outcomeFields, ""
	o.ChooseColumns = func(titles []string) (columns []listfile.Column) {
		columns, r.usedByOutcomes = flags.forOutcomes(titles)
		return columns
	}
	rows, err := openTable(in, o)
	if err == nil && !hasColumn(rows.Columns, fieldID) {
		err = errNoIDColumn
	}
	return rows, err
}

var errNoIDColumn = problem.Errorf("column: outcomes are found by the transaction id, but no column has it; name it with --column TITLE=transaction_id")

// ReadOutcomes reads labels that replace those in the tables of payments.
func (r *Reader) ReadOutcomes(rows *listfile.RowReader) error {
	if len(r.builder.history.Payments) > 0 && r.builder.transactionIDs.Len() == 0 {
		return problem.Errorf("column: no payment has a transaction id, so no outcome can be found; name its column with --column TITLE=transaction_id")
	}
	rows.SetDefaultZone(r.zone)
	columns := indexColumns(rows.Columns)
	labelColumns := slices.Concat(columns[fieldFraud], columns[fieldResult])
	outcomes := map[string]*outcomeRow{}
	err := forEachRow(rows, func(row *listfile.Row) error {
		id := firstFilled(row.Cells, columns[fieldID])
		if id == "" {
			r.remarks.UnmatchedOutcomes++
			return nil
		}
		next, err := readOutcome(row.Cells, columns, rows.Zone())
		if next.label == scorecard.Fraud && !r.remarks.HasChargebacks {
			r.remarks.HasChargebacks = isChargeback(firstFilled(row.Cells, labelColumns), rows.Columns)
		}
		if earlier := outcomes[id]; earlier == nil || next.replaces(earlier) {
			outcomes[strings.Clone(id)] = next
		}
		return err
	})
	if err != nil {
		return err
	}
	r.noteZone(rows)
	r.outcomes = outcomes
	return nil
}

// readOutcome takes a row without a result for a fraud.
func readOutcome(cells []string, columns cellsByField, zone *time.Location) (*outcomeRow, error) {
	o := &outcomeRow{label: scorecard.Fraud, isFinding: true}
	var labelErr, timeErr error
	if text := firstFilled(cells, slices.Concat(columns[fieldFraud], columns[fieldResult])); text != "" {
		o.label, o.isFinding, labelErr = parseLabel(text)
	}
	o.at, timeErr = parseTime(fieldReported, firstFilled(cells, columns[fieldReported]), zone)
	return o, cmp.Or(labelErr, timeErr)
}

// replaces decides between two rows about one payment, whatever their order. A finding beats the result
// of the authorization. A fraud is known from its first report, and holds unless a later row clears it.
func (o *outcomeRow) replaces(other *outcomeRow) bool {
	switch {
	case o.isFinding != other.isFinding:
		return o.isFinding
	case o.label == other.label && o.label == scorecard.Fraud:
		return o.at.First != 0 && (other.at.First == 0 || o.at.First < other.at.First)
	case o.at.First != other.at.First:
		return o.at.First > other.at.First
	}
	return o.label > other.label
}

func (o *outcomeRow) applyTo(p *Payment) {
	o.payments++
	if p.IsFraud() && !o.isFinding {
		return
	}
	p.Label = o.label
	if o.at.First != 0 {
		p.ReportedAt = reportedAt(o.at)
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
