package web

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func pageAt(t *testing.T, target string) (*Page, *httptest.ResponseRecorder) {
	recorder := httptest.NewRecorder()
	return &Page{Request: httptest.NewRequestWithContext(t.Context(), http.MethodGet, target, nil), Out: recorder}, recorder
}

func TestTableKeepsTheFilterInItsLinks(t *testing.T) {
	for name, tc := range map[string]struct {
		target         string
		selectRows     func(*Table[int])
		rows           []int
		previous, next string
	}{
		"first page":            {"/holds?kind=a", selectPage, []int{1, 2}, "", "holds?kind=a&page=2"},
		"last page":             {"/holds?kind=a&page=3", selectPage, []int{5}, "holds?kind=a&page=2", ""},
		"page beyond the end":   {"/holds?kind=a&page=4", selectPage, nil, "", ""},
		"offset":                {"/holds?kind=a&from=1", selectFromOffset, []int{2, 3}, "", "holds?from=3&kind=a"},
		"offset beyond the end": {"/holds?kind=a&from=9", selectFromOffset, nil, "", ""},
		"cursor":                {"/holds?kind=a&after=x", continueAtY, []int{1, 2, 3, 4, 5}, "", "holds?after=y&kind=a"},
	} {
		t.Run(name, func(t *testing.T) {
			pc, _ := pageAt(t, tc.target)
			table := NewTable(pc, "holds", []int{1, 2, 3, 4, 5})
			tc.selectRows(&table)
			if !slices.Equal(table.Rows, tc.rows) || table.PreviousPageURL != tc.previous || table.NextPageURL != tc.next {
				t.Errorf("got rows %v between %q and %q", table.Rows, table.PreviousPageURL, table.NextPageURL)
			}
			if table.ExportURL != "holds.csv?kind=a" {
				t.Errorf("the CSV file is at %q", table.ExportURL)
			}
		})
	}
}

func selectPage(t *Table[int])       { _ = t.SelectPage(2) }
func selectFromOffset(t *Table[int]) { t.SelectFromOffset(2) }
func continueAtY(t *Table[int])      { t.ContinueAt("after", "y") }

func TestEmptyTableHasItsTitlesInTheFile(t *testing.T) {
	pc, recorder := pageAt(t, "/holds.csv")
	pc.Chinese = true
	table := NewTable[int](pc, "holds", nil)
	table.AddColumn("Amount", NumberCell[int])
	if err := table.SendCSV("holds"); err != nil || recorder.Body.String() != "\ufeff金额\n" {
		t.Errorf("got %q, %v", recorder.Body, err)
	}
}
