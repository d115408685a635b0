package web

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// ProposalsPath is the page with the changes that wait for a second person.
const ProposalsPath = "proposals"

// deskMenu is a member's menu, with the pages that only a desk has.
func deskMenu() []MenuEntry {
	menu := slices.Clone(menus[RoleMember])
	tabs := []Section{{Path: ProposalsPath, Title: "Proposals"}, {Path: TrailPath, Title: "Audit log"}}
	return slices.Insert(menu, 1, MenuEntry{Title: "Proposals", Icon: "scales", Tabs: tabs})
}

// deskFrame is what the layout shows at a desk.
type deskFrame struct {
	Name, Roles string
	Waiting     int // proposals that the person can release; only on the start page
	Warnings    []string
	Timeline    []TimelineEvent // what colleagues did to the page's record
	TrailURL    string
	BadNews     []Option // links to the person's proposals that have come to nothing; only on the start page
}

func (d *Desk) fillFrame(pc *Page, frame *layoutData) {
	person := d.Person()
	var roles []string
	for _, role := range person.Roles {
		roles = append(roles, pc.RoleLabel(role))
	}
	frame.Desk = &deskFrame{
		Name:     person.Name,
		Roles:    strings.Join(roles, pc.Translate("{cases}, ")),
		Timeline: d.timeline(pc),
		TrailURL: d.trailURL(pc, frame.path),
	}
	isAboutEditors := slices.Contains([]string{ProposalsPath, "exceptions", "own-rules"}, frame.path)
	if warnings := d.Warnings.Load(); warnings != nil && isAboutEditors && !frame.IsDemo {
		frame.Desk.Warnings = pc.FormatAll(*warnings)
	}
	if err := d.Merchants.Err(); err != nil && frame.path == "inbox" {
		frame.Desk.Warnings = append(frame.Desk.Warnings, pc.Translate("The merchant table cannot be read, so names may be outdated or missing. Contact your technical staff."))
	}
	waiting := slices.DeleteFunc(d.Proposals.All(), func(p team.Proposal) bool { return !p.WaitsFor(person) })
	if len(waiting) > 0 {
		frame.Counts[ProposalsPath] = FormatBadgeCount(len(waiting))
	}
	if frame.path == "inbox" {
		frame.Desk.Waiting = len(waiting)
		frame.Desk.BadNews = d.badNews(pc)
	}
	isClosed := func(tab Section) bool { return !person.Has(d.Access["GET /"+tab.Path].Role) }
	frame.ActiveEntry.Tabs = slices.DeleteFunc(slices.Clone(frame.ActiveEntry.Tabs), isClosed)
	frame.SharedURL = "" // the browser's address does that
}

// badNews lists each proposal until its proposer has opened it.
func (d *Desk) badNews(pc *Page) (links []Option) {
	for _, p := range d.Proposals.All() {
		if !p.IsBadNewsFor(d.Person()) {
			continue
		}
		title := pc.Translate(d.Access[p.Route].Title)
		text := pc.Translate("Your proposal “%s” failed or was interrupted.", title)
		switch p.State {
		case trail.Rejected:
			text = pc.Translate("%s rejected your proposal “%s”: %s", p.Decider.Name, title, p.Reason)
		case team.Lost:
			text = pc.Translate("Your proposal “%s” was lost when the desk restarted. Propose it again.", title)
		case team.Expired:
			text = pc.Translate("Your proposal “%s” was not approved in time.", title)
		}
		links = append(links, Option{Value: ProposalsPath + "/" + p.ID, Text: text})
	}
	return links
}

// RoleLabel names a role of the desk.
func (l Locale) RoleLabel(role team.Role) string {
	switch role {
	case team.Officer:
		return l.Translate("{role}officer")
	case team.Approver:
		return l.Translate("{role}approver")
	}
	return l.Translate("{role}viewer")
}
