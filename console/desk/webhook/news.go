package webhook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/internal/i18n"
)

// soon is how near a deadline makes a complaint or an escrow urgent.
const soon = 24 * time.Hour

// Item is something that waits for a person. A message has only its kind and its deadline.
type Item struct {
	key      string // tells whether it was announced
	kind     i18n.Text
	deadline time.Time // may be zero
	page     string
}

// urgency says when an entry of a kind is announced.
type urgency int

const (
	always urgency = iota + 1
	alwaysWithDeadline
	whenDueSoon
)

var urgentKinds = map[string]struct {
	urgency
	kind i18n.Text
}{
	"hold_asked":       {alwaysWithDeadline, i18n.Textf("{webhook}A partner requested a hold")},
	"hold_allowed":     {alwaysWithDeadline, i18n.Textf("{webhook}Funds need to be held")},
	"hold_longer":      {alwaysWithDeadline, i18n.Textf("{webhook}A hold needs to be extended")},
	"hold_ending":      {alwaysWithDeadline, i18n.Textf("{webhook}A hold expires soon")},
	"hold_withdrawn":   {always, i18n.Textf("{webhook}Held funds need to be released")},
	"warning_received": {alwaysWithDeadline, i18n.Textf("{webhook}A partner sent a warning about orders")},
	"payments_passed":  {always, i18n.Textf("{webhook}Payments passed before their payee was listed")},
	"payments_stopped": {always, i18n.Textf("{webhook}More payments stopped than usual")},
	"data_lost":        {always, i18n.Textf("{webhook}A node is missing your own data")},
	"complaint_late":   {alwaysWithDeadline, i18n.Textf("{webhook}A response to a complaint is overdue")},
	"complaint_waits":  {whenDueSoon, i18n.Textf("{webhook}A complaint needs your response")},
	"escrow_decide":    {whenDueSoon, i18n.Textf("{webhook}Funds in escrow need a decision")},
}

// OfEntry returns the item of an entry that nobody has taken, if it is urgent.
func OfEntry(e *apiv1.InboxEntry, now time.Time) (item Item, isUrgent bool) {
	urgent := urgentKinds[e.What]
	item = Item{key: e.Id + " " + e.What, kind: urgent.kind, page: "inbox"}
	if urgent.urgency != always && e.DueMs != 0 {
		item.deadline = time.UnixMilli(e.DueMs)
	}
	isDueSoon := !item.deadline.IsZero() && item.deadline.Sub(now) <= soon
	return item, urgent.urgency != 0 && (urgent.urgency != whenDueSoon || isDueSoon)
}

// OfProposal returns the item of a proposal that waits.
func OfProposal(p team.Proposal) Item {
	return Item{key: p.ID, kind: i18n.Textf("{webhook}A proposal is awaiting approval"), deadline: p.At.Add(team.ProposalLife), page: "proposals"}
}

// message has a line for each kind, with its first deadline, and then the links.
func message(items []Item, origin string, isChinese bool) string {
	items = slices.Clone(items)
	slices.SortStableFunc(items, byDeadline)
	lines := []string{"risknet"}
	var kinds, links []string
	for _, item := range items {
		kind := item.kind.In(isChinese, nil)
		if slices.Contains(kinds, kind) {
			continue
		}
		kinds = append(kinds, kind)
		if !item.deadline.IsZero() {
			kind = i18n.Textf("{webhook}%s, due %s", kind, item.deadline.Local().Format("2006-01-02 15:04 -07:00")).In(isChinese, nil)
		}
		lines = append(lines, kind)
		if link := fmt.Sprint(origin, team.Root, "/", item.page); !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	return strings.Join(append(lines, links...), "\n")
}

// byDeadline puts the items without a deadline last.
func byDeadline(a, b Item) int {
	if a.deadline.IsZero() != b.deadline.IsZero() {
		return b.deadline.Compare(a.deadline)
	}
	return cmp.Or(a.deadline.Compare(b.deadline), strings.Compare(a.key, b.key))
}
