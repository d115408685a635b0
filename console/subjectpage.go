package console

import (
	"cmp"
	"encoding/hex"
	"fmt"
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

// maxEvents is the largest number of events in the history of a subject.
const maxEvents = 12

// subjectPageView is the page about one merchant, phone or other subject.
type subjectPageView struct {
	Kind   string
	Number string // the identifier; empty if the console does not remember it
	State  verdict
	Rows   []subjectListing
	// ShowsLetters is set if the page shows letters in place of the names of reporters.
	ShowsLetters bool
	HasPast      bool // the person is an auditor, who can ask for past answers
	HasPayments  bool // the person's institution has payments
	// IsLoading is set while the stopped payments are still being read, so the page has to be
	// loaded again.
	IsLoading     bool
	Figures       []stat
	Days          *chart // stopped payments of each day
	Payments      []subjectPayment
	All           string // page of all stopped payments
	Sheet         string
	Events        []subjectEvent
	Also          []subjectNote // complaints, and other identifiers of the same cases
	Faults        []*fault
	ObjectionForm string // address of the form to object to the listings, or empty
	Subject       string // the subject as it is in addresses; see subjectText
}

type subjectListing struct {
	listingRow
	Tier  string
	Ended bool
}

type subjectPayment struct {
	decisionRow
	Money string
}

// subjectEvent is a line of the history.
type subjectEvent struct {
	AtMS                 int64
	Text, Address, Class string
}

type subjectNote struct{ Name, Text, Address string }

func (d *searchDesk) subjectPage(v *visit) error {
	s, err := parseSubject(v.URL.Query().Get("subject"))
	if err != nil || s == nil {
		return errSubject
	}
	s.Role = ""
	title := v.subject("", s.Kind)
	if article := "A "; !v.chinese {
		if strings.Contains("aeiou", title[:1]) && s.Kind != risk.KindURL.String() {
			article = "An "
		}
		title = article + title
	}
	page := &subjectPageView{Kind: title, Number: d.identifiers.identifierOf(s), HasPayments: d.hasPayments(), HasPast: d.role == roleAuditor, Subject: subjectText(s)}
	if page.Number != "" {
		page.Kind = v.kindTitle(s.Kind)
	}
	wait := func(time.Duration) (*activity, int64) { return nil, 0 }
	if page.HasPayments {
		wait = d.startActivity(s) // read while the listings are read
	}
	listings, err := d.node.ListingsOf(v.Context(), s.Kind, s.Tokens)
	if err != nil {
		return err
	}
	listings = slices.SortedFunc(slices.Values(listings), func(a, b *apiv1.Listing) int { return cmp.Compare(b.ReportedAtMs, a.ReportedAtMs) })
	reporterNames, err := d.namesOf(v)
	if err != nil {
		return err
	}
	for _, listing := range listings {
		row := subjectListing{d.listingRow(v, listing, reporterNames), v.tierText(listing.Tier), hasEnded(listing)}
		page.ShowsLetters = page.ShowsLetters || d.openings == "" && !row.Own
		page.Rows = append(page.Rows, row)
	}
	page.ObjectionForm = d.objectionLink(listings)
	page.State, page.Events = v.describeListings(listings, d.node.Profile().Reporter), v.reportEvents(listings, reporterNames)
	page.Also = v.relatedNotes(listings)
	if page.HasPayments {
		recorded, readAt := wait(briefWait)
		if page.IsLoading = readAt == 0; !page.IsLoading {
			if err := d.addActivity(v, page, recorded, listings); err != nil {
				return err
			}
		}
	}
	slices.SortStableFunc(page.Events, func(a, b subjectEvent) int { return cmp.Compare(b.AtMS, a.AtMS) })
	page.Events = page.Events[:min(len(page.Events), maxEvents)]
	return v.show(http.StatusOK, "about.html", title, address("about", url.Values{"subject": {page.Subject}}), page)
}

// identifierOf returns the identifier of a subject if the person has entered it in this console,
// and otherwise an empty string.
func (k *knownIdentifiers) identifierOf(s *apiv1.Subject) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, t := range s.Tokens {
		if name := k.named[hex.EncodeToString(t.Token)]; name != "" {
			return name
		}
	}
	return ""
}

// subjectInAddress returns the entries of a form for the subject in an address: its kind, and the
// identifier if the console remembers it.
func (c *Console) subjectInAddress(query url.Values) url.Values {
	s, err := parseSubject(query.Get("subject"))
	if err != nil || s == nil {
		return nil
	}
	return url.Values{"kind": {s.Kind}, "value": {c.identifiers.identifierOf(s)}}
}

// tierText returns the strength of a listing's evidence in words.
func (l locale) tierText(tier uint32) string {
	names := []string{l.translate("suspicion"), l.translate("probable"), l.translate("established by an inquiry"), l.translate("judged or confessed")}
	return names[min(int(tier), len(names)-1)]
}

