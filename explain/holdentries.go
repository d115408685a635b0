package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// IsAboutComplaintHolds reports whether an inbox entry describes the effect of a complaint on
// holds. A hold is a request to withhold the payment for a purchase order.
func IsAboutComplaintHolds(e *apiv1.InboxEntry) bool {
	return e.What == "holds_conceded" || e.What == "holds_kept" || e.What == "holds_unmatched" || e.What == "holds_doubted"
}

// explainHoldEntry explains an inbox entry about a group of holds, the end of a hold, or the holds
// affected by a complaint. It returns nil for other entries.
func explainHoldEntry(e *apiv1.InboxEntry) (texts []Text) {
	if IsAboutComplaintHolds(e) {
		// "holds_doubted" means that the complaint ended another institution's listing.
		return []Text{explainComplaintOutcome(e.Outcome, e.What == "holds_doubted"), ComplaintHolds(e.What, int(e.Count))}
	}
	switch {
	case e.Group != "" && e.Count < e.GroupSize:
		texts = append(texts, Textf("%[1]s of %[2]s orders from one merchant", "同一商户 %[2]s 笔订单中的 %[1]s 笔", FormatNumber(int(e.Count)), FormatNumber(int(e.GroupSize))))
	case e.Group != "":
		texts = append(texts, Textf("%[1]s from one merchant", "同一商户的 %[1]s", countText(int(e.Count), "order", "笔订单")))
	}
	if e.What == "hold_ending" && e.State != "done" {
		texts = append(texts, Textf("the merchant gets the money when the hold ends, unless the money is returned to the payer first; the police or a court can also have the hold extended",
			"止付到期后资金将结算给商户，除非此前退回付款人，或公安机关、法院要求延长止付"))
	}
	return texts
}

func explainComplaintOutcome(outcome string, isListedByOtherInstitution bool) Text {
	switch {
	case outcome == risk.Lapsed.String():
		return Textf("a listing of this merchant has ended, because its reporter did not answer a complaint", "报送机构未答复异议申诉，该商户的一条名单记录已失效")
	case isListedByOtherInstitution:
		return Textf("a complaint has ended a listing of this merchant", "该商户的一条名单记录已因异议申诉解除")
	case outcome == risk.Overturned.String():
		return Textf("the hub has overturned your listing of this merchant", "清算机构已撤销贵机构对该商户的报送")
	}
	return Textf("you have conceded a complaint about this merchant", "贵机构已接受关于该商户的异议申诉")
}

// ComplaintHolds explains what happened to some holds when a complaint ended. count is the number
// of holds, and kind is the kind of the inbox entry about them.
func ComplaintHolds(kind string, count int) Text {
	holds := countText(count, "hold", "笔止付请求")
	switch kind {
	case "holds_conceded":
		return Textf("your node has withdrawn %[1]s on the merchant's orders", "节点已撤回针对其订单的 %[1]s", holds)
	case "holds_kept":
		return Textf("your node has kept %[1]s with a police or court reference; inform that authority of the complaint's outcome", "有 %[1]s附有公安机关或法院文书，未予撤回；请告知相应机关", holds)
	case "holds_unmatched":
		return Textf("your node has kept %[1]s with the same risk type but no known merchant; withdraw any that concern this merchant", "有 %[1]s风险类型相同但商户不明，未予撤回；如涉及该商户，请手动撤回", holds)
	}
	return Textf("you requested %[1]s on the merchant's orders, and your node has not withdrawn any; withdraw any that you no longer need", "贵机构对其订单有 %[1]s，均未撤回；如不再需要，请手动撤回", holds)
}
