//go:build guides

package listfile

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// allocatedBytes returns the number of bytes that a function allocates on the heap, including bytes that
// it frees.
func allocatedBytes(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// A workbook of half a megabyte can unpack to hundreds of megabytes.
func TestHugeCellIsRefusedEarly(t *testing.T) {
	for name, book := range map[string]sheetXML{
		"a huge cell in the sheet":     {rows: `<row>` + textCellXML("A1", "ip") + `</row><row>` + textCellXML("A2", hugePlaceholder) + `</row>`},
		"a huge shared text":           {rows: `<row><c t="s"><v>0</v></c></row>`, texts: "<si><t>" + hugePlaceholder + "</t></si>"},
		"a cell of 12 MiB":             {rows: `<row>` + textCellXML("A1", "ip") + `</row><row>` + textCellXML("A2", strings.Repeat(oneMiBOfText, 12)) + `</row>`},
		"a huge cell in many elements": {rows: `<row>` + textCellXML("A1", "ip") + `</row><row><c r="A2" t="inlineStr"><is>` + strings.Repeat("<r><t>"+oneMiBOfText[:1<<10]+"</t></r>", 2<<10) + `</is></c></row>`},
	} {
		packed := book.pack(t)
		var err error
		used := allocatedBytes(func() {
			var r *RowReader
			if r, err = NewRowReader(bytes.NewReader(packed), RowOptions{Format: FormatCSV, Fields: []string{"ip"}}); err == nil {
				_, err = r.Next()
			}
		})
		if !errors.Is(err, errWorkbookTooLarge) && !errors.Is(err, errCellTooLong) {
			t.Errorf("%s: got %v", name, err)
		}
		if used > 32<<20 {
			t.Errorf("%s: %d MiB were allocated for a file of %d KiB", name, used>>20, len(packed)>>10)
		}
	}
}

// A stray cell in the last column must not expand every row to 16,384 cells.
func TestDistantCellNeedsLittleMemory(t *testing.T) {
	const rows = 20_000
	read := func(distantCell func(row int) string) uint64 {
		var all strings.Builder
		for n := 1; n <= rows; n++ {
			ip := fmt.Sprintf("10.0.%d.%d", n>>8, n&255)
			if n == 1 {
				ip = "ip"
			}
			fmt.Fprintf(&all, `<row r="%d">%s%s</row>`, n, textCellXML(fmt.Sprint("A", n), ip), distantCell(n))
		}
		packed := sheetXML{rows: all.String()}.pack(t)
		return allocatedBytes(func() {
			if got := readAll(t, bytes.NewReader(packed), RowOptions{Format: FormatCSV, Fields: []string{"ip"}}); len(got) != rows-1 || got[rows-2] != "10.0.78.32" {
				t.Errorf("got %d rows, ending with %q", len(got), got[len(got)-1])
			}
		})
	}
	withoutDistantCell := read(func(int) string { return "" })
	for name, distantCell := range map[string]func(int) string{
		"a distant cell in the header": func(n int) string { return strings.Repeat(textCellXML("XFD1", "x"), max(0, 2-n)) },
		"a distant cell in the middle": func(n int) string {
			if n == rows/2 {
				return textCellXML(fmt.Sprint("XFD", n), "x")
			}
			return ""
		},
		"a distant cell in each row": func(n int) string { return textCellXML(fmt.Sprint("XFD", n), "x") },
	} {
		if withDistantCell := read(distantCell); withDistantCell > 3*withoutDistantCell {
			t.Errorf("%s: %d MiB are allocated, and %d without the cell", name, withDistantCell>>20, withoutDistantCell>>20)
		}
	}
}
