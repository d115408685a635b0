package listfile

import (
	"bufio"
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
)

// openSheet opens the named sheet. If name is empty, it opens the first visible sheet that contains
// a table, because a workbook may start with a page of instructions. Failing that, it opens the
// first non-empty sheet.
//
// For AllSheets, it picks the first sheet in the same way, and records the other tables to be read
// later. If isBlacklist is also set, it skips sheets with names such as "white list".
func openSheet(in io.Reader, name string, isBlacklist bool, isKnownTitle func(title string) bool) (*Text, error) {
	book, err := openWorkbook(in)
	if err != nil {
		return nil, err
	}
	return book.openSheet(name, isBlacklist, isKnownTitle)
}

func (b *workbook) openSheet(name string, isBlacklist bool, isKnownTitle func(title string) bool) (*Text, error) {
	readsAllSheets := name == AllSheets && !slices.ContainsFunc(b.sheets, func(s *sheet) bool { return s.name == name })
	if readsAllSheets {
		name = ""
	}
	var chosen *sheet
	chosenHasTable := false
	others := &otherSheets{}
	text := &Text{Encoding: textform.UTF8, others: others}
	for _, s := range b.sheets {
		lines, err := b.firstLines(s)
		isWhiteList := announcesWhiteList(s.name)
		isSkipped := readsAllSheets && isBlacklist && isWhiteList
		isWanted := s.name == name || name == "" && !s.isHidden && !isSkipped
		if err != nil && isWanted && chosen == nil {
			return nil, err
		}
		if err == nil && len(lines) == 0 {
			continue
		}
		hasTable := isTableOrList(lines, isKnownTitle)
		if isWanted && (chosen == nil || hasTable && !chosenHasTable) {
			if chosen != nil {
				others.names = append(others.names, chosen.name)
			}
			chosen, chosenHasTable = s, hasTable
			continue
		}
		if !s.isHidden {
			others.names = append(others.names, s.name)
		}
		switch {
		case readsAllSheets && isWanted && hasTable:
			others.laterSheets = append(others.laterSheets, s.name)
		case !s.isHidden && hasTable && !isWhiteList:
			others.unreadTables = append(others.unreadTables, s.name)
		}
	}
	if chosen == nil && name != "" {
		return nil, problem.Errorf("sheet: %q is empty or not in the workbook; available sheets: %s",
			name, strings.Join(others.names, ", "))
	}
	if chosen == nil {
		return nil, errNoSheet
	}
	rows, err := b.rows(chosen)
	text.Sheet = chosen.name
	text.rows = rows
	text.Reader = bufio.NewReaderSize(&sheetCSVReader{rows: rows}, minBuffer)
	return text, err
}

// isTableOrList reports whether the first rows of a sheet are a table or a list of identifiers, as
// opposed to prose such as instructions.
func isTableOrList(lines []string, isKnownTitle func(string) bool) bool {
	return isKnownTitle == nil ||
		isTable(lines, isKnownTitle) ||
		allCells(lines, func(text string) bool { return text == "" || isNumberOrID(text) })
}

// sheetCSVReader is an io.Reader that converts a sheet to CSV, one row at a time.
type sheetCSVReader struct {
	rows      *sheetRows
	remaining string
}

func (t *sheetCSVReader) Read(p []byte) (int, error) {
	if t.remaining == "" {
		l, err := t.rows.next()
		if err != nil {
			return 0, err
		}
		t.remaining = l.text + "\n"
	}
	n := copy(p, t.remaining)
	t.remaining = t.remaining[n:]
	return n, nil
}

// AllSheets is a special sheet name that selects every sheet with a table. The sheets are read in
// order and must have the same columns.
const AllSheets = "all"

// sheetLineStep encodes the sheet in a line number. Rows of sheet n, for n > 1, are offset by
// n*sheetLineStep, so line 20000003 is row 3 of the second sheet. The step exceeds the row limit of
// a sheet.
const sheetLineStep = 10_000_000

// laterSheet is a sheet that is read after the first sheet.
type laterSheet struct {
	*RowReader
	columnIndexes []int // for each column of the first sheet, its index in this sheet
}

