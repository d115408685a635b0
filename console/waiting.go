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
	// waitingRows is the largest number of rows in the list of tasks on the start page. The inbox
	// has all entries.
	waitingRows = 8
	// maxRowsPerKind is the largest number of rows for entries of one kind. If there are more
	// entries, the last of these rows stands for all that have no row.
	maxRowsPerKind = 3
	// lapseWarning is the remaining time from which on a hold request (a request to keep the money
	// of an order back) without an answer counts in the title of the start page.
	lapseWarning = 2 * time.Hour
)

// waitingRow is a row of the list. The list is sorted by deadline and then by at, both in Unix ms.
type waitingRow struct {
	todo
	deadline, at int64
}

// deadlineOf returns the deadline of an inbox entry, or zero if it has none. Some entries about
// holds have the end of the hold as their time. That is a deadline only if the partner has asked
// for a later end.
func deadlineOf(e *apiv1.InboxEntry) int64 {
	if e.Hold != "" && !canLapse(e) && e.What != "hold_allowed" && e.What != "hold_longer" {
		return 0
	}
	return e.DueMs
}

// lookDeadline returns the time by which a person should look at an entry. That is its deadline or,
// without one, some time from now that depends on the kind of entry.
func lookDeadline(e *apiv1.InboxEntry, now time.Time) int64 {
	return cmp.Or(deadlineOf(e), now.Add(lookupEntryKind(e.What).defaultDeadline).UnixMilli())
}

// waitingRows returns the rows for open entries.
func (c *Console) waitingRows(v *visit, entries []*apiv1.InboxEntry, now time.Time) (rows []waitingRow) {
	kinds := map[string][]*apiv1.InboxEntry{}
	for _, e := range entries {
		kinds[e.What] = append(kinds[e.What], e)
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		list := kinds[kind]
		slices.SortStableFunc(list, func(a, b *apiv1.InboxEntry) int {
			return cmp.Or(cmp.Compare(lookDeadline(a, now), lookDeadline(b, now)), cmp.Compare(a.AtMs, b.AtMs))
		})
		ownRows := len(list)
		switch {
		case !lookupEntryKind(kind).hasOwnRows && len(list) > 1:
			ownRows = 0
		case len(list) > maxRowsPerKind:
			ownRows = maxRowsPerKind - 1
		}
		for _, e := range list[:ownRows] {
			rows = append(rows, c.singleEntryRow(v, e, now))
		}
		if grouped := list[ownRows:]; len(grouped) > 0 {
			rows = append(rows, v.groupedEntriesRow(grouped, ownRows > 0, now))
		}
	}
	return rows
}

// firstRows returns the most urgent rows.
func firstRows(rows []waitingRow) (list []todo) {
	slices.SortStableFunc(rows, func(a, b waitingRow) int {
		return cmp.Or(cmp.Compare(a.deadline, b.deadline), cmp.Compare(a.at, b.at))
	})
	for _, row := range rows[:min(len(rows), waitingRows)] {
		list = append(list, row.todo)
	}
	return list
}

// newWaitingRow returns a row with the badge, deadline, waiting time and link of its first entry.
func (v *visit) newWaitingRow(e *apiv1.InboxEntry, now time.Time) waitingRow {
	kind := lookupEntryKind(e.What)
	return waitingRow{todo{Kind: v.withCount(kind.topic.badge, 0), DueMS: deadlineOf(e), Due: v.waitingTime(e.AtMs, now), Link: v.link(pageURL("inbox", url.Values{"what": {e.What}}))}, lookDeadline(e, now), e.AtMs}
}

// waitingTime returns a text with the time that an entry has waited. The text is empty if since is
// zero.
func (l locale) waitingTime(since int64, now time.Time) string {
	if since == 0 {
		return ""
	}
	d := now.Sub(time.UnixMilli(since))
	switch hours := int(d.Hours()); {
	case hours >= 48:
		return l.withCount(phrase{"for %d days now", "已 %d 天"}, hours/24)
	case hours >= 1:
		return l.withCount(phrase{"for %d h now", "已 %d 小时"}, hours)
	case d >= time.Minute:
		return l.withCount(phrase{"for %d min now", "已 %d 分钟"}, int(d.Minutes()))
	}
	return l.translate("just now")
}

