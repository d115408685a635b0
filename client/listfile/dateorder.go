package listfile

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/risknet/risknet/internal/problem"
)

// DateOrder says whether 01/02/2026 is 1 February or 2 January. The reader assumes that a file uses one
// order throughout, and infers it from a date such as 31/01/2026. The zero value means "not known".
type DateOrder uint8

const (
	dayFirst DateOrder = 1 << iota
	monthFirst
)

// dayAndMonth matches a date that begins with the day or the month.
var dayAndMonth = regexp.MustCompile(`^(\d{1,2})([/.-])(\d{1,2})[/.-](\d{4})(.*)$`)

// splitDayAndMonth returns the groups of dayAndMonth for a row's cell, or nil if it is no such date.
func (r *RowReader) splitDayAndMonth(row *Row, i int) []string {
	cell := row.Cells[i]
	if t := r.cells.types[i]; t != timeCell && t != expiryCell || len(cell) < len("1/2/2026") || isDigit(cell[1]) && isDigit(cell[2]) {
		return nil
	}
	return dayAndMonth.FindStringSubmatch(cell)
}

// dateOrderOf normalises a row, and returns the order that its dates prove.
func (r *RowReader) dateOrderOf(row *Row) (order DateOrder) {
	r.normaliseRow(row)
	if r.sanctionsList != nil {
		return 0
	}
	for i := range row.Cells {
		parts := r.splitDayAndMonth(row, i)
		if parts == nil {
			continue
		}
		firstExceeds12 := len(parts[1]) == 2 && parts[1] > "12"
		secondExceeds12 := len(parts[3]) == 2 && parts[3] > "12"
		switch {
		case firstExceeds12 && !secondExceeds12:
			order |= dayFirst
		case secondExceeds12 && !firstExceeds12:
			order |= monthFirst
		}
	}
	return order
}

// ScanDateOrder consumes rows until a date proves the order of day and month. It returns zero if none does.
func (r *RowReader) ScanDateOrder() DateOrder {
	for {
		row, err := r.next()
		if err != nil {
			return 0
		}
		if order := r.dateOrderOf(&row); order != 0 {
			return order
		}
	}
}

// rewriteDates rewrites the dates of a row as 2026-01-31, if their order is known.
func (r *RowReader) rewriteDates(row *Row) {
	for i, cell := range row.Cells {
		parts := r.splitDayAndMonth(row, i)
		if parts == nil {
			continue
		}
		if r.dateOrder == 0 && r.findDateOrder != nil {
			r.dateOrder = r.findDateOrder()
			r.findDateOrder = nil
		}
		if r.dateOrder != dayFirst && r.dateOrder != monthFirst {
			return
		}
		day, month := parts[1], parts[3]
		if r.dateOrder == monthFirst {
			day, month = month, day
		}
		if n, _ := strconv.Atoi(month); n > 12 {
			row.setError(r.invalidMonthError(FieldName(r.Columns[i].Field), cell))
			row.Cells = nil
			return
		}
		row.Cells[i] = fmt.Sprintf("%s-%02s-%02s%s", parts[4], month, day, parts[5])
	}
}

func (r *RowReader) invalidMonthError(field FieldName, date string) error {
	if r.dateOrder == monthFirst {
		return problem.Errorf("%s: %q has an invalid month if read month-first, like the earlier dates; write the date like 2026-01-31", field, date)
	}
	return problem.Errorf("%s: %q has an invalid month if read day-first, like the earlier dates; write the date like 2026-01-31", field, date)
}
