package listings

import (
	"bytes"
	"errors"
	"io"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
)

// maxInspectionRejects limits how many rejected lines the page shows.
const maxInspectionRejects = 100

// inspectionsView is the form for reporting merchant inspections, and the result of submitting it.
type inspectionsView struct {
	client.Inspection
	TableOptions   []web.Field // options for reading a spreadsheet
	Imported       *importResult
	Notes          []string
	OmittedRejects int // number of rejected lines not shown
	Error          *web.ErrorView
}

func (h *Handlers) inspectionsPage(pc *web.Page) error {
	return showInspections(pc, &inspectionsView{}, nil)
}

func showInspections(pc *web.Page, page *inspectionsView, formErr error) error {
	page.Error = pc.ExplainError(formErr)
	page.TableOptions = []web.Field{web.ColumnsField, web.SheetField}
	for i := range page.TableOptions {
		page.TableOptions[i].Value = pc.PostForm.Get(page.TableOptions[i].Name)
	}
	if sent := page.Imported; sent != nil {
		shownResult := *sent
		shownResult.Ended, shownResult.Lifted = 0, 0 // importNotes' text for these counts does not apply to inspections
		page.Notes = importNotes(pc.Locale, &shownResult)
		if len(sent.Preview) > 0 && sent.Undated > 0 {
			page.Notes = append(page.Notes,
				pc.Translate("Results without a date: %d. They are treated as if the inspection took place now. So send older files before newer ones, or add a column with the day of each inspection.", sent.Undated))
		}
		page.OmittedRejects = max(0, len(sent.Rejects)-maxInspectionRejects)
		sent.Rejects = sent.Rejects[:len(sent.Rejects)-page.OmittedRejects]
		for i := range sent.Rejects {
			sent.Rejects[i].Reason = pc.RejectReason(&sent.Rejects[i])
		}
	}
	return pc.Render(web.StatusOf(formErr), "inspections.html", "Inspections of merchants", "inspections", page)
}

// addInspections is the equivalent of `risknet attest add --inspection`.
func (h *Handlers) addInspections(pc *web.Page) error {
	page := submittedInspection(pc)
	if err := h.importInspections(pc, page, false); err != nil {
		return err
	}
	return showInspections(pc, page, nil)
}

func (h *Handlers) showInspectionsFault(pc *web.Page, formErr error) error {
	return showInspections(pc, submittedInspection(pc), formErr)
}

func submittedInspection(pc *web.Page) *inspectionsView {
	return &inspectionsView{
		Inspection: client.Inspection{
			Merchant: pc.PostForm.Get("merchant"),
			Result:   pc.PostForm.Get("result"),
			Next:     pc.PostForm.Get("next"),
			Note:     pc.PostForm.Get("note"),
		},
	}
}

// inspectionRows returns a reader for file or, if file is empty, for the single inspection typed
// into the form.
func inspectionRows(pc *web.Page, inspection client.Inspection, file []byte) (*client.RowReader, error) {
	if len(file) == 0 {
		return client.InspectionRows([]client.Inspection{inspection})
	}
	columns, err := web.ParseColumns(pc.PostForm.Get(web.ColumnsField.Name))
	if err != nil {
		return nil, err
	}
	rows, err := client.OpenInspections(bytes.NewReader(file), client.RowOptions{
		Format:  client.FormatCSV,
		Guess:   true,
		Columns: columns,
		Sheet:   pc.PostForm.Get(web.SheetField.Name),
	})
	if problem.FieldOf(err) == "column" {
		return nil, web.Errorf("%w. A file of inspections has the headers merchant, result, next and note", err)
	}
	if err != nil {
		return nil, err
	}
	rows.Peek() // detects whether dates are day-first or month-first
	return rows, nil
}

func (h *Handlers) importInspections(pc *web.Page, page *inspectionsView, isDryRun bool) error {
	file := pc.File.Content
	if len(file) == 0 && page.Merchant == "" {
		return web.Errorf("file: is missing; choose a file or enter a merchant number")
	}
	baseReport := client.NewInspectionReport(wallclock.Now(), page.Note)
	firstPassRows, err := inspectionRows(pc, page.Inspection, file)
	if err == nil {
		err = baseReport.ScanLatestInspections(firstPassRows)
	}
	if err != nil {
		return err
	}
	rows, err := inspectionRows(pc, page.Inspection, file)
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	result := &importResult{}
	importer := &client.Importer{Template: baseReport, Reject: func(r client.Reject) error {
		result.Rejects = append(result.Rejects, r)
		return nil
	}}
	if !isDryRun {
		importer.To = author
	}
	if err := h.Node.PrepareInspections(pc.Context(), importer, author.Reporter); err != nil {
		return err
	}
	if len(file) > 0 {
		result.Preview = previewRows(pc.Locale, rows)
	}
	result.ImportResult, err = importer.Run(pc.Context(), rows)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	result.recordFormat(rows)
	result.Unnamed = nil // the code of a failed inspection is not one that the user has chosen
	page.Imported = result
	if len(file) == 0 && len(result.Rejects) == 0 {
		page.Inspection = client.Inspection{} // clear the form for the next inspection
	}
	return nil
}
