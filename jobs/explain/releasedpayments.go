package explain

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/internal/i18n"
)

// causeTexts explains why a stopped payment may now proceed. It is keyed by the Cause field of the
// alert that reports this.
var causeTexts = map[string]Text{
	"rule_off":       i18n.Textf("the hub has turned off a rule"),
	"rule_braked":    i18n.Textf("a rule was automatically rolled back to its previous version"),
	"rules_replaced": i18n.Textf("a different rule set is now active"),
}

// ReleasedPayment lists the rules that stopped a single payment and explains why it may now proceed.
// For a group of payments, see [ReleasedPayments].
func ReleasedPayment(a *apiv1.Alert) Text {
	if len(a.Rules) == 1 {
		return i18n.Textf("rule %s stopped the payment, but %s", a.Rules[0], causeText(a.Cause))
	}
	return i18n.Textf("rules %s stopped the payment, but %s", strings.Join(a.Rules, ", "), causeText(a.Cause))
}

// ReleasedPayments explains which rule change released a group of payments, and what to do next.
func ReleasedPayments(cause string) Text {
	if cause == "rule_braked" {
		return i18n.Textf("%[1]s, but during a fraud attack it may have been right; review these payments first; if they are fraud, keep them stopped and turn off the brake; if they are legitimate, check each again, then release it or let the payer retry", causeText(cause))
	}
	return i18n.Textf("%[1]s, and nothing else stops these payments; check each payment again, then release it if it was held, or let the payer retry if it was denied", causeText(cause))
}

func causeText(cause string) Text {
	if text, ok := causeTexts[cause]; ok {
		return text
	}
	return i18n.Textf("the rules have changed") // unknown cause from a newer node
}
