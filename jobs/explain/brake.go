package explain

import (
	"github.com/risknet/risknet/internal/i18n"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// BrakedRules explains why a payment check used the previous version of some rules. A node reverts
// ("brakes") new rules automatically if they stop too many good payments.
func BrakedRules(rules []string) Text {
	return i18n.Textf("this node rolled these rules back to the previous rule set, because the new set stopped too many legitimate payments: %[1]s", ruleIDsAsCommaList(rules))
}

// explainBraked explains an inbox entry about reverted rules. The rules were reverted at the user's
// own nodes ("rules_braked") or at other institutions ("members_braked").
func explainBraked(e *apiv1.InboxEntry) []Text {
	if e.What == "members_braked" {
		return []Text{i18n.Textf("%[1]s rolled these rules back to the previous rule set: %[2]s", i18n.Count(int(e.Count), "institution"), ruleIDsAsCommaList(e.Rules)),
			i18n.Textf("roll back the rule set with risknet rules rollback, or allow it to stop more payments with risknet rules activate --may-stop")}
	}
	return []Text{i18n.Textf("your nodes rolled these rules back to the previous rule set: %[1]s", ruleIDsAsCommaList(e.Rules)),
		i18n.Textf("for the counts, run risknet rules brake")}
}

// ruleIDsAsCommaList converts rule ids to a i18n.List. The ids are not translated.
func ruleIDsAsCommaList(rules []string) (list i18n.List) {
	for _, id := range rules {
		list = append(list, id)
	}
	return list
}
