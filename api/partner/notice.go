package partner

import (
	"fmt"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// Amount formats an amount in minor units with its currency, such as 1,250.00 CNY.
func Amount(minor int64, currency string) string {
	return figures.Money(minor, currency) + " " + currency
}

// beijing is the time zone used throughout China.
var beijing = time.FixedZone("CST", 8*60*60)

// Notice returns the letter that tells a merchant about a hold: how much money is held, until when,
// why, and how to appeal. The sender is holder, the institution that has the money. The letter does
// not reveal who requested the hold. The English text gives times in now.Location(), and the
// Chinese text in Beijing time.
func Notice(state *HoldState, holder, contact string, now time.Time, chinese bool) (string, error) {
	h, reference := state.ViewFor(holder), state.Reference
	// Longer is the state of a request to extend the hold.
	if state.Longer == Asked { // the extension is not accepted yet, so cite the previous police or court order
		reference = state.termsBeforeExtension.reference
	}
	switch {
	case !h.Received:
		return "", problem.WrongState.Errorf("id: only the institution that has the funds can notify the merchant")
	case h.State != Held && h.State != PartlyHeld:
		return "", problem.WrongState.Errorf("id: the hold is %s; a notice is available only while money is held", StateLabel(h.State))
	}
	kind, isKnown := risk.RiskTypeOf(uint16(h.Code))
	riskName, zone := kind.English, now.Location()
	if chinese {
		riskName, zone = kind.Chinese, beijing
	}
	timeLayout := i18n.Textf("{letter}2 January 2006, 15:04 MST").In(chinese, nil)
	dateLayout := i18n.Textf("{letter}2 January 2006").In(chinese, nil)
	end := time.UnixMilli(h.HeldUntilMs).In(zone).Format(timeLayout)
	var out strings.Builder
	write := func(format string, args ...any) { out.WriteString(i18n.Textf(format, args...).In(chinese, nil)) }
	write("{letter}Notice of a hold on funds\n\nTo the merchant for order %[1]s:\n\n%[2]s from this order is on hold until %[3]s.\n", h.Order, Amount(h.Held, h.Currency), end)
	write("{letter}Reason: the payer's institution considers the order risky.\n")
	if isKnown && !risk.IsSecretRisk(h.Code) {
		write("{hold letter}Reported as: %s. This has not been proven.\n", riskName)
	}
	if reference != "" {
		write("{letter}The hold is based on a police or court document: %s.\n", reference)
	}
	write("{letter}%s made this decision under its contract with you. Your other orders are settled as usual.\n\n"+
		"To appeal, send proof that the goods were shipped and received, or that the payer was refunded. A staff member will review your proof. If it is valid, the money will be released immediately.\n", holder)
	if contact != "" {
		write("{letter}Contact: %s\n", contact)
	}
	fmt.Fprintf(&out, "\n%s\n%s\n", holder, now.In(zone).Format(dateLayout))
	return out.String(), nil
}
