package console

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/partner"
)

// warningView is the page of one warning (a message to another institution about orders that look
// fraudulent), with its answer.
type warningView struct {
	warningRow
	Waits         string // why the newest message has not reached the partner yet
	Steps         []partnerStep
	CanMarkAsSeen bool    // the person can tell the sender that somebody looks at it
	Answer        []field // fields for an answer; empty if there is nothing to answer
	CanAskForHold bool    // the person can ask the partner to keep the money back
	Fault         *errorView
}

func (c *Console) warningFromURL(v *visit) (found *apiv1.OrderWarning, err error) {
	err = c.node.Warnings(v.Context(), &apiv1.ListWarningsRequest{Id: v.PathValue("id")}, func(w *apiv1.OrderWarning) error {
		found = w
		return nil
	})
	if err == nil && found == nil {
		err = errNoPartnerRecord
	}
	return found, err
}

func (c *Console) warningPage(v *visit) error { return c.showWarning(v, url.Values{}, nil) }

func (c *Console) showWarning(v *visit, values url.Values, formErr error) error {
	warning, err := c.warningFromURL(v)
	if err != nil {
		return err
	}
	page := &warningView{warningRow: v.warningRow(warning), Waits: v.undeliveredReason(warning), CanAskForHold: c.canWrite() && !warning.Received, Fault: v.explainError(formErr)}
	if page.Steps, err = c.stepsAbout(v, warning.Id); err != nil {
		return err
	}
	if page.Ours && c.canWrite() {
		page.CanMarkAsSeen = warning.State == partner.Delivered
		page.Answer = []field{{Name: "result", Label: "What was done", Value: values.Get("result"),
			Options: append(append([]option{{"", v.translate("Choose one")}}, v.handlingOptions()[1:]...), option{partner.NotConfirmed, v.translate("Nothing, because nothing is wrong")})},
			{Name: "words", Label: "Words for the partner", Value: values.Get("words")}}
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "warning.html", "Warning", "warnings/"+warning.Id, page)
}

var errNoResult = newPageError("请选择处理结果", "result: is missing; choose what was done")

// answerWarning sends an answer to the partner. The partner can also be told that somebody looks at
// the warning. The person has to press a button for that too, because opening the page does not
// mean that somebody takes care of the warning.
func (c *Console) answerWarning(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	in := &apiv1.AnswerWarningRequest{Id: v.PathValue("id"), Answer: partner.Seen}
	if v.PostForm.Get("act") != partner.Seen {
		in.Answer, in.Words = partner.Done, strings.TrimSpace(v.PostForm.Get("words"))
		if chosen := v.PostForm.Get("result"); chosen == partner.NotConfirmed {
			in.Answer = chosen
		} else {
			result, err := strconv.ParseUint(chosen, 10, 16)
			if err != nil {
				return c.showWarning(v, v.PostForm, errNoResult)
			}
			in.Result = uint32(result)
		}
	}
	if _, err := c.node.AnswerWarning(v.Context(), in); err != nil {
		return c.showWarning(v, v.PostForm, err)
	}
	return v.redirect("warnings/" + url.PathEscape(in.Id))
}
