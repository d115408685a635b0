package listfile

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// Tables often contain totals, remarks, signatures and repeated headers between or below the data
// rows. In a column that accepts any text, such as device IDs, they would be imported as
// identifiers. A keyword such as "note" does not prove that a row is a remark, because Note12-88213
// could be a real device ID. A row is skipped only if the whole row matches a pattern in remarks.go.

// skipReasonRemark is the reason under which [RowReader.SkippedByReason] counts such rows.
const skipReasonRemark = "sums, remarks and signatures beside the rows of the table"

// tableLayout describes the header of a table. Its methods recognise rows that are not data.
type tableLayout struct {
	// isKnownTitle reports whether the reader recognises a column title.
	isKnownTitle func(title string) bool
	// isIdentifierTitle reports whether a title refers to an identifier column of this file. If so,
	// a cell such as "phone: 13800138000" is data, not a remark.
	isIdentifierTitle func(title string) bool
	// titles is the header row. Printed tables repeat it on each page.
	titles []string
	// identifierIndexes are the indexes of the columns that have identifiers or row numbers.
	identifierIndexes []int
	// isAfterTotalsHeader is set after a row of titles such as "total count". The numbers that follow
	// are totals.
	isAfterTotalsHeader bool
	// otherTableLine is the line where a second table with different columns starts, or 0.
	otherTableLine int
	// lastIDLabel caches the prefix that isIDWithColons last accepted, such as "wallet".
	lastIDLabel string
}

type rowKind uint8

const (
	dataRow rowKind = iota
	titleRow
	remarkRow
	otherTableRow
)

// nextRow returns the next record that is a data row of the table.
func (r *RowReader) nextRow() (record, error) {
	for {
		rec, err := nextRecord(r.lines)
		if err != nil || rec.err != nil {
			return rec, err
		}
		if len(rec.uncalculated) > 0 && countFilled(rec.fields) == 0 {
			if !slices.ContainsFunc(rec.uncalculated, r.isUsedColumn) {
				continue
			}
			rec.fields = nil // so that the row is rejected, and not skipped as empty
		}
		if r.isBlacklist && mayBeWhiteList(rec.text) && countFilled(rec.fields) == 1 && isRemarkOnly(rec.fields) {
			if err := r.refuseWhiteList(rec.line, rec.text); err != nil {
				return rec, err
			}
		}
		kind := r.layout.classify(&rec)
		// A remark such as "amounts in yuan" declares the unit of the amounts.
		if isRemark, err := r.checkAmountUnitRemark(&rec); err != nil {
			return rec, err
		} else if isRemark {
			kind = remarkRow
		}
		switch kind {
		case titleRow:
		case remarkRow:
			r.countSkippedRemark()
		case otherTableRow:
			rec.err = problem.Errorf("a second table with different columns begins on line %d; save that table as a separate file", r.layout.otherTableLine)
			return rec, nil
		default:
			return rec, nil
		}
	}
}

func (r *RowReader) countSkippedRemark() {
	if r.skipCounts == nil {
		r.skipCounts = map[string]int{}
	}
	r.skipCounts[skipReasonRemark]++
}

func (f *tableLayout) classify(rec *record) rowKind {
	if f.otherTableLine == 0 && !f.isAfterTotalsHeader && f.isClearlyData(rec.fields) {
		return dataRow
	}
	cells := make([]string, len(rec.fields))
	var filledCells []string
	first := -1
	for i, field := range rec.fields {
		if cells[i] = normaliseRemark(field); cells[i] == "" {
			continue
		}
		if filledCells = append(filledCells, cells[i]); first < 0 {
			first = i
		}
	}
	switch {
	case len(filledCells) == 0:
		return dataRow // an empty row does not end the current table
	case f.repeatsTitles(cells, len(filledCells)):
		f.otherTableLine, f.isAfterTotalsHeader = 0, false
		return titleRow
	case isSumRow(filledCells), isRemarkRow(filledCells, f.isIdentifierTitle), slices.Contains(f.identifierIndexes, first) && signatureLabel.MatchString(filledCells[0]):
		return remarkRow
	case f.isAfterTotalsHeader && allCells(filledCells, isNumber):
		return remarkRow
	case len(filledCells) > 1 && allCells(filledCells, sumTitle.MatchString):
		f.isAfterTotalsHeader = true
		return remarkRow
	case f.beginsOtherTable(filledCells):
		f.otherTableLine = rec.line
	}
	f.isAfterTotalsHeader = false
	if f.otherTableLine > 0 {
		return otherTableRow
	}
	return dataRow
}

// repeatsTitles reports whether a row repeats the table's header, possibly in another language.
func (f *tableLayout) repeatsTitles(cells []string, filledCount int) bool {
	matches := 0
	for col, cell := range cells {
		switch {
		case cell == "":
		case col < len(f.titles) && f.titles[col] != "" && sameTitle(cell, f.titles[col]):
			matches++
		case !f.isKnownTitle(cell):
			return false
		}
	}
	return matches*2 > filledCount
}

// beginsOtherTable reports whether a row is the header of another table: most of its cells are
// known titles, and the rest neither have digits nor look like values.
func (f *tableLayout) beginsOtherTable(filledCells []string) bool {
	if len(filledCells) == 1 && len(f.titles) > 1 {
		return false
	}
	mayBeTitle := func(cell string) bool {
		return f.isKnownTitle(cell) || !strings.ContainsAny(cell, "0123456789") && !looksLikeValue(cell)
	}
	return countCells(filledCells, f.isKnownTitle)*2 > len(filledCells) && allCells(filledCells, mayBeTitle)
}

// isClearlyData is the fast path of classify. It reports whether the first non-empty cell is a
// number or ID. A number or ID in a later cell also counts, unless the first non-empty cell looks
// like a label, total, signature or column title.
func (f *tableLayout) isClearlyData(fields []string) bool {
	for col, field := range fields {
		first := strings.Trim(field, quoteCutset)
		if first == "" {
			continue
		}
		if isNumberOrID(first) {
			return true
		}
		if col < len(f.titles) && first == f.titles[col] || strings.HasSuffix(first, ":") || strings.HasSuffix(first, "：") {
			return false
		}
		first = normaliseRemark(first)
		return slices.ContainsFunc(fields[col+1:], isNumberOrID) && !sumWord.MatchString(first) && !signatureLabel.MatchString(first)
	}
	return false
}

// isNumberOrID reports whether text looks like data: it contains a digit, and no spaces, non-ASCII
// characters, colons, opening parentheses or hash signs.
func isNumberOrID(text string) bool {
	hasDigits := false
	for i := range len(text) {
		c := text[i]
		if c <= ' ' || c > '~' || c == ':' || c == '(' || c == '#' {
			return false
		}
		hasDigits = hasDigits || isDigit(c)
	}
	return hasDigits
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func allCells(cells []string, match func(string) bool) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool { return !match(cell) })
}
