package listings

import (
	"bytes"
	"io"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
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
		page.OmittedRejects = max(0, sent.Rejected-maxInspectionRejects)
		sent.Rejects = sent.Rejects[:min(len(sent.Rejects), maxInspectionRejects)]
		for i := range sent.Rejects {
			sent.Rejects[i].Reason = pc.RejectReason(&sent.Rejects[i])
		}
	}
	return pc.Render(web.StatusOf(formErr), "inspections.html", "Merchant inspections", "inspections", page)
}

// addInspections is the equivalent of `risknet attest add --inspection`.
func (h *Handlers) addInspections(pc *web.Page) error {
	if len(pc.File.Content) == 0 { // a typing mistake must not reach the ledger as an empty import
		if err := h.importInspections(pc, submittedInspection(pc), true); err != nil {
			return err
		}
	}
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

func inspectionsRequest(pc *web.Page, typed client.Inspection) (request usecase.Inspections, err error) {
	request.Typed = typed
	file := pc.File.Content
	if len(file) == 0 && typed.Merchant == "" {
		return request, web.Errorf("file: required; choose a file or enter a merchant number")
	}
	if len(file) == 0 {
		return request, nil
	}
	request.File.Open = func() (io.Reader, error) { return bytes.NewReader(file), nil }
	request.File.Options = client.RowOptions{Format: client.FormatCSV, Guess: true, Sheet: pc.PostForm.Get(web.SheetField.Name)}
	request.File.Options.Columns, err = web.ParseColumns(pc.PostForm.Get(web.ColumnsField.Name))
	return request, err
}

func (h *Handlers) importInspections(pc *web.Page, page *inspectionsView, isDryRun bool) error {
	request, err := inspectionsRequest(pc, page.Inspection)
	if err != nil {
		return err
	}
	request.DryRun = isDryRun
	plan, err := request.Plan()
	if problem.FieldOf(err) == "column" {
		return web.Errorf("%w. An inspection file has the headers merchant, result, next and note", err)
	}
	if err != nil {
		return err
	}
	author, err := pc.Author()
	if err != nil {
		return err
	}
	result, hasFile := &importResult{}, request.File.Open != nil
	if hasFile {
		result.Preview = previewRows(pc.Locale, plan.Rows)
	}
	result.ImportResult, err = plan.Apply(pc.Context(), h.Node, author, usecase.ImportWatcher{Reject: result.addReject})
	if err != nil {
		return err
	}
	if isDryRun && result.Rejected > 0 && result.Rejected == result.Read {
		return web.RejectError(&result.Rejects[0])
	}
	result.recordFormat(plan.Rows)
	page.Imported = result
	if !hasFile && len(result.Rejects) == 0 {
		page.Inspection = client.Inspection{} // clear the form for the next inspection
	}
	return nil
}
