package listfile

import (
	"strings"
	"unicode"
)

// FindTable finds the header row and the column separator in the first lines of a file. It tries
// each separator and picks the line that contains the most recognised titles. It skips data rows
// that happen to contain a title. Some spreadsheets specify the separator in a first line such as
// "sep=;".
//
// If no title is known, FindTable returns false and picks the first line with several cells.
func FindTable(lines []string, isKnownTitle func(column string) bool) (Table, bool) {
	candidates, start := separators, 0
	if len(lines) > 0 {
		if separator, ok := strings.CutPrefix(strings.ToLower(lines[0]), "sep="); ok && len(separator) == 1 {
			candidates, start = separator, 1
		}
	}
	isKnownTitle = memoize(isKnownTitle)
	best := Table{Separator: candidates[0], Header: start}
	var maxKnown int
	maxCells := 0
	for _, separator := range []byte(candidates) {
		rows := make([][]string, len(lines))
		hasNonTitleCells := make([]bool, len(lines))
		for i := start; i < len(lines); i++ {
			rows[i] = trimCells(Cells(lines[i], separator))
			hasNonTitleCells[i] = countCells(rows[i], isKnownTitle) < countFilled(rows[i])
		}
		for i := start; i < len(lines); i++ {
			knownCount := countCells(rows[i], isKnownTitle)
			if knownCount > 0 && isData(rows, i, hasNonTitleCells, isKnownTitle) {
				continue
			}
			if knownCount > maxKnown || knownCount == maxKnown && knownCount > 0 && i < best.Header {
				best = Table{separator, i}
				maxKnown = knownCount
			}
		}
		if first, cells := firstWideRow(rows, start); maxKnown == 0 && cells > maxCells {
			best = Table{separator, first}
			maxCells = cells
		}
	}
	return best, maxKnown > 0
}

// memoize caches the results of isKnownTitle. An empty cell is never a title.
func memoize(isKnownTitle func(string) bool) func(string) bool {
	cache := map[string]bool{"": false}
	return func(title string) bool {
		isKnown, isCached := cache[title]
		if !isCached {
			isKnown = isKnownTitle(title)
			cache[title] = isKnown
		}
		return isKnown
	}
}

// firstWideRow returns the index and cell count of the first row with several cells.
func firstWideRow(rows [][]string, start int) (row, cellCount int) {
	for i := start; i < len(rows); i++ {
		if cellCount := countFilled(rows[i]); cellCount > 1 {
			return i, cellCount
		}
	}
	return start, 1
}

// isData reports whether rows[index] is a data row even though it contains known titles. An earlier
// row must be wide enough to be the header, and one of these conditions must hold:
//
//   - The row has a cell that is not a known title, and contains digits or looks like a value.
//   - Another row that looks like data has a known title in the same column. This suggests that
//     the column's values happen to be titles, such as "phone" in a column of identifier kinds.
//
// Row i looks like data if hasNonTitleCells[i] is set.
func isData(rows [][]string, index int, hasNonTitleCells []bool, isKnownTitle func(string) bool) bool {
	row, hasHeaderAbove := rows[index], false
	for _, above := range rows[:index] {
		hasHeaderAbove = hasHeaderAbove || countFilled(above) > 1 && countFilled(above) >= countFilled(row)
	}
	if !hasHeaderAbove {
		return false
	}
	for column, cell := range row {
		if cell == "" {
			continue
		}
		if !isKnownTitle(cell) {
			if strings.ContainsAny(cell, "0123456789") || looksLikeValue(cell) {
				return true
			}
			continue
		}
		for i, other := range rows {
			if i != index && column < len(other) && hasNonTitleCells[i] && isKnownTitle(other[column]) {
				return true
			}
		}
	}
	return false
}

func trimCells(cells []string) []string {
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

func countFilled(cells []string) int {
	return countCells(cells, func(cell string) bool { return cell != "" })
}

func countCells(cells []string, match func(string) bool) (n int) {
	for _, cell := range cells {
		if match(cell) {
			n++
		}
	}
	return n
}

// isCaption reports whether a line is a caption above a table and not an identifier. A caption has
// Chinese characters or spaces.
func isCaption(line string) bool {
	return strings.ContainsFunc(line, func(c rune) bool { return unicode.Is(unicode.Han, c) || unicode.IsSpace(c) })
}
