package listfile

import (
	"encoding/csv"
	"errors"
	"strings"

	"github.com/risknet/risknet/internal/bilingual"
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

// nextRecord reads the next record, and skips blank lines. It accepts the same dialect of RFC 4180
// as encoding/csv.
func nextRecord(r *lineReader) (record, error) {
	first, err := r.next()
	for err == nil && first.err == nil && len(first.cells) < 2 && strings.TrimSpace(first.text) == "" {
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
	if rec.err == nil {
		rec.parse(r.separator)
	}
	if rec.err != nil && len(extraLines) > 0 {
		r.putBack(extraLines)
		rec.text = first.text
	}
	return rec, nil
}

// completeRecord appends further lines to rec until its quoted field is closed. It returns the
// lines that it has read, so that the caller can put them back if the record is invalid.
func completeRecord(r *lineReader, rec *record) (extraLines []line, err error) {
	open := endsInsideQuotes(rec.text, r.separator, false)
	var text strings.Builder
	text.WriteString(rec.text)
	for open {
		next, err := r.next()
		if err != nil && !isEOF(err) {
			return extraLines, err
		}
		if err == nil {
			extraLines = append(extraLines, next)
		}
		if err != nil || next.err != nil || len(extraLines) >= maxRecordLines {
			rec.err = bilingual.Errorf("引号没有成对，请补全，其中的引号写两次", "a quote is opened and not closed; add the closing quote, or double each quote that is part of the value")
			return extraLines, nil
		}
		text.WriteString("\n")
		text.WriteString(next.text)
		open = endsInsideQuotes(next.text, r.separator, true)
	}
	rec.text = text.String()
	return extraLines, nil
}

// endsInsideQuotes reports whether text ends inside a quoted field. Pass inside as true if text
// begins in such a field. A quote opens a quoted field only if it is the field's first character.
func endsInsideQuotes(text string, separator byte, inside bool) bool {
	atFieldStart := !inside
	for i := 0; i < len(text); i++ {
		switch {
		case inside && text[i] == '"':
			if i+1 < len(text) && text[i+1] == '"' {
				i++
			} else {
				inside = false
			}
		case inside:
		case atFieldStart && text[i] == '"':
			inside, atFieldStart = true, false
		default:
			atFieldStart = text[i] == separator
		}
	}
	return inside
}

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

func (rec *record) parse(separator byte) {
	fields, err := splitCSVFields(rec.text, separator)
	if err != nil { // exports write ="4200…" to prevent rounding; retry without the =
		quotedStart := string(separator) + `"`
		if text := strings.ReplaceAll(string(separator)+rec.text, string(separator)+`="`, quotedStart)[1:]; text != rec.text {
			if retried, retryErr := splitCSVFields(text, separator); retryErr == nil {
				fields, err = retried, nil
			}
		}
	}
	if err != nil {
		rec.err = bilingual.Errorf("不是有效的 CSV：%s", "not CSV: %s", oneLine(err))
		if parseErr, ok := errors.AsType[*csv.ParseError](err); ok {
			rec.err = bilingual.Errorf("不是有效的 CSV：第 %[2]d 个字符处有误（%[1]s），请用引号括起该字段，其中的引号写两次",
				"not CSV: %s at column %d; put the field in quotes and double each quote inside it", oneLine(parseErr.Err), parseErr.Column)
		}
		return
	}
	rec.fields = fields
}

func splitCSVFields(text string, separator byte) ([]string, error) {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma, reader.FieldsPerRecord = rune(separator), -1
	return reader.Read()
}
