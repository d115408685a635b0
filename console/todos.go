package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

const (
	// maxTodoRows limits the task list on the start page. The inbox shows all entries.
	maxTodoRows = 8
	// maxRowsPerKind limits the rows for one kind of inbox entry. If there are more entries, the
	// last row summarizes the rest.
	maxRowsPerKind = 3
	// A hold request asks an acquirer to withhold the money for an order. Requests that expire
	// within holdExpiryWarningPeriod are counted in the title of the start page.
	holdExpiryWarningPeriod = 2 * time.Hour
)

// todoRow is a row of the task list. Rows are sorted by deadline, then by creation time. Both
// are in Unix ms.
type todoRow struct {
	todo
	deadline, createdMs int64
}

// entryDeadline returns an inbox entry's deadline, or zero if it has none. Entries about holds have a
// deadline only if they need action, such as answering a request for an extension ("hold_longer").
// Otherwise, DueMs is merely the time at which the hold ends.
func entryDeadline(e *apiv1.InboxEntry) int64 {
	if (e.Hold != "" || e.Group != "") && !isPendingHoldRequest(e) && e.What != "hold_allowed" && e.What != "hold_longer" && e.What != "hold_ending" {
		return 0
	}
	return e.DueMs
}

// effectiveDeadline returns the entry's deadline. An entry without a deadline gets the default for
// its kind.
func effectiveDeadline(e *apiv1.InboxEntry, now time.Time) int64 {
	return cmp.Or(entryDeadline(e), now.Add(lookupEntryKind(e.What).defaultDeadline).UnixMilli())
}

// todoRows converts open inbox entries to rows.
func (c *Console) todoRows(pc *pageContext, entries []*apiv1.InboxEntry, now time.Time) (rows []todoRow) {
	entriesByKind := map[string][]*apiv1.InboxEntry{}
	for _, e := range entries {
		entriesByKind[e.What] = append(entriesByKind[e.What], e)
	}
	for _, kind := range slices.Sorted(maps.Keys(entriesByKind)) {
		group := entriesByKind[kind]
		slices.SortStableFunc(group, func(a, b *apiv1.InboxEntry) int {
			return cmp.Or(cmp.Compare(effectiveDeadline(a, now), effectiveDeadline(b, now)), cmp.Compare(a.AtMs, b.AtMs))
		})
		individualRows := len(group)
		switch {
		case !lookupEntryKind(kind).showsEntriesSeparately && len(group) > 1:
			individualRows = 0
		case len(group) > maxRowsPerKind:
			individualRows = maxRowsPerKind - 1
		}
		for _, e := range group[:individualRows] {
			rows = append(rows, c.singleEntryRow(pc, e, now))
		}
		if remaining := group[individualRows:]; len(remaining) > 0 {
			rows = append(rows, pc.groupedEntriesRow(remaining, individualRows > 0, now))
		}
	}
	return rows
}

// mostUrgentRows sorts rows by urgency and returns the first maxTodoRows.
func mostUrgentRows(rows []todoRow) (todos []todo) {
	slices.SortStableFunc(rows, func(a, b todoRow) int {
		return cmp.Or(cmp.Compare(a.deadline, b.deadline), cmp.Compare(a.createdMs, b.createdMs))
	})
	for _, row := range rows[:min(len(rows), maxTodoRows)] {
		todos = append(todos, row.todo)
	}
	return todos
}

// newTodoRow returns a row with the badge, deadline, age and link of e.
func (pc *pageContext) newTodoRow(e *apiv1.InboxEntry, now time.Time) todoRow {
	kind := lookupEntryKind(e.What)
	return todoRow{todo{Kind: pc.withCount(kind.topic.badge, 0), DueMS: entryDeadline(e), DueText: pc.formatWaitingTime(e.AtMs, now), Link: pc.absoluteURL(pageURL("inbox", url.Values{"what": {e.What}}))}, effectiveDeadline(e, now), e.AtMs}
}

// formatWaitingTime formats how long an entry has been waiting. Zero yields "".
func (l locale) formatWaitingTime(since int64, now time.Time) string {
	if since == 0 {
		return ""
	}
	d := now.Sub(time.UnixMilli(since))
	switch hours := int(d.Hours()); {
	case hours >= 48:
		return l.withCount(phrase("for %d days now"), hours/24)
	case hours >= 1:
		return l.withCount(phrase("for %d h now"), hours)
	case d >= time.Minute:
		return l.withCount(phrase("for %d min now"), int(d.Minutes()))
	}
	return l.translate("just now")
}

