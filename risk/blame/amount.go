package blame

import (
	"regexp"
	"strings"
)

var factNames = regexp.MustCompile(`[a-z_]+\.[a-z_0-9]+`)

// IsAmountRule reports whether a rule's condition depends on the amount and uses only payment and
// payer fields. A payment stopped by such a rule suggests a stolen card.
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
