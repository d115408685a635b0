package listfile

import (
	"bytes"
	"encoding/xml"
	"strings"
	"testing"
)

func TestAmountKeepsCellFormat(t *testing.T) {
	for format, want := range map[string]string{
		`#,##0.00`: "60000.00", `0.0`: "60000.0", `#,##0`: "60000", `General`: "60000", `#,##0.00"元"`: "60000.00元", `#,##0"元"`: "60000元", `#,##0\元`: "60000元",
		`"¥"#,##0`: "¥60000", `[$¥-804]#,##0.00`: "¥60000.00", `_ "¥"* #,##0.00_ ;_ "¥"* \-#,##0.00_ `: "¥60000.00", `[$$-409]#,##0`: "$60000", `[Red]0.00;0`: "60000.00",
	} {
		var escaped bytes.Buffer
		_ = xml.EscapeText(&escaped, []byte(format))
		book := sheetXML{rows: `<row r="1">` + textCellXML("A1", "订单号") + textCellXML("B1", "金额") + textCellXML("C1", "amount_decimal") + `</row><row r="2">` + textCellXML("A2", "T-1") + `<c r="B2" s="1"><v>60000</v></c><c r="C2" s="1"><v>60000</v></c></row>`,
			styles: `<numFmts><numFmt numFmtId="180" formatCode="` + escaped.String() + `"/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="180"/></cellXfs>`}
		rows := readAll(t, bytes.NewReader(book.pack(t)), RowOptions{Format: FormatCSV, Guess: true, Fields: strings.Fields("transaction_id amount amount_decimal")})
		if len(rows) != 1 || rows[0] != "T-1|"+want+"|60000" {
			t.Errorf("format %s: got rows %q", format, rows)
		}
	}
}