// allEntriesText returns the text of the link to the full inbox.
func (l locale) allEntriesText(openCount int) string {
	if openCount == 0 {
		return l.translate("Finished tasks")
	}
	return l.withCount(phrase("All tasks: %d open, plus finished ones"), openCount)
}

func (c *Console) singleEntryRow(pc *pageContext, entry *apiv1.InboxEntry, now time.Time) todoRow {
	l, kind, row := pc.locale, lookupEntryKind(entry.What), pc.newTodoRow(entry, now)
	row.Text, row.ButtonText = l.describeEntry(entry), l.withCount(kind.button, 0)
	if c.role == roleHub && kind.topic.name == complaintTopic.name && kind.button == answerButton {
		row.ButtonText = l.withCount(decideButton, 0)
	}
	if page := entryURL(entry); page != "" {
		row.Link = pc.absoluteURL(page)
	}
	if entry.State == "taken" {
		row.Assignee, row.ButtonText = cmp.Or(entry.By, l.translate("A colleague")), l.withCount(openButton, 0)
	}
	if subject := l.joinWords(c.identifiers.lookupEntry(entry), l.riskTypeName(entry.Code)); subject != "" {
		row.Text += l.translate(": ") + subject
	}
	if sender := strings.Trim(entry.Partner+" · "+entry.Order, " ·"); sender != "" {
		row.Details = append(row.Details, sender)
	}
	if note := l.withCount(kind.topic.note, 0); note != "" {
		row.Details = append(row.Details, note)
	}
	row.Details = append(row.Details, l.formatAll(explain.Entry(entry))...)
	if entry.Amount != 0 {
		row.Amount = l.formatKnownMoney(entry.Amount, entry.Currency)
	}
	return row
}

// joinWords joins the non-empty words with commas.
func (l locale) joinWords(words ...string) string {
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), l.translate(", "))
}

// groupedEntriesRow returns a single row for several entries of one kind. isRemainder means that
// other entries of that kind have their own rows, so the text starts with "Others".
func (pc *pageContext) groupedEntriesRow(entries []*apiv1.InboxEntry, isRemainder bool, now time.Time) todoRow {
	l, row, n := pc.locale, pc.newTodoRow(entries[0], now), len(entries)
	for _, entry := range entries {
		if entry.Group != "" {
			n += int(entry.Count) - 1
		}
	}
	row.Text, row.ButtonText = l.withCount(lookupEntryKind(entries[0].What).plural, n), l.translate("All")
	if entries[0].What == "payments_passed" {
		row.Text, row.Link = pc.allowedBeforeListingText(entries), pc.absoluteURL("alerts")
	}
	if isRemainder {
		row.Text = l.translate("Others: ") + row.Text
	}
	sums := map[string]int64{}
	for _, entry := range entries {
		if entry.Amount != 0 {
			sums[entry.Currency] += entry.Amount
		}
	}
	if partner := entries[0].Partner; partner != "" {
		row.Details = append(row.Details, l.translate("Earliest: ")+partner)
	}
	if claimText := l.claimSummary(entries); claimText != "" {
		row.Details = append(row.Details, claimText)
	}
	if row.Amount = strings.Join(l.formatTotals(sums), " + "); row.Amount != "" {
		row.Amount = l.translate("Total ") + row.Amount
	}
	return row
}

// formatKnownMoney formats an amount, omitting the currency code if it is not a known one.
func (l locale) formatKnownMoney(minor int64, currency string) string {
	if _, ok := risk.Currencies.Canonical(currency); !ok {
		currency = ""
	}
	return strings.TrimSpace(l.formatMoney(minor, currency))
}

// formatTotals formats the total for each currency, largest first.
func (l locale) formatTotals(sums map[string]int64) (texts []string) {
	for _, currency := range slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
	}) {
		texts = append(texts, l.formatKnownMoney(sums[currency], currency))
	}
	return texts
}

// countExpiringHoldRequests counts the unclaimed hold requests that expire soon. An approved request still
// counts until the money has been withheld.
func countExpiringHoldRequests(entries []*apiv1.InboxEntry, now time.Time) (n int) {
	for _, e := range entries {
		if isPendingHoldRequest(e) && e.State == "new" && now.UnixMilli() < e.DueMs && e.DueMs <= now.Add(holdExpiryWarningPeriod).UnixMilli() {
			n++
		}
	}
	return n
}
