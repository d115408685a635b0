package console

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
)

// maxInspections is the largest size of a file with inspections, in bytes. It is small, because the
// page waits until the file is read.
const (
	maxInspections = 8 << 20
	inspections    = "inspections"
)

// maxInspectionRejects is the largest number of rejected lines that the page shows.
const maxInspectionRejects = 100

// inspectionsView is the form for inspections of merchants, with the result after they were sent.
type inspectionsView struct {
	client.Inspection
	Table []field // fields for the columns and the sheet of a table
	Sent  *importResult
	Notes []string
	More  int // number of rejected lines that the page leaves out
	Fault *fault
}

func (c *Console) inspectionsPage(v *visit) error { return v.showInspections(&inspectionsView{}, nil) }

func (v *visit) showInspections(page *inspectionsView, fault error) error {
	status := http.StatusOK
	if fault != nil {
		status, page.Fault = statusOf(fault), v.faultOf(fault)
	}
	page.Table = []field{columnsField, sheetField}
	for i := range page.Table {
		page.Table[i].Value = v.PostForm.Get(page.Table[i].Name)
	}
	if sent := page.Sent; sent != nil {
		shownResult := *sent
		shownResult.Ended, shownResult.Lifted = 0, 0 // notesOf would say that their source has taken them back
		page.Notes = v.notesOf(&shownResult)
		if len(sent.First) > 0 && sent.Undated > 0 {
			page.Notes = append(page.Notes, v.translate("Results without a date: %d. They count from now on. So send files in the order in which they were written, or add a column with the day of each inspection.", sent.Undated))
		}
		page.More = max(0, len(sent.Rejects)-maxInspectionRejects)
		sent.Rejects = sent.Rejects[:len(sent.Rejects)-page.More]
		for i := range sent.Rejects {
			sent.Rejects[i].Reason = v.rejectReason(&sent.Rejects[i])
		}
	}
	return v.show(status, "inspections.html", "Inspections of merchants", "inspections", page)
}

// addInspections does what `risknet attest add --inspection` does.
func (c *Console) addInspections(v *visit) error {
	text, _, err := v.upload("file", maxInspections)
	if err != nil {
		return err
	}
	page := &inspectionsView{Inspection: client.Inspection{Merchant: v.PostForm.Get("merchant"), Result: v.PostForm.Get("result"), Next: v.PostForm.Get("next"), Note: v.PostForm.Get("note")}}
	return v.showInspections(page, c.sendInspections(v, page, text))
}

// inspectionRows opens a reader for the file, or for the single inspection in the form.
func (v *visit) inspectionRows(inspection client.Inspection, file []byte) (*client.RowReader, error) {
	if len(file) == 0 {
		return client.InspectionRows([]client.Inspection{inspection})
	}
	columns, err := columnsOf(v.PostForm.Get(columnsField.Name))
	if err != nil {
		return nil, err
	}
	rows, err := client.OpenInspections(bytes.NewReader(file), client.RowOptions{Format: client.FormatCSV, Guess: true, Columns: columns, Sheet: v.PostForm.Get(sheetField.Name)})
	switch {
	case err == nil:
		rows.Ahead() // finds out whether dates begin with the day or the month
	case strings.HasPrefix(err.Error(), "column: none has "):
		err = newPageError("文件缺少商户号或巡检结果列，请将各列命名为：商户号、巡检结果、下次巡检日期、备注，或在“列对应关系”中注明", "column: the merchant or the result has none; call the file's columns merchant, result, next and note, or name them under Columns")
	}
	return rows, err
}

func (c *Console) sendInspections(v *visit, page *inspectionsView, file []byte) error {
	if len(file) == 0 && page.Merchant == "" {
		return newPageError("请选择文件，或填写一个商户号", "file: is missing; choose a file, or type one merchant")
	}
	template := client.NewInspectionReport(wallclock.Now(), page.Note)
	first, err := v.inspectionRows(page.Inspection, file)
	if err == nil {
		err = template.Latest(first)
	}
	if err != nil {
		return err
	}
	rows, err := v.inspectionRows(page.Inspection, file)
	if err != nil {
		return err
	}
	author, err := v.author()
	if err != nil {
		return err
	}
	result := &importResult{}
	importer := &client.Importer{Template: template, To: author, Reject: func(r client.Reject) error {
		result.Rejects = append(result.Rejects, r)
		return nil
	}}
	if err := c.node.PrepareInspections(v.Context(), importer, author.Reporter); err != nil {
		return err
	}
	if len(file) > 0 {
		result.First = client.PreviewRows(rows, previewRows)
	}
	result.ImportResult, err = importer.Run(v.Context(), rows)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	result.recordForm(rows)
	page.Sent = result
	if len(file) == 0 && len(result.Rejects) == 0 {
		page.Inspection = client.Inspection{} // an empty form for the next inspection
	}
	return nil
}
