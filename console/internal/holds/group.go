package holds

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
)

// holdGroupView shows a group of holds that were requested together for one merchant's orders. A
// hold is a request to withhold the funds for an order.
type holdGroupView struct {
	ID, Summary, RiskType, Note string
	TrackRecord                 string // how the partner's earlier requests ended
	Forms                       []holdGroupForm
}

// holdGroupForm is the form that answers all pending holds in a group. Count and Amount are the
// number and total amount of those holds.
type holdGroupForm struct {
	holdForm
	Count  int
	Amount int64
}

func HoldGroupURL(id string) string {
	return web.URL("holds", url.Values{"group": {id}, "state": {"all"}})
}

// newHoldGroupView returns the view of the group with the given id, or nil if id is empty.
func (h *Handlers) newHoldGroupView(pc *web.Page, id string, values url.Values) (*holdGroupView, error) {
	if id == "" {
		return nil, nil
	}
	var group []*apiv1.Hold
	if err := h.Node.Holds(pc.Context(), &apiv1.ListHoldsRequest{Group: id}, func(hold *apiv1.Hold) error {
		group = append(group, hold)
		return nil
	}); err != nil {
		return nil, err
	}
	if len(group) == 0 {
		return nil, web.ErrNoPartnerRecord
	}
	first := group[0]
	page := &holdGroupView{
		ID:       id,
		RiskType: pc.RiskTypeName(first.Code),
		Note:     first.Words, // Words is a free-text note
		Summary:  pc.Translate("You have asked %s to hold a group of orders from one merchant. Orders: %d.", first.Partner, len(group)),
	}
	if first.Received {
		page.Summary = pc.Translate("%s has asked you to hold a group of orders from one merchant. Orders: %d.", first.Partner, len(group))
	}
	if !h.CanWrite() {
		return page, nil
	}
	page.Forms = holdGroupForms(pc.Locale, group, values)
	var err error
	if len(page.Forms) > 0 {
		page.TrackRecord, err = h.describeTrackRecord(pc, first.Partner)
	}
	return page, err
}

func holdGroupForms(l web.Locale, group []*apiv1.Hold, values url.Values) (forms []holdGroupForm) {
	if pending := partner.Answerable(group, partner.Allow); len(pending) > 0 {
		sum, currency := partner.Sum(pending)
		forms = append(forms, holdGroupForm{
			holdForm{Action: partner.Allow, Title: l.Translate("Approve the hold"), Button: l.Translate("Approve all %d", len(pending)),
				Explanation: l.Translate("If you approve, your settlement system holds up to %s for at most %d hours, and confirms each order. The merchant does not receive these funds in the meantime.",
					partner.Amount(sum, currency), pending[0].Hours)},
			len(pending),
			sum,
		})
	}
	if pending := partner.Answerable(group, partner.Refused); len(pending) > 0 {
		sum, _ := partner.Sum(pending)
		forms = append(forms, holdGroupForm{
			holdForm{
				Action:      partner.Refused,
				Title:       l.Translate("Refuse"),
				Button:      l.Translate("Refuse all %d", len(pending)),
				Explanation: l.Translate("If you refuse, no funds are held, and the partner sees your reason."),
				Fields: prefixFields(l, "all", values, reasonField(l, fields.RefusalReasons),
					web.Field{Name: "words", Label: "Message to the partner"}),
			},
			len(pending),
			sum,
		})
	}
	return forms
}

// answerHoldGroup allows or refuses the pending holds in a group.
func (h *Handlers) answerHoldGroup(pc *web.Page) error {
	form := pc.PostForm
	count, countErr := strconv.ParseUint(form.Get("count"), 10, 32)
	amount, amountErr := strconv.ParseInt(form.Get("amount"), 10, 64)
	if countErr != nil || amountErr != nil || count == 0 {
		return web.ErrUnreadableForm
	}
	request := usecase.HoldGroupAnswer{
		Group:  form.Get("group"),
		Act:    form.Get("act"),
		Reason: form.Get("all-reason"),
		Note:   strings.TrimSpace(form.Get("all-words")),
		Count:  uint32(count),
		Amount: amount,
	}
	plan, err := request.Plan(pc.Context(), h.Node)
	if err != nil {
		return err
	}
	if _, err := plan.Apply(pc.Context()); err != nil {
		return err
	}
	return pc.Redirect(HoldGroupURL(request.Group))
}

func (h *Handlers) showGroupFault(pc *web.Page, formErr error) error {
	pc.URL.RawQuery = url.Values{"group": {pc.PostForm.Get("group")}, "state": {"all"}}.Encode()
	return h.showHolds(pc, pc.PostForm, formErr)
}
