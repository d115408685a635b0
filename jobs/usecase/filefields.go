package usecase

import (
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// FileFields returns the fields that a file supplies. Call it before the first row is read.
func FileFields(rows *client.RowReader) (fields []string) {
	for i, column := range rows.Columns {
		hasValue := func(row client.Row) bool { return row.Fault == "" && row.Cells[i] != "" }
		if rows.Format() != client.FormatNDJSON || slices.ContainsFunc(rows.Peek(), hasValue) { // NDJSON has a column for every field
			fields = append(fields, column.Field)
		}
	}
	return fields
}

// UnwatchedKinds returns the kinds of identifier in a file of customers, except for the watched ones.
func UnwatchedKinds(rows *client.RowReader, watched ...risk.Kind) (names []string) {
	for _, field := range FileFields(rows) {
		if kind, err := risk.ParseKind(field); err == nil && !slices.Contains(watched, kind) {
			names = append(names, field)
		}
	}
	return names
}
