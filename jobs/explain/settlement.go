package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Settlement explains when the payee's money may be paid out. until is the end time, formatted for
// display, or empty if there is no fixed end.
func Settlement(settlement, until string) Text {
	switch {
	case settlement == risk.HoldFunds.String():
		return i18n.Textf("hold the payee's funds until the case is decided")
	case settlement != risk.DelaySettlement.String(): // unknown advice from a newer node
		return i18n.Textf("the advice for the payee's funds is %[1]s", Keyword(settlement))
	case until == "":
		return i18n.Textf("delay settlement with the payee")
	}
	return i18n.Textf("do not settle with the payee before %[1]s; the delay ends then, unless a second independent source confirms the report", until)
}

// explainSettlement explains an inbox entry's advice about paying out a merchant's money.
func explainSettlement(e *apiv1.InboxEntry) Text {
	until := ""
	if e.SettlementUntilMs != 0 {
		until = formatUTC(e.SettlementUntilMs)
	}
	if e.UndoTo > 0 { // the entry covers a whole import, and so several merchants
		return i18n.Textf("prepaid funds may be at risk at some of these merchants, so check each of them: %[1]s", Settlement(e.Settlement, until))
	}
	return i18n.Textf("prepaid funds may be at risk: %[1]s", Settlement(e.Settlement, until))
}
