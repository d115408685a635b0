package holds

import (
	"cmp"
	"net/url"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// holdRequestView is the page for asking an acquirer to withhold the funds for an order. It shows
// the form first, then a summary to confirm.
type holdRequestView struct {
	Fields  []web.Field
	Summary []string // empty while the form is being edited
	Error   *web.ErrorView
	// PartnerWarning warns that the selected partner is suspended or has left the network.
	PartnerWarning string
}

func (h *Handlers) askHoldPage(pc *web.Page) error {
	return h.showAskHold(pc, pc.URL.Query(), nil, nil)
}

// showAskHold renders the form, prefilled from values.
func (h *Handlers) showAskHold(pc *web.Page, values url.Values, summary []string, formErr error) error {
	partners, err := pc.PartnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &holdRequestView{
		Summary: summary,
		Error:   pc.ExplainError(formErr),
		Fields:  partnerFormFields(pc.Locale, fields.HoldRequestForm, values, partners),
	}
	if page.PartnerWarning, err = pc.UnavailablePartnerText(values.Get("partner")); err != nil {
		return err
	}
	return pc.Render(web.StatusOf(formErr), "holdask.html", "Ask for a hold", "holds/ask", page)
}

func (h *Handlers) showAskHoldFault(pc *web.Page, formErr error) error {
	return h.showAskHold(pc, pc.PostForm, nil, formErr)
}

// previewHoldRequest shows a summary of the request, or the form again if the user wants to change it.
func (h *Handlers) previewHoldRequest(pc *web.Page) error {
	if pc.PostForm.Get("do") == "change" {
		return h.showAskHold(pc, pc.PostForm, nil, nil)
	}
	request, err := submittedHoldRequest(pc)
	if err != nil {
		return err
	}
	return h.showAskHold(pc, pc.PostForm, requestSummary(pc.Locale, request), nil)
}

func (h *Handlers) submitHoldRequest(pc *web.Page) error {
	request, err := submittedHoldRequest(pc)
	if err != nil {
		return err
	}
	hold, err := h.Node.AskHold(pc.Context(), request)
	if err != nil {
		return err
	}
	return pc.Redirect("holds/" + hold.Id)
}

func submittedHoldRequest(pc *web.Page) (*apiv1.AskHoldRequest, error) {
	if err := pc.ResolvePartner(pc.PostForm); err != nil {
		return nil, err
	}
	return readHoldRequest(pc.PostForm)
}

// readHoldRequest parses the form. The requested number of hours is ignored if a police or court
// order sets the end date.
func readHoldRequest(form url.Values) (*apiv1.AskHoldRequest, error) {
	request := &apiv1.AskHoldRequest{}
	if err := fields.HoldRequestForm.Read(request, form); err != nil {
		return nil, err
	}
	request.Hours = cmp.Or(request.Hours, partner.MaxHoldHours)
	if request.Reference != "" || request.UntilMs != 0 {
		request.Hours = 0
	}
	// Mask personal numbers as the node does, so that the preview matches what is sent. Words is the
	// user's note. The reference is masked only if the entire value is a personal number.
	request.Words = mask.Text(request.Words)
	request.Reference = mask.IfPersonalNumber(request.Reference)
	return request, fields.ValidHoldRequest(request)
}

// requestSummary describes a request's effects, for confirmation.
func requestSummary(l web.Locale, request *apiv1.AskHoldRequest) []string {
	texts := []string{
		l.Translate("%s is asked to hold %s of order %s.", request.Partner,
			partner.Amount(request.Amount, request.Currency), request.Order),
		l.Translate("Risk type: %s", cmp.Or(l.RiskTypeName(request.Code), strconv.Itoa(int(request.Code)))),
	}
	if request.Merchant != "" {
		texts = append(texts, l.Translate("Merchant: %s. The partner gets only its token.", request.Merchant))
	}
	if request.Words != "" {
		texts = append(texts, l.Translate("Words for the partner: %s", request.Words))
	}
	if request.Reference != "" {
		texts = append(texts,
			l.Translate("The money is to be held until %s, for police or a court: %s", web.FormatTime(request.UntilMs),
				request.Reference))
	} else {
		texts = append(texts, l.Translate("The money is held for %d hours at most.", request.Hours))
	}
	return append(texts, l.Translate("The request lapses if nobody answers within %d hours.", int(partner.AnswerWithin.Hours())),
		l.Translate("The merchant waits for the money as long as it is held. The partner sees how many of your requests have proved wrong."))
}
