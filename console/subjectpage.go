package console

import (
	"cmp"
	"encoding/hex"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// maxEvents limits the events in a subject's history.
const maxEvents = 12

// subjectPageView is the page about one subject, such as a merchant or a phone number.
type subjectPageView struct {
	Kind       string
	Identifier string // the raw identifier, if still in memory
	Verdict    verdict
	Rows       []subjectListing
	// ShowsLetters is set if reporters appear under aliases, such as "institution B".
	ShowsLetters   bool
	CanQueryPast   bool // auditors can run checks against a past state
	CanSeePayments bool // false for auditors
	// IsLoading makes the page reload while the stopped payments are being read.
	IsLoading      bool
	Figures        []stat
	DailyChart     *chart // stopped payments
	Payments       []subjectPayment
	AllPaymentsURL string
	ExportURL      string
	Events         []subjectEvent
	Related        []subjectNote // complaints, exceptions and related identifiers
	Errors         []*errorView
	ObjectionURL   string // empty if no objection is possible
	EncodedSubject string // as returned by encodeSubject
}

type subjectListing struct {
	listingRow
	Tier     string
	HasEnded bool
}

type subjectPayment struct {
	decisionRow
	AmountText string
}

// subjectEvent is one line of the history.
type subjectEvent struct {
	AtMS             int64
	Text, URL, Class string
}

type subjectNote struct{ Name, Text, URL string }

func (h *searchHandlers) subjectPage(pc *pageContext) error {
	subject, err := parseSubject(pc.URL.Query().Get("subject"))
	if err != nil || subject == nil {
		return errInvalidSubject
	}
	subject.Role = ""
	title := pc.subjectLabel("", subject.Kind)
	if article := "A "; !pc.chinese {
		if strings.Contains("aeiou", title[:1]) && subject.Kind != risk.KindURL.String() {
			article = "An "
		}
		title = article + title
	}
	page := &subjectPageView{Kind: title, Identifier: h.identifiers.lookup(subject), CanSeePayments: h.canSeePayments(), CanQueryPast: h.role == roleAuditor, EncodedSubject: encodeSubject(subject)}
	if page.Identifier != "" {
		page.Kind = pc.kindTitle(subject.Kind)
	}
	waitForActivity := func(time.Duration) (*activity, int64) { return nil, 0 }
	if page.CanSeePayments {
		waitForActivity = h.startReadingActivity(subject) // runs while the listings are fetched
	}
	listings, err := h.node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
	if err != nil {
		return err
	}
	listings = slices.SortedFunc(slices.Values(listings), func(a, b *apiv1.Listing) int { return cmp.Compare(b.ReportedAtMs, a.ReportedAtMs) })
	reporterNames, err := h.loadNames(pc)
	if err != nil {
		return err
	}
	for _, listing := range listings {
		row := subjectListing{h.newListingRow(pc, listing, reporterNames), pc.tierText(listing.Tier), listingHasEnded(listing)}
		page.ShowsLetters = page.ShowsLetters || h.institutionNamesPath == "" && !row.IsOwn // members have no file of institution names
		page.Rows = append(page.Rows, row)
	}
	page.ObjectionURL = h.objectionLink(listings)
	page.Verdict, page.Events = pc.describeListings(listings, h.node.Profile().Reporter), pc.listingHistoryEvents(listings, reporterNames)
	page.Related = pc.relatedNotes(listings)
	if page.CanSeePayments {
		subjectActivity, readAt := waitForActivity(slowDataTimeout)
		if page.IsLoading = readAt == 0; !page.IsLoading {
			if err := h.addActivity(pc, page, subjectActivity, listings); err != nil {
				return err
			}
		}
	}
	slices.SortStableFunc(page.Events, func(a, b subjectEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	page.Events = page.Events[:min(len(page.Events), maxEvents)]
	return pc.render(http.StatusOK, "about.html", title, pageURL("about", url.Values{"subject": {page.EncodedSubject}}), page)
}

// lookup returns a subject's raw identifier if the user has entered it in this session, and ""
// otherwise.
func (k *knownIdentifiers) lookup(s *apiv1.Subject) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, t := range s.Tokens {
		if name := k.byToken[hex.EncodeToString(t.Token)]; name != "" {
			return name
		}
	}
	return ""
}

// subjectFromURL converts the "subject" query parameter into form values: the kind and, if known,
// the raw identifier.
func (c *Console) subjectFromURL(query url.Values) url.Values {
	s, err := parseSubject(query.Get("subject"))
	if err != nil || s == nil {
		return nil
	}
	return url.Values{"kind": {s.Kind}, "value": {c.identifiers.lookup(s)}}
}

// tierText describes the strength of a listing's evidence.
func (l locale) tierText(tier uint32) string {
	names := []string{l.translate("suspicion"), l.translate("probable"), l.translate("established by an inquiry"), l.translate("judged or confessed")}
	return names[min(int(tier), len(names)-1)]
}

// findSecondReporterListing returns the earliest listing by a second institution, or nil if there
// is none. It ignores inactive listings and those that identify a victim. The listings must be
// sorted newest first.
func findSecondReporterListing(listings []*apiv1.Listing) *apiv1.Listing {
	firstReporter := ""
	for _, listing := range slices.Backward(listings) { // oldest first
		if !isActiveAccusation(listing) {
			continue
		}
		if firstReporter != "" && listing.Reporter != firstReporter {
			return listing
		}
		firstReporter = cmp.Or(firstReporter, listing.Reporter)
	}
	return nil
}

func (l locale) describeListings(listings []*apiv1.Listing, ownReporter string) verdict {
	suspectListings := slices.DeleteFunc(slices.Clone(listings), func(listing *apiv1.Listing) bool { return !isActiveAccusation(listing) })
	if len(suspectListings) == 0 {
		switch {
		case slices.ContainsFunc(listings, func(listing *apiv1.Listing) bool { return listing.State == risk.Suspended.String() }):
			return verdict{Badge: l.termLabel("suspended"), Tone: "warn", Text: l.translate("The listing is suspended while the hub investigates."), Explanation: l.translate("It does not stop payments now, but it may be reinstated.")}
		case len(listings) > 0:
			return verdict{Badge: l.translate("ended"), Text: l.translate("It is not listed any more."), Explanation: l.translate("Its earlier listings have ended.")}
		}
		return verdict{Badge: l.translate("{searchfind}not listed"), Text: l.translate("It is not listed."), Explanation: l.translate("No institution has reported it in the last six months.")}
	}
	var reporters []string
	lastExpiry := int64(0)
	for _, listing := range suspectListings {
		if lastExpiry = max(lastExpiry, listing.ExpiresAtMs); !slices.Contains(reporters, listing.Reporter) {
			reporters = append(reporters, listing.Reporter)
		}
	}
	result := verdict{Badge: l.translate("listed"), Tone: "bad", Explanation: l.translate("A single report leads at most to payer verification.")}
	if result.Text = l.translate("One institution has reported it: ") + l.summarizeRiskTypes(suspectListings); len(reporters) > 1 {
		result.Text = l.translate("%d institutions have reported it: ", len(reporters)) + l.summarizeRiskTypes(suspectListings)
		result.Explanation = l.translate("Your institution is not among them.")
		if slices.Contains(reporters, ownReporter) {
			result.Explanation = l.translate("Your institution is among them.")
		}
	}
	result.Explanation += l.translate(" The last listing ends on ") + l.formatDay(time.UnixMilli(lastExpiry), wallclock.Now()) + l.translate("{subjectpage}.")
	return result
}

// listingHistoryEvents returns an event for the start and for the end of each listing.
func (l locale) listingHistoryEvents(listings []*apiv1.Listing, reporterNames namesByReporter) (events []subjectEvent) {
	secondReport := findSecondReporterListing(listings)
	for _, listing := range listings {
		event := subjectEvent{AtMS: listing.ReportedAtMs, Text: l.translate("Reported by %s: %s", reporterNames.displayName(listing.Reporter), l.riskTypeName(listing.Code)), URL: listingURL(listing), Class: "t-warn"}
		if listing == secondReport {
			event.Text, event.Class = l.translate("Second report. ")+event.Text, "t-bad"
		}
		events = append(events, event)
		if endedMs := cmp.Or(listing.EndedAtMs, listing.ExpiresAtMs); listingHasEnded(listing) && endedMs != 0 {
			events = append(events, subjectEvent{AtMS: endedMs, Text: l.translate("The listing reported by %s has ended: %s", reporterNames.displayName(listing.Reporter), l.termLabel(listing.State)), Class: "t-good"})
		}
	}
	return events
}

// relatedNotes returns a note for each listing's complaint, and another for any other identifiers
// reported in the same case.
func (l locale) relatedNotes(listings []*apiv1.Listing) (notes []subjectNote) {
	for _, listing := range listings {
		if listing.Complaint != "" {
			notes = append(notes, subjectNote{l.translate("Complaint"), l.translate("listing %s", listing.Id), "complaints/" + listing.Complaint})
		}
		if otherIdentifiers := l.otherIdentifiers(listing); otherIdentifiers != "" {
			notes = append(notes, subjectNote{l.translate("Same case"), otherIdentifiers, listingURL(listing)})
		}
	}
	return notes
}

// addActivity adds the stopped payments, hold requests, exceptions and alerts recorded by the
// institution's own nodes.
func (h *searchHandlers) addActivity(pc *pageContext, page *subjectPageView, subjectActivity *activity, listings []*apiv1.Listing) error {
	for _, err := range subjectActivity.errs {
		if err != nil {
			page.Errors = append(page.Errors, pc.explainError(err))
		}
	}
	query := url.Values{"subject": {page.EncodedSubject}, "advice": {risk.StepUp.String()}}
	for _, decision := range subjectActivity.newestDecisions {
		page.Payments = append(page.Payments, subjectPayment{newDecisionRow(decision), pc.paymentAmount(decision)})
	}
	page.AllPaymentsURL, page.ExportURL = pageURL("decisions", query), pageURL("decisions.csv", query)
	suffix := ""
	if subjectActivity.hasMore {
		suffix = "+"
	}
	page.Figures = []stat{{Label: pc.translate("Stopped at your institution, last 30 days"), Number: explain.FormatNumber(subjectActivity.stoppedCount) + suffix},
		{Label: pc.translate("Amount stopped"), Number: placeholderTotal(subjectActivity.stoppedCount)}, {Label: pc.translate("Fraud or charged back"), Number: explain.FormatNumber(subjectActivity.fraudCount)}}
	if amounts := pc.formatSums(subjectActivity.stoppedSums); len(amounts) > 0 {
		page.Figures[1].Number, page.Figures[1].Unit, _ = strings.Cut(amounts[0], " ")
		page.Figures[1].Note = strings.Join(amounts[1:], pc.translate(", "))
	}
	if subjectActivity.fraudCount > 0 {
		page.Figures[2].Note, page.Figures[2].IsProblem = strings.Join(pc.formatSums(subjectActivity.fraudSums), pc.translate(", ")), true
	}
	page.DailyChart = pc.stoppedDaysChart(subjectActivity, findSecondReporterListing(listings))
	for _, hold := range subjectActivity.holds {
		page.Events = append(page.Events, subjectEvent{AtMS: hold.AskedAtMs, Text: pc.translate("Hold request, %s, %s: %s", pc.formatMoney(hold.Amount, hold.Currency), hold.Partner, pc.format(fields.HoldStates.Text(hold.State))), URL: "holds/" + hold.Id})
	}
	for _, exception := range subjectActivity.exceptions {
		page.Related = append(page.Related, subjectNote{pc.translate("Exception"), pc.termLabel(exception.Advice) + pc.translate(": ") + exception.Comment, "exceptions"})
	}
	return h.addAlerts(pc, page, listings)
}

// addAlerts adds the alerts about payments that were checked before the subject was listed. For the
// newest group of alerts, it also shows how many of those payments were let through.
func (h *searchHandlers) addAlerts(pc *pageContext, page *subjectPageView, listings []*apiv1.Listing) error {
	groups, err := h.alertGroupsForListings(pc, listings)
	if err != nil {
		return err
	}
	for _, group := range groups {
		alert := pc.newAlertView(group, 0)
		page.Events = append(page.Events, subjectEvent{AtMS: alert.AtMS, Text: pc.translate("Earlier payments in a look-back alert: %d", alert.PaymentCount), URL: "alerts/" + alert.ID, Class: "t-warn"})
	}
	if len(groups) > 0 {
		passedGroup := *groups[0] // a copy without the stopped payments, which are counted separately
		passedGroup.payments = slices.DeleteFunc(slices.Clone(passedGroup.payments), func(alert *apiv1.Alert) bool {
			adviceThen, err := risk.ParseAdvice(alert.AdviceThen)
			return err == nil && adviceThen >= risk.StepUp
		})
		if len(passedGroup.payments) == 0 {
			return nil
		}
		alert := pc.newAlertView(&passedGroup, 0)
		figure := stat{Label: pc.translate("Passed before it was listed"), Number: explain.FormatNumber(alert.PaymentCount), Link: pc.absoluteURL("alerts/" + alert.ID), Note: pc.translate("look-back alert")}
		if len(alert.Amounts) > 0 {
			figure.Note = alert.Amounts[0] + pc.translate(", ") + figure.Note
		}
		page.Figures = append(page.Figures, figure)
	}
	return nil
}

// stoppedDaysChart charts the stopped payments per day. It marks the day on which a second
// institution reported the subject.
func (l locale) stoppedDaysChart(subjectActivity *activity, secondReport *apiv1.Listing) *chart {
	result := &chart{Label: l.translate("Payments stopped in the last 30 days"), Height: 84, HasScale: true}
	today := startOfDay(wallclock.Now())
	for i, counts := range subjectActivity.days {
		day := today.AddDate(0, 0, i-activityDays+1)
		dayColumn := column{Parts: stoppedColumnParts(counts.stepUp, counts.limited, counts.refused)}
		dayColumn.Tooltip = l.translate("%s: %d stopped", l.formatDay(day, today), dayColumn.sum())
		if i%7 == 0 {
			dayColumn.AxisLabel = day.Format(l.translate("2 Jan"))
		}
		if secondReport != nil && startOfDay(time.UnixMilli(secondReport.ReportedAtMs)).Equal(day) {
			dayColumn.Annotation = l.translate("second report")
			result.Label += l.translate("; the second report came on %s", l.formatDay(day, today))
		}
		result.Columns = append(result.Columns, dayColumn)
	}
	return result
}
