package console

import (
	"bytes"
	"encoding/csv"
	"strings"

	"github.com/risknet/risknet/client/listfile"
)

// isLongNumber reports whether a cell is a number that spreadsheets would round. Spreadsheets
// store only 15 digits, and order numbers are often longer.
func isLongNumber(cell string) bool { return len(cell) > 15 && strings.Trim(cell, "0123456789") == "" }

// idCell marks a listing id as text, because a spreadsheet would otherwise read the id 41.10 as the
// number 41.1. Commands that import the file strip the mark.
func idCell(id string) string {
	if id == "" {
		return ""
	}
	return "'" + id
}

// csvName returns the file name of a download. It adds "-incomplete" if rows are missing.
func csvName(name string, isPartial bool) string {
	if isPartial {
		return name + "-incomplete"
	}
	return name
}

// sendCSV serves rows as a UTF-8 CSV download. Cells that a spreadsheet would evaluate or alter,
// such as formulas and long numbers, are marked as text.
func (pc *pageContext) sendCSV(name string, rows [][]string) error {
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
	pc.w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	pc.w.Header().Set("Content-Disposition", `attachment; filename="`+name+`.csv"`)
	_, _ = pc.w.Write(out.Bytes())
	return nil
}
