package inbox

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/risk"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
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

// TodoRow is a row of the task list. Rows are sorted by deadline, then by creation time. Both
// are in Unix ms.
type TodoRow struct {
	web.Todo
	deadline, createdMs int64
}

// entryDeadline returns an inbox entry's deadline, or zero if it has none. Entries about holds have a
// deadline only if they need action, such as answering a request for an extension ("hold_longer").
// Otherwise, DueMs is merely the time at which the hold ends.
func entryDeadline(e *apiv1.InboxEntry) int64 {
	if (e.Hold != "" || e.Group != "") && !isPendingHoldRequest(e) && e.What != "hold_allowed" &&
		e.What != "hold_longer" &&
		e.What != "hold_ending" {
		return 0
	}
	return e.DueMs
}

// effectiveDeadline returns the entry's deadline. An entry without a deadline gets the default for
// its kind.
func effectiveDeadline(e *apiv1.InboxEntry, now time.Time) int64 {
	return cmp.Or(entryDeadline(e), now.Add(lookupEntryKind(e.What).defaultDeadline).UnixMilli())
}

// TodoRows converts open inbox entries to rows.
func (h *Handlers) TodoRows(pc *web.Page, entries []*apiv1.InboxEntry, now time.Time) (rows []TodoRow) {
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
			rows = append(rows, h.singleEntryRow(pc, e, now))
		}
		if remaining := group[individualRows:]; len(remaining) > 0 {
			rows = append(rows, h.groupedEntriesRow(pc, remaining, individualRows > 0, now))
		}
	}
	return rows
}

// MostUrgentRows sorts rows by urgency and returns the first maxTodoRows.
func MostUrgentRows(rows []TodoRow) (todos []web.Todo) {
	slices.SortStableFunc(rows, func(a, b TodoRow) int {
		return cmp.Or(cmp.Compare(a.deadline, b.deadline), cmp.Compare(a.createdMs, b.createdMs))
	})
	for _, row := range rows[:min(len(rows), maxTodoRows)] {
		todos = append(todos, row.Todo)
	}
	return todos
}

// newTodoRow returns a row with the badge, deadline, age and link of e.
func newTodoRow(pc *web.Page, e *apiv1.InboxEntry, now time.Time) TodoRow {
	kind := lookupEntryKind(e.What)
	return TodoRow{
		web.Todo{
			Kind:    pc.WithCount(kind.topic.badge, 0),
			DueMS:   entryDeadline(e),
			DueText: formatWaitingTime(pc.Locale, e.AtMs, now),
			Link:    pc.AbsoluteURL(web.URL("inbox", url.Values{"what": {e.What}})),
		},
		effectiveDeadline(e, now),
		e.AtMs,
	}
}

// formatWaitingTime formats how long an entry has been waiting. Zero yields "".
func formatWaitingTime(l web.Locale, since int64, now time.Time) string {
	if since == 0 {
		return ""
	}
	d := now.Sub(time.UnixMilli(since))
	switch hours := int(d.Hours()); {
	case hours >= 48:
		return l.WithCount(web.Phrase("open for %d days"), hours/24)
	case hours >= 1:
		return l.WithCount(web.Phrase("open for %d h"), hours)
	case d >= time.Minute:
		return l.WithCount(web.Phrase("open for %d min"), int(d.Minutes()))
	}
	return l.Translate("just now")
}

// AllEntriesText returns the text of the link to the full inbox.
func AllEntriesText(l web.Locale, openCount int) string {
	if openCount == 0 {
		return l.Translate("Closed tasks")
	}
	return l.WithCount(web.Phrase("All tasks: %d open"), openCount)
}

func (h *Handlers) singleEntryRow(pc *web.Page, entry *apiv1.InboxEntry, now time.Time) TodoRow {
	l := pc.Locale
	kind := lookupEntryKind(entry.What)
	row := newTodoRow(pc, entry, now)
	row.Text = describeEntry(l, entry)
	row.ButtonText = l.WithCount(kind.button, 0)
	if h.Role == web.RoleHub && kind.topic.name == complaintTopic.name && kind.button == answerButton {
		row.ButtonText = l.WithCount(decideButton, 0)
	}
	if page := entryURL(entry); page != "" {
		row.Link = pc.AbsoluteURL(page)
	}
	if entry.State == "taken" {
		row.Assignee = cmp.Or(entry.By, l.Translate("a colleague"))
		row.ButtonText = l.WithCount(openButton, 0)
	}
	if subject := l.JoinWords(h.Identifiers.Label(web.SubjectOfEntry(entry)), l.RiskTypeName(entry.Code)); subject != "" {
		row.Text = l.Translate("%s: %s", row.Text, subject)
	}
	if sender := strings.Trim(entry.Partner+" · "+entry.Order, " ·"); sender != "" {
		row.Details = append(row.Details, sender)
	}
	if note := l.WithCount(kind.topic.note, 0); note != "" {
		row.Details = append(row.Details, note)
	}
	row.Details = append(row.Details, h.hintTexts(pc, entry)...)
	if page := h.taskURL(entry); page != "" && !h.isNotice(entry) {
		row.TaskLink, row.TaskText = pc.AbsoluteURL(page), h.taskLinkText(pc, entry)
	}
	if entry.Amount != 0 {
		row.Amount = l.FormatKnownMoney(entry.Amount, entry.Currency)
	}
	return row
}

