package listfile

import (
	"encoding/csv"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

const (
	maxSheetRows = 1 << 20 // spreadsheet limits on rows and columns
	maxColumns   = 1 << 14

	// minColumnsRead is the number of columns that are always read. Beyond that, reading stops
	// at the last column that the RowReader uses.
	minColumnsRead = 256
	// maxBlankRows is the longest run of empty rows that is returned. Longer gaps are skipped.
	maxBlankRows = 1000
)

// sheetRows reads the rows of a sheet as lines that are already split into cells. Line numbers equal
// row numbers.
type sheetRows struct {
	book       *workbook
	xml        *xmlReader
	hasEnded   bool          // the end of the rows was read
	hidden     []int         // numbers of the hidden rows
	merged     []mergedRange // merged ranges that begin below the current row
	openMerged []mergedRange // merged ranges that include the current row
	row        int           // number of the row that was read last
	width      int           // number of columns that are read
	maxCells   int           // number of cells in the widest row so far
	nextLine   *line         // the next non-empty row; returned after the empty rows above it
}

func (b *workbook) rows(s *sheet) (*sheetRows, error) {
	ranges, hidden, err := b.readMergedAndHidden(s.part)
	if err != nil {
		return nil, workbookError(err)
	}
	in, err := b.open(s.part, maxSheetBytes)
	if err != nil {
		return nil, workbookError(err)
	}
	return &sheetRows{book: b, xml: newXMLReader(in), merged: ranges, hidden: hidden, width: maxColumns}, nil
}

// firstLines returns the first rows of a sheet as CSV lines, without expanding merged cells.
func (b *workbook) firstLines(s *sheet) (lines []string, err error) {
	in, err := b.open(s.part, maxSheetBytes)
	if err != nil {
		return nil, workbookError(err)
	}
	defer in.Close()
	rows := &sheetRows{book: b, xml: newXMLReader(in), width: maxColumns}
	for len(lines) < headerSearchLines {
		l, err := rows.nextNonEmpty()
		if isEOF(err) {
			break
		}
		if err != nil {
			return nil, err
		}
		lines = append(lines, l.text)
	}
	return lines, nil
}

// next returns the next row, and io.EOF after the last row with a cell. Rows that the file omits
// are returned as empty lines.
func (s *sheetRows) next() (line, error) {
	if s.nextLine == nil {
		prevRow := s.row
		l, err := s.nextNonEmpty()
		if err != nil {
			return line{}, err
		}
		if l.number-prevRow > maxBlankRows {
			return l, nil
		}
		s.nextLine, s.row = &l, prevRow
	}
	if s.row++; s.row < s.nextLine.number {
		return line{number: s.row, cells: make([]string, min(2, s.maxCells))}, nil
	}
	l := *s.nextLine
	s.nextLine = nil
	return l, nil
}

// nextNonEmpty returns the next row that has content.
func (s *sheetRows) nextNonEmpty() (line, error) {
	for {
		found, err := s.nextRow()
		if err != nil {
			return line{}, workbookError(err)
		}
		if !found {
			return line{}, io.EOF
		}
		l := line{number: s.row}
		if err := s.readCells(&l); err != nil {
			return line{}, workbookError(err)
		}
		if s.copyMerged(&l); len(l.cells) > 0 || len(l.uncalculated) > 0 || l.err != nil {
			s.maxCells = max(s.maxCells, len(l.cells))
			l.text = formatCSVLine(l.cells, ',')
			return l, nil
		}
	}
}

// nextRow advances to the next row and reports whether there is one.
func (s *sheetRows) nextRow() (bool, error) {
	for !s.hasEnded {
		t, err := s.xml.token()
		if err != nil { // even io.EOF is an error: </sheetData> is missing
			return false, err
		}
		switch t := t.(type) {
		case xml.EndElement:
			s.hasEnded = t.Name.Local == "sheetData"
		case xml.StartElement:
			if t.Name.Local != "row" {
				continue
			}
			s.row++
			if n, err := strconv.Atoi(element{"", t.Attr}.attribute("r")); err == nil && n >= s.row {
				s.row = n
			}
			if s.row > maxSheetRows {
				return false, errInvalidWorkbook
			}
			return true, nil
		}
	}
	return false, nil
}

// readCells reads the cells of a row, up to the last non-empty cell.
func (s *sheetRows) readCells(l *line) error {
	column, size := -1, 0
	for {
		t, err := s.xml.token()
		if err != nil {
			return err
		}
		if end, ok := t.(xml.EndElement); ok && end.Name.Local == "row" {
			return nil
		}
		start, ok := t.(xml.StartElement)
		if !ok || start.Name.Local != "c" {
			continue
		}
		e := element{start.Name.Local, start.Attr}
		column++
		if cellColumn, row := parseCellName(e.attribute("r")); row > 0 {
			column = cellColumn
		}
		text, err := s.cell(e, column < s.width && l.err == nil)
		if errors.Is(err, errUncalculatedFormula) {
			l.uncalculated, err = append(l.uncalculated, column), nil
		}
		if err != nil {
			return err
		}
		if text = strings.TrimSpace(newlinesToSpaces.Replace(text)); text == "" || column >= s.width {
			continue
		}
		if size += len(text); size > maxLineBytes {
			l.err, l.cells = problem.Errorf("the row is longer than %d bytes; enter one record per row", maxLineBytes), nil
			continue
		}
		for len(l.cells) <= column {
			l.cells = append(l.cells, "")
		}
		l.cells[column] = text
		if style := s.book.cellAmountStyle(e); style != (amountStyle{}) {
			style.column = column
			l.amountStyles = append(l.amountStyles, style)
		}
	}
}

var newlinesToSpaces = strings.NewReplacer("\r\n", " ", "\n", " ", "\r", " ")

// cell returns the text of a cell as a spreadsheet shows it. If isWanted is false, it skips the
// cell and returns "".
func (s *sheetRows) cell(c element, isWanted bool) (text string, err error) {
	kind, style := c.attribute("t"), c.attribute("s")
	hasFormula := false
	for {
		t, err := s.xml.token()
		if err != nil {
			return "", err
		}
		switch t := t.(type) {
		case xml.StartElement:
			if name := t.Name.Local; name == "v" || name == "is" {
				if text, err = s.xml.text(name); err != nil {
					return "", err
				}
			} else {
				hasFormula = hasFormula || name == "f"
			}
		case xml.EndElement:
			if t.Name.Local != "c" {
				continue
			}
			switch {
			case !isWanted:
				return "", nil
			case hasFormula && s.book.lacksResult(text, kind):
				return "", errUncalculatedFormula
			}
			return s.book.cellText(text, kind, style)
		}
	}
}

// errUncalculatedFormula is returned for a formula that has not been calculated yet.
var errUncalculatedFormula = problem.Errorf("the formula has no result")

// lacksResult reports whether the stored value of a formula is not its result. Writers that cannot
// calculate store nothing, or store 0 and ask for a calculation on opening, as XlsxWriter does.
func (b *workbook) lacksResult(text, kind string) bool {
	if text == "" {
		return kind != "str"
	}
	number, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return b.needsCalculation && kind != "s" && err == nil && number == 0
}

func (b *workbook) cellText(text, kind, style string) (string, error) {
	if strings.TrimSpace(text) == "" {
		return "", nil
	}
	switch kind {
	case "s":
		return b.text(strings.TrimSpace(text))
	case "b":
		if strings.TrimSpace(text) == "1" {
			return "TRUE", nil
		}
		return "FALSE", nil
	case "d":
		return strings.TrimSuffix(strings.Replace(text, "T", " ", 1), " 00:00:00"), nil
	case "", "n":
		return b.formatNumber(strings.TrimSpace(text), style), nil
	}
	return text, nil
}

// copyMerged fills in the cells of a row that are covered by merged ranges.
func (s *sheetRows) copyMerged(l *line) {
	for len(s.merged) > 0 && s.merged[0].top <= l.number {
		m := s.merged[0]
		s.merged = s.merged[1:]
		if m.top == l.number && m.left < len(l.cells) {
			m.text = l.cells[m.left]
		}
		if m.text != "" {
			s.openMerged = append(s.openMerged, m)
		}
	}
	if len(s.openMerged) == 0 || len(l.cells) == 0 { // do not fill an otherwise empty row
		return
	}
	s.openMerged = slices.DeleteFunc(s.openMerged, func(m mergedRange) bool { return m.bottom < l.number })
	for _, m := range s.openMerged {
		for len(l.cells) <= m.left {
			l.cells = append(l.cells, "")
		}
		l.cells[m.left] = m.text
		l.merged = append(l.merged, m)
	}
}

// formatCSVLine formats cells as one line of CSV.
func formatCSVLine(cells []string, separator byte) string {
	var text strings.Builder
	out := csv.NewWriter(&text)
	out.Comma = rune(separator)
	_ = out.Write(cells) // writing to a strings.Builder never fails
	out.Flush()
	return strings.TrimSuffix(text.String(), "\n")
}
