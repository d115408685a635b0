package history

import (
	"bufio"
	"compress/gzip"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/internal/problem"
)

// Options have what tables may not say themselves.
type Options struct {
	Amounts  client.AmountUnit // may be empty
	Currency string            // for rows without one; may be empty
}

// Remarks say how the tables were read, and what in them was not as expected. Numbers count rows.
type Remarks struct {
	Units []string `json:"units"` // MajorUnits, MinorUnits or both
	Zones []string `json:"zones"` // of the times that name none
	// AssumedCurrency is set if some rows have no currency, and the user has named none.
	AssumedCurrency  string         `json:"assumed_currency,omitempty"`
	HasLabels        bool           `json:"has_labels"`
	HasChargebacks   bool           `json:"chargebacks_as_fraud"` // some frauds are, or may be, only chargebacks
	Refunds          int            `json:"refunds"`              // replayed, but no payments
	RefundsLeftOut   int            `json:"refunds_left_out"`     // without an amount or a readable time
	Repetitions      int            `json:"repetitions"`          // merged into an earlier row
	ReportedTooEarly int            `json:"reported_before_payment"`
	Rounded          int            `json:"rounded"`
	WithoutAmount    int            `json:"without_amount"`
	NotOfKind        map[string]int `json:"not_of_kind"` // by field; taken as they are written
	Unreadable       map[string]int `json:"unreadable"`  // by field; taken as empty

	UnmatchedOutcomes int `json:"unmatched_outcomes"` // transaction ids that no payment has
	SharedOutcomes    int `json:"shared_outcomes"`    // transaction ids that several payments have
}

// Reader builds a history from tables. Open the outcomes first, if there are any. Then open and read
// each table of payments, read the outcomes, and call Finish.
type Reader struct {
	options Options
	builder *Builder
	remarks Remarks

	usedByOutcomes mappings
	mapped         []listfile.Column // of the table of payments that was opened last
	zone           *time.Location    // its default zone
	details        map[detailsKey]*details
	institutions   map[string]uint16
	outcomes       map[string]*outcomeRow // by transaction id
}

// NewReader returns a reader without payments.
func NewReader(o Options) *Reader {
	return &Reader{
		options: o, builder: NewBuilder(),
		remarks: Remarks{Units: []string{}, Zones: []string{}, NotOfKind: map[string]int{}, Unreadable: map[string]int{}},
		details: map[detailsKey]*details{}, institutions: map[string]uint16{},
	}
}

// OpenPayments reads the header of a table of payments.
func (r *Reader) OpenPayments(in io.Reader, o listfile.RowOptions) (*listfile.RowReader, error) {
	flags := mappings(o.Columns)
	o = client.PaymentRowOptions(o)
	o.Fields = paymentFields
	o.ChooseColumns = func(titles []string) []listfile.Column {
		r.mapped = flags.forPayments(titles, r.usedByOutcomes)
		return r.mapped
	}
	rows, err := openTable(in, o)
	if err != nil {
		return nil, err
	}
	if !hasColumn(rows.Columns, fieldTime) {
		return nil, problem.Errorf("column: no column has the time of the payment; name it with --column TITLE=time")
	}
	if hasColumn(r.mapped, fieldTime) {
		rows.SetDefaultZone(time.UTC)
	}
	r.zone = rows.Zone()
	return rows, nil
}

// openTable also reads a file that is packed with gzip.
func openTable(in io.Reader, o listfile.RowOptions) (*listfile.RowReader, error) {
	o.Columns, o.Titles = mappings(o.Columns).possibleTitles(), fieldsByTitle
	buffered := bufio.NewReader(in)
	in = buffered
	if magic, _ := buffered.Peek(2); string(magic) == "\x1f\x8b" {
		unpacked, err := gzip.NewReader(buffered)
		if err != nil {
			return nil, err
		}
		in = unpacked
	}
	return listfile.NewRowReader(fullReads{in}, o)
}

// fullReads fills the caller's buffer, because the first read decides about the encoding of a file.
type fullReads struct{ io.Reader }

func (r fullReads) Read(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var more int
		more, err = r.Reader.Read(p[n:])
		n += more
	}
	return n, err
}

func hasColumn(columns []listfile.Column, field string) bool {
	return slices.ContainsFunc(columns, func(c listfile.Column) bool { return c.Field == field })
}

// forEachRow calls read for each row that is not blank, and stops at the first error.
func forEachRow(rows *listfile.RowReader, read func(*listfile.Row) error) error {
	rows.Peek() // finds out whether dates begin with the day
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return problem.Errorf("read line %d: %w", rows.LineOf(row), err)
		}
		if err = row.Err(); err == nil && slices.ContainsFunc(row.Cells, isFilled) {
			err = read(&row)
		}
		if err != nil {
			return problem.Errorf("line %d: %w", row.Line, err)
		}
	}
}

func isFilled(cell string) bool { return cell != "" }

// noteZone records the zone that was assumed for a table that has been read.
func (r *Reader) noteZone(rows *listfile.RowReader) {
	if zone := rows.AssumedZone(); zone != nil {
		r.remarks.Zones = appendOnce(r.remarks.Zones, client.ZoneName(zone))
	}
}

func appendOnce(list []string, word string) []string {
	if slices.Contains(list, word) {
		return list
	}
	return append(list, word)
}

// Finish returns the history. A payment without a label is good, unless the old system has declined it.
func (r *Reader) Finish() (*History, Remarks, error) {
	h := &r.builder.history
	if len(h.Payments) == 0 {
		return nil, r.remarks, problem.Errorf("file: the file contains no payments")
	}
	if h.fields[fieldInstitution] {
		h.Institutions = len(r.institutions)
	}
	if h.IsSimulated {
		delete(r.remarks.NotOfKind, fieldTerminal) // they are numbered
	}
	h.fields[fieldCurrency] = h.fields[fieldCurrency] || r.options.Currency != ""
	h.AssumedCurrency = r.remarks.AssumedCurrency
	h = r.builder.Build()
	r.remarks.Repetitions = h.mergeRepetitions()
	r.applyOutcomes(h)
	r.finishLabels(h)
	_, offset := time.UnixMilli(h.Payments[len(h.Payments)-1].At).In(r.zone).Zone()
	h.Zone, h.UTCOffset = r.zone, time.Duration(offset)*time.Second
	return h, r.remarks, nil
}

func (r *Reader) finishLabels(h *History) {
	for i := range h.Payments {
		switch p := &h.Payments[i]; {
		case p.isDeclined():
			p.Label = scorecard.Neither
		case p.Label == unlabelled:
			p.Label = scorecard.Good
		case p.IsFraud() && p.ReportedAt != 0 && p.ReportedAt < p.At:
			r.remarks.ReportedTooEarly++
		}
	}
}
