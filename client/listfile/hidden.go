package listfile

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/risknet/risknet/internal/problem"
)

// Rows hidden by a filter are still stored in the workbook, but the sender may have meant to submit
// only the visible rows.

var (
	// rowTag matches the start tag of a row that has cells.
	rowTag    = regexp.MustCompile(`^<(?:\w+:)?row(?:\s[^>]*[^/>])?>$`)
	rowNumber = regexp.MustCompile(`\sr=["']([0-9]+)["']`)
	rowHidden = regexp.MustCompile(`\shidden=["'](?:1|true)["']`)
)

// hiddenRows collects the numbers of the hidden rows in a sheet.
type hiddenRows struct {
	currentRow int
	numbers    []int
}

// scanTag processes an XML tag. If the tag starts a hidden row, scanTag records the row number.
func (h *hiddenRows) scanTag(tag []byte) {
	if !bytes.Contains(tag, []byte("row")) || !rowTag.Match(tag) {
		return
	}
	h.currentRow++
	if number := rowNumber.FindSubmatch(tag); number != nil {
		if n, err := strconv.Atoi(string(number[1])); err == nil {
			h.currentRow = n
		}
	}
	if rowHidden.Match(tag) && len(h.numbers) < maxSheetRows {
		h.numbers = append(h.numbers, h.currentRow)
	}
}

// HiddenRows returns the number of hidden rows below the header.
func (r *RowReader) HiddenRows() (count int) {
	if r.lines != nil && r.lines.rows != nil {
		for _, row := range r.lines.rows.hidden {
			if row > r.headerLine {
				count++
			}
		}
	}
	for _, next := range r.laterSheets {
		count += next.HiddenRows()
	}
	return count
}

// refuseHiddenRows returns an error if o.RefusesHiddenRows is set and the table has hidden rows.
func (r *RowReader) refuseHiddenRows(o *RowOptions) error {
	if n := r.HiddenRows(); n > 0 && o.RefusesHiddenRows {
		return problem.Errorf("file: the sheet %q has hidden rows (%d); to include them, clear the filter; to exclude them, copy the visible rows into a new workbook", r.lines.sheet, n)
	}
	return nil
}
