package web

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk/figures"
)

const (
	// Row limits for one page and for one CSV export.
	RowsPerPage, MaxCSVRows = 50, 10_000
)

// Table is a list that the user sees one page at a time, or saves as a CSV file.
//
// A view embeds a table, so that its template finds the rows and the links. A download adds
// columns to a table and calls [Table.SendCSV].
type Table[Row any] struct {
	Rows []Row // all rows, until a page is selected
	Paging

	columns    []csvColumn[Row]
	merchantOf func(Row) *apiv1.Subject // may be nil
}

// Paging says where the rows of a [Table] lie in the whole list.
type Paging struct {
	TotalRows       int
	Page, PageCount int    // set by [Table.SelectPage]
	NextPageURL     string // empty on the last page
	PreviousPageURL string // empty on the first page
	ExportURL       string // URL of the CSV file, with the same filter

	pc   *Page
	path string
}

type csvColumn[Row any] struct {
	title string
	cell  func(Row) string
}

// NewTable returns the table of the page at path. Its CSV file is at that path plus ".csv".
func NewTable[Row any](pc *Page, path string, rows []Row) Table[Row] {
	paging := Paging{TotalRows: len(rows), ExportURL: URL(path+".csv", pc.URL.Query()), pc: pc, path: path}
	return Table[Row]{Rows: rows, Paging: paging}
}

// MapRows returns a table with the paging of t and converted rows. Select the page first, so that
// only its rows are converted.
func MapRows[In, Out any](t Table[In], convert func(In) Out) Table[Out] {
	converted := Table[Out]{Paging: t.Paging}
	for _, row := range t.Rows {
		converted.Rows = append(converted.Rows, convert(row))
	}
	return converted
}

// SelectPage keeps the rows of the page whose number is in the URL. On an error it keeps no rows.
func (t *Table[Row]) SelectPage(size int) error {
	t.pageBy("page")
	t.Page = 1
	t.PageCount = max(1, (t.TotalRows+size-1)/size)
	if text := t.pc.URL.Query().Get("page"); text != "" {
		number, err := strconv.Atoi(text)
		if err != nil || number < 1 || number > t.PageCount {
			t.Rows = nil
			return Errorf("page: must be from 1 to %d", t.PageCount)
		}
		t.Page = number
	}
	t.Rows = t.Rows[(t.Page-1)*size : min(t.Page*size, t.TotalRows)]
	if t.Page > 1 {
		t.PreviousPageURL = t.link("page", strconv.Itoa(t.Page-1))
	}
	if t.Page < t.PageCount {
		t.NextPageURL = t.link("page", strconv.Itoa(t.Page+1))
	}
	return nil
}

// SelectFromOffset keeps size rows, beginning at the offset "from" in the URL. An offset beyond the
// end is no error, because the list may have become shorter.
func (t *Table[Row]) SelectFromOffset(size int) {
	t.pageBy("from")
	offset, _ := strconv.Atoi(t.pc.URL.Query().Get("from")) // defaults to the first page
	offset = max(0, min(offset, t.TotalRows))
	end := min(offset+size, t.TotalRows)
	t.Rows = t.Rows[offset:end]
	if end < t.TotalRows {
		t.NextPageURL = t.link("from", strconv.Itoa(end))
	}
}

// ContinueAt is for a list that the node divides into pages. The next page has the cursor in the
// parameter param. An empty cursor means that this page is the last.
func (p *Paging) ContinueAt(param, cursor string) {
	p.pageBy(param)
	if cursor != "" {
		p.NextPageURL = p.link(param, cursor)
	}
}

// pageBy takes the parameter that selects a page out of the URL of the CSV file, which has all rows.
func (p *Paging) pageBy(param string) {
	query := p.pc.URL.Query()
	query.Del(param)
	p.ExportURL = URL(p.path+".csv", query)
}

func (p *Paging) link(param, value string) string {
	query := p.pc.URL.Query()
	query.Del("open") // the expanded row exists only on the current page
	query.Set(param, value)
	return URL(p.path, query)
}

// AddColumn adds a column to the CSV file. title is a text of the catalogue.
func (t *Table[Row]) AddColumn(title string, cell func(Row) string) {
	t.AddTitledColumn(t.pc.Translate(title), cell)
}

