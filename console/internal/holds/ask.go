package holds

import (
	"cmp"
	"strconv"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
)

// holdRequestView is the page for asking an acquirer to withhold the funds for an order. It shows
// the form first, then a summary to confirm.
type holdRequestView struct {
	Fields   []web.Field
	Summary  []string // empty while the form is being edited
	Warnings []string
	Error    *web.ErrorView
}

func (h *Handlers) askHoldPage(pc *web.Page) error { return h.showAskHold(pc, nil) }

// showAskHold renders the form with the user's input.
func (h *Handlers) showAskHold(pc *web.Page, formErr error) error {
	warnings, err := partnerWarnings(pc, pc.Input().Get("partner"))
	if err != nil {
		return err
	}
	return renderAskHold(pc, &holdRequestView{Warnings: warnings}, formErr)
}

func renderAskHold(pc *web.Page, page *holdRequestView, formErr error) error {
	partners, err := pc.PartnerChoices(pc.Input().Get("partner"))
	if err != nil {
		return err
	}
	page.Fields = partnerFormFields(pc.Locale, fields.HoldRequestForm, pc.Input(), partners)
	page.Error = pc.ExplainError(formErr)
	return pc.Render(web.StatusOf(formErr), "holdask.html", "Request a hold", "holds/ask", page)
}

func partnerWarnings(pc *web.Page, name string) ([]string, error) {
	partners, err := pc.Partners()
	return pc.WarningLines(usecase.HoldPartnerWarnings(partners, name)), err
}

// previewHoldRequest shows a summary of the request, or the form again if the user wants to change it.
func (h *Handlers) previewHoldRequest(pc *web.Page) error {
	if pc.PostForm.Get("do") == "change" {
		return h.showAskHold(pc, nil)
	}
	plan, err := h.planHoldRequest(pc)
	if err != nil {
		return err
	}
	page := &holdRequestView{Summary: requestSummary(pc.Locale, plan.Order), Warnings: pc.WarningLines(plan.Warnings)}
	return renderAskHold(pc, page, nil)
}

func (h *Handlers) submitHoldRequest(pc *web.Page) error {
	plan, err := h.planHoldRequest(pc)
	if err != nil {
		return err
	}
	hold, warnings, err := plan.Apply(pc.Context())
	if err != nil {
		return err
	}
	if len(warnings) > 0 { // a redirect would lose them, and sending the form again changes nothing
		return h.renderHold(pc, hold, warnings, nil)
	}
	return pc.Redirect("holds/" + hold.Id)
}

func (h *Handlers) planHoldRequest(pc *web.Page) (*usecase.HoldRequestPlan, error) {
	if err := pc.ResolvePartner(pc.PostForm); err != nil {
		return nil, err
	}
	order := &apiv1.AskHoldRequest{}
	if err := fields.HoldRequestForm.Read(order, pc.PostForm); err != nil {
		return nil, err
	}
	return usecase.HoldRequest{Order: order}.Plan(pc.Context(), h.Node)
}

// requestSummary describes a request's effects, for confirmation.
func requestSummary(l web.Locale, request *apiv1.AskHoldRequest) []string {
	texts := []string{
		l.Translate("You are asking %s to hold %s of order %s.", request.Partner,
			partner.Amount(request.Amount, request.Currency), request.Order),
		l.Translate("Risk type: %s", cmp.Or(l.RiskTypeName(request.Code), strconv.Itoa(int(request.Code)))),
	}
	if request.Merchant != "" {
		texts = append(texts, l.Translate("Merchant: %s. The partner receives only its token.", request.Merchant))
	}
	if request.Words != "" {
		texts = append(texts, l.Translate("Message to the partner: %s", request.Words))
	}
	if request.Reference != "" {
		texts = append(texts,
			l.Translate("The funds are to be held until %s, under a police or court order: %s", web.FormatTime(request.UntilMs),
				request.Reference))
	} else {
		texts = append(texts, l.Translate("The funds are held for up to %d hours.", request.Hours))
	}
	return append(texts, l.Translate("The request expires if there is no response within %d hours.", int(partner.AnswerWithin.Hours())),
		l.Translate("The merchant does not receive the funds while they are held. The partner sees how many of your requests have proved wrong."))
}
