package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// headerSearchLines is the number of lines to search for the header. A caption and notes may
// precede the header.
const headerSearchLines = 50

// peekLines returns up to headerSearchLines lines without consuming them.
func (r *lineReader) peekLines() (texts []string, err error) {
	var lines []line
	for len(lines) < headerSearchLines && err == nil {
		var l line
		if l, err = r.next(); err == nil {
			lines = append(lines, l)
			texts = append(texts, l.text)
		}
	}
	r.putBack(lines)
	if isEOF(err) {
		err = nil
	}
	return texts, err
}

// detectFormat detects CSV or NDJSON if o.Guess is set. It also rejects common mistakes, such as a
// web page or a single JSON array.
func (r *RowReader) detectFormat(o *RowOptions) error {
	if r.lines == nil {
		return nil
	}
	r.layout.isKnownTitle = r.strictTitleMatcher(o)
	r.layout.isIdentifierTitle = func(title string) bool {
		field := o.field(title)
		return r.hasField(field) && (isSubject(field) || field == "transaction_id")
	}
	lines, err := r.lines.peekLines()
	if err != nil {
		return err
	}
	firstIndex := slices.IndexFunc(lines, func(text string) bool { return !isComment(strings.TrimSpace(text)) })
	if firstIndex < 0 {
		return nil
	}
	firstLine := strings.ToLower(strings.TrimSpace(lines[firstIndex]))
	switch {
	case strings.HasPrefix(firstLine, "<!doctype html") || strings.HasPrefix(firstLine, "<html"):
		return problem.Errorf("file: the file is a web page, not a list; download the list again or save it as text")
	case jsonArrayStart.MatchString(firstLine) && (o.Guess || r.format != FormatCSV):
		return problem.Errorf("file: the file is one JSON array; convert it to one object per line, for example with jq -c '.[]'")
	case !o.Guess:
	case ipsumLine.MatchString(lines[firstIndex]):
		return problem.Errorf("file: each identifier is followed by a count, as in the IPsum list; %s",
			problem.Remedy("add --format ipsum", "choose IPsum under “File format”"))
	case firstLine[0] == '{':
		r.format = FormatNDJSON
	case len(o.Columns) > 0 || len(o.leftOut) > 0 || r.beginsWithHeader(lines[firstIndex:], o):
		r.format = FormatCSV
	}
	return r.refuseOtherFormat(lines[firstIndex:])
}

// ipsumLine matches a line of the IPsum feed: an IP address, a tab and a count.
var ipsumLine = regexp.MustCompile(`^[0-9a-fA-F.:]{7,}\t[0-9]+\s*$`)

// isTable reports whether the lines are a table with a header rather than a plain list of
// identifiers.
func isTable(lines []string, isKnownTitle func(string) bool) bool {
	table, found := FindTable(lines, isKnownTitle)
	if !found {
		return false
	}
	cells := Cells(lines[table.Header], table.Separator)
	if len(cells) == 1 {
		return !slices.ContainsFunc(lines[:table.Header], func(line string) bool { return !isCaption(line) })
	}
	for _, next := range lines[table.Header+1:] {
		if strings.TrimSpace(next) != "" {
			return len(Cells(next, table.Separator)) > 1
		}
	}
	return true
}

var rowNumberTitle = regexp.MustCompile(`^(?:序号|编号|行号|#|no|nr|id|index|row)$`)

// readHeader finds the header and maps its columns to fields.
func (r *RowReader) readHeader(o *RowOptions) error {
	lines, err := r.lines.peekLines()
	if err != nil {
		return err
	}
	table, _ := FindTable(lines, r.layout.isKnownTitle)
	r.lines.separator = table.Separator
	for range table.Header {
		if _, err := r.lines.next(); err != nil {
			return err
		}
	}
	rec, err := nextRecord(r.lines)
	switch {
	case isEOF(err):
		return ErrEmpty
	case err != nil:
		return err
	case rec.err != nil:
		return problem.Errorf("line %d: header: %w", rec.line, rec.err)
	}
	titles, err := r.joinHeader(rec.fields, lines, table.Header)
	if err != nil {
		return err
	}
	for len(titles) > 1 && strings.TrimSpace(titles[len(titles)-1]) == "" {
		titles = titles[:len(titles)-1]
	}
	r.width, r.headerLine, r.lines.width = len(titles), rec.line, len(titles)
	if err := r.refuseOtherSeparator(titles); err != nil {
		return err
	}
	if err := o.chooseColumns(titles); err != nil {
		return err
	}
	if err := o.requireLeftOutColumns(titles); err != nil {
		return err
	}
	if err := r.mapColumns(titles, o); err != nil {
		return err
	}
	// A caption or the sheet's name may mark the table as a white list. The error has no line
	// number, hence the 0.
	if err := r.refuseWhiteList(0, append(r.captionsIn(lines), r.lines.sheet)...); err != nil {
		return err
	}
	if err := r.findUnit(lines, table.Header, o.withoutLeftOut(titles)); err != nil {
		return err
	}
	if err := r.findCurrency(o, lines[:table.Header]); err != nil {
		return err
	}
	if err := r.watchCurrencyColumns(o, titles, lines[min(table.Header+1, len(lines)):]); err != nil {
		return err
	}
	if r.lines.rows != nil {
		r.lines.rows.width = max(minColumnsRead, r.lastUsedIndex()+1)
	}
	r.layout.titles = titles
	for col, title := range titles {
		if r.layout.isIdentifierTitle(title) || rowNumberTitle.MatchString(NormaliseTitle(title)) {
			r.layout.identifierIndexes = append(r.layout.identifierIndexes, col)
		}
	}
	return nil
}