// AddTitledColumn is like AddColumn for a title that is already translated.
func (t *Table[Row]) AddTitledColumn(title string, cell func(Row) string) {
	t.columns = append(t.columns, csvColumn[Row]{title, cell})
}

// AddMerchantColumns ends the CSV file's rows as [Page.AddMerchantCells] does.
func (t *Table[Row]) AddMerchantColumns(merchantOf func(Row) *apiv1.Subject) {
	t.merchantOf = merchantOf
}

// SendCSV serves the rows as a download. name is the file's name without ".csv".
func (t *Table[Row]) SendCSV(name string) error {
	sheet := make([][]string, 1+len(t.Rows))
	for _, column := range t.columns {
		sheet[0] = append(sheet[0], column.title)
		for i, row := range t.Rows {
			sheet[1+i] = append(sheet[1+i], column.cell(row))
		}
	}
	if t.merchantOf != nil {
		t.pc.AddMerchantCells(sheet, func(row int) *apiv1.Subject { return t.merchantOf(t.Rows[row]) })
	}
	return t.pc.SendSheet(name, sheet)
}

// NumberCell formats a count without thousands separators, so that spreadsheets read it as a number.
func NumberCell[N int | int64 | uint32 | uint64](n N) string { return fmt.Sprint(n) }

// TimeCell formats Unix milliseconds as in RFC 3339.
func TimeCell(millis int64) string { return time.UnixMilli(millis).Format(time.RFC3339) }

// isLongNumber reports whether a cell is a number that spreadsheets would round. Spreadsheets
// store only 15 digits, and order numbers are often longer.
func isLongNumber(cell string) bool { return len(cell) > 15 && strings.Trim(cell, "0123456789") == "" }

// IDCell marks a listing id as text, because a spreadsheet would otherwise read the id 41.10 as the
// number 41.1. Commands that import the file strip the mark.
func IDCell(id string) string {
	if id == "" {
		return ""
	}
	return "'" + id
}

// CSVName returns the file name of a download. It adds "-incomplete" if rows are missing.
func CSVName(name string, isPartial bool) string {
	if isPartial {
		return name + "-incomplete"
	}
	return name
}

// SendSheet serves rows as a CSV download.
func (pc *Page) SendSheet(name string, rows [][]string) error {
	sheet, err := EncodeSheet(rows)
	if err != nil {
		return err
	}
	return pc.SendCSVFile(name+".csv", bytes.NewReader(sheet))
}

// EncodeSheet writes rows as UTF-8 CSV. Cells that a spreadsheet would evaluate or alter, such as
// formulas and long numbers, are marked as text.
func EncodeSheet(rows [][]string) ([]byte, error) {
	out := bytes.NewBufferString("\ufeff") // without a BOM, spreadsheets on Windows garble Chinese
	w := csv.NewWriter(out)
	for _, row := range rows {
		for i, cell := range row {
			row[i] = listfile.Cell(string(escapeControls([]byte(cell))))
			if isLongNumber(cell) {
				row[i] = "'" + cell
			}
		}
		if err := w.Write(row); err != nil {
			return nil, err
		}
	}
	w.Flush()
	return out.Bytes(), nil
}

// SendCSVFile serves the result of [EncodeSheet].
func (pc *Page) SendCSVFile(name string, sheet io.Reader) error {
	pc.Out.Header().Set("Content-Type", "text/csv; charset=utf-8")
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	_, _ = io.Copy(pc.Out, sheet) // fails only if the browser has gone
	return nil
}

// AmountCell formats an amount without thousands separators, so that spreadsheets read it as a
// number.
func AmountCell(minor int64, currency string) string {
	return strings.ReplaceAll(figures.Money(minor, currency), ",", "")
}

// SendFile serves JSON data as a download.
func (pc *Page) SendFile(name string, data []byte) error {
	mediaType := "application/json"
	if strings.HasSuffix(name, ".txt") {
		mediaType = "text/plain; charset=utf-8"
	}
	pc.Out.Header().Set("Content-Type", mediaType)
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	_, _ = pc.Out.Write(data)
	return nil
}
