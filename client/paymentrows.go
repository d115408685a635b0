package client

import (
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/token"
)

// WithResultFields returns a copy of the options for a file of payments that also reads what has happened to them.
func WithResultFields(o RowOptions) RowOptions { return withMoreFields(o, resultFields) }

// WithStatusField is like [WithResultFields], but reads only the status.
func WithStatusField(o RowOptions) RowOptions { return withMoreFields(o, resultFields[:1]) }

func withTypeFields(o RowOptions) RowOptions { return withMoreFields(o, listfile.TypeFields) }

func withMoreFields(o RowOptions, fields []listfile.Field) RowOptions {
	types := RowOptions{}.WithFields(fields)
	maps.Copy(types.Titles, o.Titles)
	o.Fields = slices.Concat(o.Fields, types.Fields)
	o.Titles = types.Titles
	return o
}

// setCells fills a question from a row. If all its identifiers are placeholders, one is kept, so that the
// response explains the problem. isUnsigned ignores the sign of the amount.
func (q *Question) setCells(columns []Column, row *Row, isUnsigned bool) error {
	isRefund := listfile.IsRefundByType(columns, row)
	placeholder := -1
	for i, c := range columns {
		switch text := row.Cells[i]; {
		case text == "" || listfile.IsTypeField(c.Field) || isResultField(c.Field):
		case listfile.IsPayerPlaceholder(c.Field, text):
			placeholder = i
		default:
			if err := q.setCell(c.Field, text, isRefund || isUnsigned); err != nil {
				return err
			}
		}
	}
	if placeholder >= 0 && len(q.subjects) == 0 {
		q.subjects = append(q.subjects, parseSubjectField(listfile.SubjectFields[columns[placeholder].Field], row.Cells[placeholder]))
	}
	if isRefund {
		return q.Set("is_refund", "true")
	}
	return nil
}

func (q *Question) setCell(field, text string, isUnsigned bool) error {
	isAmount := strings.HasPrefix(field, "amount")
	if isAmount && token.IsMissing(text) {
		return problem.Errorf("amount: %s marks a missing value; fill in the amount paid", text)
	}
	if isAmount && isUnsigned {
		text = strings.TrimPrefix(text, "-")
	}
	return q.SetLenient(field, text)
}