// groupedEntriesRow returns a single row for several entries of one kind. isRemainder means that
// other entries of that kind have their own rows, so the text starts with "Others".
func (h *Handlers) groupedEntriesRow(pc *web.Page, entries []*apiv1.InboxEntry, isRemainder bool, now time.Time) TodoRow {
	l := pc.Locale
	row := newTodoRow(pc, entries[0], now)
	n := len(entries)
	for _, entry := range entries {
		if entry.Group != "" {
			n += int(entry.Count) - 1
		}
	}
	row.Text = l.WithCount(lookupEntryKind(entries[0].What).plural, n)
	row.ButtonText = l.Translate("All")
	if entries[0].What == "payments_passed" {
		row.Text = h.allowedBeforeListingText(pc, entries)
		row.Link = pc.AbsoluteURL("alerts")
	}
	if isRemainder {
		row.Text = l.Translate("Others: %s", row.Text)
	}
	sums := map[string]int64{}
	for _, entry := range entries {
		if entry.Amount != 0 {
			sums[entry.Currency] += entry.Amount
		}
	}
	if partner := entries[0].Partner; partner != "" {
		row.Details = append(row.Details, l.Translate("Earliest: %s", partner))
	}
	if claimText := claimSummary(l, entries); claimText != "" {
		row.Details = append(row.Details, claimText)
	}
	row.Amount = strings.Join(l.FormatTotals(sums), " + ")
	if row.Amount != "" {
		row.Amount = l.Translate("Total %s", row.Amount)
	}
	return row
}

// CountExpiringHoldRequests counts the unclaimed hold requests that expire soon. An approved request still
// counts until the money has been withheld.
func CountExpiringHoldRequests(entries []*apiv1.InboxEntry, now time.Time) (n int) {
	for _, e := range entries {
		if isPendingHoldRequest(e) && e.State == "new" && now.UnixMilli() < e.DueMs &&
			e.DueMs <= now.Add(holdExpiryWarningPeriod).UnixMilli() {
			n++
		}
	}
	return n
}

// CountPassed counts the payees and payments of look-back entries, each once. An entry is about one listing
// or one import, so a payee with several listings occurs in several entries.
func (h *Handlers) CountPassed(pc *web.Page, entries []*apiv1.InboxEntry) (payees, passed int) {
	if len(entries) == 0 {
		return 0, 0
	}
	alerts, _, _, _ := h.payments.Alerts.Read(pc.Context(), h.Node) // without them, each entry counts as one payee
	tokenByListing, countByListing := map[string]string{}, map[string]int{}
	for _, group := range payments.GroupAlerts(alerts) {
		tokenByListing[group.Newest.Listing] = string(group.Newest.Token.GetToken())
		countByListing[group.Newest.Listing] = len(group.Payments)
	}
	byPayee := map[string]int{}
	for _, e := range entries {
		counts := listingsOfImport(e, countByListing)
		if len(counts) == 0 {
			counts[e.Listing] = int(e.Payments)
		}
		for listing, count := range counts {
			payee := cmp.Or(tokenByListing[listing], listing, e.Id)
			byPayee[payee] = max(byPayee[payee], count)
		}
	}
	for _, count := range byPayee {
		passed += count
	}
	return len(byPayee), passed
}

// listingsOfImport selects the listings in the ledger range of an entry about an import.
func listingsOfImport(e *apiv1.InboxEntry, counts map[string]int) map[string]int {
	selected := map[string]int{}
	if e.UndoTo == 0 {
		return selected
	}
	for listing, count := range counts {
		if id, err := risk.ParseItemID(listing); err == nil && e.UndoFrom <= id.Leaf && id.Leaf < e.UndoTo {
			selected[listing] = count
		}
	}
	return selected
}

// allowedBeforeListingText summarizes inbox entries about payments that were allowed before their payee
// was listed. If all entries concern one payee, it describes the entry with the most payments.
func (h *Handlers) allowedBeforeListingText(pc *web.Page, entries []*apiv1.InboxEntry) string {
	if n, _ := h.CountPassed(pc, entries); n > 1 {
		return pc.WithCount(lookupEntryKind(entries[0].What).plural, n)
	}
	return describeEntry(pc.Locale, slices.MaxFunc(entries, func(a, b *apiv1.InboxEntry) int {
		return cmp.Compare(a.Payments, b.Payments)
	}))
}
