package console

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/partner"
)

// holdForm is a form for answering or changing a hold, which is a request to withhold the funds for
// an order. A page has several of these forms, so the field names are prefixed with Action.
type holdForm struct {
	Action, Title, Explanation, Button string
	Fields                             []field
}

// holdForms returns a form for each action that is currently valid for the hold.
func (l locale) holdForms(hold *apiv1.Hold, now int64, values url.Values) (forms []holdForm) {
	if !hold.Received {
		return l.requesterForms(hold, values)
	}
	canCorrectRefusal := hold.State == partner.Refused && now < hold.AnswerByMs
	isExtensionRequested := fields.WaitsForPerson(hold) && fields.IsHeld(hold)
	if fields.WaitsForPerson(hold) || canCorrectRefusal && hold.AllowedBy == "" {
		forms = append(forms, l.allowForm(hold))
	}
	switch {
	case hold.ToDo == partner.ToHold || hold.ToDo == partner.ToExtend || canCorrectRefusal && hold.AllowedBy != "":
		forms = append(forms, l.confirmHeldForm(hold, values))
	case fields.IsHeld(hold) && !hold.Withdrawn:
		correctionForm := l.confirmHeldForm(hold, values)
		correctionForm.Title, correctionForm.Explanation, correctionForm.Button = l.translate("Correct the amount"), l.translate("Use this if the amount held differs from the amount on this page."), l.translate("Correct it")
		forms = append(forms, correctionForm)
	}
	switch {
	case hold.State == partner.Asked, hold.State == partner.Refused && hold.ToDo == partner.ToHold:
		forms = append(forms, holdForm{Action: partner.Refused, Title: l.translate("Refuse"), Explanation: l.translate("If you refuse, no money is held, and the partner sees your reason."), Button: l.translate("Refuse"),
			Fields: l.prefixFields(partner.Refused, values, l.reasonField(fields.RefusalReasons), field{Name: "words", Label: "Words for the partner"})})
	case isExtensionRequested || hold.ToDo == partner.ToExtend:
		forms = append(forms, holdForm{Action: partner.Refused, Title: l.translate("Refuse the later end"), Explanation: l.translate("The money stays held until %s, as before.", formatTime(hold.HeldUntilMs)), Button: l.translate("Refuse the later end"),
			Fields: l.prefixFields(partner.Refused, values, field{Name: "words", Label: "Words for the partner"})})
	}
	if partner.WentToMerchant(hold) { // the hold has ended, but the money can still be returned
		forms = append(forms, holdForm{Action: partner.Returned, Title: l.translate("Return the money to the payer"), Button: l.translate("It is returned"),
			Explanation: l.translate("The hold has ended. Press this only if the whole amount has since been returned to the payer."),
			Fields:      l.prefixFields(partner.Returned, values, field{Name: "words", Label: "Words for the partner"})})
	}
	if fields.IsHeld(hold) {
		forms = append(forms,
			holdForm{Action: partner.Released, Title: l.translate("Release the money"), Explanation: l.translate("Press this when the merchant can have the money."), Button: l.translate("It is released"),
				Fields: l.prefixFields(partner.Released, values, l.reasonField(fields.ReleaseReasons), field{Name: "words", Label: "Words for the partner"})},
			holdForm{Action: partner.Returned, Title: l.translate("Return the money to the payer"), Explanation: l.translate("Press this when the money is on its way back. That ends the hold."), Button: l.translate("It is returned"),
				Fields: l.prefixFields(partner.Returned, values, field{Name: "words", Label: "Words for the partner"})})
	}
	return forms
}

func (l locale) allowForm(hold *apiv1.Hold) holdForm {
	durationText := l.translate("for %d hours at most", hold.Hours)
	if hold.WantedUntilMs != 0 {
		durationText = l.translate("{hold}until %s", formatTime(hold.WantedUntilMs))
	}
	f := holdForm{Action: partner.Allow, Title: l.translate("Allow"), Button: l.translate("Allow it"),
		Explanation: l.translate("If you allow it, your settlement system holds up to %s of order %s at once, %s. The merchant does not get this money meanwhile. If no system is connected, hold the money yourself, then confirm it here.",
			partner.Amount(hold.Amount, hold.Currency), hold.Order, durationText)}
	if fields.IsHeld(hold) {
		f.Explanation = l.translate("Police or a court want the money held until %s. Reference: %s", formatTime(hold.WantedUntilMs), hold.Reference)
	}
	return f
}

// confirmHeldForm returns the form for confirming that the money is held. It is needed only if the
// settlement system does not confirm automatically.
func (l locale) confirmHeldForm(h *apiv1.Hold, values url.Values) holdForm {
	return holdForm{Action: partner.Held, Title: l.translate("Confirm that the money is held"), Button: l.translate("It is held"),
		Explanation: l.translate("Press this when your settlement system holds the money. Look up the order first: you may hold the money only if a customer of %s paid it.", h.Partner),
		Fields: l.prefixFields(partner.Held, values,
			field{Name: "amount", Label: "Amount held", Value: figures.Money(cmp.Or(h.Held, h.Amount), h.Currency)},
			field{Name: "whole", Label: "Whole amount of the order", Example: "500.00"},
			field{Name: "payer", Label: "Whose customer paid the order?", Options: []option{{}, {"theirs", h.Partner}, {"another", l.translate("another institution's")}}},
			field{Name: "until", Label: "Held until, if that is earlier than asked for", Type: "datetime-local"},
			field{Name: "words", Label: "Words for the partner"})}
}

