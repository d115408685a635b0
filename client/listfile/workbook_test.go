package listfile

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

// testingT is a *testing.T or a *rapid.T.
type testingT interface {
	Helper()
	Fatal(...any)
}

// sheetXML holds the variable XML fragments of a one-sheet test workbook.
type sheetXML struct {
	rows           string // inside sheetData
	afterRows      string // after sheetData, such as mergeCells
	bookAttributes string // attributes of workbookPr
	afterSheets    string // inside workbook, such as calcPr
	styles         string // inside styleSheet
	texts          string // inside sst
}

const mainNamespace = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`

// hugePlaceholder is replaced with 128 MiB of text by [sheetXML.pack].
const hugePlaceholder = "HUGE"

var oneMiBOfText = strings.Repeat("a", 1<<20)

// pack writes an .xlsx file.
func (s sheetXML) pack(t testingT) []byte {
	t.Helper()
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, part := range [][]string{
		{"_rels/.rels", `<Relationships><Relationship Id="r1" Type="http://x/officeDocument" Target="xl/workbook.xml"/></Relationships>`},
		{"xl/workbook.xml", `<workbook ` + mainNamespace + ` xmlns:r="r"><workbookPr ` + s.bookAttributes + `/><sheets><sheet name="名单" sheetId="1" r:id="r1"/></sheets>` +
			s.afterSheets + `</workbook>`},
		{"xl/_rels/workbook.xml.rels", `<Relationships><Relationship Id="r1" Type="http://x/worksheet" Target="/xl/worksheets/sheet1.xml"/>` +
			`<Relationship Id="r2" Type="http://x/sharedStrings" Target="sharedStrings.xml"/><Relationship Id="r3" Type="http://x/styles" Target="styles.xml"/></Relationships>`},
		{"xl/styles.xml", `<styleSheet ` + mainNamespace + `>` + s.styles + `</styleSheet>`},
		{"xl/sharedStrings.xml", `<sst ` + mainNamespace + `>` + s.texts + `</sst>`},
		{"xl/worksheets/sheet1.xml", `<worksheet ` + mainNamespace + `><sheetData>`, s.rows, `</sheetData>` + s.afterRows + `</worksheet>`},
	} {
		out, err := archive.Create(part[0])
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range part[1:] {
			before, after, isHuge := strings.Cut(text, hugePlaceholder)
			_, err := io.WriteString(out, before)
			for n := 0; isHuge && err == nil && n < 128; n++ {
				_, err = io.WriteString(out, oneMiBOfText)
			}
			if err == nil {
				_, err = io.WriteString(out, after)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func textCellXML(cell, text string) string {
	return `<c r="` + cell + `" t="inlineStr"><is><t>` + text + `</t></is></c>`
}

// readAll returns each row as its cells joined by "|", or as "! " and the error message.
func readAll(t testingT, in io.Reader, o RowOptions) (rows []string) {
	t.Helper()
	r, err := NewRowReader(in, o)
	if err != nil {
		t.Fatal(err)
	}
	for {
		row, err := r.Next()
		if errors.Is(err, io.EOF) {
			return rows
		}
		if err != nil {
			t.Fatal(err)
		}
		if row.Fault != "" {
			rows = append(rows, "! "+row.Fault)
			continue
		}
		rows = append(rows, strings.Join(row.Cells, "|"))
	}
}

func TestWorkbookCellsAreReadAsShown(t *testing.T) {
	const styles = `<numFmts><numFmt numFmtId="164" formatCode="yyyy&quot;年&quot;m&quot;月&quot;d&quot;日&quot;;@"/><numFmt numFmtId="165" formatCode="000000"/>` +
		`<numFmt numFmtId="166" formatCode="[$-804]aaaa;@"/><numFmt numFmtId="167" formatCode="#,##0.00_ ;[Red]\-#,##0.00\ "/><numFmt numFmtId="168" formatCode="[h]:mm:ss"/></numFmts>` +
		`<cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>` +
		`<cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="22"/><xf numFmtId="164"/><xf numFmtId="165"/><xf numFmtId="167"/><xf numFmtId="21"/><xf numFmtId="168"/></cellXfs>`
	for cell, want := range map[string]string{
		`<c t="n"><v>4.3499999999999996</v></c>`:    "4.35",
		`<c><v>0.57999999999999996</v></c>`:         "0.58",
		`<c><v>0.30000000000000004</v></c>`:         "0.3",
		`<c><v>12</v></c>`:                          "12",
		`<c><v>-1.1000000000000001</v></c>`:         "-1.1",
		`<c><v>1.3800138E+10</v></c>`:               "13800138000",
		`<c><v>6222021234567890123</v></c>`:         "6222021234567890123",
		`<c><v>6.2220212345678899E+18</v></c>`:      "6.22202123456789E+18",
		`<c s="5"><v>33.333333333333336</v></c>`:    "33.33",
		`<c s="5"><v>2.6749999999999998</v></c>`:    "2.68",
		`<c s="4"><v>123</v></c>`:                   "000123",
		`<c s="1"><v>46387</v></c>`:                 "2026-12-31",
		`<c s="3"><v>46387</v></c>`:                 "2026-12-31",
		`<c s="2"><v>46376.690104166664</v></c>`:    "2026-12-20 16:33:45",
		`<c s="2"><v>46376</v></c>`:                 "2026-12-20 00:00:00",
		`<c s="6"><v>0.69010416666666663</v></c>`:   "16:33:45",
		`<c s="7"><v>1.5</v></c>`:                   "1.5",
		`<c s="1"><v>0</v></c>`:                     "",
		`<c t="d"><v>2026-12-31T00:00:00</v></c>`:   "2026-12-31",
		`<c t="b"><v>1</v></c>`:                     "TRUE",
		`<c t="e"><v>#REF!</v></c>`:                 "#REF!",
		`<c t="str"><f>A1&amp;"x"</f><v>套现</v></c>`: "套现",
		`<c t="s"><v>0</v></c>`:                     "套 现",
		`<c t="s"><v>1</v></c>`:                     "东京",
		`<c t="inlineStr"><is><r><t>a</t></r><r><t xml:space="preserve"> b</t></r></is></c>`: "a b",
		`<c><f>A1+1</f></c>`: "! note: the formula in cell B2 has no result yet; open the workbook in a spreadsheet program and save it again",
	} {
		book := sheetXML{styles: styles, texts: "<si><t>套_x000D_\n现</t></si>\n<si>\n <t>东京</t><rPh sb=\"0\" eb=\"2\"><t>トウキョウ</t></rPh>\n</si>",
			rows: `<row r="1">` + textCellXML("A1", "ip") + textCellXML("B1", "note") + `</row><row r="2">` + textCellXML("A2", "192.0.2.1") + cell + `</row>`}
		got := readAll(t, bytes.NewReader(book.pack(t)), RowOptions{Format: FormatCSV, Fields: []string{"ip", "note"}})
		if want := strings.TrimPrefix("192.0.2.1|"+want, "192.0.2.1|! "); len(got) != 1 || strings.TrimPrefix(got[0], "! ") != want {
			t.Errorf("%s: got %q, want %q", cell, got, want)
		}
	}
}

