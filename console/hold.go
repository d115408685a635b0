package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// amountCell writes an amount without commas, so that spreadsheets read it as a number.
func amountCell(minor int64, currency string) string {
	return strings.ReplaceAll(figures.Money(minor, currency), ",", "")
}

// holdView is one hold (a request to keep the money of an order back) with the answers and changes
// that are possible now.
type holdView struct {
	holdRow
	Asked  string // the requested amount
	Record string // how the partner's earlier requests ended
	Waits  string // why the partner does not have the newest message yet
	Steps  []partnerStep
	Forms  []holdForm
	Notice bool   // there can be a notice for the merchant
	Again  string // address of a form that repeats the request, or empty
	Fault  *errorView

	Root     string // first part of every address; see [visit.link]
	Sentence string // the request in one sentence
	OpenForm string // name of the form that was sent, which stays open
	Payment  string // page of the payment; empty if no node has it
	Merchant string // page of its merchant
	Number   string // identifier of the merchant, if the console remembers it
	Listed   bool   // the merchant was listed when the payment was checked

	GroupPage string // page of its group; empty if it has none
}

// partnerStep is a message that one side has sent to the other about a hold or a warning.
type partnerStep struct {
	AtMS, TakenMS int64 // when it was written and received, in Unix ms
	Who, Text     string
	Words         string // note of the person who wrote the message
}

var messageTexts = []field{{Name: partner.Ask, Label: "asks for the hold"}, {Name: partner.Withdraw, Label: "does not need the hold any more"}, {Name: partner.Extend, Label: "asks for a later end"},
	{Name: partner.Allow, Label: "allows it"}, {Name: partner.Held, Label: "holds the money"}, {Name: partner.Refused, Label: "refuses"}, {Name: partner.Released, Label: "has released the money"},
	{Name: partner.Returned, Label: "has returned the money to the payer"}, {Name: partner.Warn, Label: "warns"}, {Name: partner.Seen, Label: "looks at it"},
	{Name: partner.Done, Label: "has done something about it"}, {Name: partner.NotConfirmed, Label: "has found nothing wrong"}}

// stepsAbout returns the messages of both sides about a hold or a warning, the oldest first. It
// returns none to an operator, who is not allowed to read them.
func (c *Console) stepsAbout(v *visit, id string) (steps []partnerStep, err error) {
	if !c.canWrite() {
		return nil, nil
	}
	err = c.node.PartnerMessages(v.Context(), id, func(kept *apiv1.KeptMessage) error {
		m := &apiv1.PartnerMessage{}
		if err := proto.Unmarshal(kept.GetSigned().GetMessage(), m); err != nil {
			return err
		}
		who := m.From
		switch {
		case m.What == partner.Allow && m.By == "acceptance":
			who = v.translate("Automatic approval")
		case m.What == partner.Allow:
			who = m.By
		}
		steps = append(steps, partnerStep{AtMS: m.AtMs, TakenMS: kept.GetReceipt().GetAtMs(), Who: who, Text: v.lookupLabel(messageTexts, m.What), Words: m.Words})
		return nil
	})
	slices.SortStableFunc(steps, func(a, b partnerStep) int { return cmp.Compare(a.AtMS, b.AtMS) })
	return steps, err
}

var errNoPartnerRecord = newPageError("未找到该记录；办结半年后记录即被删除", "id: there is no such record here; records are deleted half a year after their end")

func (c *Console) holdByID(v *visit, id string) (found *apiv1.Hold, err error) {
	err = c.node.Holds(v.Context(), &apiv1.ListHoldsRequest{Id: id}, func(h *apiv1.Hold) error {
		found = h
		return nil
	})
	if err == nil && found == nil {
		err = errNoPartnerRecord
	}
	return found, err
}

func (c *Console) holdPage(v *visit) error { return c.showHold(v, url.Values{}, nil) }

// showHold shows the page of a hold. The forms still have the person's entries.
func (c *Console) showHold(v *visit, values url.Values, formErr error) error {
	hold, err := c.holdByID(v, v.PathValue("id"))
	if err != nil {
		return err
	}
	page, err := c.holdViewOf(v, hold, values)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if formErr != nil {
		status, page.Fault = httpStatus(formErr), v.explainError(formErr)
	}
	return v.show(status, "hold.html", "Hold request", "holds/"+hold.Id, page)
}

