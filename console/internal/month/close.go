package month

import (
	"cmp"
	"errors"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/risk"
)

// An institution closes a day by sending that day's totals to the hub.

// maxShownFaults limits the unreadable rows that an error names.
const maxShownFaults = 10

func closeForm(l web.Locale) []web.Field {
	units := []web.Option{{Text: l.Translate("as the file says")}, {Value: "yuan", Text: l.Translate("{unit}yuan")}, {Value: "fen", Text: l.Translate("{unit}fen")}}
	rails := []web.Option{
		{},
		{Value: "unionpay", Text: l.Translate("{rail}UnionPay")},
		{Value: "netsunion", Text: l.Translate("{rail}NetsUnion")},
		{Value: "cross_border", Text: l.Translate("{rail}Cross-border gateway")},
		{Value: "ecny", Text: l.Translate("{rail}e-CNY")},
		{Value: "own", Text: l.Translate("{rail}Within the institution")},
	}
	return []web.Field{
		{Name: "amounts", Label: "Unit of the amounts", Options: units},
		{Name: "rail", Label: "Clearing network, if the file has none", Options: rails},
		{Name: "currency", Label: "Currency", Value: "CNY"},
		{Name: "none", Label: "A day without payments", Type: "date"},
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

// closing is a valid form.
type closing struct {
	node   *client.Client
	author *client.Author // nil if the ledger cannot take the hashes yet
	days   []figures.Day
	notes  []string
}

func (h *Handlers) submittedClosing(pc *web.Page) (c *closing, err error) {
	c = &closing{}
	if c.node, err = h.Client(); err != nil {
		return nil, err
	}
	emptyDay := pc.PostForm.Get("none")
	switch _, dateErr := time.Parse(time.DateOnly, emptyDay); {
	case emptyDay == "":
		err = c.readFile(pc)
	case dateErr != nil || len(pc.File.Content) > 0:
		err = web.Errorf("none: must be a date, and takes no file; close such a day by itself")
	default:
		c.days = []figures.Day{{Date: emptyDay}}
	}
	if err != nil {
		return nil, err
	}
	return c, c.findAuthor(pc)
}

func newSettlementReader(form url.Values) (reader *client.SettlementReader, err error) {
	reader = &client.SettlementReader{}
	if reader.Currency, err = client.CurrencyCode(cmp.Or(form.Get("currency"), "CNY")); err != nil {
		return nil, err
	}
	if rail := form.Get("rail"); rail != "" {
		if reader.Rail, err = figures.ParseRail(rail); err != nil {
			return nil, err
		}
	}
	reader.Amounts, err = client.ParseAmountUnit(form.Get("amounts"))
	return reader, err
}

func (c *closing) readFile(pc *web.Page) error {
	reader, err := newSettlementReader(pc.PostForm)
	if err != nil {
		return err
	}
	rows, err := pc.OpenTable(func(in io.Reader, options client.RowOptions) (*client.RowReader, error) {
		return client.NewRowReader(in, client.SettlementRowOptions(options))
	})
	if err != nil {
		return err
	}
	var faults []error
	reader.Reject = func(line int, err error) {
		if len(faults) < maxShownFaults {
			faults = append(faults, web.Errorf("{console}line %d: %w", line, err))
		}
	}
	if err := cmp.Or(reader.ReadPayments(rows), errors.Join(faults...)); err != nil {
		return err
	}
	if c.days = reader.Book.Days(); len(c.days) == 0 {
		return web.Errorf("file: has no settled payment; choose another file")
	}
	c.notes = slices.Concat([]string{
		pc.Translate("Rows read: %d. Left out: %d duplicates, %d declined, %d refunds.", reader.Read, reader.Book.Twice, reader.Declined, reader.Refunds),
		pc.Translate("days begin at midnight in %s", client.ZoneName(time.Local)),
	}, pc.TableNotes(rows), pc.FormatAll(reader.WarningTexts()))
	return c.renameWallets(pc)
}

func (c *closing) renameWallets(pc *web.Page) error {
	if !slices.ContainsFunc(c.days, func(d figures.Day) bool { return d.HasWallets() }) {
		return nil
	}
	namer, err := client.NewWalletNamer(pc.Context(), c.node)
	if err != nil {
		return err
	}
	for i := range c.days {
		c.days[i].Figures = namer.Rename(c.days[i].Figures)
	}
	if warning := pc.Format(namer.WarningText()); warning != "" {
		c.notes = append(c.notes, warning)
	}
	return nil
}

// findAuthor fails before a day is closed whose hash the ledger would refuse.
func (c *closing) findAuthor(pc *web.Page) error {
	network, err := c.node.Network(pc.Context())
	if err != nil || network.Protocol < risk.KindCloseDays.Protocol() {
		return err
	}
	if c.author, err = pc.Author(); err != nil {
		return err
	}
	institution, err := c.node.FindInstitution(pc.Context(), c.author.Reporter.String())
	if err == nil && institution.Stage != risk.StageLive.String() {
		return web.Errorf("profile: your institution is %s, but it must be live to close days", institution.Stage)
	}
	return err
}

func (h *Handlers) planClosing(pc *web.Page) (*web.Plan, error) {
	c, err := h.submittedClosing(pc)
	if err != nil {
		return nil, err
	}
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	days, err := client.CompareDays(pc.Context(), c.node, c.days, false, pc.Now())
	if err != nil {
		return nil, err
	}
	plan := &web.Plan{Lines: c.notes}
	for _, day := range days {
		text := describeTotals(pc, day.Payments, day.Amounts)
		switch day.State {
		case "differs":
			text += pc.Translate(". This corrects the day, which was closed with %s", describeTotals(pc, day.Before, day.AmountsBefore))
			pc.PostForm.Set("correct", "yes")
		case "unchanged":
			text += pc.Translate(". The day is already closed with these totals")
		}
		plan.Add(day.Date, text)
	}
	plan.Upload = pc.WholeForm()
	return plan, nil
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
		button = pc.Translate("Replace the earlier totals")
	}
	return pc.ShowPlan(web.Confirmation{Plan: plan, Title: "Close a day", ButtonText: button, BackURL: "month/close"})
}

func (h *Handlers) closeDays(pc *web.Page) error {
	c, err := h.submittedClosing(pc)
	if err != nil {
		return err
	}
	first, last := c.days[0].Date, c.days[len(c.days)-1].Date
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	days, err := client.CloseDays(pc.Context(), c.node, c.days, pc.PostForm.Has("correct"), pc.Now())
	if err != nil {
		return err
	}
	if slices.ContainsFunc(days, func(day client.CloseDayResult) bool { return day.State == "differs" }) {
		return web.Errorf("file: one of its days was closed meanwhile with other totals, so nothing was sent; choose the file again")
	}
	if c.author != nil {
		if _, err := client.CommitDays(pc.Context(), c.node, c.author, first, last); err != nil {
			return web.Errorf("the days are closed, but their hashes are not in the ledger: %w; send the file again", err)
		}
	}
	return pc.Redirect(web.URL("month", url.Values{"month": {last[:len("2006-01")]}, "closed": {"yes"}}))
}
