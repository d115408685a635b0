package listfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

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
			if column = (column+1)*26 + int(c-'A'); column >= maxColumns {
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
