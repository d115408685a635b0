package listfile

import (
	"bufio"
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/textform"
)

// openSheet opens the named sheet. If name is empty, it opens the first visible sheet that contains
// a table, because a workbook may start with a page of instructions. Failing that, it opens the
// first non-empty sheet.
//
// For AllSheets, it picks the first sheet in the same way, and records the other tables to be read
// later. If isBlacklist is also set, it skips sheets with names such as "white list".
func openSheet(in io.Reader, name string, isBlacklist bool, isKnownTitle func(title string) bool) (*Text, error) {
	book, err := openWorkbook(in)
	if err != nil {
		return nil, err
	}
	return book.openSheet(name, isBlacklist, isKnownTitle)
}

func (b *workbook) openSheet(name string, isBlacklist bool, isKnownTitle func(title string) bool) (*Text, error) {
	readsAllSheets := name == AllSheets && !slices.ContainsFunc(b.sheets, func(s *sheet) bool { return s.name == name })
	if readsAllSheets {
		name = ""
	}
	var chosen *sheet
	chosenHasTable := false
	others := &otherSheets{}
	text := &Text{Encoding: textform.UTF8, others: others}
	for _, s := range b.sheets {
		lines, err := b.firstLines(s)
		isWhiteList := announcesWhiteList(s.name)
		isSkipped := readsAllSheets && isBlacklist && isWhiteList
		isWanted := s.name == name || name == "" && !s.isHidden && !isSkipped
		if err != nil && isWanted && chosen == nil {
			return nil, err
		}
		if err == nil && len(lines) == 0 {
			continue
		}
		hasTable := isTableOrList(lines, isKnownTitle)
		if isWanted && (chosen == nil || hasTable && !chosenHasTable) {
			if chosen != nil {
				others.names = append(others.names, chosen.name)
			}
			chosen, chosenHasTable = s, hasTable
			continue
		}
		if !s.isHidden {
			others.names = append(others.names, s.name)
		}
		switch {
		case readsAllSheets && isWanted && hasTable:
			others.laterSheets = append(others.laterSheets, s.name)
		case !s.isHidden && hasTable && !isWhiteList:
			others.unreadTables = append(others.unreadTables, s.name)
		}
	}
	if chosen == nil && name != "" {
		return nil, problem.Errorf("sheet: %q is empty or not in the workbook; available sheets: %s", name, strings.Join(others.names, ", "))
	}
	if chosen == nil {
		return nil, errNoSheet
	}
	rows, err := b.rows(chosen)
	text.Sheet, text.rows, text.Reader = chosen.name, rows, bufio.NewReaderSize(&sheetCSVReader{rows: rows}, minBuffer)
	return text, err
}

// isTableOrList reports whether the first rows of a sheet are a table or a list of identifiers, as
// opposed to prose such as instructions.
func isTableOrList(lines []string, isKnownTitle func(string) bool) bool {
	return isKnownTitle == nil || isTable(lines, isKnownTitle) || allCells(lines, func(text string) bool { return text == "" || isNumberOrID(text) })
}

// sheetCSVReader is an io.Reader that converts a sheet to CSV, one row at a time.
type sheetCSVReader struct {
	rows      *sheetRows
	remaining string
}

func (t *sheetCSVReader) Read(p []byte) (int, error) {
	if t.remaining == "" {
		l, err := t.rows.next()
		if err != nil {
			return 0, err
		}
		t.remaining = l.text + "\n"
	}
	n := copy(p, t.remaining)
	t.remaining = t.remaining[n:]
	return n, nil
}
