package console

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// filterEntries returns the inbox's filter links and the entries that match the "what" parameter.
// That parameter is either one kind, such as "hold_asked", or a topic covering several kinds, such
// as "holds".
func (pc *pageContext) filterEntries(page *inboxView, entries []*apiv1.InboxEntry, query url.Values) (choices []filterLink, selected []*apiv1.InboxEntry) {
	filter, showAll := query.Get("what"), "no"
	if page.ShowsClosed {
		showAll = "yes"
	}
	link := func(showAll, filter string) string {
		query := url.Values{"all": {showAll}}
		if filter != "" {
			query.Set("what", filter)
		}
		return pageURL("inbox", query)
	}
	if page.ToggleClosedURL = link("yes", filter); page.ShowsClosed {
		page.ToggleClosedURL = link("no", filter)
	}
	counts, noticeCount := map[string]int{}, 0 // a notice is an entry that needs no action
	for _, entry := range entries {
		topicName, isNotice := lookupEntryKind(entry.What).topic.name, !page.ShowsClosed && pc.console.isNotice(entry)
		if isNotice {
			noticeCount++
		} else {
			counts[topicName]++
		}
		if filter == entry.What || isNotice && filter == noticeFilter || !isNotice && (filter == "" || filter == topicName) {
			selected = append(selected, entry)
		}
	}
	choices = []filterLink{{pc.translate("All"), link(showAll, ""), explain.FormatNumber(len(entries) - noticeCount + page.hubTodoCount), filter == ""}}
	for _, k := range slices.Concat(entryKinds, []entryKind{{topic: otherTopic}}) {
		if n := counts[k.topic.name]; n > 0 {
			choices = append(choices, filterLink{pc.withCount(k.topic.badge, 0), link(showAll, k.topic.name), explain.FormatNumber(n), filter == k.topic.name}) // the badge has no %d, so the count is ignored
			delete(counts, k.topic.name)
		}
	}
	if noticeCount > 0 {
		choices = append(choices, filterLink{pc.translate("Good to know"), link(showAll, noticeFilter), explain.FormatNumber(noticeCount), filter == noticeFilter})
	}
	if k := lookupEntryKind(filter); filter != "" && k.topic != otherTopic {
		page.SelectedKind = pc.withCount(k.plural, len(selected))
	}
	if filter == "payments_passed" && len(selected) > 0 { // count payees, because a payee can have several entries
		page.SelectedKind = pc.allowedBeforeListingText(selected)
	}
	return choices, selected
}

// sortByDeadline sorts open entries by deadline, then by age. Closed entries come last.
func sortByDeadline(entries []*apiv1.InboxEntry, now time.Time) {
	closedRank := func(entry *apiv1.InboxEntry) int {
		if entry.State == "done" {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(entries, func(a, b *apiv1.InboxEntry) int {
		if order := closedRank(a) - closedRank(b); order != 0 || a.State == "done" {
			return order
		}
		return cmp.Or(cmp.Compare(effectiveDeadline(a, now), effectiveDeadline(b, now)), cmp.Compare(a.AtMs, b.AtMs))
	})
}

// hubTodosOutsideInbox returns rows for the hub's tasks that are not inbox entries, and the number
// of those tasks. The tasks are drafts to sign and nodes that do not answer.
func (c *Console) hubTodosOutsideInbox(pc *pageContext) ([]todo, int) {
	waitForStatus := c.startReadingNodes(time.Minute)
	var todos hubTodos
	c.addPendingDrafts(pc, &todos)
	status, _ := waitForStatus(todayPageMaxWait)
	todos.downNodes = downNodes(newNodeViews(status.GetRows(), pc.now()))
	c.outages.annotate(todos.downNodes)
	return mostUrgentRows(pc.hubTodoRows(&todos)), todos.count()
}
