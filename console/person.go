package console

import (
	"context"
	"net/http"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// PersonIs sets the name of the person who uses the console. Colleagues with the same inbox see it.
func (c *Console) PersonIs(name string) {
	if name = strings.TrimSpace(name); name != "" {
		c.person.Store(&name)
	}
}

// personName returns the name under which the person takes an entry. The console remembers a name
// that the person has entered. The result is empty if there is none.
func (c *Console) personName(entered string) string {
	c.PersonIs(entered)
	if name := c.person.Load(); name != nil {
		return *name
	}
	return ""
}

// isTakenBy reports whether the person with this name has taken the entry.
func isTakenBy(e *apiv1.InboxEntry, name string) bool {
	return e.State == "taken" && name != "" && strings.EqualFold(e.By, name)
}

// isStillTakenBy reports whether an entry is still with the colleague whom the page has named. If
// another colleague has taken or settled it since, the person has to confirm the takeover.
func (c *Console) isStillTakenBy(ctx context.Context, id, colleague string) bool {
	entries, err := c.inboxEntries(ctx, false)
	return err == nil && slices.ContainsFunc(entries, func(e *apiv1.InboxEntry) bool { return e.Id == id && e.State == "taken" && e.By == colleague })
}

// namePerson changes the name that colleagues see.
func (c *Console) namePerson(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	name := strings.TrimSpace(v.PostForm.Get("name"))
	if name == "" {
		return c.showInboxError(v, http.StatusBadRequest, newPageError("请填写姓名", "name: is missing; enter your name"))
	}
	c.PersonIs(name)
	return v.redirect("inbox?all=no")
}

// maxNamedColleagues is the largest number of colleagues that a row of the start page names.
const maxNamedColleagues = 2

// takersText returns a text with the number of entries that were taken, and the names of the
// colleagues. The text is empty if none was taken.
func (l locale) takersText(list []*apiv1.InboxEntry) string {
	takenCount, names := 0, []string{}
	for _, entry := range list {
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
		return l.withCount(phrase{"Colleagues have taken %d of them", "其中 %d 项已由同事认领"}, takenCount)
	case len(names) == 1:
		return names[0] + l.withCount(phrase{" has taken %d of them", " 已认领其中 %d 项"}, takenCount)
	}
	slices.Sort(names)
	colleagues := strings.Join(names[:min(len(names), maxNamedColleagues)], l.either(" and ", "、"))
	if len(names) > maxNamedColleagues {
		colleagues = strings.Join(names[:maxNamedColleagues], l.either(", ", "、")) + l.either(" and others", "等")
	}
	return colleagues + l.withCount(phrase{" have taken %d of them", " 已认领其中 %d 项"}, takenCount)
}
