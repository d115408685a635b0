package search

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/inbox"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// maxEvents limits the events in a subject's history.
const maxEvents = 12

// subjectPageView is the page about one subject, such as a merchant or a phone number.
type subjectPageView struct {
	Kind       string
	Identifier string // the raw identifier and a merchant's name, if they are known
	Now        listings.AdviceNow
	Verdict    web.Verdict // sums up the listings
	Rows       []subjectListing
	// ShowsLetters is set if reporters appear under aliases, such as "institution B".
	ShowsLetters   bool
	CanQueryPast   bool // auditors can run checks against a past state
	CanSeePayments bool // false for auditors
	IsMerchant     bool
	// IsLoading makes the page reload while the payments are being read.
	IsLoading bool
	activityView
	Tasks          []web.Todo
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
		Identifier:     h.Identifiers.Label(subject),
		CanSeePayments: h.canSeePayments(),
		IsMerchant:     subject.Kind == risk.KindMerchant.String(),
		CanQueryPast:   h.Role == web.RoleAuditor,
		EncodedSubject: web.EncodeSubject(subject),
	}
	if page.Identifier != "" {
		page.Kind = pc.KindTitle(subject.Kind)
	}
	waitForRecords := func(time.Duration) (*ownRecords, int64) { return nil, 0 }
	if page.CanSeePayments {
		waitForRecords = h.startReadingRecords(pc.SearchedSubject(subject)) // runs while the listings are fetched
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
	page.Now = h.listings.ReadAdviceNow(pc, subject, found)
	page.Verdict = describeListings(pc.Locale, found, h.Node.Profile().Reporter)
	if page.Now.HasOwnAdvice && len(found) == 0 {
		page.Verdict.Text = pc.Translate("Only your institution's own advice applies.")
	}
	if now := &page.Now; now.IsFromListings && slices.ContainsFunc(found, isActiveAccusation) {
		now.Text, now.Explanation = page.Verdict.Text, now.Text+" "+now.Explanation
	}
	page.Events = listingHistoryEvents(pc.Locale, found, reporterNames)
	page.Related = relatedNotes(pc.Locale, found)
	if page.CanSeePayments {
		records, readAt := waitForRecords(web.SlowDataTimeout)
		page.IsLoading = readAt == 0
		if !page.IsLoading {
			page.activityView = newActivityView(pc, subject, records, found)
			if err := h.addHistory(pc, page, records, found); err != nil {
				return err
			}
			about := inbox.SubjectRecords{Subject: subject, Listings: found, Holds: records.holds, Orders: records.activity.GetTransactionIds()}
			if page.Tasks, err = h.inbox.TasksAbout(pc, about); err != nil {
				page.Errors = append(page.Errors, pc.ExplainError(err))
			}
		}
	}
	pc.ShowTrailOf(trail.SubjectKeys(page.EncodedSubject)...)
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
				Explanation: l.Translate("It is not stopping payments now, but may be reinstated."),
			}
		case slices.ContainsFunc(listings, web.StartsLater):
			return web.Verdict{Badge: l.Translate("not in force yet"), Text: l.Translate("The listing is not in force yet.")}
		case slices.ContainsFunc(listings, isCurrent):
			return web.Verdict{Badge: l.TermLabel("victim"), Text: l.Translate("Listed as a victim.")}
		case len(listings) > 0:
			return web.Verdict{
				Badge:       l.Translate("ended"),
				Text:        l.Translate("No longer listed."),
				Explanation: l.Translate("Its earlier listings have ended."),
			}
		}
		return web.Verdict{
			Badge:       l.Translate("{searchfind}not listed"),
			Text:        l.Translate("Not listed."),
			Explanation: l.Translate("No institution has reported this subject in the last six months."),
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
	result.Text = l.Translate("One institution has reported this subject. Risk type: %s", summarizeRiskTypes(l, suspectListings))
	if len(reporters) > 1 {
		result.Text = l.Translate("%d institutions have reported this subject. Risk type: %s", len(reporters), summarizeRiskTypes(l, suspectListings))
		result.Explanation = l.Translate("Your institution is not among them.")
		if slices.Contains(reporters, ownReporter) {
			result.Explanation = l.Translate("Your institution is among them.")
		}
	}
	lastDay := l.FormatDay(time.UnixMilli(lastExpiry), wallclock.Now())
	result.Explanation = l.JoinSentences(result.Explanation, l.Translate("The last listing expires on %s.", lastDay))
	return result
}

// isActiveAccusation reports whether a listing is in force and its subject is not marked as a
// victim.
func isActiveAccusation(l *apiv1.Listing) bool {
	return isCurrent(l) && !web.StartsLater(l) && l.State != risk.Suspended.String() && l.Role != risk.CaseRoleVictim.String()
}

func isCurrent(l *apiv1.Listing) bool { return !listings.ListingHasEnded(l) }
