package listfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
)

// maxLineBytes is the maximum length of a line. A longer line is rejected, and the reader continues
// with the next line.
const maxLineBytes = 64 << 10

var errLineTooLong = problem.Errorf("the line is longer than %d bytes; write one record per line", maxLineBytes)

// line is one physical line, without the line terminator.
type line struct {
	number int
	text   string
	err    error // set if the line is unusable; text may be truncated

	// The remaining fields are set only for workbook rows.
	cells        []string
	merged       []mergedRange // merged ranges that include the row
	uncalculated []int         // columns whose formula has no result
	amountStyles []amountStyle
}

// isBlank reports whether a line has neither text nor cells.
func (l *line) isBlank() bool {
	return l.err == nil && len(l.cells) < 2 && len(l.uncalculated) == 0 && strings.TrimSpace(l.text) == ""
}

// lineReader splits a file into lines. Lines can be put back, so that they are read again.
type lineReader struct {
	in     *bufio.Reader
	rows   *sheetRows // the rows of a workbook; nil for a text file
	number int

	encoding     string
	sheet        string   // name of the sheet being read
	otherSheets  []string // all other non-empty sheets
	laterSheets  []string // the other sheets that are read after this one
	unreadTables []string // the other sheets that have a table but are skipped
	separator    byte
	width        int    // number of fields in the header; 0 until the header is read
	pushedBack   []line // a stack of lines to be read again
}

func newLineReader(in io.Reader, o *RowOptions, isKnownTitle func(title string) bool) (*lineReader, error) {
	var text *Text
	var err error
	isBlacklist := slices.Contains(o.Fields, "delisted")
	if o.book != nil {
		text, err = o.book.openSheet(o.Sheet, isBlacklist, isKnownTitle)
	} else {
		text, err = open(in, o.Sheet, isBlacklist, isKnownTitle)
	}
	if err != nil {
		return nil, err
	}
	r := &lineReader{in: text.Reader, rows: text.rows, encoding: text.Encoding, sheet: text.Sheet, separator: ','}
	if text.others != nil {
		r.otherSheets = text.others.names
		r.laterSheets = text.others.laterSheets
		r.unreadTables = text.others.unreadTables
	}
	return r, nil
}

// next returns the next line, and io.EOF after the last line. Any other error applies to the whole
// file.
func (r *lineReader) next() (line, error) {
	if n := len(r.pushedBack); n > 0 {
		l := r.pushedBack[n-1]
		r.pushedBack = r.pushedBack[:n-1]
		return l, nil
	}
	if r.rows != nil {
		l, err := r.rows.next()
		r.number = max(r.number, l.number)
		return l, err
	}
	raw, err := r.in.ReadSlice('\n')
	if len(raw) == 0 && err != nil {
		return line{}, err
	}
	r.number++
	raw = bytes.TrimSuffix(bytes.TrimSuffix(raw, []byte("\n")), []byte("\r"))
	raw = bytes.TrimPrefix(raw, utf8BOM) // files that were joined have one before each header
	l := line{number: r.number}
	if len(raw) > maxLineBytes {
		l.err = errLineTooLong
		raw = raw[:128]
	}
	l.text = string(raw)
	if errors.Is(err, bufio.ErrBufferFull) {
		err = r.skipLine()
	}
	if l.err == nil && !utf8.Valid(raw) {
		l.err = problem.Errorf("the line is not UTF-8 text; convert the file to UTF-8")
	}
	if l.err == nil && r.encoding != textform.UTF8 && bytes.ContainsRune(raw, utf8.RuneError) {
		l.err = problem.Errorf("the preceding lines are encoded in %s, but this line is not; convert the file to UTF-8", r.encoding)
	}
	if errors.Is(err, io.EOF) {
		err = nil // the last line has no line feed; the next call returns io.EOF
	}
	return l, err
}

// hasOverlongLine reports whether a line that was put back exceeds maxLineBytes.
func (r *lineReader) hasOverlongLine() bool {
	return slices.ContainsFunc(r.pushedBack, func(l line) bool { return errors.Is(l.err, errLineTooLong) })
}

// skipLine reads to the end of a line that is too long.
func (r *lineReader) skipLine() error {
	for {
		_, err := r.in.ReadSlice('\n')
		if !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
}

func (r *lineReader) putBack(lines []line) {
	for i := len(lines) - 1; i >= 0; i-- {
		r.pushedBack = append(r.pushedBack, lines[i])
	}
}