func TestDayNumbersFollowWorkbookDateSystem(t *testing.T) {
	for _, c := range []struct{ book, style, days, want string }{
		{"", "0", "46387", "2026-12-31"}, {`date1904="1"`, "0", "46567", "2031-06-30"}, {`date1904="0"`, "0", "1", "1900-01-01"}, {"", "0", "61", "1900-03-01"},
		{`date1904="true"`, "1", "46567", "2031-06-30"}, {"", "1", "46387", "46387"}, // no style shows this number as a date
	} {
		book := sheetXML{bookAttributes: c.book, styles: `<cellXfs><xf numFmtId="14"/><xf/></cellXfs>`,
			rows: `<row>` + textCellXML("A1", "ip") + textCellXML("B1", "expires") + `</row><row>` + textCellXML("A2", "192.0.2.1") + `<c r="B2" s="` + c.style + `"><v>` + c.days + `</v></c></row>`}
		if got := readAll(t, bytes.NewReader(book.pack(t)), RowOptions{Format: FormatCSV, Fields: []string{"ip", "expires"}}); !slices.Equal(got, []string{"192.0.2.1|" + c.want}) {
			t.Errorf("day %s with %q: got %q, want %s", c.days, c.book, got, c.want)
		}
	}
}

func TestMergedCellsFillEachRow(t *testing.T) {
	book := sheetXML{
		rows: `<row r="1">` + textCellXML("A1", "note") + textCellXML("B1", "ip") + textCellXML("C1", "amount") + textCellXML("D1", "level") + `</row>` +
			`<row r="2">` + textCellXML("A2", "套现") + textCellXML("B2", "192.0.2.1") + textCellXML("C2", "10") + `</row>` +
			`<row r="3">` + textCellXML("B3", "192.0.2.2") + textCellXML("C3", "20") + `</row>` +
			`<row r="4"><c r="A4"/></row>` + // an empty row inside the merged range
			`<row r="5">` + textCellXML("A5", "赌博") + textCellXML("B5", "192.0.2.3") + textCellXML("C5", "30") + `</row>` +
			`<row r="6">` + textCellXML("B6", "192.0.2.4") + `</row>` +
			`<row r="7">` + textCellXML("B7", "192.0.2.5") + textCellXML("C7", "1") + `</row>`,
		afterRows: `<mergeCells><mergeCell ref="A2:A4"/><mergeCell ref="C5:C6"/><mergeCell ref="C7:D7"/></mergeCells>`,
	}
	got := readAll(t, bytes.NewReader(book.pack(t)), RowOptions{Format: FormatCSV, Fields: []string{"ip", "note", "amount", "level"}})
	want := []string{"套现|192.0.2.1|10|", "套现|192.0.2.2|20|", "! amount: the cells C5:C6", "! amount: the cells C5:C6", "! level: the cells C7:D7 are merged across columns"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q", got)
	}
}
