package console

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// chooseEntries returns links that filter the inbox, and the entries that the filter in the address
// matches. The address can name one kind of entries, such as hold_asked, or a topic with several
// kinds, such as holds.
func (v *visit) chooseEntries(page *inboxView, entries []*apiv1.InboxEntry, query url.Values) (choices []kindChoice, chosen []*apiv1.InboxEntry) {
	what, all := query.Get("what"), "no"
	if page.All {
		all = "yes"
	}
	link := func(all, what string) string {
		query := url.Values{"all": {all}}
		if what != "" {
			query.Set("what", what)
		}
		return pageURL("inbox", query)
	}
	if page.OtherViewLink = link("yes", what); page.All {
		page.OtherViewLink = link("no", what)
	}
	counts, news := map[string]int{}, 0
	for _, entry := range entries {
		topicName, isNotice := lookupEntryKind(entry.What).topic.name, !page.All && v.console.isNotice(entry)
		if isNotice {
			news++
		} else {
			counts[topicName]++
		}
		if what == entry.What || isNotice && what == noticeFilter || !isNotice && (what == "" || what == topicName) {
			chosen = append(chosen, entry)
		}
	}
	choices = []kindChoice{{v.either("All", "全部"), link(all, ""), explain.Many(len(entries) - news + page.toDo), what == ""}}
	for _, k := range slices.Concat(entryKinds, []entryKind{{topic: otherTopic}}) {
		if n := counts[k.topic.name]; n > 0 {
			choices = append(choices, kindChoice{v.withCount(k.topic.badge, 0), link(all, k.topic.name), explain.Many(n), what == k.topic.name})
			delete(counts, k.topic.name)
		}
	}
	if news > 0 {
		choices = append(choices, kindChoice{v.either("Good to know", "进展通知"), link(all, noticeFilter), explain.Many(news), what == noticeFilter})
	}
	if k := lookupEntryKind(what); what != "" && k.topic != otherTopic {
		page.ChosenKind = v.withCount(k.several, len(chosen))
	}
	if what == "payments_passed" && len(chosen) > 0 { // one payee can have several entries
		page.ChosenKind = v.passedPaymentsText(chosen)
	}
	return choices, chosen
}

// sortByDeadline puts the entries into the order of the start page. Settled entries come last.
func sortByDeadline(entries []*apiv1.InboxEntry, now time.Time) {
	settled := func(entry *apiv1.InboxEntry) int {
		if entry.State == "done" {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(entries, func(a, b *apiv1.InboxEntry) int {
		if order := settled(a) - settled(b); order != 0 || a.State == "done" {
			return order
		}
		return cmp.Or(cmp.Compare(effectiveDeadline(a, now), effectiveDeadline(b, now)), cmp.Compare(a.AtMs, b.AtMs))
	})
}

// hubTasksOutsideInbox returns rows for the tasks of the hub for which the inbox has no entries,
// and the number of these tasks. They are drafts that wait for a signature, and nodes that do not
// answer.
func (c *Console) hubTasksOutsideInbox(v *visit) ([]todo, int) {
	nodes := c.startReadingNodes(time.Minute)
	var tasks hubTasks
	c.addPendingDrafts(v, &tasks)
	status, _ := nodes(todayWait)
	tasks.downNodes = downNodes(newNodeViews(status.GetRows(), v.now()))
	c.outages.annotate(tasks.downNodes)
	return mostUrgentRows(v.hubRows(&tasks)), tasks.count()
}
