package web

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/desk/team"
	"github.com/risknet/risknet/internal/desk/trail"
)

// ProposalsPath is the page with the changes that wait for a second person.
const ProposalsPath = "proposals"

// deskMenu is a member's menu, with the pages that only a desk has.
func deskMenu() []MenuEntry {
	menu := slices.Clone(menus[RoleMember])
	return slices.Insert(menu, 1, MenuEntry{Title: "Proposals", Icon: "scales", Tabs: []Section{{Path: ProposalsPath, Title: "Proposals"}}})
}

// deskFrame is what the layout shows at a desk.
type deskFrame struct {
	Name, Roles string
	Waiting     int // proposals that the person can release; only on the start page
	Warnings    []string
	Timeline    []TimelineEvent // what colleagues did to the page's record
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
	}
	isAboutEditors := slices.Contains([]string{ProposalsPath, "exceptions", "own-rules"}, frame.path)
	if warnings := d.Warnings.Load(); warnings != nil && isAboutEditors && !frame.IsDemo {
		frame.Desk.Warnings = pc.FormatAll(*warnings)
	}
	waiting := slices.DeleteFunc(d.Proposals.All(), func(p team.Proposal) bool { return !p.WaitsFor(person) })
	if len(waiting) > 0 {
		frame.Counts[ProposalsPath] = FormatBadgeCount(len(waiting))
	}
	if frame.path == "inbox" {
		frame.Desk.Waiting = len(waiting)
	}
	isClosed := func(tab Section) bool { return !person.Has(d.Access["GET /"+tab.Path].Role) }
	frame.ActiveEntry.Tabs = slices.DeleteFunc(slices.Clone(frame.ActiveEntry.Tabs), isClosed)
	frame.SharedURL = "" // the browser's address does that
}

func (d *Desk) timeline(pc *Page) (events []TimelineEvent) {
	record := recordOf(pc.URL)
	for _, p := range d.Proposals.All() {
		if p.IsWaiting() && record != "" && p.About == record {
			text := pc.Translate("Waits for a second person: %s", pc.Translate(d.Access[p.Route].Title))
			events = append(events, TimelineEvent{AtMS: p.At.UnixMilli(), Tone: "warn", Text: text, Actor: p.Proposer.Name})
		}
	}
	for _, entry := range slices.Backward(d.Trail.Timeline(record)) {
		access := d.accessOf(entry)
		event := TimelineEvent{AtMS: entry.At.UnixMilli(), Text: pc.Translate(access.Title), Actor: entry.Name}
		if choice := entry.Details[access.Choice]; choice != "" {
			event.Text += " · " + pc.choiceLabel(choice)
		}
		if entry.Proposer != "" {
			event.Actor = pc.Translate("proposed by %s, released by %s", entry.Proposer, entry.Name)
		}
		events = append(events, event)
	}
	return events
}

// accessOf also finds the title for the act of a program, which has no route.
func (d *Desk) accessOf(entry trail.Entry) Access {
	for _, access := range d.Access {
		if access.Act == entry.Act {
			return access
		}
	}
	return Access{Title: entry.Act}
}

// choiceLabels are for the answers to holds, whose words have other meanings among the protocol's terms.
var choiceLabels = map[string]Phrase{
	"allow": Phrase("Allow"), "refused": Phrase("Refuse"), "held": Phrase("It is held"),
	"released": Phrase("Release the money"), "returned": Phrase("Return the money to the payer"),
	"extend": Phrase("Extend the hold"), "withdraw": Phrase("Take the request back"),
}

func (l Locale) choiceLabel(choice string) string {
	if label := choiceLabels[choice]; label != "" {
		return l.Translate(string(label))
	}
	return l.TermLabel(choice)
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
