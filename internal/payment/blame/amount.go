package blame

import (
	"regexp"
	"strings"
)

// UnusualAmount reports whether an amount was unusual for its payer. payments is the number of the
// payer's earlier payments. excess is the amount's distance above their mean, in hundredths of a
// standard deviation. The thresholds match the built-in rule "unusual-amount".
func UnusualAmount(payments, excess int64) bool { return payments >= 10 && excess > 400 }

var factNames = regexp.MustCompile(`[a-z_]+\.[a-z_0-9]+`)

// IsAmountRule reports whether a rule's condition depends on the amount and uses only payment and
// payer fields. A payment stopped by such a rule casts no suspicion on the shop or terminal.
func IsAmountRule(condition string) bool {
	readsAmount := false
	for _, name := range factNames.FindAllString(condition, -1) {
		subject, fact, _ := strings.Cut(name, ".")
		if subject != "payment" && subject != "payer" {
			return false
		}
		readsAmount = readsAmount || fact == "amount" || fact == "excess"
	}
	return readsAmount
}
