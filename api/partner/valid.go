package partner

import (
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// IDBytes is the length of the id of a hold or warning. The id is written in hex.
const IDBytes = 16

// maxTimeMs is the end of the year 9999.
const maxTimeMs = 253_402_300_799_999

// Read decodes and validates a message that another institution has signed.
func Read(encoded []byte) (*apiv1.PartnerMessage, error) {
	if len(encoded) > MaxBytes {
		return nil, problem.Errorf("message: the message has %d bytes; at most %d are allowed", len(encoded), MaxBytes)
	}
	m := &apiv1.PartnerMessage{}
	if err := m.UnmarshalVT(encoded); err != nil {
		return nil, problem.Errorf("message: the message cannot be decoded; both institutions should use the same version of the program")
	}
	return m, Validate(m)
}

// Validate returns an error if a message is malformed. [HoldState.Apply] and [WarningState.Apply]
// check whether the message is valid in the current state.
func Validate(m *apiv1.PartnerMessage) error {
	// About is the id of the hold or warning.
	if id, err := hex.DecodeString(m.About); m.What != AllowInAdvance && (err != nil || len(id) != IDBytes || m.About != strings.ToLower(m.About)) {
		return problem.Errorf("id: %q is not %d lowercase hex digits", m.About, 2*IDBytes)
	}
	if m.AtMs <= 0 || m.AtMs > maxTimeMs {
		return problem.Errorf("at_ms: %d is not a time in milliseconds since 1970", m.AtMs)
	}
	if isInternal := m.What == Allow || m.What == AllowInAdvance; isInternal != (m.From == m.To) {
		return problem.Errorf("to: %s cannot send the message %q to %s", m.From, m.What, m.To)
	}
	for _, field := range []struct {
		name, text string
		maxBytes   int
	}{{"from", m.From, risk.MaxNameBytes}, {"to", m.To, risk.MaxNameBytes}, {"words", m.Words, MaxNoteBytes}, {"reference", m.Reference, risk.MaxNameBytes}, {"reason", m.Reason, risk.MaxNameBytes},
		{"paid_by", m.PaidBy, risk.MaxNameBytes}, {"by", m.By, risk.MaxNameBytes}, {"partner", m.Partner, risk.MaxNameBytes}, {"group", m.Group, 2 * IDBytes}} {
		if len(field.text) > field.maxBytes || !utf8.ValidString(field.text) {
			return problem.Errorf("%s: the text has %d bytes; it must be valid UTF-8 of at most %d bytes", field.name, len(field.text), field.maxBytes)
		}
	}
	switch m.What {
	case Ask:
		return validateAsk(m)
	case Extend:
		return validateReference(m)
	case Warn:
		return validateWarning(m)
	case AllowInAdvance:
		return validateAdvanceApproval(m)
	}
	if !slices.Contains([]string{Withdraw, Allow, Held, Refused, Released, Returned, Seen, Confirmed, NotConfirmed}, m.What) {
		return problem.Errorf("answer: %q is not known", m.What)
	}
	return nil
}

func validateAsk(m *apiv1.PartnerMessage) error {
	if len(m.Orders) != 1 {
		return problem.Errorf("order: %d orders were specified; a hold covers exactly one order", len(m.Orders))
	}
	if err := validateOrder(m.Orders[0]); err != nil {
		return err
	}
	if err := validateAmount(m); err != nil {
		return err
	}
	if err := validateCode(m.Code); err != nil {
		return err
	}
	if err := validateMerchant(m.MerchantTokens); err != nil {
		return err
	}
	if m.Reference != "" || m.UntilMs != 0 {
		return validateReference(m)
	}
	if m.Hours == 0 || m.Hours > MaxHoldHours {
		return problem.Errorf("hours: %d must be from 1 to %d; for a longer hold, specify the reference and end date of a police or court order", m.Hours, MaxHoldHours)
	}
	return nil
}

func validateReference(m *apiv1.PartnerMessage) error {
	switch {
	case strings.TrimSpace(m.Reference) == "":
		return problem.Errorf("reference: is missing; a hold of more than %d hours needs the reference of a police or court order", MaxHoldHours)
	case m.UntilMs <= m.AtMs:
		return problem.Errorf("until: is missing or has passed; specify the end date of the police or court order")
	case m.UntilMs > m.AtMs+MaxOfficialHoldDuration.Milliseconds():
		return problem.Errorf("until: %s is more than %d days ahead; specify an earlier date, and ask the police or court for an extension later", formatTime(m.UntilMs), int(MaxOfficialHoldDuration.Hours()/24))
	}
	return nil
}

func validateWarning(m *apiv1.PartnerMessage) error {
	if len(m.Orders) == 0 || len(m.Orders) > MaxOrders {
		return problem.Errorf("orders: %d orders were specified; a warning must cover 1 to %d orders", len(m.Orders), MaxOrders)
	}
	for i, order := range m.Orders {
		if err := validateOrder(order); err != nil {
			return err
		}
		if slices.Contains(m.Orders[:i], order) {
			return problem.Errorf("orders: %q appears twice", order)
		}
	}
	return validateCode(m.Code)
}

// roundedNumber matches a long number that a spreadsheet has rounded.
var roundedNumber = regexp.MustCompile(`^[0-9](\.[0-9]+)?[eE]\+[0-9]+$`)

func validateOrder(order string) error {
	isInvalid := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`,;"'`, r) }
	if order == "" || len(order) > MaxOrderNumberBytes || strings.ContainsFunc(order, isInvalid) {
		return problem.Errorf("order: %q must be a single order number: letters, digits and symbols without spaces, at most %d bytes", order, MaxOrderNumberBytes)
	}
	if roundedNumber.MatchString(order) {
		return problem.Errorf("order: %q was rounded by a spreadsheet; copy the whole number from the payment", order)
	}
	return nil
}

func validateAmount(m *apiv1.PartnerMessage) error {
	if !risk.Currencies.Has(m.Currency) {
		return problem.Errorf("currency: %q is not an ISO 4217 currency code, such as CNY", m.Currency)
	}
	if m.Amount <= 0 {
		return problem.Errorf("amount: must be more than 0")
	}
	return nil
}

func validateCode(code uint32) error {
	if code == 0 || code > 0xffff {
		return problem.Errorf("code: %d must be the number of a risk type (see risknet codes)", code)
	}
	if risk.IsVictimType(uint16(code)) {
		return problem.Errorf("code: %d is a risk type for victims; specify the risk type of the suspect or merchant", code)
	}
	return nil
}

// validateAdvanceApproval checks an AllowInAdvance message, which approves a partner's future holds in advance.
func validateAdvanceApproval(m *apiv1.PartnerMessage) error {
	switch {
	case m.Partner == "":
		return problem.Errorf("partner: is missing; specify an institution")
	case m.About != AcceptanceID(m.Partner, m.Currency):
		return problem.Errorf("id: %q is not the id of the advance approval for partner %s and currency %s", m.About, m.Partner, m.Currency)
	case !risk.Currencies.Has(m.Currency):
		return problem.Errorf("currency: %q is not an ISO 4217 currency code, such as CNY", m.Currency)
	case m.Amount < 0:
		return problem.Errorf("amount: must not be negative; use 0 for no advance approval")
	case m.Amount > 0 && (m.Hours == 0 || m.Hours > MaxHoldHours):
		return problem.Errorf("hours: %d must be from 1 to %d", m.Hours, MaxHoldHours)
	}
	return nil
}
