package rules

import (
	"regexp"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/ast"
)

// yuanAmount matches an amount in yuan. The second group captures an optional 万 (ten thousand).
var yuanAmount = regexp.MustCompile(`(?i)(\d[\d,]{0,14}) ?(万?) ?(?:yuan|元|CNY|RMB|人民币)`)

// amountsInYuan returns the yuan amounts mentioned in a rule's reason text, such as "50,000 yuan"
// or "5 万元".
func amountsInYuan(reason string) map[int64]bool {
	amounts := map[int64]bool{}
	for _, match := range yuanAmount.FindAllStringSubmatch(reason, -1) {
		amount, err := strconv.ParseInt(strings.ReplaceAll(match[1], ",", ""), 10, 64)
		if err != nil {
			continue
		}
		if match[2] != "" {
			amount *= 10_000
		}
		amounts[amount] = true
	}
	return amounts
}

// warnIfAmountInYuan warns if payment.amount is compared with a number that appears as a yuan
// amount in the rule's reason text. payment.amount is in fen (hundredths of a yuan), so the author
// probably forgot to multiply by 100.
func (c *valueReview) warnIfAmountInYuan(operands []ast.Expr) {
	for _, operand := range operands {
		amount, ok := c.constant(operand)
		if !ok || !c.yuanAmountsInReason[amount] || amount <= 0 {
			continue
		}
		if isInFen := amount%100 == 0 && c.yuanAmountsInReason[amount/100]; !isInFen { // no warning if amount/100 is mentioned too
			c.report("payment.amount is in fen, but the reason says %d yuan; write %d instead of %d", amount, 100*amount, amount)
		}
	}
}
