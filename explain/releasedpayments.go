package explain

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// causeTexts explains why a stopped payment may now proceed. It is keyed by the Cause field of the
// alert that reports this.
var causeTexts = map[string]Text{
	"rule_off":       Textf("the hub has turned a rule off", "清算机构已停用规则"),
	"rule_braked":    Textf("a rule was automatically reverted to its previous version", "规则已自动恢复到上一版本"),
	"rules_replaced": Textf("another rule set is active now", "现已启用另一规则集"),
}

// ReleasedPayment lists the rules that stopped a single payment and explains why it may now proceed.
// For a group of payments, see [ReleasedPayments].
func ReleasedPayment(a *apiv1.Alert) Text {
	return Textf("%[3]s %[1]s had stopped the payment, but %[2]s", "当时由规则 %[1]s 拦截，%[2]s", strings.Join(a.Rules, ", "), causeText(a.Cause), pluralize(len(a.Rules), "rule", "rules"))
}

// ReleasedPayments explains which rule change released a group of payments, and what to do next.
func ReleasedPayments(cause string) Text {
	return Textf("%[1]s, and nothing else stops these payments; check each payment again, then release it if it was held, or let the payer retry if it was refused",
		"%[1]s，且这些交易已不受其他拦截；请逐笔重新查询，再放行已冻结的交易，并请被拒交易的付款方重新支付", causeText(cause))
}

func causeText(cause string) Text {
	if text, ok := causeTexts[cause]; ok {
		return text
	}
	return Textf("the rules have changed", "规则已变更") // unknown cause from a newer node
}
