package listfile

import (
	"slices"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/mask"
)

// If a file lacks its header, the reader takes a row of data for it. So these errors never repeat a
// title that may be an identifier.

// ErrEmpty is returned for a table that has neither a header nor rows.
var ErrEmpty = problem.Errorf("file: the file is empty; a CSV file must begin with a header")

// mayBeData reports whether a title looks like an identifier, a time or an amount. A title such as V12
// does not, and neither does the 0 that pandas writes for a column without a name.
func mayBeData(title string) bool {
	digits := 0
	for i := range len(title) {
		if isDigit(title[i]) {
			digits++
		}
	}
	return digits > 2 || strings.Contains(title, "@")
}

func (r *RowReader) noHeaderError(o *RowOptions) error {
	example := o.Fields[0]
	if slices.Contains(o.Fields, "transaction_id") {
		example = "transaction_id"
	}
	return problem.Errorf("line %d: header: the file seems to begin with data; add a header row that names the columns, such as %s, or %s",
		r.headerLine, example, selectColumnsRemedy)
}

// noFieldError is for a header in which no title is known.
func (r *RowReader) noFieldError(titles []string, o *RowOptions) error {
	if mayBeData(titles[0]) && len(o.Fields) > 0 {
		return r.noHeaderError(o)
	}
	return problem.Errorf("line %d: header: %q is not a field; %s", r.headerLine, titles[0], selectColumnsRemedy)
}

func noSuchColumnError(name string, titles []string) error {
	return problem.Errorf("column: %q is not in the header; the columns are %s", name, JoinTitles(titles))
}

// JoinTitles lists titles for a message. It masks any that may be an identifier.
func JoinTitles(titles []string) string {
	const shownCharacters, minNumberLength = 2, 7
	shown := make([]string, len(titles))
	for i, title := range titles {
		shown[i] = mask.Text(title)
		if shown[i] == title && len(title) >= minNumberLength && strings.Trim(title, "0123456789") == "" {
			shown[i] = title[:shownCharacters] + strings.Repeat("*", len(title)-shownCharacters)
		}
	}
	return strings.Join(shown, ", ")
}

// refuseOtherSeparator returns an error if the only title consists of several known ones, as after typing
// commas on a Chinese keyboard.
func (r *RowReader) refuseOtherSeparator(titles []string) error {
	if len(titles) != 1 || r.lines.rows != nil || r.layout.isKnownTitle(titles[0]) {
		return nil
	}
	isSeparator := func(c rune) bool {
		return strings.ContainsRune("，；、｜^~", c) || unicode.IsSpace(c) || unicode.IsControl(c)
	}
	if countCells(strings.FieldsFunc(titles[0], isSeparator), r.layout.isKnownTitle) < 2 {
		return nil
	}
	separator := []rune(titles[0][strings.IndexFunc(titles[0], isSeparator):])[0]
	return problem.Errorf("line %d: header: the columns are separated by %q; use ASCII commas, semicolons or tabs", r.headerLine, string(separator))
}