func (l locale) requesterForms(hold *apiv1.Hold, values url.Values) (forms []holdForm) {
	if hold.Withdrawn || hold.State != partner.Asked && !fields.IsHeld(hold) {
		return nil
	}
	if fields.IsHeld(hold) {
		forms = append(forms, holdForm{Action: partner.Extend, Title: l.translate("Extend the hold"), Button: l.translate("Ask for a later end"),
			Explanation: l.translate("Only police or a court can have money held for more than %d hours. A person at %s decides.", partner.MaxHoldHours, hold.Partner),
			Fields: l.prefixFields(partner.Extend, values, field{Name: "reference", Label: "Reference of police or court"},
				field{Name: "until", Label: "End date in the document", Type: "date"})})
	}
	return append(forms, holdForm{Action: partner.Withdraw, Title: l.translate("Take the request back"), Button: l.translate("It is not needed any more"),
		Explanation: l.translate("Do this as soon as the suspicion is gone. The money is then released.")})
}

func (l locale) reasonField(reasons fields.EnumValues) field {
	return field{Name: "reason", Label: "The reason", Options: l.enumOptions(reasons, option{"", l.translate("Choose one")})}
}

// prefixFields prefixes the field names with act and fills in the submitted values.
func (l locale) prefixFields(act string, values url.Values, fields ...field) []field {
	for i := range fields {
		f := &fields[i]
		if f.Name = act + "-" + f.Name; values.Has(f.Name) {
			f.Value = values.Get(f.Name)
		}
	}
	return fields
}

// actOnHold handles a submitted holdForm.
func (c *Console) actOnHold(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	hold, err := c.holdByID(pc, pc.PathValue("id"))
	if err != nil {
		return err
	}
	act := pc.PostForm.Get("act")
	formValue := func(name string) string { return strings.TrimSpace(pc.PostForm.Get(act + "-" + name)) }
	if act == partner.Withdraw || act == partner.Extend {
		err = c.changeHold(pc, hold, act, formValue)
	} else {
		err = c.answerHold(pc, hold, act, formValue)
	}
	if err != nil {
		return c.showHold(pc, pc.PostForm, err)
	}
	return pc.redirect("holds/" + hold.Id)
}

func (c *Console) changeHold(pc *pageContext, h *apiv1.Hold, act string, formValue func(string) string) (err error) {
	request := &apiv1.ChangeHoldRequest{Id: h.Id, Change: act, Reference: formValue("reference")}
	if request.UntilMs, err = client.ParseUntil(formValue("until")); err != nil {
		return errInvalidDate
	}
	_, err = c.node.ChangeHold(pc.Context(), request)
	return err
}

func (c *Console) answerHold(pc *pageContext, hold *apiv1.Hold, act string, formValue func(string) string) (err error) {
	request := &apiv1.AnswerHoldRequest{Id: hold.Id, Answer: act, Reason: formValue("reason"), Words: formValue("words")}
	if seenMessages, err := strconv.ParseUint(pc.PostForm.Get("said"), 10, 32); err == nil { // number of messages that the user has seen
		request.Said = uint32(seenMessages) // lets the node detect newer messages
	}
	if (act == partner.Refused && hold.State == partner.Asked || act == partner.Released) && request.Reason == "" {
		return errNoReason
	}
	if act == partner.Held {
		if err := pc.parseConfirmHeldForm(request, hold, formValue); err != nil {
			return err
		}
	}
	_, err = c.node.AnswerHold(pc.Context(), request)
	return err
}

// Errors for invalid form input. The page replaces each prefix with the field's label, so that
// "reason: is missing" reads as a sentence.
var (
	errInvalidDate              = newPageError("until: invalid date; use the format 2026-12-31")
	errNoReason                 = newPageError("reason: is missing; choose one")
	errNoOrderAmount            = newPageError("whole: is missing; enter the order's total amount")
	errNoPayer                  = newPageError("payer: is missing; look up the order and select the payer's institution")
	errPayerNotPartnersCustomer = newPageError("payer: the payer is not a customer of the requesting institution, so the funds must not be held; release them and refuse the request for that reason")
)

func (l locale) parseConfirmHeldForm(request *apiv1.AnswerHoldRequest, hold *apiv1.Hold, formValue func(string) string) (err error) {
	if request.Amount, err = fields.Amount("amount", formValue("amount"), hold.Currency); err != nil {
		return err
	}
	if formValue("whole") == "" {
		return errNoOrderAmount
	}
	if request.OrderAmount, err = fields.Amount("whole", formValue("whole"), hold.Currency); err != nil {
		return err
	}
	if maxAmount := min(hold.Amount, request.OrderAmount); request.Amount == 0 || request.Amount > maxAmount {
		return newPageError("amount: must be greater than 0 and at most %s (the requested amount or the order total, whichever is smaller)", partner.Amount(maxAmount, hold.Currency))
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
	return url.Values{"partner": {h.Partner}, "order": {h.Order}, "amount": {figures.Money(h.Amount, h.Currency)}, "currency": {h.Currency},
		"code": {strconv.Itoa(int(h.Code))}, "note": {h.Words}}
}
