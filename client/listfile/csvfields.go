package listfile

import (
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

var errOpenQuote = problem.Errorf("a quote is opened and not closed; add the closing quote, or double each quote that is part of the value")

// splitCSVFields splits a record as RFC 4180 describes. It also accepts what payment systems write:
//
//   - white space around a quoted field;
//   - a quote inside a field that does not begin with one;
//   - ="4200…", which keeps a spreadsheet from rounding the number.
//
// It returns errOpenQuote if the text ends inside a quoted field.
func splitCSVFields(text string, separator byte) (fields []string, err error) {
	padding := strings.ReplaceAll(" \t\r\u00a0\u3000", string(separator), "")
	for hasMore := true; hasMore; {
		var field string
		start := strings.TrimPrefix(strings.TrimLeft(text, padding), "=")
		if !strings.HasPrefix(start, `"`) {
			field, text, hasMore = strings.Cut(text, string(separator))
			fields = append(fields, field)
			continue
		}
		if field, text, err = cutQuotedField(start); err != nil {
			return nil, err
		}
		fields = append(fields, field)
		text, hasMore = strings.CutPrefix(strings.TrimLeft(text, padding), string(separator))
		if !hasMore && text != "" {
			return nil, problem.Errorf("not CSV: field %d goes on after its closing quote; put the field in quotes and double each quote inside it",
				len(fields))
		}
	}
	return fields, nil
}

// cutQuotedField returns the content of the quoted field at the start of text, and the text after
// its closing quote.
func cutQuotedField(text string) (field, rest string, err error) {
	for i := 1; i < len(text); i++ {
		if text[i] != '"' {
			continue
		}
		if !strings.HasPrefix(text[i+1:], `"`) {
			return strings.ReplaceAll(text[1:i], `""`, `"`), text[i+1:], nil
		}
		i++ // a doubled quote
	}
	return "", "", errOpenQuote
}
