package history

import (
	"bufio"
	"compress/gzip"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/scorecard"
)

// Options have what tables may not say themselves.
type Options struct {
	Amounts  client.AmountUnit // may be empty
	Currency string            // for rows without one; may be empty
	Memory   uint64            // bytes that a replay may take; 0 means no limit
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

// Reader builds a history from tables. Open the tables of outcomes first, if there are any. Then open and read
// each table of payments, read the outcomes, and call Finish.
type Reader struct {
	options Options
	builder *Builder
	remarks Remarks
	odd     oddRows

	rowsRead, paymentRows, outcomeRows int

	usedByOutcomes mappings
	mapped         []listfile.Column // of the table of payments that was opened last
	zone           *time.Location    // the default zone of the table that was read last
	hasUserZone    bool
	// hasDecimals says for each title of amounts without a unit whether any table has decimals under it.
	hasDecimals  map[string]bool
	details      map[detailsKey]*details
	institutions map[string]uint16
	outcomes     map[string]*outcomeRow // by transaction id
}

// NewReader returns a reader without payments.
func NewReader(o Options) *Reader {
	return &Reader{
		options: o, builder: NewBuilder(),
		remarks: Remarks{Units: []string{}, Zones: []string{}, NotOfKind: map[string]int{}, Unreadable: map[string]int{}},
		details: map[detailsKey]*details{}, institutions: map[string]uint16{},
		hasDecimals: map[string]bool{}, outcomes: map[string]*outcomeRow{},
	}
}

// OpenPayments reads the header of a table of payments.
func (r *Reader) OpenPayments(in io.Reader, o listfile.RowOptions) (*listfile.RowReader, error) {
	flags := mappings(o.Columns)
	o = client.WithStatusField(client.PaymentRowOptions(o))
	o.Fields, o.Titles[fieldResult] = paymentFields, fieldResult
	maps.Copy(o.Titles, fieldsByTitle)
	r.hasUserZone = o.Zone != nil
	rows, err := openTable(in, o, func(titles []string) []listfile.Column {
		r.mapped = flags.forPayments(titles, r.usedByOutcomes)
		return r.mapped
	})
	if err != nil {
		return nil, err
	}
	if !hasColumn(rows.Columns, fieldTime) {
		return nil, problem.Errorf("column: no payment time column was found; add --column TITLE=time")
	}
	if hasColumn(r.mapped, fieldTime) {
		rows.SetDefaultZone(time.UTC)
	}
	rows.Unused = slices.DeleteFunc(rows.Unused, func(title string) bool { return title == IgnoredScenarioTitle })
	return rows, nil
}

// openTable also reads a file that is packed with gzip. mapColumns returns the mappings for the table's titles.
func openTable(in io.Reader, o listfile.RowOptions, mapColumns func(titles []string) []listfile.Column) (*listfile.RowReader, error) {
	o.Columns = mappings(o.Columns).possibleTitles()
	narrowTitles := addFallbackTitles(&o)
	o.ChooseColumns = func(titles []string) []listfile.Column {
		columns := mapColumns(titles)
		narrowTitles(titles, columns)
		return columns
	}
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

// maxBadRows is how many bad rows of a table are reported at once.
const maxBadRows = 5

// forEachRow calls read for each row that is not blank. It returns the errors of the first bad rows.
func (r *Reader) forEachRow(rows *listfile.RowReader, read func(*listfile.Row) error) error {
	rows.Peek() // finds out whether dates begin with the day
	var failures []error
	for len(failures) < maxBadRows {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			failures = append(failures, problem.Errorf("read line %d: %w", rows.LineOf(row), err))
			break
		}
		if err := r.countRow(); err != nil {
			return err
		}
		if err = row.Err(); err == nil && slices.ContainsFunc(row.Cells, isFilled) {
			err = read(&row)
		}
		if err != nil {
			failures = append(failures, problem.Errorf("line %d: %w", row.Line, err))
		}
	}
	return errors.Join(failures...)
}

func isFilled(cell string) bool { return cell != "" }

func appendOnce(list []string, word string) []string {
	if slices.Contains(list, word) {
		return list
	}
	return append(list, word)
}

// Finish returns the history. A payment without a label is good, unless the old system has declined it.
func (r *Reader) Finish() (*History, Remarks, error) {
	h := &r.builder.history
	if slices.Contains(slices.Collect(maps.Values(r.hasDecimals)), false) {
		return nil, r.remarks, problem.Usage.Wrap(problem.Errorf("amounts: all amounts are whole numbers, so their unit is not clear; " +
			"add --amounts fen for minor units such as cents, or --amounts yuan for major units"))
	}
	h.LacksTimesOfDay = r.lacksTimesOfDay()
	if h.fields[fieldInstitution] {
		h.Institutions = len(r.institutions)
	}
	if h.IsSimulated {
		delete(r.remarks.NotOfKind, fieldTerminal) // they are numbered
	}
	h.fields[fieldCurrency] = h.fields[fieldCurrency] || r.options.Currency != ""
	h.AssumedCurrency = r.remarks.AssumedCurrency
	h = r.builder.Build()
	h.mergeRepetitions(&r.remarks)
	if len(h.Payments) == 0 {
		return nil, r.remarks, problem.Errorf("file: the file contains no payments")
	}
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
