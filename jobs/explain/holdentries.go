package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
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
		texts = append(texts, i18n.Textf("%[1]s of %[2]s orders from one merchant", FormatNumber(int(e.Count)), FormatNumber(int(e.GroupSize))))
	case e.Group != "":
		texts = append(texts, i18n.Textf("%[1]s from one merchant", i18n.Count(int(e.Count), "order")))
	}
	if e.What == "hold_ending" && e.State != "done" {
		texts = append(texts, i18n.Textf("the merchant is paid when the hold expires, unless the funds are returned to the payer first; the police or a court can also have the hold extended"))
	}
	if e.What == "hold_expired" && e.State != "done" {
		texts = append(texts, i18n.Textf("the hold no longer keeps the funds; check that they were paid out to the merchant, or record their return to the payer"))
	}
	return texts
}

func explainComplaintOutcome(outcome string, isListedByOtherInstitution bool) Text {
	switch {
	case outcome == risk.Lapsed.String():
		return i18n.Textf("a listing of this merchant has lapsed, because its reporter did not respond to a complaint")
	case isListedByOtherInstitution:
		return i18n.Textf("a listing of this merchant was lifted after a complaint")
	case outcome == risk.Overturned.String():
		return i18n.Textf("the hub has overturned your listing of this merchant")
	}
	return i18n.Textf("you have accepted a complaint about this merchant")
}

// ComplaintHolds explains what happened to some holds when a complaint ended. count is the number
// of holds, and kind is the kind of the inbox entry about them.
func ComplaintHolds(kind string, count int) Text {
	holds := i18n.Count(count, "hold")
	switch kind {
	case "holds_conceded":
		return i18n.Textf("your node has withdrawn %[1]s on the merchant's orders", holds)
	case "holds_kept":
		return i18n.Textf("your node has kept %[1]s with a police or court reference; inform that authority of the complaint's outcome", holds)
	case "holds_unmatched":
		return i18n.Textf("your node has kept %[1]s with the same risk type but no known merchant; withdraw any that concern this merchant", holds)
	}
	return i18n.Textf("you requested %[1]s on the merchant's orders, and your node has not withdrawn any; withdraw any that you no longer need", holds)
}
