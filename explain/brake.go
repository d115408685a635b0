package explain

import apiv1 "github.com/risknet/risknet/api/v1"

// BrakedRules explains why a payment check used the previous version of some rules. A node reverts
// ("brakes") new rules automatically if they stop too many good payments.
func BrakedRules(rules []string) Text {
	return Textf("this node reverted these rules to the previous rule set, because the new set stopped too many good payments: %[1]s",
		"新规则集拦截的正常交易过多，以下规则在本节点已退回上一版：%[1]s", ruleIDsAsCommaList(rules))
}

// explainBraked explains an inbox entry about reverted rules. The rules were reverted at the user's
// own nodes ("rules_braked") or at other institutions ("members_braked").
func explainBraked(e *apiv1.InboxEntry) []Text {
	if e.What == "members_braked" {
		return []Text{Textf("%[1]s reverted these rules to the previous rule set: %[2]s", "%[1]s已将以下规则退回上一版：%[2]s", countText(int(e.Count), "institution", "家机构"), ruleIDsAsCommaList(e.Rules)),
			Textf("roll the set back with risknet rules rollback, or allow it to stop more payments with risknet rules activate --may-stop",
				"如规则有误，请用 risknet rules rollback 撤回；如确需拦截如此多的交易，请用 risknet rules activate --may-stop 提高上限")}
	}
	return []Text{Textf("your nodes reverted these rules to the previous rule set: %[1]s", "以下规则在本机构节点已退回上一版：%[1]s", ruleIDsAsCommaList(e.Rules)),
		Textf("for the counts, run risknet rules brake", "统计数据见 risknet rules brake")}
}

// ruleIDsAsCommaList converts rule ids to a commaList. The ids are not translated.
func ruleIDsAsCommaList(rules []string) (list commaList) {
	for _, id := range rules {
		list = append(list, id)
	}
	return list
}
