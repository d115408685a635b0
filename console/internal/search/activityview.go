package search

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/activity"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/columnchart"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/ranking"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// activityView is the part of a subject's page that comes from its payments.
type activityView struct {
	IsCounted    bool
	FraudWarning string   // set if it has frauds, and no listing
	Gaps         []string // why payments are missing
	Period       string   // which payments the figures cover
	Figures      []web.Stat
	DailyChart   *columnchart.Chart
	Breakdown    []subjectNote
	Parties      []partyGroup
	OtherPayees  *otherPayees // nil if they were not looked for
	Payments     *payments.PaymentList

	AllPaymentsURL, ExportURL string
}

func newActivityView(pc *web.Page, subject *apiv1.Subject, records *ownRecords, found []*apiv1.Listing) activityView {
	a := records.activity
	if a == nil {
		return activityView{}
	}
	query := url.Values{"subject": {web.EncodeSubject(activity.OwnTokens(subject))}, "all": {"yes"}, "per": {"payment"}}
	all := sumOf(a.Tallies, func(*apiv1.PaymentTally) bool { return true })
	frauds := sumOf(a.Tallies, func(t *apiv1.PaymentTally) bool { return outcome.Parse(t.Outcome).IsFraud() })
	view := activityView{
		IsCounted: true, Gaps: gapsOf(pc, a.Coverage), Period: periodOf(pc, a),
		Figures:        figuresOf(pc, all, sumOf(a.Tallies, wasStopped), frauds),
		Breakdown:      breakdownOf(pc, a.Tallies, query),
		Parties:        partyGroups(pc, a),
		OtherPayees:    newOtherPayees(pc, a),
		Payments:       payments.NewPaymentList(pc, pc.Translate("Latest payments"), subject, a.Newest),
		AllPaymentsURL: web.URL("decisions", query), ExportURL: web.URL("decisions.csv", query),
	}
	if row := records.disputes; row != nil {
		view.Figures[fraudFigure].Note = strings.Join(pc.FormatSums(frauds.amounts), " · ") // a second rate would contradict this one
		view.Figures = append(view.Figures, disputeRateOf(pc, row))
	}
	if through := records.wentThrough; through.Count > 0 {
		view.Figures = append(view.Figures, through.Stat(pc.Locale, pc.Translate("Went through after verification or a retry")))
	}
	if all.count > 0 {
		view.DailyChart = daysChart(pc, a.Tallies, findSecondReporterListing(found))
	}
	if frauds.count > 0 && !slices.ContainsFunc(found, isActiveAccusation) {
		view.FraudWarning = pc.Translate("It is not listed, but %s of its %s payments were confirmed as fraud or charged back.",
			i18n.Number(frauds.count), i18n.Number(all.count))
	}
	return view
}

// paymentSum is a number of payments, and their amounts by currency.
type paymentSum struct {
	count   int
	amounts map[string]int64
}

func sumOf(tallies []*apiv1.PaymentTally, isWanted func(*apiv1.PaymentTally) bool) paymentSum {
	sum := paymentSum{amounts: map[string]int64{}}
	for _, t := range tallies {
		if !isWanted(t) {
			continue
		}
		sum.count += int(t.Payments)
		if t.Amount != 0 {
			sum.amounts[t.Currency] += t.Amount
		}
	}
	return sum
}

func wasStopped(t *apiv1.PaymentTally) bool {
	advice, _ := risk.ParseAdvice(t.Advice)
	return payment.Stops(advice)
}

// disputeRateOf shows the same rate as the ranking.
func disputeRateOf(pc *web.Page, row *ranking.Row) web.Stat {
	note := pc.Translate("Disputes: %s. Paid payments: %s.", i18n.Number(row.Count), row.PaymentsText())
	if row.Total.IsEstimate {
		note = pc.Translate("Disputes: %s. Paid payments: %s (%s).", i18n.Number(row.Count), row.PaymentsText(), pc.Format(row.SpanText(pc.FormatDayTimeMillis)))
	}
	return web.Stat{Label: pc.Translate("Dispute rate, last %d days", ranking.Days), Number: row.ShareText(), Note: note}
}

// fraudFigure is the index of the frauds in the result of figuresOf.
const fraudFigure = 3

func figuresOf(pc *web.Page, all, stopped, frauds paymentSum) []web.Stat {
	total := web.Stat{Label: pc.Translate("Payment amount"), Number: web.PlaceholderTotal(all.count)}
	if amounts := pc.FormatSums(all.amounts); len(amounts) > 0 {
		total.Number, total.Unit, _ = strings.Cut(amounts[0], " ")
		total.Note = pc.JoinWords(amounts[1:]...)
	}
	part := func(label string, sum paymentSum) web.Stat {
		stat := web.Stat{Label: label, Number: explain.FormatNumber(sum.count)}
		if sum.count > 0 {
			share := columnchart.FormatPercent(100*float64(sum.count)/float64(all.count)) + "%"
			stat.Note = strings.Join(append([]string{share}, pc.FormatSums(sum.amounts)...), " · ")
		}
		return stat
	}
	fraudulent := part(pc.Translate("Fraud or chargebacks"), frauds)
	fraudulent.IsProblem = frauds.count > 0
	return []web.Stat{
		{Label: pc.Translate("Payments at your institution"), Number: explain.FormatNumber(all.count)},
		total, part(pc.Translate("{about}Stopped"), stopped), fraudulent,
	}
}

