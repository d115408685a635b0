package listfile

import (
	"errors"
	"strings"
)

// maxRecordLines limits the lines of one record. A record can span lines, because a quoted field
// may contain line breaks. Without a limit, a stray quote would swallow the rest of the file. At
// the limit, the record's first line is rejected, and reading resumes at its second line.
const maxRecordLines = 64

// record is one CSV record or one row of a workbook. If err is set, the record could not be parsed.
type record struct {
	line   int // number of the record's first line in the file
	text   string
	fields []string
	err    error

	// The remaining fields are set only for workbook rows.
	merged       []mergedRange // merged ranges that include the row
	uncalculated []int         // columns whose formula has no result
	amountStyles []amountStyle
}

// nextRecord reads the next record, and skips blank lines. See splitCSVFields for the dialect.
func nextRecord(r *lineReader) (record, error) {
	first, err := r.next()
	for err == nil && first.isBlank() {
		first, err = r.next()
	}
	if err != nil || first.err != nil {
		return record{line: first.number, text: first.text, err: first.err}, err
	}
	rec := record{line: first.number, text: first.text, fields: first.cells, merged: first.merged, uncalculated: first.uncalculated, amountStyles: first.amountStyles}
	if first.cells != nil {
		return rec, nil
	}
	if !strings.Contains(first.text, `"`) {
		rec.fields = strings.Split(first.text, string(r.separator))
		return rec, nil
	}
	extraLines, err := completeRecord(r, &rec)
	if err != nil {
		return rec, err
	}
	if rec.err != nil && len(extraLines) > 0 {
		r.putBack(extraLines)
		rec.text = first.text
	}
	return rec, nil
}

// completeRecord parses rec, and appends further lines until its quoted field is closed. It returns
// the lines that it has read, so that the caller can put them back if the record is invalid.
func completeRecord(r *lineReader, rec *record) (extraLines []line, err error) {
	texts := []string{rec.text}
	for rec.parse(r.separator); errors.Is(rec.err, errOpenQuote); {
		next, err := r.next()
		if err != nil && !isEOF(err) {
			return extraLines, err
		}
		if err == nil {
			extraLines = append(extraLines, next)
		}
		if err != nil || next.err != nil || len(extraLines) >= maxRecordLines {
			return extraLines, nil
		}
		texts = append(texts, next.text)
		if strings.Contains(next.text, `"`) {
			rec.text = strings.Join(texts, "\n")
			rec.parse(r.separator)
		}
	}
	if len(texts) > 1 && r.areWholeRows(texts) {
		rec.fields, rec.err = nil, errOpenQuote
	}
	return extraLines, nil
}

// areWholeRows reports whether each line has as many fields as the header. Such lines are rows that
// two stray quotes have joined. In a table of two columns, a text of several lines looks the same.
func (r *lineReader) areWholeRows(texts []string) bool {
	return r.width > 2 && allCells(texts, func(text string) bool {
		return strings.TrimSpace(text) == "" || strings.Count(text, string(r.separator)) == r.width-1
	})
}

func (rec *record) parse(separator byte) {
	rec.fields, rec.err = splitCSVFields(rec.text, separator)
}
