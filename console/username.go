package console

import (
	"context"
	"net/http"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// SetUserName sets the user's name, which colleagues see in the shared inbox.
func (c *Console) SetUserName(name string) {
	if name = strings.TrimSpace(name); name != "" {
		c.userName.Store(&name)
	}
}

// resolveUserName returns the name to record when the user claims an inbox entry, or "" if none is
// known. If entered is not empty, it replaces the stored name.
func (c *Console) resolveUserName(entered string) string {
	c.SetUserName(entered)
	if name := c.userName.Load(); name != nil {
		return *name
	}
	return ""
}

// isTakenBy reports whether the entry is claimed by the named user.
func isTakenBy(e *apiv1.InboxEntry, name string) bool {
	return e.State == "taken" && name != "" && strings.EqualFold(e.By, name)
}

// isStillTakenBy reports whether an entry is still claimed by the given colleague. If the claim has
// changed since the page was loaded, the user must confirm again before taking over the entry.
func (c *Console) isStillTakenBy(ctx context.Context, id, colleague string) bool {
	entries, err := c.inboxEntries(ctx, false)
	return err == nil && slices.ContainsFunc(entries, func(e *apiv1.InboxEntry) bool { return e.Id == id && e.State == "taken" && e.By == colleague })
}

// changeUserName handles the form that changes the user's name.
func (c *Console) changeUserName(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	name := strings.TrimSpace(pc.PostForm.Get("name"))
	if name == "" {
		return c.showInboxError(pc, http.StatusBadRequest, newPageError("name: the field is empty; enter your name"))
	}
	c.SetUserName(name)
	return pc.redirect("inbox?all=no")
}

// maxNamedColleagues limits the number of names in a claim summary.
const maxNamedColleagues = 2

// claimSummary describes how many of the entries are claimed, and by whom. It returns "" if all
// entries are unclaimed.
func (l locale) claimSummary(entries []*apiv1.InboxEntry) string {
	takenCount, names := 0, []string{}
	for _, entry := range entries {
		if entry.State != "taken" {
			continue
		}
		if takenCount++; entry.By != "" && !slices.Contains(names, entry.By) {
			names = append(names, entry.By)
		}
	}
	switch {
	case takenCount == 0:
		return ""
	case len(names) == 0:
		return l.withCount(phrase("Colleagues have taken %d of them"), takenCount)
	case len(names) == 1:
		return names[0] + l.withCount(phrase(" has taken %d of them"), takenCount)
	}
	slices.Sort(names)
	colleagues := strings.Join(names[:min(len(names), maxNamedColleagues)], l.translate("{username} and "))
	if len(names) > maxNamedColleagues {
		colleagues = strings.Join(names[:maxNamedColleagues], l.translate("{cases}, ")) + l.translate(" and others")
	}
	return colleagues + l.withCount(phrase(" have taken %d of them"), takenCount)
}
