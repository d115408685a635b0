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
	StateText, RiskType, DirectionText, Result string
	IsOurTurn                                  bool // this institution has to answer
}

func (l locale) newWarningRow(w *apiv1.OrderWarning) warningRow {
	text := func(name string) string { return l.format(fields.Warning.Text(w, name)) }
	return warningRow{w, text("state"), text("code"), text("direction"), text("result"), fields.WaitsForAnswer(w)}
}

type warningsView struct {
	Filter          []field
	Rows            []warningRow
	PendingCount    int // number of warnings awaiting our answer
	IsTruncated     bool
	CanSendWarnings bool
	ExportURL       string
	Error           *errorView
	// HasFilter is set if the URL contains a filter.
	HasFilter bool
	pager
}

// findWarnings returns the warnings that match the filter. Warnings awaiting this institution's
// answer come first. Within each of the two groups, the most recently changed come first.
func (c *Console) findWarnings(pc *pageContext) (warnings []*apiv1.OrderWarning, isPartial bool, err error) {
	query := pc.URL.Query()
	if err := pc.resolvePartner(query); err != nil {
		return nil, false, err
	}
	request := &apiv1.ListWarningsRequest{States: statesForFilter(query.Get("state"), partner.Sent, partner.Delivered, partner.Seen), Partner: query.Get("partner"), Direction: query.Get("direction"), NewestFirst: true}
	order, openOnly := strings.TrimSpace(query.Get("order")), query.Get("state") == ""
	if order != "" && openOnly {
		request.States, openOnly = nil, false
	}
	err = c.node.Warnings(pc.Context(), request, func(warning *apiv1.OrderWarning) error {
		switch {
		case order != "" && !slices.Contains(warning.Orders, order), openOnly && warning.EndedAtMs != 0:
			return nil
		case len(warnings) == maxPartnerRecords:
			return errLimitReached
		}
		// Translate the reason why the warning is still undelivered.
		warning.WaitsInChinese = cmp.Or(warning.WaitsInChinese, translatePartnerFault(warning.Waits))
		warnings = append(warnings, warning)
		return nil
	})
	if errors.Is(err, errLimitReached) {
		isPartial, err = true, nil
	}
	slices.SortStableFunc(warnings, func(a, b *apiv1.OrderWarning) int {
		switch needsAnswer := fields.WaitsForAnswer(a); {
		case needsAnswer == fields.WaitsForAnswer(b):
			return cmp.Compare(b.Cursor, a.Cursor)
		case needsAnswer:
			return -1
		}
		return 1
	})
	return warnings, isPartial, err
}

func (c *Console) warningsPage(pc *pageContext) error {
	page := &warningsView{CanSendWarnings: c.canWrite(), HasFilter: pc.URL.RawQuery != "", ExportURL: pageURL("warnings.csv", pc.URL.Query())}
	var err error
	if page.Filter, err = c.partnerFilter(pc, fields.WarningStates); err != nil {
		return err
	}
	var warnings []*apiv1.OrderWarning
	if warnings, page.IsTruncated, err = c.findWarnings(pc); err == nil {
		page.pager, err = pc.newPager("warnings", len(warnings), rowsPerPage)
	}
	status := http.StatusOK
	if err != nil {
		status, page.Error = httpStatus(err), pc.explainError(err)
	}
	for i, warning := range warnings {
		if fields.WaitsForAnswer(warning) {
			page.PendingCount++
		}
		if i >= page.from && i < page.to {
			page.Rows = append(page.Rows, pc.newWarningRow(warning))
		}
	}
	return pc.render(status, "warnings.html", "Warnings", pageURL("warnings", pc.URL.Query()), page)
}

func (c *Console) warningsCSV(pc *pageContext) error {
	warnings, isPartial, err := c.findWarnings(pc)
	if err != nil {
		return err
	}
	return pc.sendCSV(csvName("warnings", isPartial), fields.Warning.Sheet(warnings, pc.format, "id", "sent_at", "direction", "partner", "orders", "state", "code", "words", "result", "answer_words", "ended_at", "waits"))
}

// sendWarningView is the form for a new warning.
type sendWarningView struct {
	Fields []field
	Orders string
	Error  *errorView
}

func (c *Console) sendWarningPage(pc *pageContext) error {
	return c.showSendWarning(pc, pc.URL.Query(), nil)
}

func (c *Console) showSendWarning(pc *pageContext, values url.Values, formErr error) error {
	partners, err := pc.partnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &sendWarningView{Orders: values.Get("orders"), Error: pc.explainError(formErr), Fields: partnerFormFields(pc.locale, fields.WarningRequestForm, values, partners)}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "warningsend.html", "Warn a partner", "warnings/send", page)
}

func (c *Console) sendWarning(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	request := &apiv1.SendWarningRequest{}
	for line := range strings.Lines(pc.PostForm.Get("orders")) {
		if order := strings.TrimSpace(line); order != "" {
			request.Orders = append(request.Orders, order)
		}
	}
	err := pc.resolvePartner(pc.PostForm)
	if err == nil {
		err = fields.WarningRequestForm.Read(request, pc.PostForm)
	}
	if err == nil && len(request.Orders) == 0 {
		err = errNoOrder
	}
	if err != nil {
		return c.showSendWarning(pc, pc.PostForm, err)
	}
	warning, err := c.node.SendWarning(pc.Context(), request)
	if err != nil {
		return c.showSendWarning(pc, pc.PostForm, err)
	}
	return pc.redirect("warnings/" + warning.Id)
}

var errNoOrder = newPageError("order: no order number was entered; use the order number from the partner's system")