// findSecondReport returns the first listing that comes from another institution than the oldest
// listing, or nil. It ignores listings that have ended or are suspended, and listings of victims.
func findSecondReport(list []*apiv1.Listing) *apiv1.Listing {
	firstReporter := ""
	for _, listing := range slices.Backward(list) { // the oldest first
		if !isAccusing(listing) {
			continue
		}
		if firstReporter != "" && listing.Reporter != firstReporter {
			return listing
		}
		firstReporter = cmp.Or(firstReporter, listing.Reporter)
	}
	return nil
}

func (l locale) describeListings(list []*apiv1.Listing, ownReporter string) verdict {
	accusations := slices.DeleteFunc(slices.Clone(list), func(listing *apiv1.Listing) bool { return !isAccusing(listing) })
	if len(accusations) == 0 {
		switch {
		case slices.ContainsFunc(list, func(listing *apiv1.Listing) bool { return listing.State == risk.Suspended.String() }):
			return verdict{Badge: l.word("suspended"), Tone: "warn", Text: l.either("Its listing is suspended while the hub looks into the case.", "清算机构正在调查，名单记录已暂停。"), Why: l.either("It stops no payment now, and may do so again.", "目前不拦截交易，之后可能恢复。")}
		case len(list) > 0:
			return verdict{Badge: l.either("ended", "已结束"), Text: l.either("It is not listed any more.", "目前不在名单中。"), Why: l.either("Its earlier listings have ended.", "此前的名单记录均已结束。")}
		}
		return verdict{Badge: l.either("not listed", "未列入"), Text: l.either("It is not listed.", "未列入名单。"), Why: l.either("No institution has reported it in the last half year.", "近半年没有机构报送过。")}
	}
	var reporters []string
	lastExpiry := int64(0)
	for _, listing := range accusations {
		if lastExpiry = max(lastExpiry, listing.ExpiresAtMs); !slices.Contains(reporters, listing.Reporter) {
			reporters = append(reporters, listing.Reporter)
		}
	}
	result := verdict{Badge: l.either("listed", "已列入"), Tone: "bad", Why: l.either("One report alone is at most a reason to verify the payer.", "仅一家机构报送时，最多要求对付款人核身。")}
	if result.Text = l.either("One institution has reported it: ", "一家机构已报送：") + l.typesOf(accusations); len(reporters) > 1 {
		result.Text = fmt.Sprintf(l.either("%d institutions have reported it: ", "%d 家机构已报送："), len(reporters)) + l.typesOf(accusations)
		result.Why = l.either("Yours is not among them.", "本机构未报送。")
		if slices.Contains(reporters, ownReporter) {
			result.Why = l.either("Yours is among them.", "其中包括本机构。")
		}
	}
	result.Why += l.either(" The last listing ends on ", "最后一条名单记录将于 ") + l.day(time.UnixMilli(lastExpiry), wallclock.Now()) + l.either(".", "到期。")
	return result
}

// reportEvents returns an event for each report and for each end of a listing.
func (l locale) reportEvents(list []*apiv1.Listing, reporterNames names) (events []subjectEvent) {
	secondListing := findSecondReport(list)
	for _, listing := range list {
		event := subjectEvent{AtMS: listing.ReportedAtMs, Text: fmt.Sprintf(l.either("Reported by %s: %s", "%s报送：%s"), reporterNames.nameOf(listing.Reporter), l.riskType(listing.Code)), Address: listingPage(listing), Class: "t-warn"}
		if listing == secondListing {
			event.Text, event.Class = l.either("Second report. ", "第二份报送。")+event.Text, "t-bad"
		}
		events = append(events, event)
		if at := cmp.Or(listing.EndedAtMs, listing.ExpiresAtMs); hasEnded(listing) && at != 0 {
			events = append(events, subjectEvent{AtMS: at, Text: fmt.Sprintf(l.either("The listing of %s has ended: %s", "%s的名单记录已结束：%s"), reporterNames.nameOf(listing.Reporter), l.word(listing.State)), Class: "t-good"})
		}
	}
	return events
}

// relatedNotes returns notes about the complaints against the listings, and about the other
// identifiers of their cases.
func (l locale) relatedNotes(list []*apiv1.Listing) (notes []subjectNote) {
	for _, listing := range list {
		if listing.Complaint != "" {
			notes = append(notes, subjectNote{l.translate("Complaint"), l.translate("listing %s", listing.Id), "complaints/" + listing.Complaint})
		}
		if otherIdentifiers := l.otherIdentifiers(listing); otherIdentifiers != "" {
			notes = append(notes, subjectNote{l.either("Same case", "同一案件"), otherIdentifiers, listingPage(listing)})
		}
	}
	return notes
}

