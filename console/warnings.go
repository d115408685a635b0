package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// warningRow is a warning with its display texts. A warning notifies another institution of orders
// that look fraudulent.
type warningRow struct {
	*apiv1.OrderWarning
	StateText, Type, DirectionText, Result string
	Ours                                   bool // this institution must answer it
}

func (l locale) warningRow(w *apiv1.OrderWarning) warningRow {
	text := func(name string) string { return l.format(fields.Warning.Text(w, name)) }
	return warningRow{w, text("state"), text("code"), text("direction"), text("result"), fields.WaitsForAnswer(w)}
}

type warningsView struct {
	Filter          []field
	Rows            []warningRow
	Waiting         int  // number of warnings awaiting our answer
	Partly          bool // the list is truncated
	CanSendWarnings bool
	Sheet           string
	Fault           *errorView
	// Filtered is set if the URL contains a filter.
	Filtered bool
	pager
}

// findWarnings returns the warnings that match the filter. Warnings awaiting this institution's
// answer come first, and each group is sorted by most recent change.
func (c *Console) findWarnings(v *visit) (list []*apiv1.OrderWarning, isPartial bool, err error) {
	query := v.URL.Query()
	if err := v.resolvePartner(query); err != nil {
		return nil, false, err
	}
	request := &apiv1.ListWarningsRequest{States: allowedStates(query.Get("state"), partner.Sent, partner.Delivered, partner.Seen), Partner: query.Get("partner"), Direction: query.Get("direction"), NewestFirst: true}
	order, openOnly := strings.TrimSpace(query.Get("order")), query.Get("state") == ""
	if order != "" && openOnly {
		request.States, openOnly = nil, false
	}
	err = c.node.Warnings(v.Context(), request, func(warning *apiv1.OrderWarning) error {
		switch {
		case order != "" && !slices.Contains(warning.Orders, order), openOnly && warning.EndedAtMs != 0:
			return nil
		case len(list) == maxReadHolds:
			return errLimitReached
		}
		warning.WaitsInChinese = cmp.Or(warning.WaitsInChinese, translatePartnerFault(warning.Waits))
		list = append(list, warning)
		return nil
	})
	if errors.Is(err, errLimitReached) {
		isPartial, err = true, nil
	}
	slices.SortStableFunc(list, func(a, b *apiv1.OrderWarning) int {
		switch needsAnswer := fields.WaitsForAnswer(a); {
		case needsAnswer == fields.WaitsForAnswer(b):
			return cmp.Compare(b.Cursor, a.Cursor)
		case needsAnswer:
			return -1
		}
		return 1
	})
	return list, isPartial, err
}

func (c *Console) warningsPage(v *visit) error {
	page := &warningsView{CanSendWarnings: c.canWrite(), Filtered: v.URL.RawQuery != "", Sheet: pageURL("warnings.csv", v.URL.Query())}
	var err error
	if page.Filter, err = c.partnerFilter(v, fields.WarningStates); err != nil {
		return err
	}
	var list []*apiv1.OrderWarning
	if list, page.Partly, err = c.findWarnings(v); err == nil {
		page.pager, err = v.newPager("warnings", len(list), rowsPerPage)
	}
	status := http.StatusOK
	if err != nil {
		status, page.Fault = httpStatus(err), v.explainError(err)
	}
	for i, warning := range list {
		if fields.WaitsForAnswer(warning) {
			page.Waiting++
		}
		if i >= page.from && i < page.to {
			page.Rows = append(page.Rows, v.warningRow(warning))
		}
	}
	return v.show(status, "warnings.html", "Warnings", pageURL("warnings", v.URL.Query()), page)
}

func (c *Console) warningsCSV(v *visit) error {
	list, _, err := c.findWarnings(v)
	if err != nil {
		return err
	}
	return v.sendCSV("warnings", fields.Warning.Sheet(list, v.format, "id", "sent_at", "direction", "partner", "orders", "state", "code", "words", "result", "answer_words", "ended_at", "waits"))
}

// sendWarningView is the form for a new warning.
type sendWarningView struct {
	Fields []field
	Orders string
	Fault  *errorView
}

func (c *Console) sendWarningPage(v *visit) error { return c.showSendWarning(v, v.URL.Query(), nil) }

func (c *Console) showSendWarning(v *visit, values url.Values, formErr error) error {
	partners, err := v.partnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &sendWarningView{Orders: values.Get("orders"), Fault: v.explainError(formErr), Fields: partnerFormFields(v.locale, fields.WarningRequestForm, values, partners)}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "warningsend.html", "Warn a partner", "warnings/send", page)
}

func (c *Console) sendWarning(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	request := &apiv1.SendWarningRequest{}
	for line := range strings.Lines(v.PostForm.Get("orders")) {
		if order := strings.TrimSpace(line); order != "" {
			request.Orders = append(request.Orders, order)
		}
	}
	err := v.resolvePartner(v.PostForm)
	if err == nil {
		err = fields.WarningRequestForm.Read(request, v.PostForm)
	}
	if err == nil && len(request.Orders) == 0 {
		err = errNoOrder
	}
	if err != nil {
		return c.showSendWarning(v, v.PostForm, err)
	}
	warning, err := c.node.SendWarning(v.Context(), request)
	if err != nil {
		return c.showSendWarning(v, v.PostForm, err)
	}
	return v.redirect("warnings/" + warning.Id)
}

var errNoOrder = newPageError("请填写对方系统中的订单号", "order: is missing; give the number by which the partner knows the order")
