package console

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
)

// warningView is the page that shows one warning and its answer. A warning notifies a partner
// institution of orders that look fraudulent.
type warningView struct {
	warningRow
	DeliveryProblem string // why the latest message is still undelivered
	Steps           []partnerStep
	CanMarkAsSeen   bool    // the user can acknowledge the warning
	AnswerForm      []field // empty if no answer is due
	CanAskForHold   bool    // the user can request a hold, in which the partner withholds the money
	Error           *errorView
}

func (c *Console) warningFromURL(pc *pageContext) (warning *apiv1.OrderWarning, err error) {
	err = c.node.Warnings(pc.Context(), &apiv1.ListWarningsRequest{Id: pc.PathValue("id")}, func(w *apiv1.OrderWarning) error {
		warning = w
		return nil
	})
	if err == nil && warning == nil {
		err = errNoPartnerRecord
	}
	return warning, err
}

func (c *Console) warningPage(pc *pageContext) error { return c.showWarning(pc, url.Values{}, nil) }

func (c *Console) showWarning(pc *pageContext, values url.Values, formErr error) error {
	warning, err := c.warningFromURL(pc)
	if err != nil {
		return err
	}
	page := &warningView{warningRow: pc.newWarningRow(warning), DeliveryProblem: pc.undeliveredReason(warning), CanAskForHold: c.canWrite() && !warning.Received, Error: pc.explainError(formErr)}
	if page.Steps, err = c.partnerSteps(pc, warning.Id); err != nil {
		return err
	}
	if page.IsOurTurn && c.canWrite() {
		page.CanMarkAsSeen = warning.State == partner.Delivered
		page.AnswerForm = []field{{Name: "result", Label: "What was done", Value: values.Get("result"),
			Options: append(append([]option{{"", pc.translate("Choose one")}}, pc.handlingOptions()[1:]...), option{partner.NotConfirmed, pc.translate("Nothing, because nothing is wrong")})},
			{Name: "words", Label: "Words for the partner", Value: values.Get("words")}}
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "warning.html", "Warning", "warnings/"+warning.Id, page)
}

var errNoResult = newPageError("result: no result was selected; choose what was done")

// answerWarning sends the partner either a final answer or an acknowledgement. The user must
// acknowledge explicitly, because opening the page does not mean that anyone is handling the warning.
func (c *Console) answerWarning(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	request := &apiv1.AnswerWarningRequest{Id: pc.PathValue("id"), Answer: partner.Seen}
	if pc.PostForm.Get("act") != partner.Seen {
		request.Answer, request.Words = partner.Confirmed, strings.TrimSpace(pc.PostForm.Get("words"))
		if selected := pc.PostForm.Get("result"); selected == partner.NotConfirmed {
			request.Answer = selected
		} else {
			result, err := strconv.ParseUint(selected, 10, 16)
			if err != nil {
				return c.showWarning(pc, pc.PostForm, errNoResult)
			}
			request.Result = uint32(result)
		}
	}
	if _, err := c.node.AnswerWarning(pc.Context(), request); err != nil {
		return c.showWarning(pc, pc.PostForm, err)
	}
	return pc.redirect("warnings/" + url.PathEscape(request.Id))
}
