package console

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// holdRequestView is the page for asking an acquirer to withhold the funds for an order. It shows
// the form first, then a summary to confirm.
type holdRequestView struct {
	Fields  []field
	Summary []string // empty while the form is being edited
	Error   *errorView
	// PartnerWarning warns that the selected partner is suspended or has left the network.
	PartnerWarning string
}

func (c *Console) askHoldPage(pc *pageContext) error {
	return c.showAskHold(pc, pc.URL.Query(), nil, nil)
}

// showAskHold renders the form, prefilled from values.
func (c *Console) showAskHold(pc *pageContext, values url.Values, summary []string, formErr error) error {
	partners, err := pc.partnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &holdRequestView{Summary: summary, Error: pc.explainError(formErr), Fields: partnerFormFields(pc.locale, fields.HoldRequestForm, values, partners)}
	if page.PartnerWarning, err = pc.unavailablePartnerText(values.Get("partner")); err != nil {
		return err
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "holdask.html", "Ask for a hold", "holds/ask", page)
}

// submitHoldRequest shows a summary of the request, and sends the request once the user confirms.
func (c *Console) submitHoldRequest(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	form := pc.PostForm
	if form.Get("do") == "change" {
		return c.showAskHold(pc, form, nil, nil)
	}
	if err := pc.resolvePartner(form); err != nil {
		return c.showAskHold(pc, form, nil, err)
	}
	request, err := readHoldRequest(form)
	if err != nil {
		return c.showAskHold(pc, form, nil, err)
	}
	if form.Get("do") != "send" {
		return c.showAskHold(pc, form, pc.requestSummary(request), nil)
	}
	hold, err := c.node.AskHold(pc.Context(), request)
	if err != nil {
		return c.showAskHold(pc, form, nil, err)
	}
	return pc.redirect("holds/" + hold.Id)
}

// readHoldRequest parses the form. The requested number of hours is ignored if a police or court
// order sets the end date.
func readHoldRequest(form url.Values) (*apiv1.AskHoldRequest, error) {
	request := &apiv1.AskHoldRequest{}
	if err := fields.HoldRequestForm.Read(request, form); err != nil {
		return nil, err
	}
	if request.Hours = cmp.Or(request.Hours, partner.MaxHoldHours); request.Reference != "" || request.UntilMs != 0 {
		request.Hours = 0
	}
	// Mask personal numbers as the node does, so that the preview matches what is sent. Words is the
	// user's note. The reference is masked only if the entire value is a personal number.
	request.Words, request.Reference = mask.Text(request.Words), mask.IfPersonalNumber(request.Reference)
	return request, fields.ValidHoldRequest(request)
}

// requestSummary describes a request's effects, for confirmation.
func (l locale) requestSummary(request *apiv1.AskHoldRequest) []string {
	texts := []string{l.translate("%s is asked to hold %s of order %s.", request.Partner, partner.Amount(request.Amount, request.Currency), request.Order),
		l.translate("Risk type: %s", cmp.Or(l.riskTypeName(request.Code), strconv.Itoa(int(request.Code))))}
	if request.Merchant != "" {
		texts = append(texts, l.translate("Merchant: %s. The partner gets only its token.", request.Merchant))
	}
	if request.Words != "" {
		texts = append(texts, l.translate("Words for the partner: %s", request.Words))
	}
	if request.Reference != "" {
		texts = append(texts, l.translate("The money is to be held until %s, for police or a court: %s", formatTime(request.UntilMs), request.Reference))
	} else {
		texts = append(texts, l.translate("The money is held for %d hours at most.", request.Hours))
	}
	return append(texts, l.translate("The request lapses if nobody answers within %d hours.", int(partner.AnswerWithin.Hours())),
		l.translate("The merchant waits for the money as long as it is held. The partner sees how many of your requests have proved wrong."))
}
