package listfile

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

func (r *RowReader) nextCSV() (Row, error) {
	for {
		if row, keep, err := r.readRecord(); keep || err != nil {
			return row, err
		}
	}
}

// readRecord returns the next row. keep is false if the row is skipped because of its status.
func (r *RowReader) readRecord() (row Row, keep bool, err error) {
	rec, err := r.nextKeptRecord()
	row = newRow(rec.line, rec.text, rec.err)
	if err != nil || rec.err != nil {
		return row, true, err
	}
	if r.lines.rows == nil { // only rows of a text file must be as wide as the header
		for len(rec.fields) > r.width && strings.TrimSpace(rec.fields[len(rec.fields)-1]) == "" {
			rec.fields = rec.fields[:len(rec.fields)-1]
		}
		if len(rec.fields) != r.width {
			row.setError(problem.Errorf("the record has %d fields, but the header has %d; include a field for every column, even if it is empty", len(rec.fields), r.width))
			return row, true, nil
		}
	}
	row.setError(cmp.Or(r.sheetError(&rec), r.refuseDifferentRowUnit(rec.fields)))
	if row.err != nil {
		return row, true, nil
	}
	cellAt := func(col int) string {
		if col >= len(rec.fields) {
			return ""
		}
		return r.formatAsShown(&rec, col, trimFloatSuffixFromID(strings.TrimSpace(Value(rec.fields[col]))))
	}
	row.setError(r.refuseUnreadCurrency(cellAt))
	if row.err != nil {
		return row, true, nil
	}
	if keep = r.fillRow(&row, cellAt); keep && r.isBlacklist {
		r.watchRemoval(&row, r.titlesOnce)
	}
	r.setRowZone(&row, cellAt)
	if r.lines.rows != nil && r.lines.rows.book.countsFrom1904 {
		r.convert1904Dates(row.Cells)
	}
	return row, keep, nil
}

// convert1904Dates converts day numbers to dates in a workbook that uses the 1904 date system.
// Cells with a date style are already converted. The remaining numbers would otherwise be parsed
// later as days since 1900.
func (r *RowReader) convert1904Dates(cells []string) {
	for i, cell := range cells {
		days, err := strconv.ParseFloat(cell, 64)
		if err != nil || days < minPlausibleDayNumber || days >= 100_000 || !timeFields[r.Columns[i].Field] {
			continue
		}
		if day, ok := r.lines.rows.book.formatDay(cell, numberStyle{showsDate: true}); ok {
			cells[i] = day
		}
	}
}

// sheetError returns an error if a workbook row has an uncalculated formula or an ambiguous merged
// cell.
func (r *RowReader) sheetError(rec *record) error {
	for _, col := range rec.uncalculated {
		if name := r.usedColumnName(col); name != "" {
			return problem.Errorf("%s: the formula in cell %s%d has no result yet; open the workbook in a spreadsheet program and save it again",
				name, columnName(col), rec.line)
		}
	}
	for i, col := range r.columnIndexes {
		for _, merged := range rec.merged {
			switch {
			case col < merged.left || col > merged.right:
			case isAmount(r.Columns[i]) && merged.bottom > merged.top:
				return problem.Errorf("%s: the cells %s are merged, so the amount of each row is unknown; unmerge them and enter an amount in each row",
					FieldName(r.Columns[i].Field), &merged)
			case col > merged.left && slices.Contains(r.columnIndexes, merged.left):
				return problem.Errorf("%s: the cells %s are merged across columns; unmerge them and fill in each cell",
					FieldName(r.Columns[i].Field), &merged)
			}
		}
	}
	return nil
}

// usedColumnName returns the name of a column for an error, or "" if the column is not used.
func (r *RowReader) usedColumnName(col int) FieldName {
	if i := slices.Index(r.columnIndexes, col); i >= 0 {
		return FieldName(r.Columns[i].Field)
	}
	if r.isUsedColumn(col) || col == r.tableZone.column {
		return FieldName(r.layout.titles[col])
	}
	return ""
}

// nextKeptRecord returns the next record that is not skipped for being empty. A payment file
// skips only the empty records at its end, and returns the others with all fields blank. Other
// files skip all empty records.
func (r *RowReader) nextKeptRecord() (record, error) {
	if len(r.emptyLines) == 0 && r.recordAfterEmpty == nil {
		rec, err := r.nextRow()
		for err == nil && rec.err == nil && isOnlySeparators(rec.fields) {
			if r.isPayments {
				r.emptyLines = append(r.emptyLines, rec.line)
			}
			rec, err = r.nextRow()
		}
		if err != nil {
			r.emptyLines = nil
		}
		if len(r.emptyLines) == 0 {
			return rec, err
		}
		r.recordAfterEmpty = &rec
	}
	if len(r.emptyLines) > 0 {
		line := r.emptyLines[0]
		r.emptyLines = r.emptyLines[1:]
		return record{line: line, fields: make([]string, r.width)}, nil
	}
	rec := *r.recordAfterEmpty
	r.recordAfterEmpty = nil
	return rec, nil
}

// isOnlySeparators reports whether a record has several fields and all of them are blank, as in
// ",,".
func isOnlySeparators(fields []string) bool {
	return len(fields) > 1 && !slices.ContainsFunc(fields, func(f string) bool { return strings.TrimSpace(f) != "" })
}
