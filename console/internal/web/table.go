package web

import (
	"bytes"
	"encoding/csv"
	"net/url"
	"strconv"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/figures"
)

const (
	// Row limits for one page and for one CSV export.
	RowsPerPage, MaxCSVRows = 50, 10_000
)

// Pager splits a long table into pages.
type Pager struct {
	Page, PageCount int
	NextPageURL     string // empty on the last page
	PreviousPageURL string // empty on the first page
	From, To        int    // slice bounds of the rows on this page
	TotalRows       int
}

// NewPager returns a pager for the page number in the request URL.
func (pc *Page) NewPager(path string, totalRows, pageSize int) (Pager, error) {
	query := url.Values{}
	for name, values := range pc.URL.Query() {
		query[name] = values
	}
	query.Del("open") // the expanded row exists only on the current page
	p := Pager{Page: 1, PageCount: max(1, (totalRows+pageSize-1)/pageSize), TotalRows: totalRows}
	if text := query.Get("page"); text != "" {
		number, err := strconv.Atoi(text)
		if err != nil || number < 1 || number > p.PageCount {
			return p, Errorf("page: there are pages 1 to %d", p.PageCount)
		}
		p.Page = number
	}
	p.From, p.To = (p.Page-1)*pageSize, min(p.Page*pageSize, totalRows)
	link := func(page int) string {
		if page < 1 || page > p.PageCount {
			return ""
		}
		query.Set("page", strconv.Itoa(page))
		return URL(path, query)
	}
	p.PreviousPageURL, p.NextPageURL = link(p.Page-1), link(p.Page+1)
	return p, nil
}

// isLongNumber reports whether a cell is a number that spreadsheets would round. Spreadsheets
// store only 15 digits, and order numbers are often longer.
func isLongNumber(cell string) bool { return len(cell) > 15 && strings.Trim(cell, "0123456789") == "" }

// IdCell marks a listing id as text, because a spreadsheet would otherwise read the id 41.10 as the
// number 41.1. Commands that import the file strip the mark.
func IdCell(id string) string {
	if id == "" {
		return ""
	}
	return "'" + id
}

// CsvName returns the file name of a download. It adds "-incomplete" if rows are missing.
func CsvName(name string, isPartial bool) string {
	if isPartial {
		return name + "-incomplete"
	}
	return name
}

// SendCSV serves rows as a UTF-8 CSV download. Cells that a spreadsheet would evaluate or alter,
// such as formulas and long numbers, are marked as text.
func (pc *Page) SendCSV(name string, rows [][]string) error {
	out := bytes.NewBufferString("\ufeff") // without a BOM, spreadsheets on Windows garble Chinese
	w := csv.NewWriter(out)
	for _, row := range rows {
		for i, cell := range row {
			if row[i] = listfile.Cell(string(escapeControls([]byte(cell)))); isLongNumber(cell) {
				row[i] = "'" + cell
			}
		}
		if err := w.Write(row); err != nil {
			return err
		}
	}
	w.Flush()
	pc.Out.Header().Set("Content-Type", "text/csv; charset=utf-8")
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+name+`.csv"`)
	_, _ = pc.Out.Write(out.Bytes())
	return nil
}

// AmountCell formats an amount without thousands separators, so that spreadsheets read it as a
// number.
func AmountCell(minor int64, currency string) string {
	return strings.ReplaceAll(figures.Money(minor, currency), ",", "")
}

// SendFile serves JSON data as a download.
func (pc *Page) SendFile(name string, data []byte) error {
	pc.Out.Header().Set("Content-Type", "application/json")
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	_, _ = pc.Out.Write(data)
	return nil
}
