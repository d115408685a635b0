package listfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/csv"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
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
	s.row++
	if s.row < s.nextLine.number {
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
		s.copyMerged(&l)
		if len(l.cells) > 0 || len(l.uncalculated) > 0 || l.err != nil {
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
			l.uncalculated = append(l.uncalculated, column)
			err = nil
		}
		if err != nil {
			return err
		}
		text = strings.TrimSpace(newlinesToSpaces.Replace(text))
		if text == "" || column >= s.width {
			continue
		}
		size += len(text)
		if size > maxLineBytes {
			l.err = problem.Errorf("the row is longer than %d bytes; enter one record per row", maxLineBytes)
			l.cells = nil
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
	kind := c.attribute("t")
	style := c.attribute("s")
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

// mergedRange is a range of merged cells. Its text is in its first cell.
type mergedRange struct {
	top, bottom int // row numbers, from 1
	left, right int // column indexes, from 0
	text        string
}

// maxMergedRanges is the maximum number of merged ranges in a sheet.
const maxMergedRanges = 1 << 20

func (m *mergedRange) String() string {
	return fmt.Sprintf("%s%d:%s%d", columnName(m.left), m.top, columnName(m.right), m.bottom)
}

// readMergedAndHidden returns the merged ranges and hidden rows of a sheet. The ranges are stored
// after the rows, so reading them requires a separate pass over the sheet.
func (b *workbook) readMergedAndHidden(part string) (ranges []mergedRange, hidden []int, err error) {
	in, err := b.open(part, maxSheetBytes)
	if err != nil {
		return nil, nil, err
	}
	defer in.Close()
	r := newXMLReader(in)
	if hidden, err = r.skipRows(); err != nil {
		return nil, nil, err
	}
	for {
		e, err := r.next()
		if isEOF(err) {
			break
		}
		if err != nil {
			return nil, nil, err
		}
		if e.name != "mergeCell" {
			continue
		}
		first, last, _ := strings.Cut(e.attribute("ref"), ":")
		left, top := parseCellName(first)
		right, bottom := parseCellName(last)
		if top > 0 && left >= 0 && bottom >= top && right >= left {
			ranges = append(ranges, mergedRange{top: top, bottom: bottom, left: left, right: right})
		}
		if len(ranges) > maxMergedRanges {
			return nil, nil, errWorkbookTooLarge
		}
	}
	slices.SortFunc(ranges, func(a, b mergedRange) int { return cmp.Or(a.top-b.top, a.left-b.left) })
	return ranges, hidden, nil
}

// skipRows skips to the end of a sheet's rows without parsing them as XML. It returns the numbers
// of the hidden rows.
func (r *xmlReader) skipRows() (hidden []int, err error) {
	var rows hiddenRows
	for {
		tag, err := r.in.ReadSlice('>')
		tag = tag[max(0, bytes.LastIndexByte(tag, '<')):] // text may contain > without a <
		switch {
		case isEOF(err):
			return rows.numbers, nil
		case err != nil && !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		case bytes.HasSuffix(tag, []byte("sheetData>")) && bytes.HasPrefix(tag, []byte("</")):
			return rows.numbers, nil
		}
		rows.scanTag(tag)
	}
}

// parseCellName parses a cell reference such as C12. The row is 0 if the reference is invalid.
func parseCellName(name string) (column, row int) {
	column = -1
	for i := range len(name) {
		switch c := name[i]; {
		case c >= 'A' && c <= 'Z':
			column = (column+1)*26 + int(c-'A')
			if column >= maxColumns {
				return -1, 0
			}
		case c == '$':
		default:
			row, err := strconv.Atoi(strings.TrimPrefix(name[i:], "$"))
			if err != nil || column < 0 || row < 1 || row > maxSheetRows {
				return -1, 0
			}
			return column, row
		}
	}
	return column, 0
}

func columnName(column int) string {
	name := ""
	for column++; column > 0; column = (column - 1) / 26 {
		name = string(rune('A'+(column-1)%26)) + name
	}
	return name
}

// sharedStringTable is a workbook's shared string table, which cells refer to by index. The strings are
// length-prefixed and packed into large blocks. Millions of separate Go strings would need
// several times the memory.
type sharedStringTable struct {
	part   string // path of the table in the workbook's ZIP archive; may be empty
	isRead bool
	blocks [][]byte
	starts []uint32 // for each string, (block index << blockBits) | offset
}

const (
	blockBits = 20
	// maxTexts is the maximum number of shared strings. It is enough for a sheet of 1,048,576 rows
	// with 12 distinct strings in each row.
	maxTexts = 12 << 20
)

func (s *sharedStringTable) add(text string) error {
	last := len(s.blocks) - 1
	if last < 0 || len(s.blocks[last])+len(text)+binary.MaxVarintLen32 > cap(s.blocks[last]) {
		if len(s.blocks) == maxSharedStringsBytes>>blockBits {
			return errWorkbookTooLarge
		}
		s.blocks = append(s.blocks, make([]byte, 0, 1<<blockBits))
		last++
	}
	if len(s.starts) == maxTexts {
		return errWorkbookTooLarge
	}
	if len(text) > 1<<blockBits-binary.MaxVarintLen32 {
		return errCellTooLong
	}
	block := s.blocks[last]
	s.starts = append(s.starts, uint32(last<<blockBits|len(block)))
	s.blocks[last] = append(binary.AppendUvarint(block, uint64(len(text))), text...)
	return nil
}

// text returns the shared string at the given decimal index.
func (b *workbook) text(index string) (string, error) {
	if err := b.readTexts(); err != nil {
		return "", err
	}
	n, err := strconv.Atoi(index)
	if err != nil || n < 0 || n >= len(b.texts.starts) {
		return "", errInvalidWorkbook
	}
	start := b.texts.starts[n]
	block := b.texts.blocks[start>>blockBits][start&(1<<blockBits-1):]
	length, size := binary.Uvarint(block)
	return string(block[size : size+int(length)]), nil
}

// readTexts loads the whole table on first use, because a sheet can refer to any entry.
func (b *workbook) readTexts() error {
	if b.texts.isRead {
		return nil
	}
	b.texts.isRead = true
	if b.parts[b.texts.part] == nil {
		return nil
	}
	return b.eachElement(b.texts.part, maxSheetBytes, func(r *xmlReader, e element) error {
		if e.name != "si" {
			return nil
		}
		text, err := r.text("si")
		if err != nil {
			return err
		}
		return b.texts.add(text)
	})
}
