package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
)

// linkReasons maps the reason why a link was refused or ended to its explanation.
var linkReasons = map[string]Text{
	"other_merchant":    Textf("it is a different merchant", "并非同一商户"),
	"evidence_missing":  Textf("nothing shows that it is the same merchant", "缺少证明为同一商户的材料"),
	"not_your_merchant": Textf("the number belongs to another acquirer", "该商户编号属于其他收单机构"),
	"already_listed":    Textf("the case's reporter has already listed the number", "案件的报送机构已自行报送该商户编号"),
	"no_case":           Textf("the case is no longer in force", "该案件已不再有效"),
	"case_ended":        Textf("the case has ended", "案件已结束"),
	"link_ended":        Textf("its listing was lifted, or a complaint has ended it", "其名单记录已解除，或因申诉而终止"),
}

// LinkReason explains why a link was refused or has ended.
func LinkReason(reason string) Text {
	if text, isKnown := linkReasons[reason]; isKnown {
		return text
	}
	return Textf("%[1]q", "%[1]q", reason) // unknown reason from a newer node
}

// Link explains the state of a link. A link adds another merchant number to an existing fraud case.
// The merchant's acquirer first confirms that the number belongs to the case (state "yes"). The hub (the
// network's operator) then accepts the link (state "entered") or refuses it (state "refused").
func Link(link *apiv1.MerchantLink) Text {
	isHubView := link.Institution != "" // Institution is the acquirer that requests the link
	switch state := link.State; {
	case state == "asked":
		return Textf("the fraud case behind listing %[1]s (risk code %02[2]d) involves this company, but not this merchant number. Does the number belong to this case?",
			"该商户的统一社会信用代码属于名单记录 %[1]s 的案件（风险类型 %02[2]d），但其商户编号不在该案件中。该商户编号是否属于该案件？", link.CaseListing, link.Code)
	case state == "no" && isHubView:
		return Textf("%[1]s has withdrawn its request", "%[1]s 已撤回申请", link.Institution)
	case state == "no":
		return Textf("the number does not belong to the case of listing %[1]s; you will not be asked again", "该商户编号不属于名单记录 %[1]s 的案件，此后不再询问", link.CaseListing)
	case state == "yes" && isHubView && link.Reason != "":
		return Textf("%[1]s says again that one of its merchants belongs to the case of listing %[2]s (code %02[3]d). An earlier link of this number has ended, because %[4]s; ask what has changed before you accept the link",
			"%[1]s 再次确认其一家商户属于名单记录 %[2]s 的案件（风险类型 %02[3]d）。该商户编号此前的关联已终止，原因：%[4]s；登记前请向其核实有何新情况", link.Institution, link.CaseListing, link.Code, LinkReason(link.Reason))
	case state == "yes" && isHubView:
		return Textf("%[1]s says that one of its merchants belongs to the case of listing %[2]s (code %02[3]d); %[4]s",
			"%[1]s 确认其一家商户属于名单记录 %[2]s 的案件（风险类型 %02[3]d）；%[4]s", link.Institution, link.CaseListing, link.Code, explainAcquirerCode(link))
	case state == "yes" && link.IsDelivered:
		return Textf("the hub has received your answer and will decide; the number is not listed until then", "清算机构已收到答复，待其处理；此前该商户编号不列入名单")
	case state == "yes":
		return Textf("your node will send the answer as soon as the hub is reachable; the number is not listed until the hub accepts the link",
			"本机构节点连通清算机构后即提交答复；清算机构登记前该商户编号不列入名单")
	case state == "entered":
		return Textf("the hub has linked the number to the case of listing %[1]s, as listing %[2]s", "清算机构已将该商户编号关联至名单记录 %[1]s 的案件，名单记录为 %[2]s", link.CaseListing, link.Listing)
	case state == "refused":
		return Textf("the hub has refused the link, because %[1]s", "清算机构已驳回该关联，原因：%[1]s", LinkReason(link.Reason))
	}
	return Textf("the number is not linked to the case of listing %[1]s, because %[2]s", "该商户编号未关联至名单记录 %[1]s 的案件，原因：%[2]s", link.CaseListing, LinkReason(link.Reason))
}

func explainAcquirerCode(request *apiv1.MerchantLink) Text {
	switch {
	case request.IsOwnCode:
		return Textf("the request uses the institution's own acquirer code, %[1]s", "所填收单机构代码 %[1]s 属于该机构", request.Acquirer)
	case request.Acquirer == "":
		return Textf("the request has no acquirer code, so ask the institution to confirm the merchant number", "未填写收单机构代码，请向其核实商户编号")
	}
	return Textf("the directory of institution codes does not show whether the code %[1]s belongs to this institution", "机构代码表未载明代码 %[1]s 是否属于该机构", request.Acquirer)
}

// LinkCommands returns the commands for deciding on a link, if a decision is pending.
func LinkCommands(link *apiv1.MerchantLink) (text Text, mustDecide bool) {
	switch {
	case link.GetState() == "asked":
		return Textf("risknet link yes %[1]s, or risknet link no %[1]s", "risknet link yes %[1]s 或 risknet link no %[1]s", link.Id), true
	case link.GetState() == "yes" && link.Institution != "":
		return Textf("risknet link enter %[1]s, or risknet link refuse %[1]s --reason REASON", "risknet link enter %[1]s 或 risknet link refuse %[1]s --reason 原因", link.Id), true
	}
	return Text{}, false
}
