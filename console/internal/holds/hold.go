package holds

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// holdView is the page of one hold, with forms for the actions that are currently possible. A hold
// is a request from one institution to another to withhold the funds for an order. The other
// institution is called the partner.
type holdView struct {
	HoldRow
	RequestedAmount string // may exceed the amount actually held
	TrackRecord     string // how the partner's earlier requests turned out
	DeliveryProblem string // why the latest message is still undelivered
	Warnings        []string
	Steps           []partnerStep
	Forms           []holdForm
	HasNotice       bool   // a notice for the merchant is available
	RepeatURL       string // URL of a form that repeats the request, or empty
	Error           *web.ErrorView

	Root           string // the console's root path, a secret that prefixes all links
	Summary        string // the request in one sentence
	ExpandedForm   string // action of the form that was just submitted
	PaymentURL     string // empty if the payment was not found
	MerchantURL    string
	MerchantNumber string // empty unless the user entered it in this session
	WasListed      bool   // the merchant was listed when the payment was checked

	GroupURL string // empty unless requested together with other holds
}

// partnerStep is one message exchanged about a hold or a warning.
type partnerStep struct {
	SentMS, ReceivedMS int64
	Sender, Text       string
	Note               string
}

var messageLabels = []web.Field{
	{Name: partner.Ask, Label: "requested the hold"},
	{Name: partner.Withdraw, Label: "withdrew the request"},
	{Name: partner.Extend, Label: "requested an extension"},
	{Name: partner.Allow, Label: "approved the hold"},
	{Name: partner.Held, Label: "held the funds"},
	{Name: partner.Refused, Label: "{hold step}refused"},
	{Name: partner.Released, Label: "released the funds"},
	{Name: partner.Returned, Label: "returned the funds to the payer"},
	{Name: partner.Warn, Label: "sent a warning"},
	{Name: partner.Seen, Label: "is investigating"},
	{Name: partner.Confirmed, Label: "took action"},
	{Name: partner.NotConfirmed, Label: "found nothing wrong"},
}

// partnerSteps returns the messages exchanged about a hold or a warning, oldest first. It returns
// nil for read-only users.
func (h *Handlers) partnerSteps(pc *web.Page, id string) (steps []partnerStep, err error) {
	if !h.CanWrite() {
		return nil, nil
	}
	err = h.Node.PartnerMessages(pc.Context(), id, func(stored *apiv1.KeptMessage) error {
		m := &apiv1.PartnerMessage{}
		if err := proto.Unmarshal(stored.GetSigned().GetMessage(), m); err != nil {
			return err
		}
		sender := m.From
		switch {
		case m.What == partner.Allow && m.By == "acceptance": // allowed automatically, not by a person
			sender = pc.Translate("Automatic approval")
		case m.What == partner.Allow:
			sender = m.By
		}
		steps = append(steps, partnerStep{
			SentMS:     m.AtMs,
			ReceivedMS: stored.GetReceipt().GetAtMs(),
			Sender:     sender,
			Text:       pc.LookupLabel(messageLabels, m.What),
			Note:       m.Words,
		})
		return nil
	})
	slices.SortStableFunc(steps, func(a, b partnerStep) int { return cmp.Compare(a.SentMS, b.SentMS) })
	return steps, err
}

func (h *Handlers) holdByID(pc *web.Page, id string) (hold *apiv1.Hold, err error) {
	err = h.Node.Holds(pc.Context(), &apiv1.ListHoldsRequest{Id: id}, func(found *apiv1.Hold) error {
		hold = found
		return nil
	})
	if err == nil && hold == nil {
		err = web.ErrNoPartnerRecord
	}
	return hold, err
}

func (h *Handlers) holdPage(pc *web.Page) error { return h.showHold(pc, nil) }

