package listfile

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// 01/02/2026 could be 1 February or 2 January. We assume that a file uses one format throughout,
// and infer it from an unambiguous date such as 31/01/2026 in the first rows.

// timeFields is the set of fields that hold dates or times.
var timeFields = func() map[string]bool {
	fields := map[string]bool{}
	for _, name := range strings.Fields("time transaction_date listed delisted expires source_date occurred_from occurred_to found effective review next until") {
		fields[name] = true
	}
	return fields
}()

// Values of RowReader.dateOrder.
const (
	dayFirst   = "day"
	monthFirst = "month"
)

// dayAndMonth matches a date that begins with the day or the month.
var dayAndMonth = regexp.MustCompile(`^(\d{1,2})([/.])(\d{1,2})[/.](\d{4})(.*)$`)

// findDateOrder infers the date order from the unambiguous dates in rows. If they conflict, the
// order stays unknown.
func (r *RowReader) findDateOrder(rows []Row) {
	seen := map[string]bool{}
	for n := range rows {
		row := &rows[n]
		r.normaliseRow(row)
		for i, cell := range row.Cells {
			if !timeFields[r.Columns[i].Field] {
				continue
			}
			if parts := dayAndMonth.FindStringSubmatch(cell); parts != nil {
				firstExceeds12, secondExceeds12 := len(parts[1]) == 2 && parts[1] > "12", len(parts[3]) == 2 && parts[3] > "12"
				seen[dayFirst] = seen[dayFirst] || firstExceeds12 && !secondExceeds12
				seen[monthFirst] = seen[monthFirst] || secondExceeds12 && !firstExceeds12
			}
		}
	}
	if seen[dayFirst] != seen[monthFirst] {
		r.dateOrder = monthFirst
		if seen[dayFirst] {
			r.dateOrder = dayFirst
		}
	}
}

// normaliseRowAndTimes normalises a row and makes its times unambiguous: dates become 2026-01-31, and
// times of day get a zone.
func (r *RowReader) normaliseRowAndTimes(row *Row) {
	r.normaliseRow(row)
	// Rows of a sanctions list are already normalised.
	if r.sanctionsList != nil {
		return
	}
	r.countAmount(row)
	if r.dateOrder != "" {
		r.rewriteDates(row)
	}
	r.fillMissingDate(row)
	r.addZones(row)
}

// rewriteDates rewrites the dates of a row as 2026-01-31, using r.dateOrder.
func (r *RowReader) rewriteDates(row *Row) {
	for i, cell := range row.Cells {
		if !timeFields[r.Columns[i].Field] {
			continue
		}
		parts := dayAndMonth.FindStringSubmatch(cell)
		if parts == nil {
			continue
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
		return problem.Errorf("%s: %q has an invalid month if read like the earlier dates, which have the month first; write the date like 2026-01-31", field, date)
	}
	return problem.Errorf("%s: %q has an invalid month if read like the earlier dates, which have the day first; write the date like 2026-01-31", field, date)
}
