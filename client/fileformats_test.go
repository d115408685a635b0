package client_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/risknet/risknet/client"
)

// encodeText returns text in each supported encoding and line-ending style, by name.
func encodeText(t *testing.T, text string) map[string]string {
	t.Helper()
	encodings := map[string]string{
		"UTF-8": text, "UTF-8 with a byte order mark": "\ufeff" + text, "UTF-8 with CR, LF": strings.ReplaceAll(text, "\n", "\r\n"), "UTF-8 with CR": strings.ReplaceAll(text, "\n", "\r"),
	}
	for name, encode := range map[string]func(string) (string, error){
		"UTF-16":             unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String,
		"UTF-16, big-endian": unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String,
		"GB 18030":           simplifiedchinese.GB18030.NewEncoder().String,
		"GB 18030 with CR, LF": func(s string) (string, error) {
			return simplifiedchinese.GB18030.NewEncoder().String(strings.ReplaceAll(s, "\n", "\r\n"))
		},
	} {
		encoded, err := encode(text)
		if err != nil {
			t.Fatal(err)
		}
		encodings[name] = encoded
	}
	return encodings
}

// readCells returns each row of a file as a map from field to non-empty cell.
func readCells(t *testing.T, text string, o client.RowOptions) (rows []map[string]string, layout string) {
	t.Helper()
	reader, err := client.NewRowReader(strings.NewReader(text), o)
	if err != nil {
		t.Error(err)
		return nil, ""
	}
	for {
		row, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return rows, reader.LayoutText().String()
		}
		if err != nil || row.Fault != "" {
			t.Errorf("line %d: %v %s", row.Line, err, row.Fault)
			return nil, ""
		}
		cells := map[string]string{}
		for i, c := range reader.Columns {
			if row.Cells[i] != "" {
				cells[c.Field] = row.Cells[i]
			}
		}
		rows = append(rows, cells)
	}
}

func sameCells(a, b []map[string]string) bool {
	return slices.EqualFunc(a, b, func(a, b map[string]string) bool {
		for field, value := range a {
			if b[field] != value {
				return false
			}
		}
		return len(a) == len(b)
	})
}

func TestListIsReadInEachFormat(t *testing.T) {
	// Identity is the field that gets the identifiers of a file without columns.
	listOptions := client.RowOptions{Format: client.FormatValues, Fields: client.ReportFields(), Identity: "value", Guess: true}
	paymentOptions := client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV})
	wantRows := []map[string]string{{"phone": "13800138000", "note": "骗子, 甲"}, {"phone": "13900139000", "note": "乙"}}
	for name, c := range map[string]struct {
		text    string
		options client.RowOptions
		want    []map[string]string
	}{
		"CSV":                             {"phone,note\n13800138000,\"骗子, 甲\"\n13900139000,乙\n", listOptions, wantRows},
		"semicolons":                      {"phone;note\n13800138000;骗子, 甲\n13900139000;乙\n", listOptions, wantRows},
		"tabs":                            {"phone\tnote\n13800138000\t骗子, 甲\n13900139000\t乙\n", listOptions, wantRows},
		"a first line with the separator": {"sep=;\nphone;note\n13800138000;骗子, 甲\n13900139000;乙\n", listOptions, wantRows},
		"a caption above the header":      {"高风险名单\n\n导出时间 2026-12-01\nPhone Number,Remarks\n13800138000,\"骗子, 甲\"\n13900139000,乙\n", listOptions, wantRows},
		"Chinese titles":                  {"手机号,备注,\n13800138000,\"骗子, 甲\",\n13900139000,乙,\n", listOptions, wantRows},
		"full-width title":                {"ＰＨＯＮＥ, Note \n13800138000,\"骗子, 甲\"\n13900139000,乙\n", listOptions, wantRows},
		"columns without a field":         {"序号,手机号,经办部门,备注\n1,13800138000,风控,\"骗子, 甲\"\n2,13900139000,风控,乙\n", listOptions, wantRows},
		"a list without columns": {"# 名单\n13800138000\n13900139000   # 乙\n; 完\n", listOptions,
			[]map[string]string{{"value": "13800138000"}, {"value": "13900139000"}}},
		"JSON": {"{\"phone\":\"13800138000\",\"note\":\"骗子, 甲\"}\n{\"phone\":13900139000,\"note\":\"乙\"}\n", listOptions, wantRows},
		"payments": {"收款报表\n订单号;payee.merchant;交易金额;币种\nT-甲;102/1;100;CNY\n", paymentOptions,
			[]map[string]string{{"transaction_id": "T-甲", "payee.merchant": "102/1", "amount": "100", "currency": "CNY"}}},
	} {
		for encoding, text := range encodeText(t, c.text) {
			t.Run(name+"/"+encoding, func(t *testing.T) {
				if rows, layout := readCells(t, text, c.options); !sameCells(rows, c.want) {
					t.Errorf("got %q (%s), want %q", rows, layout, c.want)
				}
			})
		}
	}
}

func TestLayoutText(t *testing.T) {
	text, err := simplifiedchinese.GB18030.NewEncoder().String("名单\n\n手机号;备注\n13800138000;甲\n")
	if err != nil {
		t.Fatal(err)
	}
	o := client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields()}
	if _, layout := readCells(t, text, o); layout != "GB 18030, semicolons, header in line 3" {
		t.Errorf("got %q", layout)
	}
	if _, layout := readCells(t, "phone,note\n1,2\n", o); layout != "" {
		t.Errorf("plain CSV: got layout %q, want an empty string", layout)
	}
}

func TestRowReaderRejectsInvalidInput(t *testing.T) {
	for text, want := range map[string]string{
		"\n<!DOCTYPE html><html><body>503</body></html>\n": "web page",
		"phone,delistd\n13800138000,\n":                    "if you mean delisted",
		"p\x00h\x00o\x00n\x00e\x00\n\x00":                  "file: the file is UTF-16 without a byte order mark",
		"first,second\n1,2\n":                              "is not a field",
	} {
		_, err := client.NewRowReader(strings.NewReader(text), client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields()})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", text, err)
		}
	}
	// A late line in a different encoding invalidates only that line.
	manyLines := "phone,note\n" + strings.Repeat("13800138000,x\n", 400_000) + "13800138000,\xff\xfe\n"
	reader, err := client.NewRowReader(strings.NewReader(manyLines), client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields()})
	if err != nil {
		t.Fatal(err)
	}
	invalidLines := 0
	for {
		row, err := reader.Next()
		if err != nil {
			break
		}
		if row.Fault != "" {
			invalidLines++
		}
	}
	if invalidLines != 1 {
		t.Errorf("got %d invalid lines, want 1", invalidLines)
	}
}

// Once the user maps an identifier column, other identifier columns are ignored without error.
func TestUnmappedColumnsAreNotIdentifiers(t *testing.T) {
	o := client.RowOptions{Format: client.FormatCSV, Fields: client.ReportFields(), Columns: columns("m=merchant")}
	reader, err := client.NewRowReader(strings.NewReader("m,phone,levels,联系电话,note\n102/1,13800138000,x,13900139000,why\n"), o)
	if err != nil {
		t.Fatal(err)
	}
	var fields []string
	for _, c := range reader.Columns {
		fields = append(fields, c.Field)
	}
	if !slices.Equal(fields, []string{"merchant", "note"}) || !slices.Equal(reader.Unused, []string{"phone", "levels", "联系电话"}) {
		t.Errorf("got fields %v and unused columns %v, want only merchant and note to be used", fields, reader.Unused)
	}
}
