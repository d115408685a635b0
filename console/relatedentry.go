package console

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// relatedEntry is the inbox entry that concerns the current page, such as a complaint's page. It
// lets the user claim the entry without going to the inbox.
type relatedEntry struct {
	*apiv1.InboxEntry
	Text            string // the entry in a sentence
	IsClaimedByUser bool
	UserName        string // empty if unknown
}

// entryPages lists the first path segments of the pages that inbox entries link to; see [entryURL].
var entryPages = []string{"holds", "warnings", "complaints", "alerts", "rules", "permits"}

// findRelatedEntry returns the open inbox entry that links to page, or nil. Errors are ignored,
// because the page works without the entry.
func (c *Console) findRelatedEntry(pc *pageContext, page string) *relatedEntry {
	if openHold := pc.URL.Query().Get("open"); page == "holds" && openHold != "" { // a hold is shown beside the list
		page += "/" + openHold
	}
	if _, tab := c.findMenuEntry("inbox"); tab == "" || !slices.Contains(entryPages, firstSegment(page)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(pc.Context(), briefWait)
	defer cancel()
	entries, _ := c.inboxEntries(ctx, false)
	entries = slices.DeleteFunc(entries, func(e *apiv1.InboxEntry) bool { return entryURL(e) != page || c.isNotice(e) })
	if len(entries) == 0 {
		return nil
	}
	sortByDeadline(entries, pc.now())
	entry := &relatedEntry{InboxEntry: entries[0], Text: pc.describeEntry(entries[0]), UserName: c.resolveUserName("")}
	entry.IsClaimedByUser = isTakenBy(entry.InboxEntry, entry.UserName)
	return entry
}