// Header returns the header line, joined with the table's separator. It returns "" unless the
// format is CSV.
func (r *RowReader) Header() string {
	if r.format != FormatCSV {
		return ""
	}
	return formatCSVLine(r.layout.titles, r.lines.separator)
}

// joinHeader handles a header that spans two lines. titles holds the cells of lines[header]. If the
// line above or below is also part of the header, joinHeader merges its cells into titles.
func (r *RowReader) joinHeader(titles, lines []string, header int) ([]string, error) {
	isKnownTitle := r.layout.isKnownTitle
	if header > 0 {
		above := Cells(lines[header-1], r.lines.separator)
		hasGroups := slices.ContainsFunc(above, func(title string) bool {
			return isKnownTitle(title) || partyPrefix(title) != ""
		})
		if joinedTitles, ok := joinTitles(above, titles, isKnownTitle); ok && hasGroups {
			titles = joinedTitles
		}
	}
	if header+1 < len(lines) {
		if joinedTitles, ok := joinTitles(titles, Cells(lines[header+1], r.lines.separator), isKnownTitle); ok {
			_, err := r.lines.next()
			return joinedTitles, err
		}
	}
	return titles, nil
}

// A header may have two lines. A group heading, such as "payer", appears above the titles of its
// columns. A unit, such as "yuan", appears below the title of an amount column.
//
//	order ID | payer |         | amount
//	         | phone | account | yuan

// unitOnlyCell matches a unit written below an amount column's title.
var unitOnlyCell = regexp.MustCompile(`^(?i:[(（]?(?:人民币)?[十百千万亿]*(?:元|圆|分|角|yuan|fen|cny|rmb)[)）]?)$`)

// joinTitles merges the two lines of a header. joined is false if the lower line is not part of the
// header.
func joinTitles(upper, lower []string, isKnownTitle func(string) bool) (titles []string, joined bool) {
	cellAt := func(line []string, column int) string {
		if column < len(line) {
			return strings.TrimSpace(line[column])
		}
		return ""
	}
	group := "" // an upper title that spans several columns
	for column := range max(len(upper), len(lower)) {
		above := cellAt(upper, column)
		below := cellAt(lower, column)
		isGroup := cellAt(upper, column+1) == "" && cellAt(lower, column+1) != "" || partyPrefix(above) != ""
		switch {
		case below == "" || above == below:
			titles = append(titles, above)
			group = ""
			continue
		case above != "" && unitOnlyCell.MatchString(below):
			titles = append(titles, above+"("+strings.Trim(below, "()（）")+")")
			joined = true
			continue
		case above != "" && !isGroup,
			above == "" && group == "",
			strings.ContainsAny(below, "0123456789") && !isKnownTitle(below):
			return nil, false // the lower line has values, so it is a data row
		case above != "":
			group = above
		}
		title := below
		if fullTitle := partyPrefix(group) + below; isKnownTitle(fullTitle) {
			title = fullTitle
		} else if fullTitle = group + below; !isKnownTitle(below) && isKnownTitle(fullTitle) {
			title = fullTitle
		}
		titles = append(titles, title)
		joined = joined || isKnownTitle(title)
	}
	return titles, joined
}

// partyPrefix returns the prefix for the titles below a group heading such as "payer". It returns
// "" if the heading is not a known party or role.
func partyPrefix(group string) string {
	name := strings.TrimSuffix(NormaliseTitle(group), "信息")
	for _, word := range rolePrefixes {
		if name != "" && strings.Trim(word.prefix, "_") == name {
			return word.prefix
		}
	}
	return ""
}
