package console

import (
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/partner"
)

// partnerEntryTitles holds the titles of inbox entries about partners. A partner is another
// institution with which this one exchanges fraud warnings and hold requests.
var partnerEntryTitles = []field{{Name: "hold_asked", Label: "A partner asks for a hold: decide"}, {Name: "hold_allowed", Label: "A hold was allowed: hold the money, then confirm it"}, {Name: "hold_longer", Label: "Police or a court want a hold extended: decide"},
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
		return holdGroupURL(e.Group)
	case e.Warning != "":
		return "warnings/" + e.Warning
	case e.What == "holds_not_theirs":
		return "holds/partners"
	case strings.HasPrefix(e.What, "partner_"):
		return pageURL("holds", url.Values{"partner": {e.Partner}})
	}
	return ""
}

// isPendingHoldRequest reports whether an entry concerns a hold request for which no money is being
// held yet. Such a request expires at the entry's due time.
func isPendingHoldRequest(e *apiv1.InboxEntry) bool {
	return e.What == "hold_asked" || e.What == "hold_allowed" && e.Outcome == partner.Asked
}

func (l locale) fillPartnerTexts(entry *inboxEntry) {
	about := []string{entry.Partner}
	if entry.Order != "" {
		about = append(about, l.translate("order %s", entry.Order))
	}
	if entry.Amount != 0 {
		about = append(about, partner.Amount(entry.Amount, entry.Currency))
	}
	switch {
	case entry.Warning != "" && entry.Count > 1:
		about = append(about, l.translate("and more orders: %d", entry.Count-1))
	case entry.Warning == "" && entry.Group == "" && entry.Count != 0:
		about = append(about, l.translate("requests: %d", entry.Count))
	}
	entry.Summary = strings.Join(about, l.translate(", "))
	switch {
	case entry.Hold != "", entry.Group != "" && entry.Outcome != "":
		if entry.OutcomeText = l.format(fields.HoldStates.Text(entry.Outcome)); isPendingHoldRequest(entry.InboxEntry) && entry.What == "hold_allowed" {
			entry.OutcomeText = l.format(fields.AllowedHoldState)
		}
		if entry.Reason != "" {
			entry.OutcomeText += l.translate(": ") + l.format(slices.Concat(fields.RefusalReasons, fields.ReleaseReasons).Text(entry.Reason))
		}
		if entry.Longer == partner.Refused || entry.Longer == partner.Granted { // Longer holds the answer to an extension request
			entry.OutcomeText += l.translate(", ") + l.lookupLabel([]field{{Name: partner.Granted, Label: "for as long as police or a court want it"}, {Name: partner.Refused, Label: "a later end was refused"}}, entry.Longer)
		}
	case entry.Warning != "":
		entry.OutcomeText = l.format(fields.WarningStates.Text(entry.Outcome))
	}
	switch {
	case entry.DueMs == 0:
	case isPendingHoldRequest(entry.InboxEntry):
		entry.DueText = l.translate("answer by %s", l.formatDayTime(time.UnixMilli(entry.DueMs), wallclock.Now()))
	case entry.Hold != "", entry.Group != "":
		entry.DueText = l.translate("held until %s", l.formatDayTime(time.UnixMilli(entry.DueMs), wallclock.Now()))
	}
}
