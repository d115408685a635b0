package console

import (
	"regexp"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// entryKind describes how the start page presents one kind of inbox entry, such as "hold_asked".
type entryKind struct {
	name                   string
	topic                  *entryTopic
	singular               phrase        // text for one entry
	plural                 phrase        // text for several entries; %d is their count
	button                 phrase        // text of the button
	defaultDeadline        time.Duration // time allowed if an entry has no deadline of its own
	showsEntriesSeparately bool          // the first few entries each get their own row
}

// phrase is an English text that the catalogue translates.
type phrase string

// These patterns match a count followed by an English plural, so that withCount can substitute the
// singular if the count is 1.
var (
	pluralPattern    = regexp.MustCompile(`%d ((?:new |more )?[a-z]+)s\b`)
	pluralIesPattern = regexp.MustCompile(`%d ((?:new |more )?[a-z]+)ies\b`)
)

// withCount returns p in the page's language, with n substituted for %d.
func (l locale) withCount(p phrase, n int) string {
	text := l.translate(string(p))
	if n == 1 {
		text = pluralPattern.ReplaceAllString(pluralIesPattern.ReplaceAllString(text, "%d ${1}y"), "%d $1")
	}
	return strings.ReplaceAll(text, "%d", explain.FormatNumber(n))
}

// entryTopic groups related kinds of inbox entries. name is used in URLs, badge is shown before
// each entry, and note is a hint common to the entries.
type entryTopic struct {
	name        string
	badge, note phrase
}

var (
	holdTopic    = &entryTopic{"holds", phrase("Hold request"), ""}
	escrowTopic  = &entryTopic{"escrows", phrase("Escrow"), ""}
	warningTopic = &entryTopic{"warnings", phrase("Partner warning"), ""}
	// lookBackTopic covers payments that went through ("passed") before their payee was listed.
	lookBackTopic = &entryTopic{"passed", phrase("Look-back"), phrase("Delay settlement of any payments that have not settled yet")}
	// waitingComplaintTopic is complaintTopic with a reminder of the deadline.
	waitingComplaintTopic = &entryTopic{"complaints", phrase("{entrykinds}Complaint"), phrase("If you miss the deadline, the listing has less effect")}
	complaintTopic        = &entryTopic{"complaints", waitingComplaintTopic.badge, ""}
	customerTopic         = &entryTopic{"customers", phrase("Your customers"), ""}
	linkTopic             = &entryTopic{"links", phrase("Moved merchants"), ""}
	reportTopic           = &entryTopic{"reports", phrase("Your reports"), ""}
	paymentTopic          = &entryTopic{"payments", phrase("{entrykinds}Payments"), ""}
	productTopic          = &entryTopic{"products", phrase("{entrykinds}Products"), ""}
	ruleTopic             = &entryTopic{"rules", phrase("{entrykinds}Rules"), ""}
	otherTopic            = &entryTopic{"others", phrase("Notice"), ""}

	decideButton, viewButton, answerButton, openButton = phrase("Decide"), phrase("Look"), phrase("{entrykinds}Answer"), phrase("{entrykinds}Open")
)

const (
	oneMinute   = time.Minute
	threeHours  = 3 * time.Hour
	twelveHours = 12 * time.Hour
	sevenDays   = 7 * 24 * time.Hour
	thirtyDays  = 30 * 24 * time.Hour
)

var entryKinds = []entryKind{
	{"payments_stopped", paymentTopic, phrase("More payments are stopped than usual"), phrase("More payments are stopped than usual"), viewButton, oneMinute, true},
	{"data_lost", otherTopic,
		phrase("A node has lost your own data"),
		phrase("Your nodes have lost own data %d times"),
		viewButton, oneMinute, true},
	{"data_restored", otherTopic,
		phrase("A node was restored from a backup"),
		phrase("Your nodes were restored from backups %d times"),
		viewButton, oneMinute, true},
	{"steps_conflict", otherTopic,
		phrase("Two of your nodes have accepted conflicting steps"),
		phrase("Your nodes have accepted conflicting steps %d times"),
		viewButton, threeHours, true},
	{"hold_asked", holdTopic, phrase("Hold the money of an order"), phrase("Hold the money of %d orders"), decideButton, threeHours, true},
	{"hold_longer", holdTopic, phrase("Police or a court want a hold extended"), phrase("Police or a court want %d holds extended"), decideButton, threeHours, true},
	{"hold_allowed", holdTopic, phrase("A hold was allowed: hold the money, then confirm it"), phrase("%d holds were allowed: hold the money, then confirm it"), openButton, threeHours, true},
	{"hold_withdrawn", holdTopic, phrase("A hold is not needed any more: release the money"), phrase("%d holds are not needed any more: release the money"), openButton, threeHours, true},
	{"hold_ending", holdTopic, phrase("A hold ends soon"), phrase("%d holds end soon"), viewButton, twelveHours, true},
	{"holds_doubted", holdTopic, phrase("A merchant was cleared: review your holds"), phrase("%d merchants were cleared: review your holds"), viewButton, threeHours, true},
	{"holds_kept", holdTopic, phrase("A complaint succeeded, but holds ordered by police or a court remain"), phrase("%d complaints succeeded, but holds ordered by police or a court remain"), viewButton, threeHours, true},
	{"holds_unmatched", holdTopic, phrase("Holds may be affected by a successful complaint"), phrase("Holds may be affected by %d successful complaints"), viewButton, threeHours, true},
	{"holds_conceded", holdTopic, phrase("Holds were withdrawn after a successful complaint"), phrase("Holds were withdrawn after %d successful complaints"), viewButton, sevenDays, true},
	{"payments_passed", lookBackTopic, phrase("%d payments passed before the payee was listed"), phrase("%d payees were listed after payments had passed"), viewButton, threeHours, false},
	{"warning_received", warningTopic, phrase("A partner warns of %d orders"), phrase("%d warnings from partners await an answer"), answerButton, twelveHours, true},
	{"holds_not_theirs", holdTopic, phrase("A partner asks for holds on orders that were not paid by its customers"), phrase("%d partners ask for holds on orders that were not paid by their customers"), viewButton, twelveHours, false},
	{"escrow_possible", escrowTopic, phrase("You can withhold a reported merchant's funds until delivery"), phrase("You can withhold funds from %d merchants until delivery"), decideButton, threeHours, false},
	{"escrow_decide", escrowTopic, phrase("Decide about %d orders in an escrow"), phrase("%d escrows await your decision"), decideButton, twelveHours, true},
	{"escrow_expiring", escrowTopic, phrase("An escrow ends soon, because its listings expire"), phrase("%d escrows end soon, because their listings expire"), viewButton, twelveHours, false},
	{"escrow_due", escrowTopic, phrase("Pay out or return the funds for %d orders in an escrow"), phrase("%d escrows have orders to pay out or return"), viewButton, twelveHours, false},
	{"escrow_ended", escrowTopic, phrase("An escrow has ended: the merchant gets its money"), phrase("%d escrows have ended: the merchants get their money"), viewButton, twelveHours, false},
	{"escrow_suspended", escrowTopic, phrase("An escrow is suspended and accepts no new orders"), phrase("%d escrows are suspended and accept no new orders"), viewButton, twelveHours, false},
	{"escrow_needs_merchant", escrowTopic, phrase("The token key has changed: enter an escrow's merchant again"), phrase("The token key has changed: enter the merchants of %d escrows again"), viewButton, twelveHours, false},
	{"complaint_waits", waitingComplaintTopic, phrase("A complaint about a report needs your response"), phrase("%d complaints about reports need your response"), answerButton, twelveHours, true},
	{"complaint_late", complaintTopic, phrase("Your response to a complaint is overdue"), phrase("Overdue complaints that need your response: %d"), answerButton, oneMinute, true},
	{"complaints_passed", complaintTopic, phrase("Institutions have forwarded complaints to you"), phrase("Institutions have forwarded complaints to you"), openButton, twelveHours, false},
	{"products_asked", productTopic, phrase("Acquirers have requested products"), phrase("Acquirers have requested products"), openButton, twelveHours, false},
	{"subject_listed", customerTopic, phrase("One of your customers was listed"), phrase("%d of your customers were listed"), viewButton, twelveHours, false},
	{"link_asked", linkTopic, phrase("Is one of your merchants part of a reported case?"), phrase("Are %d of your merchants part of reported cases?"), answerButton, twelveHours, false},
	{"link_requested", linkTopic, phrase("An acquirer has found a reported merchant under a new number"), phrase("Acquirers have found %d reported merchants under new numbers"), decideButton, twelveHours, false},
	{"link_entered", linkTopic, phrase("The hub has linked one of your merchants to a case"), phrase("The hub has linked %d of your merchants to cases"), viewButton, sevenDays, false},
	{"link_refused", linkTopic, phrase("The hub has refused to link a merchant to a case"), phrase("The hub has refused to link %d merchants to cases"), viewButton, sevenDays, false},
	{"link_ended", linkTopic, phrase("A merchant is no longer linked to a case"), phrase("%d merchants are no longer linked to cases"), viewButton, sevenDays, false},
	{"link_passed", linkTopic, phrase("You have asked the hub to link a merchant to a case"), phrase("You have asked the hub to link %d merchants to cases"), viewButton, thirtyDays, false},
	{"listings_doubted", reportTopic, phrase("New listings may be wrong"), phrase("%d imports may be wrong"), viewButton, threeHours, true},
	{"suspension_open", reportTopic, phrase("Suspended listings await a decision"), phrase("%d suspensions of listings await a decision"), viewButton, twelveHours, false},
	{"member_takes_back", reportTopic, phrase("A member often takes back its imports"), phrase("%d members often take back their imports"), viewButton, twelveHours, false},
	{"member_silenced", reportTopic, phrase("A member's listings no longer stop payments"), phrase("The listings of %d members no longer stop payments"), viewButton, twelveHours, false},
	{"import_hits_payees", reportTopic, phrase("A list that you imported contains many recent payees"), phrase("%d lists that you imported contain many recent payees"), viewButton, threeHours, true},
	{"payments_can_go_on", paymentTopic, phrase("%d payments stopped by rules can now proceed"), phrase("Payments stopped by rules can now proceed"), viewButton, threeHours, false},
	{"payments_cleared", paymentTopic, phrase("The payee of earlier payments was listed by mistake"), phrase("%d listings of earlier payees were mistakes"), viewButton, sevenDays, false},
	{"subject_suspended", customerTopic, phrase("The listing for one of your customers is suspended"), phrase("The listings for %d of your customers are suspended"), viewButton, sevenDays, false},
	{"subject_cleared", customerTopic, phrase("One of your customers is no longer listed"), phrase("%d of your customers are no longer listed"), viewButton, sevenDays, false},
	{"report_lifted", reportTopic, phrase("Someone else has lifted one of your listings"), phrase("Others have lifted %d of your listings"), viewButton, sevenDays, false},
	{"report_suspended", reportTopic, phrase("The hub has suspended one of your listings"), phrase("The hub has suspended %d of your listings"), viewButton, sevenDays, false},
	{"report_resumed", reportTopic, phrase("One of your listings is in force again"), phrase("%d of your listings are in force again"), viewButton, thirtyDays, false},
	{"reports_undone", reportTopic, phrase("The hub has undone reports that you submitted"), phrase("The hub has undone %d of your imports"), viewButton, sevenDays, true},
	{"word_lost_weight", reportTopic, phrase("Your reports now carry less weight"), phrase("Your reports now carry less weight"), viewButton, sevenDays, false},
	{"hold_answered", holdTopic, phrase("A partner has answered your request"), phrase("Partners have answered %d of your requests"), viewButton, sevenDays, false},
	{"hold_lapsed", holdTopic, phrase("Your request was not answered in time"), phrase("%d of your requests were not answered in time"), viewButton, sevenDays, false},
	{"hold_ended", holdTopic, phrase("A hold that you have asked for has ended"), phrase("%d holds that you requested have ended"), viewButton, sevenDays, false},
	{"warning_answered", warningTopic, phrase("A partner has answered your warning"), phrase("Partners have answered %d of your warnings"), viewButton, sevenDays, false},
	{"complaint_moved", complaintTopic, phrase("A complaint has a new step"), phrase("%d complaints have new steps"), viewButton, sevenDays, false},
	{"complaint_ended", complaintTopic, phrase("A complaint has ended"), phrase("%d complaints have ended"), viewButton, sevenDays, false},
	{"complaint_passed", complaintTopic, phrase("You have forwarded a complaint to the hub"), phrase("You have forwarded %d complaints to the hub"), viewButton, thirtyDays, false},
	{"product_asked", productTopic, phrase("You have asked the hub for a product"), phrase("You have asked the hub for %d products"), viewButton, thirtyDays, false},
	{"product_decided", productTopic, phrase("The hub has decided on a product request"), phrase("The hub has decided on requests for %d products"), viewButton, sevenDays, false},
	{"exceptions_unneeded", customerTopic, phrase("Some of your exceptions are no longer needed"), phrase("Some of your exceptions are no longer needed"), viewButton, sevenDays, false},
	{"rule_refuses_good_customers", ruleTopic, phrase("A rule is refusing mostly legitimate customers"), phrase("%d rules are refusing mostly legitimate customers"), viewButton, twelveHours, true},
	// In the next two names, "braked" means that nodes automatically reverted new rules.
	{"members_braked", ruleTopic, phrase("A new rule set is stopping legitimate payments"), phrase("%d new rule sets are stopping legitimate payments"), viewButton, oneMinute, true},
	{"rules_braked", ruleTopic, phrase("New rules stopped too many legitimate payments and were reverted"), phrase("New rules stopped too many legitimate payments and were reverted"), viewButton, threeHours, true},
	{"purposes_changed", otherTopic, phrase("The hub has changed the purposes for which you may use the data"), phrase("The hub has changed the purposes for which you may use the data"), viewButton, threeHours, true},
	{"auditor_key_new", otherTopic, phrase("An auditor has a new sealing key"), phrase("%d auditors have new sealing keys"), viewButton, sevenDays, true},
	{"partner_suspended", otherTopic, phrase("A partner is suspended"), phrase("%d partners are suspended"), viewButton, twelveHours, true},
	{"partner_exited", otherTopic, phrase("A partner has left the network"), phrase("%d partners have left the network"), viewButton, sevenDays, true},
	{"partner_resumed", otherTopic, phrase("A partner is no longer suspended"), phrase("%d partners are no longer suspended"), viewButton, sevenDays, true},
	{"rules_changed", ruleTopic, phrase("The rules have changed"), phrase("The rules have changed %d times"), viewButton, sevenDays, false},
}

// lookupEntryKind looks up an entry kind by name. It returns a generic kind for unknown names,
// which newer nodes may send.
func lookupEntryKind(kindName string) *entryKind {
	if i := slices.IndexFunc(entryKinds, func(k entryKind) bool { return k.name == kindName }); i >= 0 {
		return &entryKinds[i]
	}
	name := phrase(strings.ReplaceAll(kindName, "_", " "))
	return &entryKind{kindName, otherTopic, name, name, viewButton, sevenDays, false}
}

// describeEntry returns a one-sentence description of an inbox entry.
func (l locale) describeEntry(e *apiv1.InboxEntry) string {
	n := max(1, int(e.Count))
	if e.What == "payments_passed" || e.What == "payments_can_go_on" {
		n = int(e.Payments)
	}
	if e.Group != "" && n > 1 {
		return l.withCount(lookupEntryKind(e.What).plural, n)
	}
	return l.withCount(lookupEntryKind(e.What).singular, n)
}
