package inbox

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

// entryKind describes how the start page presents one kind of inbox entry, such as "hold_asked".
type entryKind struct {
	name                   string
	topic                  *entryTopic
	singular               web.Phrase    // text for one entry
	plural                 web.Phrase    // text for several entries; %d is their count
	button                 web.Phrase    // text of the button
	defaultDeadline        time.Duration // time allowed if an entry has no deadline of its own
	showsEntriesSeparately bool          // the first few entries each get their own row
}

// entryTopic groups related kinds of inbox entries. name is used in URLs, badge is shown before
// each entry, and note is a hint common to the entries.
type entryTopic struct {
	name        string
	badge, note web.Phrase
}

var (
	holdTopic    = &entryTopic{"holds", web.Phrase("Hold request"), ""}
	escrowTopic  = &entryTopic{"escrows", web.Phrase("Escrow"), ""}
	warningTopic = &entryTopic{"warnings", web.Phrase("Partner warning"), ""}
	// lookBackTopic covers payments that went through ("passed") before their payee was listed.
	lookBackTopic = &entryTopic{
		"passed",
		web.Phrase("Look-back"),
		web.Phrase("Delay settlement of any payments that have not settled yet"),
	}
	// waitingComplaintTopic is complaintTopic with a reminder of the deadline.
	waitingComplaintTopic = &entryTopic{
		"complaints",
		web.Phrase("{entrykinds}Complaint"),
		web.Phrase("If you miss the deadline, the listing has less effect"),
	}
	complaintTopic = &entryTopic{"complaints", waitingComplaintTopic.badge, ""}
	customerTopic  = &entryTopic{"customers", web.Phrase("Your customers"), ""}
	linkTopic      = &entryTopic{"links", web.Phrase("Moved merchants"), ""}
	reportTopic    = &entryTopic{"reports", web.Phrase("Your reports"), ""}
	paymentTopic   = &entryTopic{"payments", web.Phrase("{entrykinds}Payments"), ""}
	productTopic   = &entryTopic{"products", web.Phrase("{entrykinds}Products"), ""}
	ruleTopic      = &entryTopic{"rules", web.Phrase("{entrykinds}Rules"), ""}
	otherTopic     = &entryTopic{"others", web.Phrase("{entrykinds}Other"), ""}
	mineTopic      = &entryTopic{mineFilter, web.Phrase("Mine"), ""}

	decideButton = web.Phrase("Decide")
	viewButton   = web.Phrase("View")
	answerButton = web.Phrase("{entrykinds}Respond")
	openButton   = web.Phrase("{entrykinds}Open")
)

const (
	oneMinute   = time.Minute
	threeHours  = 3 * time.Hour
	twelveHours = 12 * time.Hour
	sevenDays   = 7 * 24 * time.Hour
	thirtyDays  = 30 * 24 * time.Hour
)

