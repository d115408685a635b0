package month

import (
	"errors"
	"io"
	"net/url"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk/figures"
)

// An institution closes a day by sending that day's totals to the hub.

// maxShownFaults limits the unreadable rows that an error names.
const maxShownFaults = 10

func closeForm(l web.Locale) []web.Field {
	units := []web.Option{{Text: l.Translate("as specified in the file")}, {Value: "yuan", Text: l.Translate("{unit}yuan")}, {Value: "fen", Text: l.Translate("{unit}fen")}}
	rails := []web.Option{
		{},
		{Value: "unionpay", Text: l.Translate("{rail}UnionPay")},
		{Value: "netsunion", Text: l.Translate("{rail}NetsUnion")},
		{Value: "cross_border", Text: l.Translate("{rail}Cross-border gateway")},
		{Value: "ecny", Text: l.Translate("{rail}e-CNY")},
		{Value: "own", Text: l.Translate("{rail}Within the institution")},
	}
	return []web.Field{
		{Name: "amounts", Label: "Amount unit", Options: units},
		{Name: "rail", Label: "Clearing network (if not in the file)", Options: rails},
		{Name: "currency", Label: "Currency", Example: "CNY"},
		{Name: "none", Label: "Day with no payments", Type: "date"},
		web.ColumnsField,
		web.SheetField,
	}
}

type closeView struct {
	Form  []web.Field
	Error *web.ErrorView
}

func (h *Handlers) closePage(pc *web.Page) error { return h.showClose(pc, nil) }

func (h *Handlers) showClose(pc *web.Page, formErr error) error {
	page := closeView{pc.Filled(closeForm(pc.Locale)...), pc.ExplainError(formErr)}
	return pc.Render(web.StatusOf(formErr), "close.html", "Close a day", "month/close", page)
}

// planDays plans the submitted form. It also returns notes on how the file was read.
func (h *Handlers) planDays(pc *web.Page, isCorrection bool) (plan *usecase.DaysPlan, notes []string, err error) {
	node, err := h.Client()
	if err != nil {
		return nil, nil, err
	}
	form := pc.PostForm
	request := usecase.CloseDays{EmptyDays: strings.Fields(form.Get("none")), Correct: isCorrection, Now: pc.Now()}
	files := usecase.DayFiles{Currency: form.Get("currency"), Amounts: form.Get("amounts"), Rail: form.Get("rail")}
	if request.Totals, err = usecase.NewDayTotals(files); err != nil {
		return nil, nil, err
	}
	if len(pc.File.Content) > 0 || len(request.EmptyDays) == 0 {
		if notes, err = addFile(pc, request.Totals); err != nil {
			return nil, nil, err
		}
	}
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	plan, err = request.Plan(pc.Context(), node)
	return plan, notes, withFaults(err, request.Totals.Faults)
}

func addFile(pc *web.Page, totals *usecase.DayTotals) (notes []string, err error) {
	rows, err := pc.OpenTable(func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		return client.NewRowReader(in, days.SettlementRowOptions(options))
	})
	if err != nil {
		return nil, err
	}
	if err := totals.AddPayments(pc.File.Name, rows); err != nil {
		return nil, err
	}
	notes = append(notes, pc.Translate("Rows read: %d. Skipped: %d duplicates, %d declined, %d refunds.",
		totals.Read, totals.Book.Twice, totals.Declined, totals.Refunds))
	if zone := rows.AssumedZone(); zone != nil {
		notes = append(notes, pc.Translate("times without a zone are assumed to be in %s", client.ZoneName(zone)))
	}
	return append(notes, pc.TableNotes(rows)...), nil
}

// withFaults adds the first unreadable rows to an error.
func withFaults(err error, faults []usecase.DayFault) error {
	for _, fault := range faults[:min(len(faults), maxShownFaults)] {
		err = errors.Join(err, web.Errorf("{console}line %d: %w", fault.Line, fault.Err))
	}
	return err
}

// planClosing marks the form as a correction if it changes a closed day. The user confirms that.
func (h *Handlers) planClosing(pc *web.Page) (*web.Plan, error) {
	closing, notes, err := h.planDays(pc, false)
	if err != nil {
		return nil, err
	}
	plan := &web.Plan{Lines: append(notes, pc.WarningLines(closing.Warnings)...)}
	var dates []string
	for _, day := range closing.Days {
		dates = append(dates, day.Date)
		plan.Add(day.Date, describeDay(pc, day))
		if day.State == "differs" || day.StoredWithoutWalletNames {
			pc.PostForm.Set("correct", "yes")
		}
	}
	pc.PostForm.Set("days", strings.Join(dates, " ")) // for the trail
	plan.Fields, plan.Upload = []string{"days"}, pc.WholeForm()
	return plan, nil
}

func describeDay(pc *web.Page, day days.CloseDayResult) string {
	totals := describeTotals(pc, day.Payments, day.Amounts)
	switch {
	case day.State == "differs":
		before := describeTotals(pc, day.Before, day.AmountsBefore)
		return pc.Translate("%s. This corrects the day, which was closed with %s", totals, before)
	case day.StoredWithoutWalletNames:
		return pc.Translate("%s. This corrects the day, which was closed without wallet names", totals)
	case day.State == "unchanged":
		return pc.Translate("%s. The day is already closed with these totals", totals)
	}
	return totals
}

func describeTotals(pc *web.Page, payments int64, sums []figures.Sum) string {
	texts := []string{pc.WithCount(web.Phrase("{closed}%d payments"), int(payments))}
	for _, sum := range sums {
		texts = append(texts, sum.Text())
	}
	return pc.JoinWords(texts...)
}

func (h *Handlers) previewClosing(pc *web.Page) error {
	plan, err := h.planClosing(pc)
	if err != nil {
		return err
	}
	button := pc.WithCount(web.Phrase("Close %d days"), len(plan.Facts))
	if pc.PostForm.Has("correct") {
		button = pc.Translate("Replace previous totals")
	}
	return pc.ShowPlan(web.Confirmation{Plan: plan, Title: "Close a day", ButtonText: button, BackURL: "month/close"})
}

func (h *Handlers) closeDays(pc *web.Page) error {
	plan, _, err := h.planDays(pc, pc.PostForm.Has("correct"))
	if err != nil {
		return err
	}
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	days, err := plan.Apply(pc.Context(), pc.Author)
	if err != nil {
		return err
	}
	month := days[len(days)-1].Date[:len("2006-01")]
	return pc.Redirect(web.URL("month", url.Values{"month": {month}, "closed": {"yes"}}))
}
