package client_test

import (
	"archive/zip"
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// twoSheets returns a workbook with one merchant in each of two sheets.
func twoSheets(t *testing.T, secondName string) []byte {
	t.Helper()
	const sheet = `<worksheet><sheetData><row r="1"><c r="A1" t="inlineStr"><is><t>商户编号</t></is></c></row><row r="2"><c r="A2" t="inlineStr"><is><t>0102/1</t></is></c></row></sheetData></worksheet>`
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for name, text := range map[string]string{
		"xl/workbook.xml":            `<workbook><sheets><sheet name="11月" r:id="r1"/><sheet name="` + secondName + `" r:id="r2"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="r1" Type="http://x/worksheet" Target="worksheets/1.xml"/><Relationship Id="r2" Type="http://x/worksheet" Target="worksheets/2.xml"/></Relationships>`,
		"xl/worksheets/1.xml":        sheet, "xl/worksheets/2.xml": sheet,
	} {
		out, err := archive.Create(name)
		if err == nil {
			_, err = io.WriteString(out, text)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func TestSyncFailsIfSheetIsNotRead(t *testing.T) {
	options := client.RowOptions{Format: client.FormatCSV, Guess: true, Fields: []string{"merchant", "delisted"}}
	rows, err := client.NewRowReader(bytes.NewReader(twoSheets(t, "12月")), options)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := (&client.Importer{Sync: true}).Run(t.Context(), rows); err == nil || !strings.Contains(err.Error(), "the tables in sheets 12月 were skipped") {
		t.Error(err)
	}
	if rows, err = client.NewRowReader(bytes.NewReader(twoSheets(t, "白名单")), options); err != nil || len(rows.UnreadTables()) > 0 {
		t.Errorf("whitelist sheet: got unread tables %v, %v; want none", rows.UnreadTables(), err)
	}
	options.Sheet = "all"
	if rows, err = client.NewRowReader(bytes.NewReader(twoSheets(t, "12月")), options); err != nil || len(rows.UnreadTables()) > 0 {
		t.Errorf("all sheets: got unread tables %v, %v; want none", rows.UnreadTables(), err)
	}
	if rows, err = client.NewRowReader(bytes.NewReader(twoSheets(t, "白名单")), options); err != nil || len(rows.OtherSheets) != 1 || len(rows.Peek()) != 1 {
		t.Errorf("all sheets: got %v, %v; want the whitelist sheet skipped", rows, err)
	}
}
