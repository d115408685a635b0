package listfile

import (
	"encoding/csv"
	"errors"
	"strings"

	"github.com/risknet/risknet/internal/bilingual"
)

// A quoted field may hold line ends, so a record may span lines. A quote that is
// opened by mistake must not swallow the rest of the file: after so many lines
// the first one is rejected and the reading goes on with the second.
const maxRecordLines = 64

// record is one CSV record, or one line that is none.
type record struct {
	line   int // the physical line on which it begins
	text   string
	fields []string
	err    error

	merged       []mergedRange // see line
	uncalculated []int
	amountStyles []amountStyle
}

// nextRecord reads RFC 4180 as far as encoding/csv does; blank lines are passed
// over.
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
	more, err := completeRecord(r, &rec)
	if err != nil {
		return rec, err
	}
	if rec.err == nil {
		rec.parse(r.separator)
	}
	if rec.err != nil && len(more) > 0 {
		r.putBack(more)
		rec.text = first.text
	}
	return rec, nil
}

// completeRecord appends lines while a quote stands open.
func completeRecord(r *lineReader, rec *record) (more []line, err error) {
	open := quoteOpen(rec.text, r.separator, false)
	var text strings.Builder
	text.WriteString(rec.text)
	for open {
		next, err := r.next()
		if err != nil && !isEOF(err) {
			return more, err
		}
		if err == nil {
			more = append(more, next)
		}
		if err != nil || next.err != nil || len(more) >= maxRecordLines {
			rec.err = bilingual.Errorf("引号没有成对，请补全，其中的引号写两次", "a quote is opened and not closed; close it, or double each quote that is part of the value")
			return more, nil
		}
		text.WriteString("\n")
		text.WriteString(next.text)
		open = quoteOpen(next.text, r.separator, true)
	}
	rec.text = text.String()
	return more, nil
}

// quoteOpen reports whether the text ends inside a quoted field. A quote opens a
// field only as its first character.
func quoteOpen(text string, separator byte, inside bool) bool {
	start := !inside
	for i := 0; i < len(text); i++ {
		switch {
		case inside && text[i] == '"':
			if i+1 < len(text) && text[i+1] == '"' {
				i++
			} else {
				inside = false
			}
		case inside:
		case start && text[i] == '"':
			inside, start = true, false
		default:
			start = text[i] == separator
		}
	}
	return inside
}

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

func (rec *record) parse(separator byte) {
	fields, err := fieldsOf(rec.text, separator)
	if err != nil { // perhaps because of ="4200…", which keeps spreadsheets from rounding a number
		begin := string(separator) + `"`
		if text := strings.ReplaceAll(string(separator)+rec.text, string(separator)+`="`, begin)[1:]; text != rec.text {
			if plain, bad := fieldsOf(text, separator); bad == nil {
				fields, err = plain, nil
			}
		}
	}
	if err != nil {
		rec.err = bilingual.Errorf("不是有效的 CSV：%s", "not CSV: %s", oneLine(err))
		if parse, ok := errors.AsType[*csv.ParseError](err); ok {
			rec.err = bilingual.Errorf("不是有效的 CSV：第 %[2]d 个字符处有误（%[1]s），请用引号括起该字段，其中的引号写两次",
				"not CSV: %s at column %d; put the field in quotes and double each quote inside it", oneLine(parse.Err), parse.Column)
		}
		return
	}
	rec.fields = fields
}

func fieldsOf(text string, separator byte) ([]string, error) {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma, reader.FieldsPerRecord = rune(separator), -1
	return reader.Read()
}
