package holds

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk/figures"
)

// holdForm is a form for answering or changing a hold, which is a request to withhold the funds for
// an order. A page has several of these forms, so the field names are prefixed with Action.
type holdForm struct {
	Action, Title, Explanation, Button string
	Fields                             []web.Field
}

// holdForms returns a form for each action that is currently valid for the hold.
func holdForms(l web.Locale, hold *apiv1.Hold, now int64, values url.Values) (forms []holdForm) {
	if !hold.Received {
		return requesterForms(l, hold, values)
	}
	canCorrectRefusal := hold.State == partner.Refused && now < hold.AnswerByMs
	isExtensionRequested := fields.WaitsForPerson(hold) && fields.IsHeld(hold)
	if fields.WaitsForPerson(hold) || canCorrectRefusal && hold.AllowedBy == "" {
		forms = append(forms, allowForm(l, hold))
	}
	switch {
	case hold.ToDo == partner.ToHold || hold.ToDo == partner.ToExtend || canCorrectRefusal && hold.AllowedBy != "":
		forms = append(forms, confirmHeldForm(l, hold, values))
	case fields.IsHeld(hold) && !hold.Withdrawn:
		correctionForm := confirmHeldForm(l, hold, values)
		correctionForm.Title = l.Translate("Correct the amount")
		correctionForm.Explanation = l.Translate("Use this if the amount held differs from the amount on this page.")
		correctionForm.Button = l.Translate("Correct")
		forms = append(forms, correctionForm)
	}
	switch {
	case hold.State == partner.Asked, hold.State == partner.Refused && hold.ToDo == partner.ToHold:
		forms = append(forms, holdForm{
			Action:      partner.Refused,
			Title:       l.Translate("Refuse"),
			Explanation: l.Translate("If you refuse, no funds are held, and the partner sees your reason."),
			Button:      l.Translate("Refuse"),
			Fields: prefixFields(l, partner.Refused, values, reasonField(l, fields.RefusalReasons),
				web.Field{Name: "words", Label: "Message to the partner"}),
		})
	case isExtensionRequested || hold.ToDo == partner.ToExtend:
		forms = append(forms, holdForm{
			Action:      partner.Refused,
			Title:       l.Translate("Refuse the extension"),
			Explanation: l.Translate("The funds remain held until %s, as before.", web.FormatTime(hold.HeldUntilMs)),
			Button:      l.Translate("Refuse the extension"),
			Fields:      prefixFields(l, partner.Refused, values, web.Field{Name: "words", Label: "Message to the partner"}),
		})
	}
	if partner.WentToMerchant(hold) { // the hold has ended, but the money can still be returned
		forms = append(forms, holdForm{
			Action:      partner.Returned,
			Title:       l.Translate("Return funds to the payer"),
			Button:      l.Translate("Mark as returned"),
			Explanation: l.Translate("The hold has ended. Use this only if the full amount has since been returned to the payer."),
			Fields:      prefixFields(l, partner.Returned, values, web.Field{Name: "words", Label: "Message to the partner"}),
		})
	}
	if fields.IsHeld(hold) {
		forms = append(forms,
			holdForm{
				Action:      partner.Released,
				Title:       l.Translate("Release the funds"),
				Explanation: l.Translate("Use this once the funds can be paid to the merchant."),
				Button:      l.Translate("Mark as released"),
				Fields: prefixFields(l, partner.Released, values, reasonField(l, fields.ReleaseReasons),
					web.Field{Name: "words", Label: "Message to the partner"}),
			},
			holdForm{
				Action:      partner.Returned,
				Title:       l.Translate("Return funds to the payer"),
				Explanation: l.Translate("Use this once the refund has been initiated. This ends the hold."),
				Button:      l.Translate("Mark as returned"),
				Fields: prefixFields(l, partner.Returned, values,
					web.Field{Name: "words", Label: "Message to the partner"}),
			})
	}
	return forms
}

func allowForm(l web.Locale, hold *apiv1.Hold) holdForm {
	f := holdForm{Action: partner.Allow, Title: l.Translate("Approve the hold"), Button: l.Translate("Approve hold")}
	amount, until := partner.Amount(hold.Amount, hold.Currency), web.FormatTime(hold.WantedUntilMs)
	switch {
	case fields.IsHeld(hold):
		f.Explanation = l.Translate("The police or a court require the funds to be held until %s. Reference: %s", until, hold.Reference)
	case hold.WantedUntilMs != 0:
		f.Explanation = l.Translate("If you approve, your settlement system immediately holds up to %s of order %s, until %s. The merchant does not receive these funds in the meantime. If no system is connected, hold the funds yourself, then confirm here.",
			amount, hold.Order, until)
	default:
		f.Explanation = l.Translate("If you approve, your settlement system immediately holds up to %s of order %s, for up to %d hours. The merchant does not receive these funds in the meantime. If no system is connected, hold the funds yourself, then confirm here.",
			amount, hold.Order, hold.Hours)
	}
	return f
}