func gapsOf(pc *web.Page, c *apiv1.Coverage) (gaps []string) {
	if names := c.GetUnreachable(); len(names) > 0 {
		gaps = append(gaps, pc.Translate("Not all decisions of %s have been copied to this node yet.", strings.Join(names, ", ")))
	}
	for _, m := range c.GetMissing() {
		gaps = append(gaps, pc.Translate("Note: %s.", stored.DescribeMissing(m, web.FormatTime)))
	}
	if from := c.GetSearchedFromMs(); from > 0 {
		gaps = append(gaps, pc.Translate("These figures are complete only from %s onward, because earlier decisions were recorded under another token key or without the journal. Search for the identifier, or click “View all”.",
			web.FormatTime(from)))
	}
	return gaps
}

func dayAndTime(pc *web.Page, millis int64) string {
	return pc.FormatDayAndTime(time.UnixMilli(millis))
}

func periodOf(pc *web.Page, a *apiv1.SubjectActivity) (text string) {
	switch c := a.Coverage; {
	case a.ReadFromMs > 0:
		text = pc.Translate("There are more payments. Only the latest %s checks were read, going back to %s.",
			i18n.Number(activity.MaxAnswers), dayAndTime(pc, a.ReadFromMs))
	case c.GetOldestMs() > 0:
		text = pc.Translate("Your nodes' records go back to %s.", dayAndTime(pc, c.OldestMs))
	}
	if from := a.Coverage.GetKeptFromMs(); from > a.ReadFromMs {
		text = pc.JoinSentences(text, pc.Translate("Some or all decisions before %s have been deleted. Those for payments that passed are deleted first.", dayAndTime(pc, from)))
	}
	if from := a.Coverage.GetOutcomesFromMs(); from > a.ReadFromMs {
		text = pc.JoinSentences(text, pc.Translate("Some payment outcomes from before %s were deleted for lack of space.", dayAndTime(pc, from)))
	}
	if count := a.Coverage.GetLeftOut(); count > 0 {
		text = pc.JoinSentences(text, pc.Translate("Decisions from this period that were not stored: %d. A node was too busy, or its disk was full.", count))
	}
	return text
}

// breakdownOf has a row for each advice and each outcome that occurs. An outcome links to its payments.
func breakdownOf(pc *web.Page, tallies []*apiv1.PaymentTally, query url.Values) (rows []subjectNote) {
	add := func(name, link string, sum paymentSum) {
		if sum.count > 0 {
			text := strings.Join(append([]string{explain.FormatNumber(sum.count)}, pc.FormatSums(sum.amounts)...), " · ")
			rows = append(rows, subjectNote{name, text, link})
		}
	}
	for advice := risk.Allow; advice.Valid(); advice++ {
		add(pc.TermLabel(advice.String()), "", sumOf(tallies, func(t *apiv1.PaymentTally) bool { return t.Advice == advice.String() }))
	}
	for _, result := range []string{"confirmed_fraud", "charged_back", "confirmed_good", "approved", "declined", "reversed"} {
		link := web.URL("decisions", url.Values{"subject": query["subject"], "all": query["all"], "per": query["per"], "outcome": {result}})
		add(pc.TermLabel(result), link, sumOf(tallies, func(t *apiv1.PaymentTally) bool { return t.Outcome == result }))
	}
	add(pc.Translate("No outcome yet"), "", sumOf(tallies, func(t *apiv1.PaymentTally) bool { return t.Outcome == "" }))
	return rows
}

// dayCounts counts one day's payments by their advice.
type dayCounts struct{ passed, stepUp, limited, refused uint64 }

func (d *dayCounts) add(t *apiv1.PaymentTally) {
	switch count := uint64(t.Payments); {
	case !wasStopped(t):
		d.passed += count
	case t.Advice == risk.StepUp.String():
		d.stepUp += count
	case t.Advice == risk.Deny.String():
		d.refused += count
	default:
		d.limited += count
	}
}

