package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Settlement explains when the payee's money may be paid out. until is the end time, formatted for
// display, or empty if there is no fixed end.
func Settlement(settlement, until string) Text {
	switch {
	case settlement == risk.HoldFunds.String():
		return Textf("hold the payee's money until the case is decided", "请冻结收款方资金，待调查结束后处理")
	case settlement != risk.DelaySettlement.String(): // unknown advice from a newer node
		return Textf("the advice for the payee's money is %[1]s", "对收款方资金的建议：%[1]s", Keyword(settlement))
	case until == "":
		return Textf("delay settlement with the payee", "请延迟向收款方结算")
	}
	return Textf("do not settle with the payee before %[1]s; the delay ends then, unless a second independent source confirms the report",
		"请延迟向收款方结算至 %[1]s；届时若无第二个独立来源证实，即恢复结算", until)
}

// explainSettlement explains an inbox entry's advice about paying out a merchant's money.
func explainSettlement(e *apiv1.InboxEntry) Text {
	until := ""
	if e.SettlementUntilMs != 0 {
		until = formatUTC(e.SettlementUntilMs)
	}
	if e.UndoTo > 0 { // the entry covers a whole import, and so several merchants
		return Textf("prepaid money may be in danger at some of these merchants, so check each of them: %[1]s",
			"其中部分商户的预付款可能存在风险，请逐一查询确认：%[1]s", Settlement(e.Settlement, until))
	}
	return Textf("prepaid money may be in danger: %[1]s", "预付款可能存在风险：%[1]s", Settlement(e.Settlement, until))
}
