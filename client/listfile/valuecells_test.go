package listfile

import (
	"strings"
	"testing"
)

func TestRowWithTwoTitlesAndAValueIsNoHeader(t *testing.T) {
	options := RowOptions{Format: FormatCSV, Fields: []string{"domain", "url", "phone"}}
	r, err := NewRowReader(strings.NewReader("a,domain,b\nurl,c.example,phone"), options)
	if err != nil {
		t.Fatal(err)
	}
	if row, err := r.Next(); err != nil || strings.Join(row.Cells, "|") != "c.example" {
		t.Errorf("got %q and %q (%v), want c.example", row.Cells, row.Fault, err)
	}
}
