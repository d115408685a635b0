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

// outcome is what a table of outcomes says about one transaction id.
type outcome struct {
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

// ReadOutcomes labels the payments that have been read. It replaces the labels that they have.
func (r *Reader) ReadOutcomes(rows *listfile.RowReader) error {
	if len(r.builder.history.Payments) > 0 && r.builder.transactionIDs.Len() == 0 {
		return problem.Errorf("column: no payment has a transaction id, so no outcome can be found; name its column with --column TITLE=transaction_id")
	}
	rows.SetDefaultZone(r.zone)
	columns := indexColumns(rows.Columns)
	outcomes := map[string]*outcome{}
	err := forEachRow(rows, func(row *listfile.Row) error {
		id := firstFilled(row.Cells, columns[fieldID])
		if id == "" {
			r.remarks.UnmatchedOutcomes++
			return nil
		}
		next, err := readOutcome(row.Cells, columns, rows.Zone())
		if earlier := outcomes[id]; earlier == nil || next.replaces(earlier) {
			outcomes[strings.Clone(id)] = next
		}
		return err
	})
	if err != nil {
		return err
	}
	r.noteZone(rows)
	r.applyOutcomes(outcomes)
	return nil
}

// readOutcome takes a row without a result for a fraud.
func readOutcome(cells []string, columns cellsByField, zone *time.Location) (*outcome, error) {
	o := &outcome{label: scorecard.Fraud, isFinding: true}
	var labelErr, timeErr error
	if text := firstFilled(cells, slices.Concat(columns[fieldFraud], columns[fieldResult])); text != "" {
		o.label, o.isFinding, labelErr = parseLabel(text)
	}
	o.at, timeErr = parseTime(fieldReported, firstFilled(cells, columns[fieldReported]), zone)
	return o, cmp.Or(labelErr, timeErr)
}

// replaces decides between two rows about one payment, whatever their order. A finding beats the result
// of the authorization. A fraud is known from its first report, and holds unless a later row clears it.
func (o *outcome) replaces(other *outcome) bool {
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

func (r *Reader) applyOutcomes(outcomes map[string]*outcome) {
	ids, payments := r.builder.transactionIDs.String(), r.builder.history.Payments
	for i := range payments {
		p := &payments[i]
		o := outcomes[ids[p.idStart:][:p.idLength]]
		if o == nil {
			continue
		}
		o.payments++
		if p.IsFraud() && !o.isFinding {
			continue
		}
		p.Label, r.isLabelled[i] = o.label, true
		if o.at.First != 0 {
			p.ReportedAt = reportedAt(o.at)
		}
	}
	for _, o := range outcomes {
		switch {
		case o.payments == 0:
			r.remarks.UnmatchedOutcomes++
		case o.payments > 1:
			r.remarks.SharedOutcomes++
		}
	}
}