// showHold renders a hold, with its forms filled with the user's input.
func (h *Handlers) showHold(pc *web.Page, formErr error) error {
	hold, err := h.holdByID(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	return h.renderHold(pc, hold, nil, formErr)
}

func (h *Handlers) renderHold(pc *web.Page, hold *apiv1.Hold, warnings usecase.Warnings, formErr error) error {
	page, err := h.newHoldView(pc, hold, pc.PostForm)
	if err != nil {
		return err
	}
	page.Warnings = append(page.Warnings, pc.WarningLines(warnings)...)
	page.Error = pc.ExplainError(formErr)
	return pc.Render(web.StatusOf(formErr), "hold.html", "Hold request", "holds/"+hold.Id, page)
}

func (h *Handlers) newHoldView(pc *web.Page, hold *apiv1.Hold, values url.Values) (page *holdView, err error) {
	page = &holdView{
		HoldRow:         NewHoldRow(pc.Locale, hold),
		RequestedAmount: pc.FormatMoney(hold.Amount, hold.Currency),
		DeliveryProblem: pc.UndeliveredReason(hold),
		HasNotice:       hold.Received && fields.IsHeld(hold),
		Root:            pc.Root(),
		ExpandedForm:    values.Get("act"),
	}
	page.Summary = pc.Translate("You have asked %s to hold the funds for this order.", hold.Partner)
	if hold.Received {
		page.Summary = pc.Translate("%s asks you to hold the funds for this order.", hold.Partner)
	}
	if page.Steps, err = h.partnerSteps(pc, hold.Id); err != nil {
		return nil, err
	}
	if fields.WaitsForPerson(hold) {
		if page.TrackRecord, err = h.describeTrackRecord(pc, hold.Partner); err != nil {
			return nil, err
		}
	}
	if h.CanWrite() {
		page.Forms = holdForms(pc.Locale, hold, pc.Now().UnixMilli(), values)
		if !hold.Received && (hold.State == partner.Lapsed || hold.State == partner.Expired) {
			page.RepeatURL = web.URL("holds/ask", repeatRequestValues(hold))
		}
	}
	if len(page.Forms) > 0 || hold.State == partner.Returned {
		page.Warnings = pc.WarningLines(usecase.HoldEscrowWarnings(pc.Context(), h.Node, hold))
	}
	if hold.Group != "" {
		page.GroupURL = HoldGroupURL(hold.Group)
	}
	if len(hold.MerchantTokens) > 0 {
		merchant := &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: hold.MerchantTokens}
		page.MerchantURL = web.SubjectURL(merchant)
		page.MerchantNumber = h.Identifiers.Label(merchant)
	}
	h.addPaymentLink(pc, page)
	return page, nil
}

// addPaymentLink adds a link to the order's payment, if this institution checked that payment.
// Errors are ignored, because the page works without the link.
func (h *Handlers) addPaymentLink(pc *web.Page, page *holdView) {
	decisions, err := h.payments.DecisionsWithTransactionID(pc.Context(), page.Order)
	candidates := stored.GroupAll(decisions)
	if err != nil || len(candidates) == 0 {
		return
	}
	// A hold concerns the same attempt as a fraud would: the approved one, or else the newest.
	candidates = payments.Prefer(candidates, payments.HasSubject(risk.KindMerchant.String(), page.MerchantTokens...))
	decision := payment.Assign(candidates, payment.Outcome{Result: outcome.ConfirmedFraud}).Payment.Last().Source
	page.PaymentURL = "decisions/" + decision.Id
	for i, s := range decision.Subjects {
		if s.Role == risk.RolePayee.String() && len(s.Tokens) > 0 &&
			(len(page.MerchantTokens) == 0 || partner.SameMerchant(page.MerchantTokens, s.Tokens)) {
			page.MerchantURL = web.SubjectURL(s)
			page.MerchantNumber = h.Identifiers.Label(s)
			page.WasListed = slices.ContainsFunc(decision.Answer.GetReasons(), func(r *apiv1.Reason) bool {
				return r.Listing != "" && int(r.Subject) == i
			})
			return
		}
	}
}

// describeTrackRecord summarizes how an institution's earlier requests turned out.
func (h *Handlers) describeTrackRecord(pc *web.Page, institution string) (string, error) {
	partners, err := pc.Partners()
	index := slices.IndexFunc(partners, func(p *apiv1.Partner) bool { return p.Institution == institution })
	if index < 0 {
		return "", err
	}
	r := partners[index].Received
	return pc.Translate("proved right: %d, proved wrong: %d, order not found or not paid by the partner's customer: %d", r.GetRight(),
		r.GetWrong(), r.GetNotTheirs()), err
}

type holdNoticeView struct {
	Language, Title, Text string
	OtherLanguageURL      string
	ID, Contact           string
	Error                 *web.ErrorView
}

// holdNotice shows a printable notice for the merchant, in the language that the user selects.
func (h *Handlers) holdNotice(pc *web.Page) error {
	query := pc.URL.Query()
	noticeLocale := pc.Locale
	if query.Has("in") {
		noticeLocale = web.ParseLocale(query.Get("in"))
	}
	request := &apiv1.GetHoldNoticeRequest{
		Id:       pc.PathValue("id"),
		Language: "en",
		Contact:  strings.TrimSpace(query.Get("contact")),
	}
	if noticeLocale.Chinese {
		request.Language = "zh"
	}
	text, err := h.Node.HoldNotice(pc.Context(), request)
	page := &holdNoticeView{
		Language: noticeLocale.LanguageTag(),
		ID:       request.Id,
		Contact:  request.Contact,
		Error:    pc.ExplainError(err),
	}
	page.Title, page.Text, _ = strings.Cut(text, "\n\n")
	noticeURL := "holds/" + url.PathEscape(request.Id) + "/notice"
	page.OtherLanguageURL = web.URL(noticeURL, url.Values{
		"in":      {noticeLocale.OtherLanguage().LanguageTag()},
		"contact": {request.Contact},
	})
	return pc.Render(web.StatusOf(err), "holdnotice.html", "Merchant notice", web.URL(noticeURL, query), page)
}
