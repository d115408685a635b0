package listfile

import (
	"bytes"
	"strings"
	"testing"
)

func TestHiddenRowsAreCountedOrRefused(t *testing.T) {
	cellAndRowEnd := func(text string) string { return `<c t="inlineStr"><is><t>` + text + `</t></is></c></row>` }
	file := sheetXML{rows: `<row r="1" hidden="1">` + cellAndRowEnd("模板") + `<row r="2">` + cellAndRowEnd("ip") + `<row r="3">` + cellAndRowEnd("203.0.113.1") +
		`<row hidden="true" r="4">` + cellAndRowEnd("203.0.113.2") + `<row r='5' spans="1:1" hidden='1'>` + cellAndRowEnd("203.0.113.3") + `<row r="6" hidden="0">` + cellAndRowEnd("203.0.113.4") + `<row r="7" hidden="1"/>`}.pack(t)
	o := RowOptions{Format: FormatCSV, Fields: []string{"ip"}}
	rows, err := NewRowReader(bytes.NewReader(file), o)
	if err != nil || rows.HiddenRows() != 2 || len(rows.Peek()) != 4 {
		t.Errorf("error %v, got %d hidden rows, want 2 (non-empty rows below the header)", err, rows.HiddenRows())
	}
	o.RefusesHiddenRows = true
	if _, err := NewRowReader(bytes.NewReader(file), o); err == nil || !strings.Contains(err.Error(), `the sheet "名单" has hidden rows (2)`) {
		t.Error(err)
	}
}