var entryKinds = []entryKind{
	{
		name: "payments_stopped", topic: paymentTopic,
		singular: web.Phrase("More payments stopped than usual"),
		plural:   web.Phrase("More payments stopped than usual"),
		button:   viewButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "outcomes_unmatched", topic: otherTopic,
		singular: web.Phrase("Outcomes fit no payment"),
		plural:   web.Phrase("Outcomes fit no payment"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "data_lost", topic: otherTopic,
		singular: web.Phrase("A node is missing your own data"),
		plural:   web.Phrase("Your nodes were missing your own data %d times"),
		button:   viewButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "data_restored", topic: otherTopic,
		singular: web.Phrase("A node was restored from a backup"),
		plural:   web.Phrase("Your nodes were restored from backups %d times"),
		button:   viewButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "steps_conflict", topic: otherTopic,
		singular: web.Phrase("Two of your nodes have accepted conflicting steps"),
		plural:   web.Phrase("Your nodes have accepted conflicting steps %d times"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "hold_asked", topic: holdTopic,
		singular: web.Phrase("Hold the funds for an order"),
		plural:   web.Phrase("Hold the funds for %d orders"),
		button:   decideButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "hold_longer", topic: holdTopic,
		singular: web.Phrase("Police or court request to extend a hold"),
		plural:   web.Phrase("Police or court requests to extend %d holds"),
		button:   decideButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "hold_allowed", topic: holdTopic,
		singular: web.Phrase("Hold approved: hold the funds, then confirm"),
		plural:   web.Phrase("%d holds approved: hold the funds, then confirm"),
		button:   openButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "hold_withdrawn", topic: holdTopic,
		singular: web.Phrase("Hold request withdrawn: release the funds"),
		plural:   web.Phrase("%d hold requests withdrawn: release the funds"),
		button:   openButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "hold_ending", topic: holdTopic,
		singular: web.Phrase("A hold expires soon"),
		plural:   web.Phrase("%d holds expire soon"),
		button:   viewButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	{
		name: "hold_expired", topic: holdTopic,
		singular: web.Phrase("A hold on your merchant's funds has expired"),
		plural:   web.Phrase("%d holds on your merchants' funds have expired"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "holds_doubted", topic: holdTopic,
		singular: web.Phrase("A merchant was cleared: review your holds"),
		plural:   web.Phrase("%d merchants were cleared: review your holds"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "holds_kept", topic: holdTopic,
		singular: web.Phrase("A complaint succeeded, but holds ordered by police or a court remain"),
		plural:   web.Phrase("%d complaints succeeded, but holds ordered by police or a court remain"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "holds_unmatched", topic: holdTopic,
		singular: web.Phrase("Holds may be affected by a successful complaint"),
		plural:   web.Phrase("Holds may be affected by %d successful complaints"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "holds_conceded", topic: holdTopic,
		singular: web.Phrase("Holds were withdrawn after a successful complaint"),
		plural:   web.Phrase("Holds were withdrawn after %d successful complaints"),
		button:   viewButton, defaultDeadline: sevenDays, showsEntriesSeparately: true,
	},
	{
		name: "payments_passed", topic: lookBackTopic,
		singular: web.Phrase("%d payments passed before the payee was listed"),
		plural:   web.Phrase("%d payees were listed after payments to them had passed"),
		button:   viewButton, defaultDeadline: threeHours,
	},
	{
		name: "warning_received", topic: warningTopic,
		singular: web.Phrase("A partner sent a warning about %d orders"),
		plural:   web.Phrase("%d partner warnings need your response"),
		button:   answerButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	{
		name: "holds_not_theirs", topic: holdTopic,
		singular: web.Phrase("A partner requested holds on orders that its customers did not pay for"),
		plural:   web.Phrase("%d partners requested holds on orders that their customers did not pay for"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "escrow_possible", topic: escrowTopic,
		singular: web.Phrase("You can withhold a reported merchant's funds until delivery"),
		plural:   web.Phrase("You can withhold funds from %d merchants until delivery"),
		button:   decideButton, defaultDeadline: threeHours,
	},
	{
		name: "escrow_decide", topic: escrowTopic,
		singular: web.Phrase("Decide on %d orders in escrow"),
		plural:   web.Phrase("%d escrows await your decision"),
		button:   decideButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	{
		name: "escrow_expiring", topic: escrowTopic,
		singular: web.Phrase("The listings behind an escrow expire soon"),
		plural:   web.Phrase("The listings behind %d escrows expire soon"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "escrow_due", topic: escrowTopic,
		singular: web.Phrase("Pay out or return the funds for %d orders in escrow"),
		plural:   web.Phrase("%d escrows have orders to pay out or return"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "escrow_ended", topic: escrowTopic,
		singular: web.Phrase("An escrow has ended: the funds are due to the merchant"),
		plural:   web.Phrase("%d escrows have ended: the funds are due to the merchants"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "escrow_suspended", topic: escrowTopic,
		singular: web.Phrase("An escrow is suspended and accepts no new orders"),
		plural:   web.Phrase("%d escrows are suspended and accept no new orders"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "escrow_needs_merchant", topic: escrowTopic,
		singular: web.Phrase("Token key rotated: re-enter the merchant for an escrow"),
		plural:   web.Phrase("Token key rotated: re-enter the merchants for %d escrows"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "complaint_waits", topic: waitingComplaintTopic,
		singular: web.Phrase("A complaint about a report needs your response"),
		plural:   web.Phrase("%d complaints about reports need your response"),
		button:   answerButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	{
		name: "complaint_late", topic: complaintTopic,
		singular: web.Phrase("Your response to a complaint is overdue"),
		plural:   web.Phrase("Overdue complaints that need your response: %d"),
		button:   answerButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "complaints_passed", topic: complaintTopic,
		singular: web.Phrase("Institutions have forwarded complaints to you"),
		plural:   web.Phrase("Institutions have forwarded complaints to you"),
		button:   openButton, defaultDeadline: twelveHours,
	},
	{
		name: "products_asked", topic: productTopic,
		singular: web.Phrase("Acquirers have requested products"),
		plural:   web.Phrase("Acquirers have requested products"),
		button:   openButton, defaultDeadline: twelveHours,
	},
	{
		name: "subject_listed", topic: customerTopic,
		singular: web.Phrase("One of your customers was listed"),
		plural:   web.Phrase("%d of your customers were listed"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "link_asked", topic: linkTopic,
		singular: web.Phrase("Is one of your merchants part of a reported case?"),
		plural:   web.Phrase("Are %d of your merchants part of reported cases?"),
		button:   answerButton, defaultDeadline: twelveHours,
	},
	{
		name: "link_requested", topic: linkTopic,
		singular: web.Phrase("An acquirer has found a reported merchant under a new number"),
		plural:   web.Phrase("Acquirers have found %d reported merchants under new numbers"),
		button:   decideButton, defaultDeadline: twelveHours,
	},
	{
		name: "link_entered", topic: linkTopic,
		singular: web.Phrase("The hub has linked one of your merchants to a case"),
		plural:   web.Phrase("The hub has linked %d of your merchants to cases"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "link_refused", topic: linkTopic,
		singular: web.Phrase("The hub declined to link a merchant to a case"),
		plural:   web.Phrase("The hub declined to link %d merchants to cases"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "link_ended", topic: linkTopic,
		singular: web.Phrase("A merchant is no longer linked to a case"),
		plural:   web.Phrase("%d merchants are no longer linked to cases"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "link_passed", topic: linkTopic,
		singular: web.Phrase("You have asked the hub to link a merchant to a case"),
		plural:   web.Phrase("You have asked the hub to link %d merchants to cases"),
		button:   viewButton, defaultDeadline: thirtyDays,
	},
	{
		name: "listings_doubted", topic: reportTopic,
		singular: web.Phrase("New listings may be wrong"),
		plural:   web.Phrase("%d imports may be wrong"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "suspension_open", topic: reportTopic,
		singular: web.Phrase("Suspended listings await a decision"),
		plural:   web.Phrase("%d listing suspensions await a decision"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "member_takes_back", topic: reportTopic,
		singular: web.Phrase("A member frequently undoes its imports"),
		plural:   web.Phrase("%d members frequently undo their imports"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "member_errors", topic: reportTopic,
		singular: web.Phrase("A member has repeatedly reported in error"),
		plural:   web.Phrase("%d members have repeatedly reported in error"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "member_silenced", topic: reportTopic,
		singular: web.Phrase("A member's listings no longer stop payments"),
		plural:   web.Phrase("The listings of %d members no longer stop payments"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "import_hits_payees", topic: reportTopic,
		singular: web.Phrase("A list that you imported contains many recent payees"),
		plural:   web.Phrase("%d lists that you imported contain many recent payees"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "payments_can_go_on", topic: paymentTopic,
		singular: web.Phrase("%d payments stopped by rules can now proceed"),
		plural:   web.Phrase("Payments stopped by rules can now proceed"),
		button:   viewButton, defaultDeadline: threeHours,
	},
	{
		name: "payments_cleared", topic: paymentTopic,
		singular: web.Phrase("The payee of earlier payments was listed by mistake"),
		plural:   web.Phrase("%d listings of earlier payees were mistakes"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "subject_suspended", topic: customerTopic,
		singular: web.Phrase("The listing for one of your customers is suspended"),
		plural:   web.Phrase("The listings for %d of your customers are suspended"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "subject_cleared", topic: customerTopic,
		singular: web.Phrase("One of your customers is no longer listed"),
		plural:   web.Phrase("%d of your customers are no longer listed"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "report_lifted", topic: reportTopic,
		singular: web.Phrase("Someone else has lifted one of your listings"),
		plural:   web.Phrase("Others have lifted %d of your listings"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "report_suspended", topic: reportTopic,
		singular: web.Phrase("The hub has suspended one of your listings"),
		plural:   web.Phrase("The hub has suspended %d of your listings"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "report_resumed", topic: reportTopic,
		singular: web.Phrase("One of your listings is in force again"),
		plural:   web.Phrase("%d of your listings are in force again"),
		button:   viewButton, defaultDeadline: thirtyDays,
	},
	{
		name: "reports_undone", topic: reportTopic,
		singular: web.Phrase("The hub has undone reports that you submitted"),
		plural:   web.Phrase("The hub has undone %d of your imports"),
		button:   viewButton, defaultDeadline: sevenDays, showsEntriesSeparately: true,
	},
	{
		name: "word_lost_weight", topic: reportTopic,
		singular: web.Phrase("Your reports now carry less weight"),
		plural:   web.Phrase("Your reports now carry less weight"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "hold_answered", topic: holdTopic,
		singular: web.Phrase("A partner responded to your request"),
		plural:   web.Phrase("Partners responded to %d of your requests"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "hold_lapsed", topic: holdTopic,
		singular: web.Phrase("Your request got no response in time"),
		plural:   web.Phrase("%d of your requests got no response in time"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "hold_ended", topic: holdTopic,
		singular: web.Phrase("A hold that you requested has ended"),
		plural:   web.Phrase("%d holds that you requested have ended"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "warning_answered", topic: warningTopic,
		singular: web.Phrase("A partner responded to your warning"),
		plural:   web.Phrase("Partners responded to %d of your warnings"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "complaint_moved", topic: complaintTopic,
		singular: web.Phrase("A complaint was updated"),
		plural:   web.Phrase("%d complaints were updated"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "complaint_ended", topic: complaintTopic,
		singular: web.Phrase("A complaint was closed"),
		plural:   web.Phrase("%d complaints were closed"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "complaint_passed", topic: complaintTopic,
		singular: web.Phrase("You have forwarded a complaint to the hub"),
		plural:   web.Phrase("You have forwarded %d complaints to the hub"),
		button:   viewButton, defaultDeadline: thirtyDays,
	},
	{
		name: "product_asked", topic: productTopic,
		singular: web.Phrase("You requested a product from the hub"),
		plural:   web.Phrase("You requested %d products from the hub"),
		button:   viewButton, defaultDeadline: thirtyDays,
	},
	{
		name: "product_decided", topic: productTopic,
		singular: web.Phrase("The hub has decided on a product request"),
		plural:   web.Phrase("The hub has decided on requests for %d products"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "own_control_ending", topic: otherTopic,
		singular: web.Phrase("One of your own lists or strict exceptions expires soon"),
		plural:   web.Phrase("%d of your own lists or strict exceptions expire soon"),
		button:   viewButton, defaultDeadline: sevenDays, showsEntriesSeparately: true,
	},
	{
		name: "own_control_ended", topic: otherTopic,
		singular: web.Phrase("One of your own lists or strict exceptions has expired"),
		plural:   web.Phrase("%d of your own lists or strict exceptions have expired"),
		button:   viewButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "allowed_reported", topic: customerTopic,
		singular: web.Phrase("A subject that you allow has a new report"),
		plural:   web.Phrase("Subjects that you allow have %d new reports"),
		button:   viewButton, defaultDeadline: threeHours,
	},
	{
		name: "inbox_full", topic: otherTopic,
		singular: web.Phrase("The inbox was full, and some entries were dropped"),
		plural:   web.Phrase("The inbox was full, and some entries were dropped"),
		button:   viewButton, defaultDeadline: twelveHours,
	},
	{
		name: "exceptions_unneeded", topic: customerTopic,
		singular: web.Phrase("Some of your exceptions are no longer needed"),
		plural:   web.Phrase("Some of your exceptions are no longer needed"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
	{
		name: "rule_refuses_good_customers", topic: ruleTopic,
		singular: web.Phrase("A rule is stopping mostly legitimate customers"),
		plural:   web.Phrase("%d rules are stopping mostly legitimate customers"),
		button:   viewButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	// In the next two names, "braked" means that nodes automatically reverted new rules.
	{
		name: "members_braked", topic: ruleTopic,
		singular: web.Phrase("A new rule set is stopping legitimate payments"),
		plural:   web.Phrase("%d new rule sets are stopping legitimate payments"),
		button:   viewButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "rules_braked", topic: ruleTopic,
		singular: web.Phrase("New rules stopped too many legitimate payments and were rolled back"),
		plural:   web.Phrase("New rules stopped too many legitimate payments and were rolled back"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "own_rules_braked", topic: ruleTopic,
		singular: web.Phrase("Your own rules stopped too many payments and were rolled back"),
		plural:   web.Phrase("Your own rules stopped too many payments and were rolled back"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "rules_altered", topic: ruleTopic,
		singular: web.Phrase("Active rules do not mean what was typed"),
		plural:   web.Phrase("Active rules do not mean what was typed"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "own_rules_lost", topic: ruleTopic,
		singular: web.Phrase("Two nodes each published your own rules, and one rule set was superseded"),
		plural:   web.Phrase("Two nodes each published your own rules, and one rule set was superseded"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "purposes_changed", topic: otherTopic,
		singular: web.Phrase("The hub has changed the purposes for which you may use the data"),
		plural:   web.Phrase("The hub has changed the purposes for which you may use the data"),
		button:   viewButton, defaultDeadline: threeHours, showsEntriesSeparately: true,
	},
	{
		name: "token_key_closed", topic: otherTopic,
		singular: web.Phrase("Own lists or exceptions are no longer in force, because their token key is closed"),
		plural:   web.Phrase("Own lists or exceptions are no longer in force, because their token key is closed"),
		button:   viewButton, defaultDeadline: oneMinute, showsEntriesSeparately: true,
	},
	{
		name: "token_key_new", topic: otherTopic,
		singular: web.Phrase("Key rotation in progress: import your lists again"),
		plural:   web.Phrase("Key rotation in progress: import your lists again"),
		button:   viewButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	{
		name: "auditor_key_new", topic: otherTopic,
		singular: web.Phrase("An auditor has a new sealing key"),
		plural:   web.Phrase("%d auditors have new sealing keys"),
		button:   viewButton, defaultDeadline: sevenDays, showsEntriesSeparately: true,
	},
	{
		name: "partner_suspended", topic: otherTopic,
		singular: web.Phrase("A partner is suspended"),
		plural:   web.Phrase("%d partners are suspended"),
		button:   viewButton, defaultDeadline: twelveHours, showsEntriesSeparately: true,
	},
	{
		name: "partner_exited", topic: otherTopic,
		singular: web.Phrase("A partner has left the network"),
		plural:   web.Phrase("%d partners have left the network"),
		button:   viewButton, defaultDeadline: sevenDays, showsEntriesSeparately: true,
	},
	{
		name: "partner_resumed", topic: otherTopic,
		singular: web.Phrase("A partner is no longer suspended"),
		plural:   web.Phrase("%d partners are no longer suspended"),
		button:   viewButton, defaultDeadline: sevenDays, showsEntriesSeparately: true,
	},
	{
		name: "rules_changed", topic: ruleTopic,
		singular: web.Phrase("The rules have changed"),
		plural:   web.Phrase("The rules have changed %d times"),
		button:   viewButton, defaultDeadline: sevenDays,
	},
}

// lookupEntryKind looks up an entry kind by name. It returns a generic kind for unknown names,
// which newer nodes may send.
func lookupEntryKind(kindName string) *entryKind {
	if i := slices.IndexFunc(entryKinds, func(k entryKind) bool { return k.name == kindName }); i >= 0 {
		return &entryKinds[i]
	}
	name := web.Phrase(strings.ReplaceAll(kindName, "_", " "))
	return &entryKind{kindName, otherTopic, name, name, viewButton, sevenDays, false}
}

// describeEntry returns a one-sentence description of an inbox entry.
func describeEntry(l web.Locale, e *apiv1.InboxEntry) string {
	n := max(1, int(e.Count))
	if e.What == "payments_passed" || e.What == "payments_can_go_on" {
		n = int(e.Payments)
	}
	if listing.IsAboutTermination(e) {
		return l.Translate("One of your customers matches a terminated merchant")
	}
	if e.What == "subject_listed" && risk.IsOnboardingOnly(e.Purposes...) {
		return l.Translate("Customers listed for onboarding only: %d", n)
	}
	if e.Group != "" && n > 1 {
		return l.WithCount(lookupEntryKind(e.What).plural, n)
	}
	if len(e.Rules) > 0 {
		return l.Translate("%s: %s", l.WithCount(lookupEntryKind(e.What).singular, n), strings.Join(e.Rules, ", "))
	}
	return l.WithCount(lookupEntryKind(e.What).singular, n)
}

// noticeKinds are the kinds of inbox entries that require no action.
var noticeKinds = []string{
	"complaint_passed", "complaint_moved", "complaint_ended", "product_asked", "product_decided",
	"link_passed", "link_entered", "link_refused", "link_ended", "hold_answered", "hold_ended", "holds_conceded",
	"warning_answered", "report_resumed", "partner_resumed", "rules_changed",
}

// hubNoticeKinds are the kinds that count as notices only for the hub. They report changes that the
// hub made itself.
var hubNoticeKinds = []string{"partner_suspended", "partner_exited"}

// noticeFilter is the value of the "what" query parameter that makes the inbox show notices.
const noticeFilter = "notices"

// mineFilter selects the entries that the user has taken.
const mineFilter = "mine"

func (h *Handlers) isNotice(e *apiv1.InboxEntry) bool {
	return slices.Contains(noticeKinds, e.What) || h.Role == web.RoleHub && slices.Contains(hubNoticeKinds, e.What)
}

// SplitNotices separates entries that require action from notices.
func (h *Handlers) SplitNotices(entries []*apiv1.InboxEntry) (tasks, notices []*apiv1.InboxEntry) {
	for _, e := range entries {
		if h.isNotice(e) {
			notices = append(notices, e)
		} else {
			tasks = append(tasks, e)
		}
	}
	return tasks, notices
}

// partnerEntryTitles holds the titles of inbox entries about partners. A partner is another
// institution with which this one exchanges fraud warnings and hold requests.
var partnerEntryTitles = []web.Field{
	{Name: "hold_asked", Label: "Hold request from a partner: decision needed"},
	{Name: "hold_allowed", Label: "Hold approved: hold the funds, then confirm"},
	{Name: "hold_longer", Label: "Police or court request to extend a hold: decision needed"},
	{Name: "hold_withdrawn", Label: "Hold request withdrawn: release the funds"},
	{Name: "hold_expired", Label: "A hold on your merchant's funds has expired"},
	{Name: "hold_answered", Label: "Your hold request got a response"},
	{Name: "hold_lapsed", Label: "Your hold request got no response"},
	{Name: "hold_ended", Label: "A hold that you requested has ended"},
	{Name: "holds_not_theirs", Label: "A partner requested holds on orders not paid for by its customers"},
	{Name: "warning_received", Label: "A partner sent a warning about orders"},
	{Name: "warning_answered", Label: "Your warning got a response"},
}

// partnerLink returns the URL for an entry about a hold, a warning or a partner, and "" for other
// entries.
func partnerLink(e *apiv1.InboxEntry) string {
	switch {
	case e.Hold != "":
		return "holds/" + e.Hold
	case e.Group != "":
		return holds.HoldGroupURL(e.Group)
	case e.Warning != "":
		return "warnings/" + e.Warning
	case e.What == "holds_not_theirs":
		return "holds/partners"
	case strings.HasPrefix(e.What, "partner_"):
		return web.URL("holds", url.Values{"partner": {e.Partner}})
	}
	return ""
}

// isPendingHoldRequest reports whether an entry concerns a hold request for which no money is being
// held yet. Such a request expires at the entry's due time.
func isPendingHoldRequest(e *apiv1.InboxEntry) bool {
	return e.What == "hold_asked" || e.What == "hold_allowed" && e.Outcome == partner.Asked
}

func fillPartnerTexts(l web.Locale, entry *inboxEntry) {
	about := []string{entry.Partner}
	if entry.Order != "" {
		about = append(about, l.Translate("order %s", entry.Order))
	}
	switch {
	case entry.Warning != "" && entry.Count > 1:
		about = append(about, l.Translate("additional orders: %d", entry.Count-1))
	case entry.Warning == "" && entry.Group == "" && entry.Count != 0:
		about = append(about, l.Translate("requests: %d", entry.Count))
	}
	entry.Summary = strings.Join(about, l.Translate(", "))
	switch {
	case entry.Hold != "", entry.Group != "" && entry.Outcome != "":
		entry.OutcomeText = l.Format(fields.HoldStates.Text(entry.Outcome))
		if isPendingHoldRequest(entry.InboxEntry) && entry.What == "hold_allowed" {
			entry.OutcomeText = l.Format(fields.AllowedHoldState)
		}
		if entry.Reason != "" {
			reason := l.Format(slices.Concat(fields.RefusalReasons, fields.ReleaseReasons).Text(entry.Reason))
			entry.OutcomeText = l.Translate("%s: %s", entry.OutcomeText, reason)
		}
		if entry.Longer == partner.Refused || entry.Longer == partner.Granted { // Longer holds the answer to an extension request
			extension := l.LookupLabel([]web.Field{
				{Name: partner.Granted, Label: "extended as the police or a court requested"},
				{Name: partner.Refused, Label: "extension refused"},
			}, entry.Longer)
			entry.OutcomeText = l.JoinWords(entry.OutcomeText, extension)
		}
	case entry.Warning != "":
		entry.OutcomeText = l.Format(fields.WarningStates.Text(entry.Outcome))
	}
	switch {
	case entry.DueMs == 0:
	case isPendingHoldRequest(entry.InboxEntry):
		entry.DueText = l.Translate("respond by %s", l.FormatDayTime(time.UnixMilli(entry.DueMs), wallclock.Now()))
	case entry.Hold != "", entry.Group != "":
		entry.DueText = l.Translate("held until %s", l.FormatDayTime(time.UnixMilli(entry.DueMs), wallclock.Now()))
	}
}
