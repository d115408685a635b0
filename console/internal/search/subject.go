package search

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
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
	Now        listings.AdviceNow
	Verdict    web.Verdict // sums up the listings
	Rows       []subjectListing
	// ShowsLetters is set if reporters appear under aliases, such as "institution B".
	ShowsLetters   bool
	CanQueryPast   bool // auditors can run checks against a past state
	CanSeePayments bool // false for auditors
	// IsLoading makes the page reload while the stopped payments are being read.
	IsLoading      bool
	Figures        []web.Stat
	DailyChart     *web.Chart // stopped payments
	Payments       []subjectPayment
	AllPaymentsURL string
	ExportURL      string
	Events         []subjectEvent
	Related        []subjectNote // complaints, exceptions and related identifiers
	Errors         []*web.ErrorView
	ObjectionURL   string // empty if no objection is possible
	EncodedSubject string // as returned by EncodeSubject
}

type subjectListing struct {
	listings.ListingRow
	Tier     string
	HasEnded bool
}

type subjectPayment struct {
	payments.DecisionRow
	AmountText string
}

// subjectEvent is one line of the history.
type subjectEvent struct {
	AtMS             int64
	Text, URL, Class string
}

type subjectNote struct{ Name, Text, URL string }

func (h *Handlers) subjectPage(pc *web.Page) error {
	subject, err := web.ParseSubject(pc.URL.Query().Get("subject"))
	if err != nil || subject == nil {
		return web.ErrInvalidSubject
	}
	subject.Role = ""
	title := pc.SubjectLabel("", subject.Kind)
	if article := "A "; !pc.Chinese {
		if strings.Contains("aeiou", title[:1]) && subject.Kind != risk.KindURL.String() {
			article = "An "
		}
		title = article + title
	}
	page := &subjectPageView{
		Kind:           title,
		Identifier:     h.Identifiers.Lookup(subject),
		CanSeePayments: h.canSeePayments(),
		CanQueryPast:   h.Role == web.RoleAuditor,
		EncodedSubject: web.EncodeSubject(subject),
	}
	if page.Identifier != "" {
		page.Kind = pc.KindTitle(subject.Kind)
	}
	waitForActivity := func(time.Duration) (*activity, int64) { return nil, 0 }
	if page.CanSeePayments {
		waitForActivity = h.startReadingActivity(pc.SearchedSubject(subject)) // runs while the listings are fetched
	}
	found, err := h.Node.ListingsOf(pc.Context(), subject.Kind, subject.Tokens)
	if err != nil {
		return err
	}
	found = slices.SortedFunc(slices.Values(found), func(a, b *apiv1.Listing) int {
		return cmp.Compare(b.ReportedAtMs, a.ReportedAtMs)
	})
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	for _, listing := range found {
		row := subjectListing{
			h.listings.NewListingRow(pc, listing, reporterNames),
			pc.TierText(listing.Tier),
			listings.ListingHasEnded(listing),
		}
		// Members have no file of institution names.
		page.ShowsLetters = page.ShowsLetters || h.InstitutionNamesPath == "" && !row.IsOwn
		page.Rows = append(page.Rows, row)
	}
	page.ObjectionURL = h.listings.ObjectionLink(found)
	page.Now = h.listings.ReadAdviceNow(pc, subject)
	page.Verdict = describeListings(pc.Locale, found, h.Node.Profile().Reporter)
	if now := &page.Now; now.IsFromListings && slices.ContainsFunc(found, isActiveAccusation) {
		now.Text, now.Explanation = page.Verdict.Text, now.Text+" "+now.Explanation
	}
	page.Events = listingHistoryEvents(pc.Locale, found, reporterNames)
	page.Related = relatedNotes(pc.Locale, found)
	if page.CanSeePayments {
		subjectActivity, readAt := waitForActivity(web.SlowDataTimeout)
		page.IsLoading = readAt == 0
		if !page.IsLoading {
			if err := h.addActivity(pc, page, subjectActivity, found); err != nil {
				return err
			}
		}
	}
	slices.SortStableFunc(page.Events, func(a, b subjectEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	page.Events = page.Events[:min(len(page.Events), maxEvents)]
	return pc.Render(http.StatusOK, "about.html", title, web.URL("about",
		url.Values{"subject": {page.EncodedSubject}}), page)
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

func describeListings(l web.Locale, listings []*apiv1.Listing, ownReporter string) web.Verdict {
	suspectListings := slices.DeleteFunc(slices.Clone(listings), func(listing *apiv1.Listing) bool {
		return !isActiveAccusation(listing)
	})
	if len(suspectListings) == 0 {
		switch {
		case slices.ContainsFunc(listings, func(listing *apiv1.Listing) bool {
			return listing.State == risk.Suspended.String()
		}):
			return web.Verdict{
				Badge:       l.TermLabel("suspended"),
				Tone:        "warn",
				Text:        l.Translate("The listing is suspended while the hub investigates."),
				Explanation: l.Translate("It does not stop payments now, but it may be reinstated."),
			}
		case len(listings) > 0:
			return web.Verdict{
				Badge:       l.Translate("ended"),
				Text:        l.Translate("It is not listed any more."),
				Explanation: l.Translate("Its earlier listings have ended."),
			}
		}
		return web.Verdict{
			Badge:       l.Translate("{searchfind}not listed"),
			Text:        l.Translate("It is not listed."),
			Explanation: l.Translate("No institution has reported it in the last six months."),
		}
	}
	var reporters []string
	lastExpiry := int64(0)
	for _, listing := range suspectListings {
		lastExpiry = max(lastExpiry, listing.ExpiresAtMs)
		if !slices.Contains(reporters, listing.Reporter) {
			reporters = append(reporters, listing.Reporter)
		}
	}
	result := web.Verdict{
		Badge: l.Translate("listed"),
		Tone:  "bad",
	}
	result.Text = l.Translate("One institution has reported it: %s", summarizeRiskTypes(l, suspectListings))
	if len(reporters) > 1 {
		result.Text = l.Translate("%d institutions have reported it: %s", len(reporters), summarizeRiskTypes(l, suspectListings))
		result.Explanation = l.Translate("Your institution is not among them.")
		if slices.Contains(reporters, ownReporter) {
			result.Explanation = l.Translate("Your institution is among them.")
		}
	}
	lastDay := l.FormatDay(time.UnixMilli(lastExpiry), wallclock.Now())
	result.Explanation = l.JoinSentences(result.Explanation, l.Translate("The last listing ends on %s.", lastDay))
	return result
}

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

// addActivity adds the stopped payments, hold requests, exceptions and alerts recorded by the
// institution's own nodes.
func (h *Handlers) addActivity(pc *web.Page, page *subjectPageView, subjectActivity *activity, listings []*apiv1.Listing) error {
	for _, err := range subjectActivity.errs {
		if err != nil {
			page.Errors = append(page.Errors, pc.ExplainError(err))
		}
	}
	if from := subjectActivity.searchedFrom; from > 0 {
		page.Errors = append(page.Errors, &web.ErrorView{Text: pc.OtherKeyCaveat(from)})
	}
	query := url.Values{"subject": {page.EncodedSubject}, "advice": {risk.StepUp.String()}}
	for _, decision := range subjectActivity.newestDecisions {
		page.Payments = append(page.Payments, subjectPayment{
			payments.NewDecisionRow(decision),
			payments.PaymentAmount(pc.Locale, decision),
		})
	}
	page.AllPaymentsURL = web.URL("decisions", query)
	page.ExportURL = web.URL("decisions.csv", query)
	suffix := ""
	if subjectActivity.hasMore {
		suffix = "+"
	}
	page.Figures = []web.Stat{
		{
			Label:  pc.Translate("Stopped at your institution, last 30 days"),
			Number: explain.FormatNumber(subjectActivity.stoppedCount) + suffix,
		},
		{Label: pc.Translate("Amount stopped"), Number: web.PlaceholderTotal(subjectActivity.stoppedCount)},
		{Label: pc.Translate("Fraud or charged back"), Number: explain.FormatNumber(subjectActivity.fraudCount)},
	}
	if amounts := pc.FormatSums(subjectActivity.stoppedSums); len(amounts) > 0 {
		page.Figures[1].Number, page.Figures[1].Unit, _ = strings.Cut(amounts[0], " ")
		page.Figures[1].Note = strings.Join(amounts[1:], pc.Translate(", "))
	}
	if subjectActivity.fraudCount > 0 {
		page.Figures[2].Note = strings.Join(pc.FormatSums(subjectActivity.fraudSums), pc.Translate(", "))
		page.Figures[2].IsProblem = true
	}
	page.DailyChart = stoppedDaysChart(pc.Locale, subjectActivity, findSecondReporterListing(listings))
	for _, hold := range subjectActivity.holds {
		page.Events = append(page.Events, subjectEvent{
			AtMS: hold.AskedAtMs,
			Text: pc.Translate("Hold request, %s, %s: %s", pc.FormatMoney(hold.Amount, hold.Currency), hold.Partner,
				pc.Format(fields.HoldStates.Text(hold.State))),
			URL: "holds/" + hold.Id,
		})
	}
	for _, exception := range subjectActivity.exceptions {
		page.Related = append(page.Related, subjectNote{
			pc.Translate("Exception"),
			pc.Translate("%s: %s", pc.TermLabel(exception.Advice), exception.Comment),
			"exceptions",
		})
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
			return err == nil && adviceThen >= risk.StepUp
		})
		if len(passedGroup.Payments) == 0 {
			return nil
		}
		alert := payments.NewAlertView(pc, &passedGroup, 0)
		figure := web.Stat{
			Label:  pc.Translate("Passed before it was listed"),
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

// stoppedDaysChart charts the stopped payments per day. It marks the day on which a second
// institution reported the subject.
func stoppedDaysChart(l web.Locale, subjectActivity *activity, secondReport *apiv1.Listing) *web.Chart {
	result := &web.Chart{Label: l.Translate("Payments stopped in the last 30 days"), Height: 84, HasScale: true}
	today := web.StartOfDay(wallclock.Now())
	for i, counts := range subjectActivity.days {
		day := today.AddDate(0, 0, i-web.ActivityDays+1)
		dayColumn := web.Column{Parts: web.StoppedColumnParts(counts.stepUp, counts.limited, counts.refused)}
		dayColumn.Tooltip = l.Translate("%s: %d stopped", l.FormatDay(day, today), dayColumn.Sum())
		if i%7 == 0 {
			dayColumn.AxisLabel = day.Format(l.Translate("2 Jan"))
		}
		if secondReport != nil && web.StartOfDay(time.UnixMilli(secondReport.ReportedAtMs)).Equal(day) {
			dayColumn.Annotation = l.Translate("second report")
			result.Label = l.Translate("%s; the second report came on %s", result.Label, l.FormatDay(day, today))
		}
		result.Columns = append(result.Columns, dayColumn)
	}
	return result
}
