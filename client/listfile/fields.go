package listfile

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Field is a field that a command reads from a table.
type Field struct {
	Name string
	// PreferredTitles, Titles and FallbackTitles are space-separated column titles that map to this
	// field, in addition to the standard titles of [FieldOf]. If several columns match, a preferred
	// title wins and a fallback title loses.
	PreferredTitles, Titles, FallbackTitles string
	// If Required is set, a table must contain either this field or the Alternative field.
	// If it has neither, reading fails. Hint is appended to the error, and suggests another way to
	// supply the value.
	Required          bool
	Alternative, Hint string
}

// WithFields returns a copy of the options with these fields.
func (o RowOptions) WithFields(fields []Field) RowOptions {
	o.Fields, o.Titles, o.required = nil, map[string]string{}, nil
	ranks := map[string]int{}
	for _, f := range fields {
		o.Fields = append(o.Fields, f.Name)
		for rank, titles := range []string{f.PreferredTitles, f.Titles, f.FallbackTitles} {
			for title := range strings.FieldsSeq(titles) {
				o.Titles[title] = f.Name
				if rank != defaultRank {
					ranks[title] = rank
				}
			}
		}
		if f.Required {
			o.required = append(o.required, f)
		}
	}
	if len(ranks) > 0 {
		o.Rank = func(title string) int {
			if rank, isRanked := ranks[title]; isRanked {
				return rank
			}
			return defaultRank
		}
	}
	return o
}

// defaultRank is the rank of a title that is neither preferred nor a fallback.
const defaultRank = 1

// requireFields returns an error if a required field has no column. Failing early avoids the same
// error on every row.
func (r *RowReader) requireFields(required []Field) error {
	for _, f := range required {
		if r.hasField(f.Name) || f.Alternative != "" && r.hasField(f.Alternative) {
			continue
		}
		name := strings.ReplaceAll(f.Name, "_", " ")
		remedy := problem.Remedy("select one with --column NAME=%s", "select one with NAME=%s under “Columns”", f.Name)
		if f.Hint != "" {
			return problem.Errorf("column: no column contains the %s; %s, %s", name, remedy, i18n.Textf(f.Hint))
		}
		return problem.Errorf("column: no column contains the %s; %s", name, remedy)
	}
	return nil
}

// validateColumns validates the user's column mappings. A column may also be mapped to a helper
// field, such as a bank code or a status. The reader uses helper fields internally and does not
// return them.
func (o *RowOptions) validateColumns() error {
	mapped := map[string]bool{}
	for _, c := range o.Columns {
		if !slices.Contains(o.Fields, c.Field) && o.helperField(c.Field) != c.Field {
			return problem.Errorf("column: %s=%s: %q is not a field; use one of %s", c.Name, c.Field, c.Field, strings.Join(o.Fields, ", "))
		}
		if mapped[c.Field] && !o.Repeat {
			return problem.Errorf("column: the field %s is mapped twice; remove one mapping", c.Field)
		}
		mapped[c.Field] = true
	}
	return nil
}
