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

// askHoldView is the page to request a hold, so that an acquirer keeps the money of an order back.
// It first shows the form, and then a summary that the person confirms.
type askHoldView struct {
	Fields  []field
	Summary []string // empty while the person fills in the form
	Fault   *errorView
	// Departure warns that the chosen partner is suspended or has left. It is empty otherwise.
	Departure string
}

func (c *Console) askHoldPage(v *visit) error { return c.showAskHold(v, v.URL.Query(), nil, nil) }

// showAskHold shows the form with the person's entries.
func (c *Console) showAskHold(v *visit, values url.Values, summary []string, formErr error) error {
	partners, err := v.partnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &askHoldView{Summary: summary, Fault: v.explainError(formErr), Fields: formOf(v.locale, fields.HoldRequestForm, values, partners)}
	if page.Departure, err = v.departureText(values.Get("partner")); err != nil {
		return err
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "holdask.html", "Ask for a hold", "holds/ask", page)
}

// askHold first shows a summary of the request, and sends the request once the person has confirmed
// it.
func (c *Console) askHold(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	form := v.PostForm
	if form.Get("do") == "change" {
		return c.showAskHold(v, form, nil, nil)
	}
	if err := v.resolvePartner(form); err != nil {
		return c.showAskHold(v, form, nil, err)
	}
	request, err := readHoldRequest(form)
	if err != nil {
		return c.showAskHold(v, form, nil, err)
	}
	if form.Get("do") != "send" {
		return c.showAskHold(v, form, v.requestSummary(request), nil)
	}
	hold, err := c.node.AskHold(v.Context(), request)
	if err != nil {
		return c.showAskHold(v, form, nil, err)
	}
	return v.redirect("holds/" + hold.Id)
}

// readHoldRequest reads the form. It ignores the hours if police or a court set the end.
func readHoldRequest(form url.Values) (*apiv1.AskHoldRequest, error) {
	request := &apiv1.AskHoldRequest{}
	if err := fields.HoldRequestForm.Read(request, form); err != nil {
		return nil, err
	}
	if request.Hours = cmp.Or(request.Hours, partner.MaxHours); request.Reference != "" || request.UntilMs != 0 {
		request.Hours = 0
	}
	request.Words, request.Reference = mask.Text(request.Words), mask.Whole(request.Reference) // the node masks them too, so the preview shows the sent text
	return request, fields.ValidHoldRequest(request)
}

// requestSummary describes the effects of a request before the person sends it.
func (l locale) requestSummary(in *apiv1.AskHoldRequest) []string {
	texts := []string{l.translate("%s is asked to hold %s of order %s.", in.Partner, partner.Amount(in.Amount, in.Currency), in.Order),
		l.translate("Risk type: %s", cmp.Or(l.riskType(in.Code), strconv.Itoa(int(in.Code))))}
	if in.Merchant != "" {
		texts = append(texts, l.translate("Merchant: %s. The partner gets only its token.", in.Merchant))
	}
	if in.Words != "" {
		texts = append(texts, l.translate("Words for the partner: %s", in.Words))
	}
	if in.Reference != "" {
		texts = append(texts, l.translate("It is held until %s, for police or a court: %s", formatTime(in.UntilMs), in.Reference))
	} else {
		texts = append(texts, l.translate("It is held for %d hours at most.", in.Hours))
	}
	return append(texts, l.translate("The request lapses if nobody answers within %d hours.", int(partner.AnswerWithin.Hours())),
		l.translate("The merchant waits for the money as long as it is held. The partner sees how many of your requests have proved wrong."))
}
