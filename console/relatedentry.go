package console

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// relatedEntry is the inbox entry that belongs to the page that a person reads, such as the page of
// a hold request (a request to keep the money of an order back). The person can take the entry
// there, without going to the inbox.
type relatedEntry struct {
	*apiv1.InboxEntry
	Text   string // the entry in a sentence
	Mine   bool   // the person of this console has taken it
	Person string // name of the person of this console; empty if not known
}

// entryPages has the first parts of the addresses to which inbox entries lead; see [entryURL].
var entryPages = []string{"holds", "warnings", "complaints", "alerts", "rules", "permits"}

// findRelatedEntry returns the open entry that leads to a page, or nil if there is none. It ignores
// errors, because the page is useful without the entry.
func (c *Console) findRelatedEntry(v *visit, page string) *relatedEntry {
	if openHold := v.URL.Query().Get("open"); page == "holds" && openHold != "" { // a hold is open beside the list
		page += "/" + openHold
	}
	if _, tab := c.findMenuEntry("inbox"); tab == "" || !slices.Contains(entryPages, firstSegment(page)) {
		return nil
	}
	ctx, stop := context.WithTimeout(v.Context(), startPageWait)
	defer stop()
	entries, _ := c.inboxEntries(ctx, false)
	entries = slices.DeleteFunc(entries, func(e *apiv1.InboxEntry) bool { return entryURL(e) != page || c.isNotice(e) })
	if len(entries) == 0 {
		return nil
	}
	sortByDeadline(entries, v.now())
	entry := &relatedEntry{InboxEntry: entries[0], Text: v.describeEntry(entries[0]), Person: c.resolveUserName("")}
	entry.Mine = isTakenBy(entry.InboxEntry, entry.Person)
	return entry
}
