package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/escrow"
)

var escrowEndReasons = map[string]Text{
	escrow.ListingWithdrawn: Textf("a report about the merchant was withdrawn", "关于该商户的报送已撤销"),
	escrow.ListingExpired:   Textf("one of the merchant's listings has expired", "该商户的名单记录已到期"),
	escrow.ListingUndone:    Textf("a report about the merchant was undone", "关于该商户的报送已被撤回"),
	escrow.ListingLifted:    Textf("one of the merchant's listings was lifted as an error", "该商户的名单记录因误报被解除"),
	escrow.ListingSuspended: Textf("one of the merchant's listings was suspended and not resumed in time", "该商户的名单记录被暂停，且未按期恢复"),
	escrow.Complaint:        Textf("one of the merchant's listings no longer counts after a complaint", "经申诉，该商户的名单记录已不再有效"),
	escrow.TooFewSources:    Textf("the merchant is no longer reported by two independent sources or an authority", "已不再有两个独立来源或有权机关报送该商户"),
	escrow.ByManualDecision: Textf("it was ended manually", "已由人工结束"),
}

// EscrowEnd explains why an escrow has ended.
func EscrowEnd(reason string) Text {
	if text, isKnown := escrowEndReasons[reason]; isKnown {
		return text
	}
	return Textf("%[1]s", "%[1]s", Keyword(reason)) // unknown reason from a newer node
}

// explainEscrow explains an inbox entry about an escrow, and suggests the command for the next
// step.
func explainEscrow(e *apiv1.InboxEntry) []Text {
	orders := countText(int(e.Count), "order", "笔订单")
	switch {
	case e.What == "escrow_ended":
		return []Text{Textf("the escrow has ended, because %[1]s; its open orders are due to the merchant, so inform the merchant: risknet escrow notice %[2]s",
			"资金监管已结束：%[1]s。未结订单应结算给商户；请通知商户：risknet escrow notice %[2]s", EscrowEnd(e.Reason), e.Escrow)}
	case e.State == "done" && e.Escrow != "":
		return []Text{Textf("escrow %[1]s", "资金监管 %[1]s", e.Escrow)}
	case e.State == "done":
	case e.What == "escrow_possible":
		return []Text{Textf("two independent sources or an authority report that prepaid money is at risk; if this is your merchant, you can withhold payment for its orders until they are delivered: risknet escrow start MERCHANT --clause CLAUSE",
			"两个独立来源或有权机关报送该商户的预付资金存在风险；如为本机构商户，可依据收单协议监管其订单资金，送达后再结算：risknet escrow start 商户号 --clause 协议条款")}
	case e.What == "escrow_decide":
		return []Text{Textf("decide by %[2]s what to do with %[1]s not yet delivered: pay the merchant, return the money to the buyers, or keep it in escrow with a reason and a new deadline: risknet escrow decide %[3]s pay|return|keep",
			"%[1]s仍未确认送达，请于 %[2]s 前决定：结算给商户、退回付款人，或说明理由后继续监管：risknet escrow decide %[3]s pay|return|keep", orders, formatUTC(e.DueMs), e.Escrow)}
	case e.What == "escrow_expiring":
		return []Text{Textf("the merchant's listings expire at %[2]s. Escrow %[3]s ends 72 hours later, "+
			"and the merchant gets the money for %[1]s not yet delivered. "+
			"If the risk remains, report the merchant yourself, "+
			"and ask the buyers' institutions to submit or renew their own reports. "+
			"Or decide before the listings expire: risknet escrow decide %[3]s pay|return",
			"该商户的名单记录将于 %[2]s 到期，资金监管 %[3]s 将在 72 小时后结束，未确认送达的 %[1]s将结算给商户。"+
				"如风险仍然存在，请由本机构报送该商户，并请付款人机构报送或续期。"+
				"也可在到期前作出决定：risknet escrow decide %[3]s pay|return",
			orders, formatUTC(e.DueMs), e.Escrow)}
	case e.What == "escrow_due":
		return []Text{Textf("pay out or return the money for %[1]s: risknet escrow orders %[2]s --to-do", "%[1]s待结算或退回：risknet escrow orders %[2]s --to-do", orders, e.Escrow)}
	case e.What == "escrow_suspended":
		return []Text{Textf("the merchant's listings no longer permit an escrow; settle new orders as usual. "+
			"Escrow %[2]s ends at %[1]s, unless the listings are in force again by then",
			"该商户的名单记录已不足以支持资金监管，新订单请照常结算。如记录未恢复，资金监管 %[2]s 将于 %[1]s 结束", formatUTC(e.DueMs), e.Escrow)}
	case e.What == "escrow_needs_merchant":
		return []Text{Textf("the key for hashing identifiers has changed, so the node cannot see when the merchant's listings end; enter the merchant again: risknet escrow rekey %[1]s MERCHANT",
			"商户的令牌已变更，节点无法得知其名单记录何时终止；请重新指定商户：risknet escrow rekey %[1]s 商户号", e.Escrow)}
	}
	return nil
}