// allEntriesText returns the text of the link to the whole inbox.
func (l locale) allEntriesText(open int) string {
	if open == 0 {
		return l.either("What was done", "已处理事项")
	}
	return l.withCount(phrase{"All %d, and what was done", "全部 %d 项及已处理"}, open)
}

// singleEntryRow returns the row of one entry.
func (c *Console) singleEntryRow(v *visit, entry *apiv1.InboxEntry, now time.Time) waitingRow {
	l, kind, row := v.locale, lookupEntryKind(entry.What), v.newWaitingRow(entry, now)
	row.Text, row.Do = l.describeEntry(entry), l.withCount(kind.button, 0)
	if c.role == roleHub && kind.topic.name == complaintTopic.name && kind.button == answerButton {
		row.Do = l.withCount(decideButton, 0)
	}
	if page := entryURL(entry); page != "" {
		row.Link = v.link(page)
	}
	if entry.State == "taken" {
		row.Taken, row.Do = cmp.Or(entry.By, l.either("A colleague", "同事")), l.withCount(openButton, 0)
	}
	if subject := l.joinWords(c.identifiers.of(entry), l.riskType(entry.Code)); subject != "" {
		row.Text += l.either(": ", "：") + subject
	}
	if sender := strings.Trim(entry.Partner+" · "+entry.Order, " ·"); sender != "" {
		row.Details = append(row.Details, sender)
	}
	if note := l.withCount(kind.topic.note, 0); note != "" {
		row.Details = append(row.Details, note)
	}
	row.Details = append(row.Details, l.formatAll(explain.Entry(entry))...)
	if entry.Amount != 0 {
		row.Money = l.shortMoney(entry.Amount, entry.Currency)
	}
	return row
}

// joinWords joins the words that are not empty.
func (l locale) joinWords(words ...string) string {
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), l.either(", ", "，"))
}

// groupedEntriesRow returns one row for several entries of a kind. If hasMore is true, further
// entries of that kind have rows of their own, and the text begins with "Others".
func (v *visit) groupedEntriesRow(list []*apiv1.InboxEntry, hasMore bool, now time.Time) waitingRow {
	l, row, n := v.locale, v.newWaitingRow(list[0], now), len(list)
	row.Text, row.Do = l.withCount(lookupEntryKind(list[0].What).several, n), l.either("All", "全部")
	if list[0].What == "payments_passed" {
		row.Text, row.Link = v.passedPaymentsText(list), v.link("alerts")
	}
	if hasMore {
		row.Text = l.either("Others: ", "其他：") + row.Text
	}
	sums := map[string]int64{}
	for _, entry := range list {
		if entry.Amount != 0 {
			sums[entry.Currency] += entry.Amount
		}
	}
	if partner := list[0].Partner; partner != "" {
		row.Details = append(row.Details, l.either("The first one: ", "最早一项：")+partner)
	}
	if takersText := l.claimSummary(list); takersText != "" {
		row.Details = append(row.Details, takersText)
	}
	if row.Money = strings.Join(l.amounts(sums), " + "); row.Money != "" {
		row.Money = l.either("Total ", "合计 ") + row.Money
	}
	return row
}

// shortMoney returns an amount as a short text. It leaves out a currency code that does not exist.
func (l locale) shortMoney(minor int64, currency string) string {
	if _, known := risk.Currencies.Named(currency); !known {
		currency = ""
	}
	return strings.TrimSpace(l.money(minor, currency))
}

// amounts writes the sum of each currency, the largest number first.
func (l locale) amounts(sums map[string]int64) (list []string) {
	for _, currency := range slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b], sums[a]), cmp.Compare(a, b))
	}) {
		list = append(list, l.shortMoney(sums[currency], currency))
	}
	return list
}

// countLapsing counts the hold requests that lapse soon and that no colleague has taken. An allowed
// request counts too, until the money is held.
func countLapsing(entries []*apiv1.InboxEntry, now time.Time) (n int) {
	for _, e := range entries {
		if canLapse(e) && e.State == "new" && now.UnixMilli() < e.DueMs && e.DueMs <= now.Add(lapseWarning).UnixMilli() {
			n++
		}
	}
	return n
}
