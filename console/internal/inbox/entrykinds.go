package inbox

import (
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/partner"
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
	lookBackTopic = &entryTopic{"passed", web.Phrase("Look-back"), web.Phrase("Delay settlement of any payments that have not settled yet")}
	// waitingComplaintTopic is complaintTopic with a reminder of the deadline.
	waitingComplaintTopic = &entryTopic{"complaints", web.Phrase("{entrykinds}Complaint"), web.Phrase("If you miss the deadline, the listing has less effect")}
	complaintTopic        = &entryTopic{"complaints", waitingComplaintTopic.badge, ""}
	customerTopic         = &entryTopic{"customers", web.Phrase("Your customers"), ""}
	linkTopic             = &entryTopic{"links", web.Phrase("Moved merchants"), ""}
	reportTopic           = &entryTopic{"reports", web.Phrase("Your reports"), ""}
	paymentTopic          = &entryTopic{"payments", web.Phrase("{entrykinds}Payments"), ""}
	productTopic          = &entryTopic{"products", web.Phrase("{entrykinds}Products"), ""}
	ruleTopic             = &entryTopic{"rules", web.Phrase("{entrykinds}Rules"), ""}
	otherTopic            = &entryTopic{"others", web.Phrase("Notice"), ""}

	decideButton, viewButton, answerButton, openButton = web.Phrase("Decide"), web.Phrase("Look"), web.Phrase("{entrykinds}Answer"), web.Phrase("{entrykinds}Open")
)

const (
	oneMinute   = time.Minute
	threeHours  = 3 * time.Hour
	twelveHours = 12 * time.Hour
	sevenDays   = 7 * 24 * time.Hour
	thirtyDays  = 30 * 24 * time.Hour
)

