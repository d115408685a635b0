package console

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// relatedEntry is the inbox entry for the record on the current page, such as a complaint. The user
// can claim the entry there without going to the inbox.
type relatedEntry struct {
	*apiv1.InboxEntry
	Text            string // one-sentence description
	IsClaimedByUser bool
	UserName        string // empty if unknown
}

// inboxLinkTargets lists the top-level paths that an inbox entry can link to; see [entryURL].
var inboxLinkTargets = []string{"holds", "warnings", "complaints", "alerts", "rules", "permits"}

// findRelatedEntry returns the open inbox entry that links to page, or nil. Errors are ignored,
// because the page works without the entry.
func (c *Console) findRelatedEntry(pc *pageContext, page string) *relatedEntry {
	if openHold := pc.URL.Query().Get("open"); page == "holds" && openHold != "" { // the holds page shows one selected hold
		page += "/" + openHold
	}
	if _, tab := c.findMenuEntry("inbox"); tab == "" || !slices.Contains(inboxLinkTargets, firstSegment(page)) {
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
