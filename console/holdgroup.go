package console

import (
	"context"
	"net/url"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// holdGroupNode is the part of the node API that answers a group of holds at once. It is separate
// from [Node], because adding methods to that released interface would break its implementations.
type holdGroupNode interface {
	AnswerHoldGroup(ctx context.Context, in *apiv1.AnswerHoldGroupRequest) ([]*apiv1.Hold, error)
}

// holdGroupView shows a group of holds that were requested together, on orders of one merchant.
type holdGroupView struct {
	ID, Sentence, Type, Words string
	Record                    string // how the partner's earlier requests ended
	Forms                     []holdGroupForm
}

// holdGroupForm is the form that answers all waiting holds of a group. Count and Amount are the
// number and the total amount of the orders that the page showed.
type holdGroupForm struct {
	holdForm
	Count  int
	Amount int64
}

func holdGroupURL(id string) string {
	return pageURL("holds", url.Values{"group": {id}, "state": {"all"}})
}

// holdGroupViewOf returns the group specified in the URL, or nil if the URL specifies none.
func (c *Console) holdGroupViewOf(v *visit, id string, values url.Values) (*holdGroupView, error) {
	if id == "" {
		return nil, nil
	}
	var group []*apiv1.Hold
	if err := c.node.Holds(v.Context(), &apiv1.ListHoldsRequest{Group: id}, func(h *apiv1.Hold) error {
		group = append(group, h)
		return nil
	}); err != nil {
		return nil, err
	}
	if len(group) == 0 {
		return nil, errNoPartnerRecord
	}
	first := group[0]
	page := &holdGroupView{ID: id, Type: v.riskType(first.Code), Words: first.Words,
		Sentence: v.translate("You have asked %s to hold these orders of one merchant together: %d.", first.Partner, len(group))}
	if first.Received {
		page.Sentence = v.translate("%s has asked you to hold these orders of one merchant together: %d.", first.Partner, len(group))
	}
	if _, canAnswer := c.node.(holdGroupNode); !canAnswer || !c.canWrite() {
		return page, nil
	}
	page.Forms = v.holdGroupForms(group, values)
	var err error
	if len(page.Forms) > 0 {
		page.Record, err = c.trackRecord(v, first.Partner)
	}
	return page, err
}

func (l locale) holdGroupForms(group []*apiv1.Hold, values url.Values) (forms []holdGroupForm) {
	if waiting := partner.Answerable(group, partner.Allow); len(waiting) > 0 {
		sum, currency := partner.Sum(waiting)
		forms = append(forms, holdGroupForm{holdForm{Act: partner.Allow, Title: l.translate("Allow"), Button: l.translate("Allow all %d", len(waiting)),
			Explanation: l.translate("If you allow them, your settlement system holds up to %s for %d hours at most, and confirms each order. The merchant does not get this money meanwhile.",
				partner.Amount(sum, currency), waiting[0].Hours)}, len(waiting), sum})
	}
	if waiting := partner.Answerable(group, partner.Refused); len(waiting) > 0 {
		sum, _ := partner.Sum(waiting)
		forms = append(forms, holdGroupForm{holdForm{Act: partner.Refused, Title: l.translate("Refuse"), Button: l.translate("Refuse all %d", len(waiting)),
			Explanation: l.translate("Nothing is held, and the partner reads the reason."),
			Fields:      l.prefixFields("all", values, l.reasonField(fields.RefusalReasons), field{Name: "words", Label: "Words for the partner"})}, len(waiting), sum})
	}
	return forms
}

// answerHoldGroup allows or refuses the waiting holds of a group.
func (c *Console) answerHoldGroup(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	form := v.PostForm
	count, countErr := strconv.ParseUint(form.Get("count"), 10, 32)
	amount, amountErr := strconv.ParseInt(form.Get("amount"), 10, 64)
	node, canAnswer := c.node.(holdGroupNode)
	if !canAnswer || countErr != nil || amountErr != nil || count == 0 {
		return errForm
	}
	request := &apiv1.AnswerHoldGroupRequest{Group: form.Get("group"), Answer: form.Get("act"), Reason: form.Get("all-reason"), Words: strings.TrimSpace(form.Get("all-words")),
		Count: uint32(count), Amount: amount}
	err := errNoReason
	if request.Answer != partner.Refused || request.Reason != "" {
		_, err = node.AnswerHoldGroup(v.Context(), request)
	}
	if err != nil {
		v.URL.RawQuery = url.Values{"group": {request.Group}, "state": {"all"}}.Encode()
		return c.showHolds(v, form, err)
	}
	return v.redirect(holdGroupURL(request.Group))
}
