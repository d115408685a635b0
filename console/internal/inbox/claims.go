package inbox

import (
	"context"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/tasks"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
)

// SetUserName sets the user's name, which colleagues see in the shared inbox.
func (h *Handlers) SetUserName(name string) {
	name = strings.TrimSpace(name)
	if name != "" {
		h.userName.Store(&name)
	}
}

// resolveUserName returns the name to record when the user claims an inbox entry, or "" if none is
// known. If entered is not empty, it replaces the stored name.
func (h *Handlers) resolveUserName(entered string) string {
	if h.Desk != nil {
		return h.Desk.Person().Name
	}
	h.SetUserName(entered)
	if name := h.userName.Load(); name != nil {
		return *name
	}
	return ""
}

// changeUserName handles the form that changes the user's name.
func (h *Handlers) changeUserName(pc *web.Page) error {
	name := strings.TrimSpace(pc.PostForm.Get("name"))
	if name == "" {
		return web.Errorf("name: required; enter your name")
	}
	h.SetUserName(name)
	return pc.Redirect("inbox?all=no")
}

// maxNamedColleagues limits the number of names in a claim summary.
const maxNamedColleagues = 2

// claimSummary describes how many of the entries are claimed, and by whom. It returns "" if all
// entries are unclaimed.
func claimSummary(l web.Locale, entries []*apiv1.InboxEntry) string {
	takenCount, names := 0, []string{}
	for _, entry := range entries {
		if entry.State != "taken" {
			continue
		}
		takenCount++
		if entry.By != "" && !slices.Contains(names, entry.By) {
			names = append(names, entry.By)
		}
	}
	switch {
	case takenCount == 0:
		return ""
	case len(names) == 0:
		return l.WithCount(web.Phrase("%d assigned to colleagues"), takenCount)
	case len(names) == 1:
		return l.Translate("%s is assigned %s of them", names[0], i18n.Number(takenCount))
	}
	slices.Sort(names)
	if len(names) > maxNamedColleagues {
		colleagues := strings.Join(names[:maxNamedColleagues], l.Translate("{cases}, "))
		return l.Translate("%s and others are assigned %s of them", colleagues, i18n.Number(takenCount))
	}
	colleagues := strings.Join(names, l.Translate("{username} and "))
	return l.Translate("%s are assigned %s of them", colleagues, i18n.Number(takenCount))
}

// inboxLinkTargets lists the top-level paths that an inbox entry can link to; see [entryURL].
var inboxLinkTargets = []string{"holds", "warnings", "complaints", "alerts", "rules", "permits"}

// FindRelatedEntry returns the open inbox entry that links to page, or nil. Errors are ignored,
// because the page works without the entry.
func (h *Handlers) FindRelatedEntry(pc *web.Page, page string) *web.RelatedEntry {
	if openHold := pc.URL.Query().Get("open"); page == "holds" && openHold != "" { // the holds page shows one selected hold
		page += "/" + openHold
	}
	if _, tab := h.FindMenuEntry("inbox"); tab == "" || !slices.Contains(inboxLinkTargets, web.FirstSegment(page)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(pc.Context(), web.BriefWait)
	defer cancel()
	entries, _ := h.InboxEntries(ctx, false)
	entries = slices.DeleteFunc(entries, func(e *apiv1.InboxEntry) bool { return entryURL(e) != page || h.isNotice(e) })
	if len(entries) == 0 {
		return nil
	}
	sortByDeadline(entries, pc.Now())
	entry := &web.RelatedEntry{
		InboxEntry: entries[0],
		Text:       describeEntry(pc.Locale, entries[0]),
		UserName:   h.resolveUserName(""),
	}
	entry.IsClaimedByUser = tasks.IsMine(h.Session, entry.InboxEntry)
	if entry.TaskURL = h.taskURL(entry.InboxEntry); entry.TaskURL != "" {
		entry.TaskText = h.taskLinkText(pc, entry.InboxEntry)
	}
	return entry
}

// UserName returns the name that colleagues see, or "".
func (h *Handlers) UserName() string { return h.resolveUserName("") }