// addActivity adds the stopped payments, hold requests, exceptions and alerts that the
// institution's own nodes have recorded.
func (d *searchDesk) addActivity(v *visit, page *subjectPageView, recorded *activity, list []*apiv1.Listing) error {
	for _, err := range recorded.faults {
		if err != nil {
			page.Faults = append(page.Faults, v.faultOf(err))
		}
	}
	query := url.Values{"subject": {page.Subject}, "advice": {risk.StepUp.String()}}
	for _, decision := range recorded.newest {
		page.Payments = append(page.Payments, subjectPayment{decisionRowOf(decision), v.paymentAmount(decision)})
	}
	page.All, page.Sheet = address("decisions", query), address("decisions.csv", query)
	suffix := ""
	if recorded.hasMore {
		suffix = "+"
	}
	page.Figures = []stat{{Label: v.either("Stopped here, 30 days", "近 30 天本机构拦截"), Number: explain.Many(recorded.stopped) + suffix},
		{Label: v.either("Amount stopped", "拦截金额"), Number: sumWithoutAmounts(recorded.stopped)}, {Label: v.either("Fraud or charged back", "欺诈或拒付"), Number: explain.Many(recorded.frauds)}}
	if amounts := v.formatSums(recorded.amounts); len(amounts) > 0 {
		page.Figures[1].Number, page.Figures[1].Unit, _ = strings.Cut(amounts[0], " ")
		page.Figures[1].Note = strings.Join(amounts[1:], v.either(", ", "，"))
	}
	if recorded.frauds > 0 {
		page.Figures[2].Note, page.Figures[2].Bad = strings.Join(v.formatSums(recorded.fraudSums), v.either(", ", "，")), true
	}
	page.Days = v.stoppedDaysChart(recorded, findSecondReport(list))
	for _, hold := range recorded.holds {
		page.Events = append(page.Events, subjectEvent{AtMS: hold.AskedAtMs, Text: fmt.Sprintf(v.either("Hold request, %s, %s: %s", "止付请求，%s，%s：%s"), v.money(hold.Amount, hold.Currency), hold.Partner, v.format(fields.HoldStates.Text(hold.State))), Address: "holds/" + hold.Id})
	}
	for _, exception := range recorded.exceptions {
		page.Also = append(page.Also, subjectNote{v.either("Exception", "例外"), v.word(exception.Advice) + v.either(": ", "：") + exception.Comment, "exceptions"})
	}
	return d.addPassed(v, page, list)
}

// addPassed adds the alerts about payments that were checked before the subject was listed. It also
// adds a figure with the number of payments in the newest group of alerts that were let through.
func (d *searchDesk) addPassed(v *visit, page *subjectPageView, list []*apiv1.Listing) error {
	groups, err := d.alertsAboutListings(v, list)
	if err != nil {
		return err
	}
	for _, group := range groups {
		alert := v.alertView(group, 0)
		page.Events = append(page.Events, subjectEvent{AtMS: alert.AtMS, Text: fmt.Sprintf(v.either("Payments that were looked at again: %d", "回溯交易 %d 笔"), alert.Count), Address: "alerts/" + alert.ID, Class: "t-warn"})
	}
	if len(groups) > 0 {
		letThrough := *groups[0] // stopped payments have a figure of their own
		letThrough.payments = slices.DeleteFunc(slices.Clone(letThrough.payments), func(alert *apiv1.Alert) bool {
			adviceThen, err := risk.ParseAdvice(alert.AdviceThen)
			return err == nil && adviceThen >= risk.StepUp
		})
		if len(letThrough.payments) == 0 {
			return nil
		}
		alert := v.alertView(&letThrough, 0)
		figure := stat{Label: v.either("Passed before it was listed", "列入名单前已放行"), Number: explain.Many(alert.Count), Link: v.link("alerts/" + alert.ID), Note: v.either("look-back alert", "回溯预警")}
		if len(alert.Amounts) > 0 {
			figure.Note = alert.Amounts[0] + v.either(", ", "，") + figure.Note
		}
		page.Figures = append(page.Figures, figure)
	}
	return nil
}

// stoppedDaysChart returns a chart of the stopped payments of each day, and marks the day of the
// second report.
func (l locale) stoppedDaysChart(recorded *activity, secondListing *apiv1.Listing) *chart {
	result := &chart{Label: l.either("Stopped payments of the last 30 days", "近 30 天每日拦截笔数"), Height: 84, Scale: true}
	today := dayOf(wallclock.Now())
	for i, counts := range recorded.days {
		day := today.AddDate(0, 0, i-shownDays+1)
		dayColumn := column{Parts: stoppedParts(counts.verify, counts.limited, counts.refused)}
		dayColumn.Title = fmt.Sprintf(l.either("%s: %d stopped", "%s：拦截 %d 笔"), l.day(day, today), dayColumn.sum())
		if i%7 == 0 {
			dayColumn.Below = day.Format(l.either("2 Jan", "1/2"))
		}
		if secondListing != nil && dayOf(time.UnixMilli(secondListing.ReportedAtMs)).Equal(day) {
			dayColumn.Mark = l.either("second report", "第二份报送")
			result.Label += fmt.Sprintf(l.either("; the second report came on %s", "；第二份报送于 %s"), l.day(day, today))
		}
		result.Columns = append(result.Columns, dayColumn)
	}
	return result
}
