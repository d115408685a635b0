package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// A title may have any prefix before a dot, as in user.email. So the domain shop.link also reads as
// a title. This file keeps such values from being taken for a header.

// valuePattern matches the marks of a domain, a mailbox, a URL or a name.
var valuePattern = regexp.MustCompile(`[^\s.]\.[^\s.]|@|://|^(?i:name)/`)

// fieldWithRole matches a title that begins with a party of a payment or a role in a case.
var fieldWithRole = regexp.MustCompile(`^(?i:payer|payee|other|suspect|victim)\.[^.@]+$`)

// looksLikeValue reports whether a cell is more likely an identifier than a title.
func looksLikeValue(cell string) bool {
	cell, _, _ = strings.Cut(strings.TrimSpace(cell), "(") // a title may end with a note
	return valuePattern.MatchString(cell) && !fieldWithRole.MatchString(cell)
}

// strictTitleMatcher is like titleMatcher, but does not recognise a cell that looks like a value,
// unless the user has mapped it.
func (r *RowReader) strictTitleMatcher(o *RowOptions) func(title string) bool {
	isKnownTitle := r.titleMatcher(o)
	return func(title string) bool {
		isMapped := slices.ContainsFunc(o.Columns, func(c Column) bool { return c.Name == title })
		return isKnownTitle(title) && (isMapped || !looksLikeValue(title))
	}
}

// beginsWithHeader reports whether lines are a table rather than a plain list.
func (r *RowReader) beginsWithHeader(lines []string, o *RowOptions) bool {
	if isTable(lines, r.layout.isKnownTitle) {
		return true
	}
	if r.lines.rows != nil { // a row of a workbook ends at its last filled cell, so it may be narrower than the header
		table, found := FindTable(lines, r.layout.isKnownTitle)
		if found && table.Separator == ',' && len(Cells(lines[table.Header], ',')) > 1 {
			return true
		}
	}
	if r.kind == risk.KindDomain || r.kind == risk.KindEmail || r.kind == risk.KindURL {
		if _, err := token.Normalise(r.kind, lines[0]); err == nil {
			return false
		}
	}
	return isTable(lines, r.titleMatcher(o))
}
