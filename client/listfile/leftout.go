package listfile

import (
	"maps"
	"slices"
	"strings"
)

// noField is the field in a mapping that leaves a column out: --column NAME=-.
const noField = "-"

// separateLeftOut moves the mappings to noField from o.Columns to o.leftOut, and those of status words to o.statuses.
func (o *RowOptions) separateLeftOut() {
	mappings, statuses := o.Columns, map[string]rowStatus{}
	maps.Copy(statuses, o.statuses)
	o.Columns, o.leftOut, o.statuses = nil, slices.Clone(o.leftOut), statuses
	for _, c := range mappings {
		switch status, isStatus := statusesByField[c.Field]; {
		case c.Field == noField:
			o.leftOut = append(o.leftOut, c.Name)
		case isStatus && slices.Contains(o.Fields, "delisted"):
			statuses[cellWord(c.Name)] = status
		default:
			o.Columns = append(o.Columns, c)
		}
	}
}

func (o *RowOptions) isLeftOut(title string) bool {
	return slices.ContainsFunc(o.leftOut, func(name string) bool { return isSameSpelling(name, title) })
}

// isSameSpelling reports whether two titles differ at most in case, width and spaces. Unlike
// sameTitle, it tells 金额(元) from 金额(美元).
func isSameSpelling(a, b string) bool {
	return strings.EqualFold(normaliseCell(a), normaliseCell(b))
}

// withoutLeftOut returns a copy of titles in which the columns that are left out have no title.
func (o *RowOptions) withoutLeftOut(titles []string) []string {
	titles = slices.Clone(titles)
	for col, title := range titles {
		if o.isLeftOut(title) {
			titles[col] = ""
		}
	}
	return titles
}

// requireLeftOutColumns returns an error if a column that is left out is not in the header.
func (o *RowOptions) requireLeftOutColumns(titles []string) error {
	for _, name := range o.leftOut {
		if !slices.ContainsFunc(titles, func(title string) bool { return isSameSpelling(name, title) }) {
			return noSuchColumnError(name, titles)
		}
	}
	return nil
}
