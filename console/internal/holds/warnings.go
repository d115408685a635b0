package holds

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
)

// WarningRow is a warning with its display texts. A warning notifies another institution of orders
// that look fraudulent.
type WarningRow struct {
	*apiv1.OrderWarning
	StateText, RiskType, DirectionText, Result string
	IsOurTurn                                  bool // this institution has to answer
}

func NewWarningRow(l web.Locale, w *apiv1.OrderWarning) WarningRow {
	text := func(name string) string { return l.Format(fields.Warning.Text(w, name)) }
	return WarningRow{w, text("state"), text("code"), text("direction"), text("result"), fields.WaitsForAnswer(w)}
}

type warningsView struct {
	web.Table[WarningRow]
	Filter          []web.Field
	PendingCount    int // number of warnings awaiting our answer
	IsTruncated     bool
	CanSendWarnings bool
	Error           *web.ErrorView
	// HasFilter is set if the URL contains a filter.
	HasFilter bool
}

// findWarnings returns the warnings that match the filter. Warnings awaiting this institution's
// answer come first. Within each of the two groups, the most recently changed come first.
func (h *Handlers) findWarnings(pc *web.Page) (warnings []*apiv1.OrderWarning, isPartial bool, err error) {
	query := pc.URL.Query()
	if err := pc.ResolvePartner(query); err != nil {
		return nil, false, err
	}
	request := &apiv1.ListWarningsRequest{
		States:      statesForFilter(query.Get("state"), partner.Sent, partner.Delivered, partner.Seen),
		Partner:     query.Get("partner"),
		Direction:   query.Get("direction"),
		NewestFirst: true,
	}
	order := strings.TrimSpace(query.Get("order"))
	openOnly := query.Get("state") == ""
	if order != "" && openOnly {
		request.States, openOnly = nil, false
	}
	err = h.Node.Warnings(pc.Context(), request, func(warning *apiv1.OrderWarning) error {
		switch {
		case order != "" && !slices.Contains(warning.Orders, order), openOnly && warning.EndedAtMs != 0:
			return nil
		case len(warnings) == MaxPartnerRecords:
			return web.ErrLimitReached
		}
		warnings = append(warnings, warning)
		return nil
	})
	if errors.Is(err, web.ErrLimitReached) {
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

func (h *Handlers) warningsPage(pc *web.Page) error {
	page := &warningsView{CanSendWarnings: h.CanWrite(), HasFilter: pc.URL.RawQuery != ""}
	var err error
	if page.Filter, err = h.partnerFilter(pc, fields.WarningStates); err != nil {
		return err
	}
	warnings, isPartial, err := h.findWarnings(pc)
	page.IsTruncated = isPartial
	table := web.NewTable(pc, "warnings", warnings)
	if err != nil {
		table.Rows = nil
	} else {
		err = table.SelectPage(web.RowsPerPage)
	}
	page.Error = pc.ExplainError(err)
	page.Table = web.MapRows(table, func(w *apiv1.OrderWarning) WarningRow { return NewWarningRow(pc.Locale, w) })
	for _, warning := range warnings {
		if fields.WaitsForAnswer(warning) {
			page.PendingCount++
		}
	}
	return pc.Render(web.StatusOf(err), "warnings.html", "Warnings", web.URL("warnings", pc.URL.Query()), page)
}

func (h *Handlers) warningsCSV(pc *web.Page) error {
	warnings, isPartial, err := h.findWarnings(pc)
	if err != nil {
		return err
	}
	return pc.SendSheet(web.CSVName("warnings", isPartial),
		fields.Warning.Sheet(warnings, pc.Format, "id", "sent_at", "direction", "partner", "orders", "state", "code",
			"words", "result", "answer_words", "ended_at", "waits"))
}

// sendWarningView is the form for a new warning.
type sendWarningView struct {
	Fields []web.Field
	Orders string
	Error  *web.ErrorView
}

func (h *Handlers) sendWarningPage(pc *web.Page) error {
	return h.showSendWarning(pc, nil)
}

func (h *Handlers) showSendWarning(pc *web.Page, formErr error) error {
	values := pc.Input()
	partners, err := pc.PartnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &sendWarningView{
		Orders: values.Get("orders"),
		Error:  pc.ExplainError(formErr),
		Fields: partnerFormFields(pc.Locale, fields.WarningRequestForm, values, partners),
	}
	return pc.Render(web.StatusOf(formErr), "warningsend.html", "Warn a partner", "warnings/send", page)
}

func (h *Handlers) sendWarning(pc *web.Page) error {
	request := &apiv1.SendWarningRequest{}
	for line := range strings.Lines(pc.PostForm.Get("orders")) {
		if order := strings.TrimSpace(line); order != "" {
			request.Orders = append(request.Orders, order)
		}
	}
	err := pc.ResolvePartner(pc.PostForm)
	if err == nil {
		err = fields.WarningRequestForm.Read(request, pc.PostForm)
	}
	if err == nil && len(request.Orders) == 0 {
		err = errNoOrder
	}
	if err != nil {
		return err
	}
	warning, err := h.Node.SendWarning(pc.Context(), request)
	if err != nil {
		return err
	}
	return pc.Redirect("warnings/" + warning.Id)
}

var errNoOrder = web.Errorf("order: required; enter the order number from the partner's system")

// warningView is the page that shows one warning and its answer. A warning notifies a partner
// institution of orders that look fraudulent.
type warningView struct {
	WarningRow
	DeliveryProblem string // why the latest message is still undelivered
	PartnerWarnings []string
	Steps           []partnerStep
	CanMarkAsSeen   bool        // the user can acknowledge the warning
	AnswerForm      []web.Field // empty if no answer is due
	CanAskForHold   bool        // the user can request a hold, in which the partner withholds the money
	Error           *web.ErrorView
}

func (h *Handlers) warningFromURL(pc *web.Page) (warning *apiv1.OrderWarning, err error) {
	err = h.Node.Warnings(pc.Context(), &apiv1.ListWarningsRequest{Id: pc.PathValue("id")}, func(w *apiv1.OrderWarning) error {
		warning = w
		return nil
	})
	if err == nil && warning == nil {
		err = web.ErrNoPartnerRecord
	}
	return warning, err
}

func (h *Handlers) warningPage(pc *web.Page) error { return h.showWarning(pc, nil) }

func (h *Handlers) showWarning(pc *web.Page, formErr error) error {
	values := pc.PostForm
	warning, err := h.warningFromURL(pc)
	if err != nil {
		return err
	}
	page := &warningView{
		WarningRow:      NewWarningRow(pc.Locale, warning),
		DeliveryProblem: pc.UndeliveredReason(warning),
		CanAskForHold:   h.CanWrite() && !warning.Received,
		Error:           pc.ExplainError(formErr),
	}
	if page.Steps, err = h.partnerSteps(pc, warning.Id); err != nil {
		return err
	}
	if !warning.Received && warning.EndedAtMs == 0 {
		if page.PartnerWarnings, err = partnerWarnings(pc, warning.Partner); err != nil {
			return err
		}
	}
	if page.IsOurTurn && h.CanWrite() {
		page.CanMarkAsSeen = warning.State == partner.Delivered
		page.AnswerForm = []web.Field{{
			Name:  "result",
			Label: "What was done",
			Value: values.Get("result"),
			Options: append(append([]web.Option{
				{Value: "", Text: pc.Translate("Select one")},
			}, pc.HandlingOptions()[1:]...), web.Option{
				Value: partner.NotConfirmed,
				Text:  pc.Translate("No action: nothing wrong found"),
			}),
		},
			{Name: "words", Label: "Message to the partner", Value: values.Get("words")}}
	}
	return pc.Render(web.StatusOf(formErr), "warning.html", "Warning", "warnings/"+warning.Id, page)
}

var errNoResult = web.Errorf("result: required; select what was done")

// answerWarning sends the partner either a final answer or an acknowledgement. The user must
// acknowledge explicitly, because opening the page does not mean that anyone is handling the warning.
func (h *Handlers) answerWarning(pc *web.Page) error {
	request := &apiv1.AnswerWarningRequest{Id: pc.PathValue("id"), Answer: partner.Seen}
	if pc.PostForm.Get("act") != partner.Seen {
		request.Answer = partner.Confirmed
		request.Words = strings.TrimSpace(pc.PostForm.Get("words"))
		if selected := pc.PostForm.Get("result"); selected == partner.NotConfirmed {
			request.Answer = selected
		} else {
			result, err := strconv.ParseUint(selected, 10, 16)
			if err != nil {
				return errNoResult
			}
			request.Result = uint32(result)
		}
	}
	if _, err := h.Node.AnswerWarning(pc.Context(), request); err != nil {
		return err
	}
	return pc.Redirect("warnings/" + url.PathEscape(request.Id))
}