var entryKinds = []entryKind{
	{"payments_stopped", paymentTopic, web.Phrase("More payments are stopped than usual"), web.Phrase("More payments are stopped than usual"), viewButton, oneMinute, true},
	{"data_lost", otherTopic,
		web.Phrase("A node has lost your own data"),
		web.Phrase("Your nodes have lost own data %d times"),
		viewButton, oneMinute, true},
	{"data_restored", otherTopic,
		web.Phrase("A node was restored from a backup"),
		web.Phrase("Your nodes were restored from backups %d times"),
		viewButton, oneMinute, true},
	{"steps_conflict", otherTopic,
		web.Phrase("Two of your nodes have accepted conflicting steps"),
		web.Phrase("Your nodes have accepted conflicting steps %d times"),
		viewButton, threeHours, true},
	{"hold_asked", holdTopic, web.Phrase("Hold the money of an order"), web.Phrase("Hold the money of %d orders"), decideButton, threeHours, true},
	{"hold_longer", holdTopic, web.Phrase("Police or a court want a hold extended"), web.Phrase("Police or a court want %d holds extended"), decideButton, threeHours, true},
	{"hold_allowed", holdTopic, web.Phrase("A hold was allowed: hold the money, then confirm it"), web.Phrase("%d holds were allowed: hold the money, then confirm it"), openButton, threeHours, true},
	{"hold_withdrawn", holdTopic, web.Phrase("A hold is not needed any more: release the money"), web.Phrase("%d holds are not needed any more: release the money"), openButton, threeHours, true},
	{"hold_ending", holdTopic, web.Phrase("A hold ends soon"), web.Phrase("%d holds end soon"), viewButton, twelveHours, true},
	{"holds_doubted", holdTopic, web.Phrase("A merchant was cleared: review your holds"), web.Phrase("%d merchants were cleared: review your holds"), viewButton, threeHours, true},
	{"holds_kept", holdTopic, web.Phrase("A complaint succeeded, but holds ordered by police or a court remain"), web.Phrase("%d complaints succeeded, but holds ordered by police or a court remain"), viewButton, threeHours, true},
	{"holds_unmatched", holdTopic, web.Phrase("Holds may be affected by a successful complaint"), web.Phrase("Holds may be affected by %d successful complaints"), viewButton, threeHours, true},
	{"holds_conceded", holdTopic, web.Phrase("Holds were withdrawn after a successful complaint"), web.Phrase("Holds were withdrawn after %d successful complaints"), viewButton, sevenDays, true},
	{"payments_passed", lookBackTopic, web.Phrase("%d payments passed before the payee was listed"), web.Phrase("%d payees were listed after payments had passed"), viewButton, threeHours, false},
	{"warning_received", warningTopic, web.Phrase("A partner warns of %d orders"), web.Phrase("%d warnings from partners await an answer"), answerButton, twelveHours, true},
	{"holds_not_theirs", holdTopic, web.Phrase("A partner asks for holds on orders that were not paid by its customers"), web.Phrase("%d partners ask for holds on orders that were not paid by their customers"), viewButton, twelveHours, false},
	{"escrow_possible", escrowTopic, web.Phrase("You can withhold a reported merchant's funds until delivery"), web.Phrase("You can withhold funds from %d merchants until delivery"), decideButton, threeHours, false},
	{"escrow_decide", escrowTopic, web.Phrase("Decide about %d orders in an escrow"), web.Phrase("%d escrows await your decision"), decideButton, twelveHours, true},
	{"escrow_expiring", escrowTopic, web.Phrase("An escrow ends soon, because its listings expire"), web.Phrase("%d escrows end soon, because their listings expire"), viewButton, twelveHours, false},
	{"escrow_due", escrowTopic, web.Phrase("Pay out or return the funds for %d orders in an escrow"), web.Phrase("%d escrows have orders to pay out or return"), viewButton, twelveHours, false},
	{"escrow_ended", escrowTopic, web.Phrase("An escrow has ended: the merchant gets its money"), web.Phrase("%d escrows have ended: the merchants get their money"), viewButton, twelveHours, false},
	{"escrow_suspended", escrowTopic, web.Phrase("An escrow is suspended and accepts no new orders"), web.Phrase("%d escrows are suspended and accept no new orders"), viewButton, twelveHours, false},
	{"escrow_needs_merchant", escrowTopic, web.Phrase("The token key has changed: enter an escrow's merchant again"), web.Phrase("The token key has changed: enter the merchants of %d escrows again"), viewButton, twelveHours, false},
	{"complaint_waits", waitingComplaintTopic, web.Phrase("A complaint about a report needs your response"), web.Phrase("%d complaints about reports need your response"), answerButton, twelveHours, true},
	{"complaint_late", complaintTopic, web.Phrase("Your response to a complaint is overdue"), web.Phrase("Overdue complaints that need your response: %d"), answerButton, oneMinute, true},
	{"complaints_passed", complaintTopic, web.Phrase("Institutions have forwarded complaints to you"), web.Phrase("Institutions have forwarded complaints to you"), openButton, twelveHours, false},
	{"products_asked", productTopic, web.Phrase("Acquirers have requested products"), web.Phrase("Acquirers have requested products"), openButton, twelveHours, false},
	{"subject_listed", customerTopic, web.Phrase("One of your customers was listed"), web.Phrase("%d of your customers were listed"), viewButton, twelveHours, false},
	{"link_asked", linkTopic, web.Phrase("Is one of your merchants part of a reported case?"), web.Phrase("Are %d of your merchants part of reported cases?"), answerButton, twelveHours, false},
	{"link_requested", linkTopic, web.Phrase("An acquirer has found a reported merchant under a new number"), web.Phrase("Acquirers have found %d reported merchants under new numbers"), decideButton, twelveHours, false},
	{"link_entered", linkTopic, web.Phrase("The hub has linked one of your merchants to a case"), web.Phrase("The hub has linked %d of your merchants to cases"), viewButton, sevenDays, false},
	{"link_refused", linkTopic, web.Phrase("The hub has refused to link a merchant to a case"), web.Phrase("The hub has refused to link %d merchants to cases"), viewButton, sevenDays, false},
	{"link_ended", linkTopic, web.Phrase("A merchant is no longer linked to a case"), web.Phrase("%d merchants are no longer linked to cases"), viewButton, sevenDays, false},
	{"link_passed", linkTopic, web.Phrase("You have asked the hub to link a merchant to a case"), web.Phrase("You have asked the hub to link %d merchants to cases"), viewButton, thirtyDays, false},
	{"listings_doubted", reportTopic, web.Phrase("New listings may be wrong"), web.Phrase("%d imports may be wrong"), viewButton, threeHours, true},
	{"suspension_open", reportTopic, web.Phrase("Suspended listings await a decision"), web.Phrase("%d suspensions of listings await a decision"), viewButton, twelveHours, false},
	{"member_takes_back", reportTopic, web.Phrase("A member often takes back its imports"), web.Phrase("%d members often take back their imports"), viewButton, twelveHours, false},
	{"member_silenced", reportTopic, web.Phrase("A member's listings no longer stop payments"), web.Phrase("The listings of %d members no longer stop payments"), viewButton, twelveHours, false},
	{"import_hits_payees", reportTopic, web.Phrase("A list that you imported contains many recent payees"), web.Phrase("%d lists that you imported contain many recent payees"), viewButton, threeHours, true},
	{"payments_can_go_on", paymentTopic, web.Phrase("%d payments stopped by rules can now proceed"), web.Phrase("Payments stopped by rules can now proceed"), viewButton, threeHours, false},
	{"payments_cleared", paymentTopic, web.Phrase("The payee of earlier payments was listed by mistake"), web.Phrase("%d listings of earlier payees were mistakes"), viewButton, sevenDays, false},
	{"subject_suspended", customerTopic, web.Phrase("The listing for one of your customers is suspended"), web.Phrase("The listings for %d of your customers are suspended"), viewButton, sevenDays, false},
	{"subject_cleared", customerTopic, web.Phrase("One of your customers is no longer listed"), web.Phrase("%d of your customers are no longer listed"), viewButton, sevenDays, false},
	{"report_lifted", reportTopic, web.Phrase("Someone else has lifted one of your listings"), web.Phrase("Others have lifted %d of your listings"), viewButton, sevenDays, false},
	{"report_suspended", reportTopic, web.Phrase("The hub has suspended one of your listings"), web.Phrase("The hub has suspended %d of your listings"), viewButton, sevenDays, false},
	{"report_resumed", reportTopic, web.Phrase("One of your listings is in force again"), web.Phrase("%d of your listings are in force again"), viewButton, thirtyDays, false},
	{"reports_undone", reportTopic, web.Phrase("The hub has undone reports that you submitted"), web.Phrase("The hub has undone %d of your imports"), viewButton, sevenDays, true},
	{"word_lost_weight", reportTopic, web.Phrase("Your reports now carry less weight"), web.Phrase("Your reports now carry less weight"), viewButton, sevenDays, false},
	{"hold_answered", holdTopic, web.Phrase("A partner has answered your request"), web.Phrase("Partners have answered %d of your requests"), viewButton, sevenDays, false},
	{"hold_lapsed", holdTopic, web.Phrase("Your request was not answered in time"), web.Phrase("%d of your requests were not answered in time"), viewButton, sevenDays, false},
	{"hold_ended", holdTopic, web.Phrase("A hold that you have asked for has ended"), web.Phrase("%d holds that you requested have ended"), viewButton, sevenDays, false},
	{"warning_answered", warningTopic, web.Phrase("A partner has answered your warning"), web.Phrase("Partners have answered %d of your warnings"), viewButton, sevenDays, false},
	{"complaint_moved", complaintTopic, web.Phrase("A complaint has a new step"), web.Phrase("%d complaints have new steps"), viewButton, sevenDays, false},
	{"complaint_ended", complaintTopic, web.Phrase("A complaint has ended"), web.Phrase("%d complaints have ended"), viewButton, sevenDays, false},
	{"complaint_passed", complaintTopic, web.Phrase("You have forwarded a complaint to the hub"), web.Phrase("You have forwarded %d complaints to the hub"), viewButton, thirtyDays, false},
	{"product_asked", productTopic, web.Phrase("You have asked the hub for a product"), web.Phrase("You have asked the hub for %d products"), viewButton, thirtyDays, false},
	{"product_decided", productTopic, web.Phrase("The hub has decided on a product request"), web.Phrase("The hub has decided on requests for %d products"), viewButton, sevenDays, false},
	{"exceptions_unneeded", customerTopic, web.Phrase("Some of your exceptions are no longer needed"), web.Phrase("Some of your exceptions are no longer needed"), viewButton, sevenDays, false},
	{"rule_refuses_good_customers", ruleTopic, web.Phrase("A rule is refusing mostly legitimate customers"), web.Phrase("%d rules are refusing mostly legitimate customers"), viewButton, twelveHours, true},
	// In the next two names, "braked" means that nodes automatically reverted new rules.
	{"members_braked", ruleTopic, web.Phrase("A new rule set is stopping legitimate payments"), web.Phrase("%d new rule sets are stopping legitimate payments"), viewButton, oneMinute, true},
	{"rules_braked", ruleTopic, web.Phrase("New rules stopped too many legitimate payments and were reverted"), web.Phrase("New rules stopped too many legitimate payments and were reverted"), viewButton, threeHours, true},
	{"purposes_changed", otherTopic, web.Phrase("The hub has changed the purposes for which you may use the data"), web.Phrase("The hub has changed the purposes for which you may use the data"), viewButton, threeHours, true},
	{"auditor_key_new", otherTopic, web.Phrase("An auditor has a new sealing key"), web.Phrase("%d auditors have new sealing keys"), viewButton, sevenDays, true},
	{"partner_suspended", otherTopic, web.Phrase("A partner is suspended"), web.Phrase("%d partners are suspended"), viewButton, twelveHours, true},
	{"partner_exited", otherTopic, web.Phrase("A partner has left the network"), web.Phrase("%d partners have left the network"), viewButton, sevenDays, true},
	{"partner_resumed", otherTopic, web.Phrase("A partner is no longer suspended"), web.Phrase("%d partners are no longer suspended"), viewButton, sevenDays, true},
	{"rules_changed", ruleTopic, web.Phrase("The rules have changed"), web.Phrase("The rules have changed %d times"), viewButton, sevenDays, false},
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
	if e.Group != "" && n > 1 {
		return l.WithCount(lookupEntryKind(e.What).plural, n)
	}
	return l.WithCount(lookupEntryKind(e.What).singular, n)
}