// confirmHeldForm returns the form for confirming that the money is held. It is needed only if the
// settlement system does not confirm automatically.
func confirmHeldForm(l web.Locale, h *apiv1.Hold, values url.Values) holdForm {
	return holdForm{
		Action:      partner.Held,
		Title:       l.Translate("Confirm that the money is held"),
		Button:      l.Translate("Mark as held"),
		Explanation: l.Translate("Use this once your settlement system holds the funds. Look up the order first: you may hold the funds only if a customer of %s paid them.", h.Partner),
		Fields: prefixFields(l, partner.Held, values,
			web.Field{Name: "amount", Label: "Amount held", Value: figures.Money(cmp.Or(h.Held, h.Amount), h.Currency)},
			web.Field{Name: "whole", Label: "Order total", Example: "500.00"},
			web.Field{
				Name:  "payer",
				Label: "Whose customer paid the order?",
				Options: []web.Option{
					{},
					{Value: "theirs", Text: h.Partner},
					{Value: "another", Text: l.Translate("another institution's")},
				},
			},
			web.Field{Name: "until", Label: "Held until (if earlier than requested)", Type: "datetime-local"},
			web.Field{Name: "words", Label: "Message to the partner"}),
	}
}

func requesterForms(l web.Locale, hold *apiv1.Hold, values url.Values) (forms []holdForm) {
	if hold.Withdrawn || hold.State != partner.Asked && !fields.IsHeld(hold) {
		return nil
	}
	if fields.IsHeld(hold) {
		forms = append(forms, holdForm{
			Action: partner.Extend,
			Title:  l.Translate("Extend the hold"),
			Button: l.Translate("Request extension"),
			Explanation: l.Translate("A hold longer than %d hours requires a police or court order. A person at %s decides.",
				partner.MaxHoldHours, hold.Partner),
			Fields: prefixFields(l, partner.Extend, values,
				web.Field{Name: "reference", Label: "Police or court reference number"},
				web.Field{Name: "until", Label: "End date in the police or court document", Type: "date"}),
		})
	}
	return append(forms, holdForm{
		Action:      partner.Withdraw,
		Title:       l.Translate("Withdraw the request"),
		Button:      l.Translate("Withdraw request"),
		Explanation: l.Translate("Withdraw the request as soon as the suspicion is cleared. The funds are then released."),
	})
}

func reasonField(l web.Locale, reasons fields.EnumValues) web.Field {
	return web.Field{
		Name:    "reason",
		Label:   "{field}Reason",
		Options: l.EnumOptions(reasons, web.Option{Value: "", Text: l.Translate("Select one")}),
	}
}

// prefixFields prefixes the field names with act and fills in the submitted values.
func prefixFields(l web.Locale, act string, values url.Values, fields ...web.Field) []web.Field {
	for i := range fields {
		f := &fields[i]
		f.Name = act + "-" + f.Name
		if values.Has(f.Name) {
			f.Value = values.Get(f.Name)
		}
	}
	return fields
}

// actOnHold handles a submitted holdForm.
func (h *Handlers) actOnHold(pc *web.Page) error {
	hold, err := h.holdByID(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	plan, err := h.planSubmittedAct(pc, hold)
	if err != nil {
		return err
	}
	if _, _, err := plan.Apply(pc.Context()); err != nil { // the hold's page shows the warnings
		return err
	}
	return pc.Redirect("holds/" + hold.Id)
}

func (h *Handlers) planSubmittedAct(pc *web.Page, hold *apiv1.Hold) (_ *usecase.HoldActPlan, err error) {
	act := pc.PostForm.Get("act")
	formValue := func(name string) string { return strings.TrimSpace(pc.PostForm.Get(act + "-" + name)) }
	request := usecase.HoldAct{
		Hold:      hold,
		Act:       act,
		Reason:    formValue("reason"),
		Note:      formValue("words"),
		Reference: formValue("reference"),
	}
	if seen, err := strconv.ParseUint(pc.PostForm.Get("said"), 10, 32); err == nil {
		request.SeenMessages = uint32(seen)
	}
	switch act {
	case partner.Held:
		if err := readConfirmHeldForm(&request, formValue); err != nil {
			return nil, err
		}
	case partner.Extend:
		if request.UntilMs, err = client.ParseUntil(formValue("until")); err != nil {
			return nil, errInvalidDate
		}
	}
	return request.Plan(pc.Context(), h.Node)
}

// Errors for invalid form input. The page replaces each prefix with the field's label.
var (
	errInvalidDate              = web.Errorf("until: invalid date; use the format 2026-12-31")
	errNoOrderAmount            = web.Errorf("whole: required; enter the order's total amount")
	errNoPayer                  = web.Errorf("payer: required; look up the order and select the payer's institution")
	errPayerNotPartnersCustomer = web.Errorf("payer: the payer is not a customer of the requesting institution, so the funds must not be held; release them and refuse the request for that reason")
)

func readConfirmHeldForm(request *usecase.HoldAct, formValue func(string) string) (err error) {
	hold := request.Hold
	if request.Amount, err = fields.Amount("amount", formValue("amount"), hold.Currency); err != nil {
		return err
	}
	if formValue("whole") == "" {
		return errNoOrderAmount
	}
	if request.OrderAmount, err = fields.Amount("whole", formValue("whole"), hold.Currency); err != nil {
		return err
	}
	switch formValue("payer") {
	case "theirs": // the payer is the partner's customer
		request.PaidBy = hold.Partner
	case "":
		return errNoPayer
	default:
		return errPayerNotPartnersCustomer
	}
	if text := formValue("until"); text != "" {
		if request.UntilMs, _, err = client.ParseLocalTime(text); err != nil {
			return errInvalidDate
		}
	}
	return nil
}

// repeatRequestValues returns the form values for repeating an earlier request.
func repeatRequestValues(h *apiv1.Hold) url.Values {
	return url.Values{
		"partner":  {h.Partner},
		"order":    {h.Order},
		"amount":   {figures.Money(h.Amount, h.Currency)},
		"currency": {h.Currency},
		"code":     {strconv.Itoa(int(h.Code))},
		"note":     {h.Words},
	}
}