// openOtherSheets opens the remaining sheets up front, so that an import detects mismatched columns
// before it sends anything.
func (r *RowReader) openOtherSheets(o RowOptions) error {
	if r.lines == nil || r.lines.rows == nil || r.format != FormatCSV {
		return problem.Errorf("sheet: the value %q selects every table in a workbook, but this file has no sheets; %s",
			AllSheets, omitSheetRemedy)
	}
	if r.skipCounts == nil {
		r.skipCounts = map[string]int{}
	}
	o.Format = FormatCSV
	o.Guess = false
	o.book = r.lines.rows.book
	for _, name := range r.lines.laterSheets {
		o.Sheet = name
		rows, err := NewRowReader(nil, o)
		if err != nil {
			return problem.Errorf("sheet %q: %w", name, err)
		}
		sheet := laterSheet{RowReader: rows, columnIndexes: matchColumns(r.Columns, rows.Columns)}
		if sheet.columnIndexes == nil || r.hasMajorUnits != rows.hasMajorUnits || r.unit.unitName != rows.unit.unitName {
			return problem.Errorf("sheet: %q has the columns %s, but %q has %s; %s",
				r.lines.sheet, columnTitles(r.Columns), name, columnTitles(rows.Columns),
				problem.Remedy("read each sheet separately with --sheet NAME", "read each sheet separately by naming it under “Worksheet”"))
		}
		rows.skipCounts = r.skipCounts
		r.removals.captionErr = cmp.Or(r.removals.captionErr, rows.removals.captionErr)
		rows.removals = r.removals
		r.laterSheets = append(r.laterSheets, sheet)
		r.OtherSheets = slices.DeleteFunc(r.OtherSheets, func(other string) bool { return other == name })
	}
	return nil
}

// matchColumns returns the index in columns of each wanted column. It returns nil unless both
// slices contain the same fields.
func matchColumns(wanted, columns []Column) []int {
	if len(wanted) != len(columns) {
		return nil
	}
	indexes := make([]int, 0, len(wanted))
	for _, c := range wanted {
		index := slices.IndexFunc(columns, func(other Column) bool { return other == c })
		if index < 0 || slices.Contains(indexes, index) {
			index = slices.IndexFunc(columns, func(other Column) bool { return other.Field == c.Field })
		}
		if index < 0 || slices.Contains(indexes, index) {
			return nil
		}
		indexes = append(indexes, index)
	}
	return indexes
}

func columnTitles(columns []Column) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return strings.Join(names, ", ")
}

// nextTableRow returns the next row, moving on to the next sheet when the current sheet ends.
func (r *RowReader) nextTableRow() (Row, error) {
	for {
		if r.sheetIndex == 0 {
			if row, err := r.nextCSV(); !isEOF(err) || len(r.laterSheets) == 0 {
				return row, err
			}
			r.sheetIndex++
		}
		sheet := r.laterSheets[r.sheetIndex-1]
		row, err := sheet.nextCSV()
		if isEOF(err) {
			r.UnknownStatusValues = append(r.UnknownStatusValues, sheet.UnknownStatusValues...) // unrecognised words in status columns
			sheet.UnknownStatusValues = nil
		}
		if isEOF(err) && r.sheetIndex < len(r.laterSheets) {
			r.sheetIndex++
			continue
		}
		row.Line += (r.sheetIndex + 1) * sheetLineStep
		if cells := row.Cells; cells != nil {
			row.Cells = make([]string, len(sheet.columnIndexes))
			for i, index := range sheet.columnIndexes {
				row.Cells[i] = cells[index]
			}
		}
		return row, err
	}
}

// describeSheets describes the sheets being read, for messages.
func (r *RowReader) describeSheets() i18n.Text {
	if len(r.laterSheets) == 0 {
		return i18n.Textf("{layout}the sheet %q of a workbook", r.lines.sheet)
	}
	return i18n.Textf("{layout}the sheet %q of a workbook and then %s (line %d is row 1 of the second sheet)",
		r.lines.sheet, strings.Join(r.lines.laterSheets, ", "), 2*sheetLineStep+1)
}

// UnreadTables returns the names of the skipped sheets that contain a table. It omits any sheet
// whose name marks it as a white list of trusted subjects.
func (r *RowReader) UnreadTables() []string {
	if r.lines == nil {
		return nil
	}
	return r.lines.unreadTables
}
