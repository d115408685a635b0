package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/internal/i18n"
)

// linkReasons maps the reason why a link was refused or ended to its explanation.
var linkReasons = map[string]Text{
	"other_merchant":    i18n.Textf("it is a different merchant"),
	"evidence_missing":  i18n.Textf("there is no evidence that it is the same merchant"),
	"not_your_merchant": i18n.Textf("the number belongs to another acquirer"),
	"already_listed":    i18n.Textf("the case's reporter has already listed the number"),
	"no_case":           i18n.Textf("the case is no longer in force"),
	"case_ended":        i18n.Textf("the case has ended"),
	"link_ended":        i18n.Textf("its listing was lifted, or ended after a complaint"),
}

// LinkReason explains why a link was refused or has ended.
func LinkReason(reason string) Text {
	if text, isKnown := linkReasons[reason]; isKnown {
		return text
	}
	return i18n.Textf("%q", reason) // unknown reason from a newer node
}

// Link explains the state of a link. A link adds another merchant number to an existing fraud case.
// The merchant's acquirer first confirms that the number belongs to the case (state "yes"). The hub (the
// network's operator) then accepts the link (state "entered") or refuses it (state "refused").
func Link(link *apiv1.MerchantLink) Text {
	isHubView := link.Institution != "" // Institution is the acquirer that requests the link
	switch state := link.State; {
	case state == "asked":
		return i18n.Textf("the fraud case behind listing %[1]s (risk code %02[2]d) involves this company, but not this merchant number. Does the number belong to this case?", link.CaseListing, link.Code)
	case state == "no" && isHubView:
		return i18n.Textf("%[1]s has withdrawn its request", link.Institution)
	case state == "no":
		return i18n.Textf("the number does not belong to the case behind listing %[1]s; you will not be asked again", link.CaseListing)
	case state == "yes" && isHubView && link.Reason != "":
		return i18n.Textf("%[1]s has confirmed again that one of its merchants belongs to the case behind listing %[2]s (code %02[3]d). An earlier link for this number ended, because %[4]s; ask what has changed before you accept the link", link.Institution, link.CaseListing, link.Code, LinkReason(link.Reason))
	case state == "yes" && isHubView:
		return i18n.Textf("%[1]s has confirmed that one of its merchants belongs to the case behind listing %[2]s (code %02[3]d); %[4]s", link.Institution, link.CaseListing, link.Code, explainAcquirerCode(link))
	case state == "yes" && link.IsDelivered:
		return i18n.Textf("the hub has received your response and will decide; the number is not listed until then")
	case state == "yes":
		return i18n.Textf("your node will send the response as soon as the hub is reachable; the number is not listed until the hub accepts the link")
	case state == "entered":
		return i18n.Textf("the hub has linked the number to the case behind listing %[1]s, as listing %[2]s", link.CaseListing, link.Listing)
	case state == "refused":
		return i18n.Textf("the hub has rejected the link, because %[1]s", LinkReason(link.Reason))
	}
	return i18n.Textf("the number is not linked to the case behind listing %[1]s, because %[2]s", link.CaseListing, LinkReason(link.Reason))
}

func explainAcquirerCode(request *apiv1.MerchantLink) Text {
	switch {
	case request.IsOwnCode:
		return i18n.Textf("the request uses the institution's own acquirer code, %[1]s", request.Acquirer)
	case request.Acquirer == "":
		return i18n.Textf("the request has no acquirer code, so ask the institution to confirm the merchant number")
	}
	return i18n.Textf("the directory of institution codes does not show whether the code %[1]s belongs to this institution", request.Acquirer)
}

// LinkCommands returns the commands for deciding on a link, if a decision is pending.
func LinkCommands(link *apiv1.MerchantLink) (text Text, mustDecide bool) {
	switch {
	case link.GetState() == "asked":
		return i18n.Textf("risknet link yes %[1]s, or risknet link no %[1]s", link.Id), true
	case link.GetState() == "yes" && link.Institution != "":
		return i18n.Textf("risknet link enter %[1]s, or risknet link refuse %[1]s --reason REASON", link.Id), true
	}
	return Text{}, false
}
