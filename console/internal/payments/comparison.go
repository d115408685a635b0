package payments

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/comparison"
)

// comparisonView is the form for a period, and the comparison of that period once it is done.
type comparisonView struct {
	Form  []web.Field
	Error *web.ErrorView

	TaskNumber      string
	Summary         string
	Warnings, Notes []string
	Tables          []scoreTable
}

// finishedComparison is the result of a task, with the form that started it.
type finishedComparison struct {
	*comparison.Result
	form []web.Field
}

const defaultComparisonDays = 30

func comparisonForm(values url.Values) []web.Field {
	return []web.Field{
		{Name: "from", Label: "From", Type: "datetime-local", Value: values.Get("from")},
		{Name: "to", Label: "Until", Type: "datetime-local", Value: values.Get("to")},
	}
}

func (h *Handlers) comparisonFormPage(pc *web.Page) error {
	from := web.StartOfDay(pc.Now()).AddDate(0, 0, -defaultComparisonDays)
	form := comparisonForm(url.Values{"from": {from.Format(web.InputTimeLayout)}})
	return showComparison(pc, http.StatusOK, &comparisonView{Form: form})
}

func (h *Handlers) showComparisonFault(pc *web.Page, formErr error) error {
	view := &comparisonView{Form: comparisonForm(pc.PostForm), Error: pc.ExplainError(formErr)}
	return showComparison(pc, web.StatusOf(formErr), view)
}

func showComparison(pc *web.Page, status int, view *comparisonView) error {
	return pc.Render(status, "comparison.html", "Fraud and false positives", "", view)
}

func (h *Handlers) startComparison(pc *web.Page) error {
	period, _, err := parseDecisionFilter(url.Values{"from": pc.PostForm["from"], "to": pc.PostForm["to"]})
	if err != nil {
		return err
	}
	request := comparison.Request{FromMs: period.FromMs, ToMs: period.ToMs, Now: pc.Now()}
	form := comparisonForm(pc.PostForm)
	text := pc.Translate("Reading decisions.")
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		t.SetProgress(web.Progress{Text: text})
		request.OnProgress = func(answers int) { t.SetProgress(web.Progress{Text: text, Done: uint64(answers)}) }
		result, err := request.Run(ctx, h.Node)
		return &finishedComparison{result, form}, err
	})
	return pc.Redirect("comparison/" + strconv.Itoa(number))
}

// waitForComparison returns nil if it has shown the progress instead.
func waitForComparison(pc *web.Page) (*finishedComparison, error) {
	return web.TaskResult[*finishedComparison](pc, "number", "Fraud and false positives")
}

func (h *Handlers) comparisonPage(pc *web.Page) error {
	result, err := waitForComparison(pc)
	if result == nil || err != nil {
		return err
	}
	view := &comparisonView{
		Form:       result.form,
		TaskNumber: pc.PathValue("number"),
		Summary:    pc.Format(result.Summary(web.FormatTime)),
		Warnings:   pc.FormatAll(result.Warnings(web.FormatTime)),
		Notes:      pc.FormatAll(result.Notes()),
	}
	if result.Answers > 0 {
		view.Tables = scoreTables(pc.Locale, &result.Card)
	}
	return showComparison(pc, http.StatusOK, view)
}

func (h *Handlers) comparisonCSV(pc *web.Page) error {
	result, err := waitForComparison(pc)
	if result == nil || err != nil {
		return err
	}
	return scoreSheet(pc, &result.Card).SendCSV(web.CSVName("comparison", result.IsIncomplete()))
}