// daysChart ends today, or with the newest payment if that is older than the chart. It marks the day on which a
// second institution reported the subject.
func daysChart(pc *web.Page, tallies []*apiv1.PaymentTally, secondReport *apiv1.Listing) *columnchart.Chart {
	today := web.StartOfDay(pc.Now())
	lastDay := web.StartOfDay(time.UnixMilli(tallies[len(tallies)-1].FromMs))
	if web.DaysBetween(lastDay, today) < web.ActivityDays {
		lastDay = today
	}
	var days [web.ActivityDays]dayCounts
	for _, t := range tallies {
		if before := web.DaysBetween(web.StartOfDay(time.UnixMilli(t.FromMs)), lastDay); before < web.ActivityDays {
			days[web.ActivityDays-1-max(0, before)].add(t)
		}
	}
	chart := &columnchart.Chart{Label: pc.Translate("Payments in the 30 days up to %s", pc.FormatDay(lastDay, today)), Height: 84, HasScale: true}
	for i, counts := range days {
		day := lastDay.AddDate(0, 0, i-web.ActivityDays+1)
		column := columnchart.Column{Parts: columnchart.StoppedColumnParts(counts.stepUp, counts.limited, counts.refused)}
		column.Tooltip = pc.Translate("%s: %d passed, %d stopped", pc.FormatDay(day, today), counts.passed, column.Sum())
		column.Parts = slices.Insert(column.Parts, 0, columnchart.ColumnPart{Class: "all", Count: counts.passed})
		if i%7 == 0 {
			column.AxisLabel = day.Format(pc.Translate("2 Jan"))
		}
		if secondReport != nil && web.StartOfDay(time.UnixMilli(secondReport.ReportedAtMs)).Equal(day) {
			column.Annotation = pc.Translate("second report")
			chart.Label = pc.Translate("%s; the second report came on %s", chart.Label, pc.FormatDay(day, today))
		}
		chart.Columns = append(chart.Columns, column)
	}
	return chart
}

// maxBars limits the busiest parties of one group.
const maxBars = 5

// partyGroup is the payers, or the devices and so on, of a subject's payments.
type partyGroup struct {
	Title string
	Bars  []web.Bar
}

func partyGroups(pc *web.Page, a *apiv1.SubjectActivity) (groups []partyGroup) {
	add := func(title web.Phrase, parties *apiv1.Parties) {
		if len(parties.GetFirst()) == 0 {
			return
		}
		group := partyGroup{Title: pc.Translate(string(title), i18n.Number(int(parties.Count)))}
		for _, party := range parties.First[:min(len(parties.First), maxBars)] {
			group.Bars = append(group.Bars, partyBar(pc, party, parties.First[0].Payments))
		}
		groups = append(groups, group)
	}
	if payments.SeesOtherPayees(pc.Session) {
		add(web.Phrase("Payees: %s"), a.Payees)
	}
	add(web.Phrase("Payers: %s"), a.Payers)
	add(web.Phrase("Devices: %s"), a.Devices)
	add(web.Phrase("IP addresses: %s"), a.Addresses)
	return groups
}

func partyBar(pc *web.Page, party *apiv1.Party, mostPayments uint32) web.Bar {
	link := pc.LinkSubject(party.Subject.GetKind(), party.Subject.GetTokens()...)
	bar := web.Bar{
		Text: cmp.Or(link.Name, link.Identifier, link.Kind+" #"+link.Tag), Link: link.Link, Class: "all",
		Number: explain.FormatNumber(int(party.Payments)), Width: columnchart.FormatPercent(100 * float64(party.Payments) / float64(mostPayments)),
	}
	if party.Frauds > 0 {
		bar.Class, bar.Number = "stop", pc.Translate("%s, frauds: %d", bar.Number, party.Frauds)
	}
	return bar
}

type otherPayees struct {
	Rows       []otherPayee
	Method     string
	WereSought bool
}

type otherPayee struct {
	*apiv1.Party
	Subject web.SubjectLink
}

func newOtherPayees(pc *web.Page, a *apiv1.SubjectActivity) *otherPayees {
	switch {
	case a.Payers.GetCount()+a.Devices.GetCount() == 0 || !payments.SeesOtherPayees(pc.Session):
		return nil
	case a.OtherPayees == nil:
		return &otherPayees{Method: pc.Translate("This section requires the journal and the current release on all your nodes.")}
	}
	view := &otherPayees{WereSought: true, Method: pc.Translate("“In common” counts the payers who paid both payees or used the same device. Up to 50 payers and devices were traced, starting with those linked to fraud.")}
	for _, party := range a.OtherPayees.First {
		view.Rows = append(view.Rows, otherPayee{party, pc.LinkSubject(party.Subject.GetKind(), party.Subject.GetTokens()...)})
	}
	if hidden := int(a.OtherPayees.Count) - len(view.Rows); hidden > 0 {
		view.Method = pc.JoinSentences(view.Method, pc.Translate("Payees not shown because they have less in common: %d.", hidden))
	}
	if leftOut := a.LargePayees + a.SharedLinks; leftOut > 0 {
		view.Method = pc.JoinSentences(view.Method, pc.Translate("Large payees and widely shared payers or devices left out: %d.", leftOut))
	}
	return view
}
