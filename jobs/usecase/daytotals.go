package usecase

import (
	"cmp"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/figures"
)

// DayFiles says how to read files of settled payments. Its texts are as a person has typed them, and
// each may be empty.
type DayFiles struct {
	Currency   string // of the rows that name none; empty means that of the file, or CNY
	Amounts    string // their unit: fen or yuan
	Rail       string // of the rows that name none
	AreSeveral bool   // each payment then needs a transaction id
}

// DayTotals adds up the payments of files by day.
type DayTotals struct {
	*days.SettlementReader
	Faults []DayFault

	isCurrencyGiven bool
	zone            *time.Location // in which the days begin
}

// DayFault is a row that cannot be read.
type DayFault struct {
	File string
	Line int
	Err  error
}

// NewDayTotals returns totals without payments.
func NewDayTotals(files DayFiles) (*DayTotals, error) {
	currency, err := client.CurrencyCode(cmp.Or(files.Currency, "CNY"))
	if err != nil {
		return nil, problem.Usage.Errorf("currency: %q is not known; use an ISO 4217 code, such as CNY", files.Currency)
	}
	reader := &days.SettlementReader{Currency: currency, Several: files.AreSeveral}
	if reader.Amounts, err = client.ParseAmountUnit(files.Amounts); err != nil {
		return nil, problem.Usage.Wrap(err)
	}
	if files.Rail != "" {
		if reader.Rail, err = figures.ParseRail(files.Rail); err != nil {
			return nil, problem.Usage.Wrap(err)
		}
	}
	return &DayTotals{SettlementReader: reader, isCurrencyGiven: files.Currency != ""}, nil
}

// AddPayments adds the payments of a file that was opened with [days.SettlementRowOptions].
func (t *DayTotals) AddPayments(file string, rows *client.RowReader) error {
	if err := t.beginFile(file, rows); err != nil {
		return err
	}
	return t.ReadPayments(rows)
}

// SumEarlierTotals returns the figures of a file that was opened with [days.EarlierTotalsRowOptions].
func (t *DayTotals) SumEarlierTotals(file string, rows *client.RowReader) ([]figures.Figure, error) {
	if err := t.beginFile(file, rows); err != nil {
		return nil, err
	}
	return t.ReadTotals(rows)
}

func (t *DayTotals) beginFile(file string, rows *client.RowReader) error {
	if t.isCurrencyGiven {
		if err := rows.RefuseOtherCurrency(t.Currency); err != nil {
			return problem.Usage.Wrap(err)
		}
	}
	t.zone = rows.Zone()
	t.Reject = func(line int, err error) { t.Faults = append(t.Faults, DayFault{file, line, err}) }
	return nil
}