func (c *Console) holdViewOf(v *visit, hold *apiv1.Hold, values url.Values) (page *holdView, err error) {
	page = &holdView{holdRow: v.holdRow(hold), Asked: v.money(hold.Amount, hold.Currency), Waits: v.undeliveredReason(hold), Notice: hold.Received && fields.IsHeld(hold), Root: "/" + c.guard.secret, OpenForm: values.Get("act")}
	page.Sentence = fmt.Sprintf(v.either("You ask %s to hold the money of this order.", "本机构请求%s止付该订单资金。"), hold.Partner)
	if hold.Received {
		page.Sentence = fmt.Sprintf(v.either("%s asks you to hold the money of this order.", "%s请求止付该订单资金。"), hold.Partner)
	}
	if page.Steps, err = c.stepsAbout(v, hold.Id); err != nil {
		return nil, err
	}
	if fields.WaitsForPerson(hold) {
		if page.Record, err = c.recordOf(v, hold.Partner); err != nil {
			return nil, err
		}
	}
	if c.canWrite() {
		page.Forms = v.holdForms(hold, v.now().UnixMilli(), values)
		if !hold.Received && (hold.State == partner.Lapsed || hold.State == partner.Expired) {
			page.Again = pageURL("holds/ask", repeatedRequest(hold))
		}
	}
	if hold.Group != "" {
		page.GroupPage = holdGroupURL(hold.Group)
	}
	if len(hold.MerchantTokens) > 0 {
		merchant := &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: hold.MerchantTokens}
		page.Merchant, page.Number = subjectURL(merchant), c.identifiers.lookup(merchant)
	}
	c.addPayment(v, page)
	return page, nil
}

// addPayment adds the payment of the order, if this institution has checked it. It ignores errors,
// because the page is useful without the payment.
func (c *Console) addPayment(v *visit, page *holdView) {
	answers, err := c.decisionsWithTransactionID(v.Context(), page.Order)
	if err != nil || len(answers) == 0 {
		return
	}
	page.Payment = "decisions/" + answers[0].Id
	for i, s := range answers[0].Subjects {
		if s.Role == risk.RolePayee.String() && len(s.Tokens) > 0 && (len(page.MerchantTokens) == 0 || partner.SameMerchant(page.MerchantTokens, s.Tokens)) {
			page.Merchant, page.Number = subjectURL(s), c.identifiers.lookup(s)
			page.Listed = slices.ContainsFunc(answers[0].Answer.GetReasons(), func(r *apiv1.Reason) bool { return r.Listing != "" && int(r.Subject) == i })
			return
		}
	}
}

// recordOf describes how the earlier requests of an institution ended.
func (c *Console) recordOf(v *visit, institution string) (string, error) {
	list, err := v.partners()
	index := slices.IndexFunc(list, func(p *apiv1.Partner) bool { return p.Institution == institution })
	if index < 0 {
		return "", err
	}
	r := list[index].Received
	return v.translate("proved right: %d, proved wrong: %d, not their customer or no such order: %d", r.GetRight(), r.GetWrong(), r.GetNotTheirs()), err
}

type holdNoticeView struct {
	Language, Title, Text string
	Other                 string // the same page in the other language
	ID, Contact           string
	Fault                 *errorView
}

// holdNotice shows a notice for the merchant, to print. The person can choose its language.
func (c *Console) holdNotice(v *visit) error {
	query := v.URL.Query()
	noticeLocale := v.locale
	if query.Has("in") {
		noticeLocale = parseLocale(query.Get("in"))
	}
	request := &apiv1.GetHoldNoticeRequest{Id: v.PathValue("id"), Language: "en", Contact: strings.TrimSpace(query.Get("contact"))}
	if noticeLocale.chinese {
		request.Language = "zh"
	}
	text, err := c.node.HoldNotice(v.Context(), request)
	page := &holdNoticeView{Language: noticeLocale.languageTag(), ID: request.Id, Contact: request.Contact, Fault: v.explainError(err)}
	page.Title, page.Text, _ = strings.Cut(text, "\n\n")
	here := "holds/" + url.PathEscape(request.Id) + "/notice"
	page.Other = pageURL(here, url.Values{"in": {noticeLocale.otherLanguage().languageTag()}, "contact": {request.Contact}})
	status := http.StatusOK
	if err != nil {
		status = httpStatus(err)
	}
	return v.show(status, "holdnotice.html", "Notice for the merchant", pageURL(here, query), page)
}
