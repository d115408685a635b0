package search

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// listingHistoryEvents returns an event for the start and for the end of each listing.
func listingHistoryEvents(l web.Locale, found []*apiv1.Listing, reporterNames web.NamesByReporter) (events []subjectEvent) {
	secondReport := findSecondReporterListing(found)
	for _, listing := range found {
		event := subjectEvent{
			AtMS:  listing.ReportedAtMs,
			Text:  l.Translate("Reported by %s: %s", reporterNames.DisplayName(listing.Reporter), l.RiskTypeName(listing.Code)),
			URL:   listings.ListingURL(listing),
			Class: "t-warn",
		}
		if listing == secondReport {
			event.Text = l.Translate("Second report. %s", event.Text)
			event.Class = "t-bad"
		}
		events = append(events, event)
		if endedMs := cmp.Or(listing.EndedAtMs, listing.ExpiresAtMs); listings.ListingHasEnded(listing) && endedMs != 0 {
			events = append(events, subjectEvent{
				AtMS: endedMs,
				Text: l.Translate("The listing reported by %s has ended: %s", reporterNames.DisplayName(listing.Reporter),
					l.TermLabel(listing.State)),
				Class: "t-good",
			})
		}
	}
	return events
}

// relatedNotes returns a note for each listing's complaint, and another for any other identifiers
// reported in the same case.
func relatedNotes(l web.Locale, found []*apiv1.Listing) (notes []subjectNote) {
	for _, listing := range found {
		if listing.Complaint != "" {
			notes = append(notes, subjectNote{
				l.Translate("Complaint"),
				l.Translate("listing %s", listing.Id),
				"complaints/" + listing.Complaint,
			})
		}
		if otherIdentifiers := listings.OtherIdentifiers(l, listing); otherIdentifiers != "" {
			notes = append(notes, subjectNote{l.Translate("Same case"), otherIdentifiers, listings.ListingURL(listing)})
		}
	}
	return notes
}

// addHistory adds the holds, exceptions, own lists and alerts that the institution's own nodes have recorded.
func (h *Handlers) addHistory(pc *web.Page, page *subjectPageView, records *ownRecords, listings []*apiv1.Listing) error {
	for _, err := range records.errs {
		if err != nil {
			page.Errors = append(page.Errors, pc.ExplainError(err))
		}
	}
	for _, hold := range records.holds {
		page.Events = append(page.Events, subjectEvent{
			AtMS: hold.AskedAtMs,
			Text: pc.Translate("Hold request, %s, %s: %s", pc.FormatMoney(hold.Amount, hold.Currency), hold.Partner,
				pc.Format(fields.HoldStates.Text(hold.State))),
			URL: "holds/" + hold.Id,
		})
	}
	for _, exception := range records.exceptions {
		advice := pc.TermLabel(exception.Advice)
		page.Related = append(page.Related, subjectNote{pc.Translate("Exception"), pc.Translate("%s: %s", advice, exception.Comment), "exceptions"})
		if at := exception.Origin.GetAtMs(); at != 0 {
			text := pc.Translate("Exception until %s: %s", pc.FormatDay(time.UnixMilli(exception.ExpiresAtMs), pc.Now()), advice)
			page.Events = append(page.Events, subjectEvent{AtMS: at, Text: text, URL: "exceptions"})
		}
	}
	for _, list := range records.activity.GetOwnLists() {
		page.Related = append(page.Related, subjectNote{Name: pc.Translate("Own list"), Text: pc.JoinWords(list.Source, list.Id)})
		page.Events = append(page.Events, subjectEvent{AtMS: list.AtMs, Text: pc.Translate("Added to your own list: %s", list.Source)})
	}
	return h.addAlerts(pc, page, listings)
}

// addAlerts adds the alerts about payments that were checked before the subject was listed. For the
// newest group of alerts, it also shows how many of those payments were let through.
func (h *Handlers) addAlerts(pc *web.Page, page *subjectPageView, listings []*apiv1.Listing) error {
	groups, err := h.alertGroupsForListings(pc, listings)
	if err != nil {
		return err
	}
	for _, group := range groups {
		alert := payments.NewAlertView(pc, group, 0)
		page.Events = append(page.Events, subjectEvent{
			AtMS:  alert.AtMS,
			Text:  pc.Translate("Earlier payments in a look-back alert: %d", alert.PaymentCount),
			URL:   "alerts/" + alert.ID,
			Class: "t-warn",
		})
	}
	if len(groups) > 0 {
		passedGroup := *groups[0] // a copy without the stopped payments, which are counted separately
		passedGroup.Payments = slices.DeleteFunc(slices.Clone(passedGroup.Payments), func(alert *apiv1.Alert) bool {
			adviceThen, err := risk.ParseAdvice(alert.AdviceThen)
			return err == nil && payment.Stops(adviceThen)
		})
		if len(passedGroup.Payments) == 0 {
			return nil
		}
		alert := payments.NewAlertView(pc, &passedGroup, 0)
		figure := web.Stat{
			Label:  pc.Translate("Passed before the subject was listed"),
			Number: explain.FormatNumber(alert.PaymentCount),
			Link:   pc.AbsoluteURL("alerts/" + alert.ID),
			Note:   pc.Translate("look-back alert"),
		}
		if len(alert.Amounts) > 0 {
			figure.Note = pc.JoinWords(alert.Amounts[0], figure.Note)
		}
		page.Figures = append(page.Figures, figure)
	}
	return nil
}

// alertGroupsForListings returns the alerts caused by the given listings. An alert means that an
// earlier payment would get a different answer now, such as "deny" instead of "allow".
func (h *Handlers) alertGroupsForListings(pc *web.Page, listings []*apiv1.Listing) (groups []*payments.AlertGroup, err error) {
	if role := h.Node.Profile().Role(); role != web.RoleMember && role != web.RoleHub && role != "" {
		return nil, nil // only institutions that check payments have alerts
	}
	alerts, _, _, err := h.payments.Alerts.Read(pc.Context(), h.Node)
	for _, g := range payments.GroupAlerts(alerts) {
		if slices.ContainsFunc(listings, func(l *apiv1.Listing) bool { return l.Id == g.Newest.Listing }) {
			groups = append(groups, g)
		}
	}
	return groups, err
}