// noticeKinds are the kinds of inbox entries that only report progress on one of the institution's
// requests. They require no action.
var noticeKinds = []string{"complaint_passed", "complaint_moved", "complaint_ended", "product_asked", "link_passed"}

// hubNoticeKinds are the kinds that count as notices only for the hub. They report changes that the
// hub made itself.
var hubNoticeKinds = []string{"rules_changed", "partner_suspended", "partner_exited", "partner_resumed"}

// noticeFilter is the value of the "what" query parameter that makes the inbox show notices.
const noticeFilter = "notices"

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
var partnerEntryTitles = []web.Field{{Name: "hold_asked", Label: "A partner asks for a hold: decide"}, {Name: "hold_allowed", Label: "A hold was allowed: hold the money, then confirm it"}, {Name: "hold_longer", Label: "Police or a court want a hold extended: decide"},
	{Name: "hold_withdrawn", Label: "A hold is not needed any more: release the money"}, {Name: "hold_answered", Label: "Your hold request was answered"}, {Name: "hold_lapsed", Label: "Nobody has answered your hold request"}, {Name: "hold_ended", Label: "A hold that you have asked for has ended"},
	{Name: "holds_not_theirs", Label: "A partner asks for holds on orders that its customers have not paid"},
	{Name: "warning_received", Label: "A partner warns of orders"}, {Name: "warning_answered", Label: "Your warning was answered"}}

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
	if entry.Amount != 0 {
		about = append(about, partner.Amount(entry.Amount, entry.Currency))
	}
	switch {
	case entry.Warning != "" && entry.Count > 1:
		about = append(about, l.Translate("and more orders: %d", entry.Count-1))
	case entry.Warning == "" && entry.Group == "" && entry.Count != 0:
		about = append(about, l.Translate("requests: %d", entry.Count))
	}
	entry.Summary = strings.Join(about, l.Translate(", "))
	switch {
	case entry.Hold != "", entry.Group != "" && entry.Outcome != "":
		if entry.OutcomeText = l.Format(fields.HoldStates.Text(entry.Outcome)); isPendingHoldRequest(entry.InboxEntry) && entry.What == "hold_allowed" {
			entry.OutcomeText = l.Format(fields.AllowedHoldState)
		}
		if entry.Reason != "" {
			entry.OutcomeText += l.Translate(": ") + l.Format(slices.Concat(fields.RefusalReasons, fields.ReleaseReasons).Text(entry.Reason))
		}
		if entry.Longer == partner.Refused || entry.Longer == partner.Granted { // Longer holds the answer to an extension request
			entry.OutcomeText += l.Translate(", ") + l.LookupLabel([]web.Field{{Name: partner.Granted, Label: "for as long as police or a court want it"}, {Name: partner.Refused, Label: "a later end was refused"}}, entry.Longer)
		}
	case entry.Warning != "":
		entry.OutcomeText = l.Format(fields.WarningStates.Text(entry.Outcome))
	}
	switch {
	case entry.DueMs == 0:
	case isPendingHoldRequest(entry.InboxEntry):
		entry.DueText = l.Translate("answer by %s", l.FormatDayTime(time.UnixMilli(entry.DueMs), wallclock.Now()))
	case entry.Hold != "", entry.Group != "":
		entry.DueText = l.Translate("held until %s", l.FormatDayTime(time.UnixMilli(entry.DueMs), wallclock.Now()))
	}
}
