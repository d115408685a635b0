package console

import (
	"cmp"
	"slices"
	"strings"
)

// The roles that have their own menu. A user's role comes from the certificate.
const roleMember, roleHub, roleAuditor = "member", "hub", "auditor"

// section is a page in a menu, together with all pages below its path.
type section struct{ Path, Title string }

// sections lists the menu pages of all roles.
var sections = []section{
	{"inbox", "Inbox"},
	{"today", "Today"},
	{"drafts", "Second signatures"},
	{"decisions", "Decisions"},
	{"ask", "Ask"},
	{"alerts", "Look-back alerts"},
	{"holds", "Hold requests"},
	{"holds/partners", "Partners"},
	{"warnings", "Warnings"},
	{"complaints", "Complaints"},
	{"listings", "Our listings"},
	{"report", "Report"},
	{"inspections", "Inspections of merchants"},
	{"exceptions", "Exceptions"},
	{"rules", "Rules"},
	{"rules/edit", "Edit rules"},
	{"institutions", "Institutions"},
	{"permits", "Products"},
	{"month", "Month"},
	{"network", "Network"},
	{"verify", "Verify"},
	{"ledger", "Ledger"},
	{"then", "Past answers"}, // checks against a past state of the network
}

// sectionByFirstSegment assigns a section to pages whose URL is not below that section's path.
// For example, the search results under "found" belong to the "listings" section.
var sectionByFirstSegment = map[string]string{"found": "listings"}

// menuEntry is a top-level menu item. Its pages appear as tabs.
type menuEntry struct {
	Title string
	Icon  string
	Tabs  []section
}

// Path returns the page that the entry opens, which is its first tab.
func (e menuEntry) Path() string { return e.Tabs[0].Path }

func newMenuEntry(title, icon, paths string) menuEntry {
	e := menuEntry{Title: title, Icon: icon}
	for path := range strings.FieldsSeq(paths) {
		index := slices.IndexFunc(sections, func(s section) bool { return s.Path == path })
		e.Tabs = append(e.Tabs, sections[index])
	}
	return e
}

// hubListingsTab is the hub's version of the "Our listings" tab. It has a different title because
// the hub's staff could take "our listings" to mean all listings in the network.
var hubListingsTab = section{Path: "listings", Title: "Listings of the hub"}

// withTab returns e with tab in place of the existing tab for the same path.
func (e menuEntry) withTab(tab section) menuEntry {
	index := slices.IndexFunc(e.Tabs, func(old section) bool { return old.Path == tab.Path })
	e.Tabs[index] = tab
	return e
}

// menus holds the menu of each role. The first tab of the first entry is the start page.
var menus = map[string][]menuEntry{
	roleMember: {
		newMenuEntry("Today", "home", "inbox"),
		newMenuEntry("{entrykinds}Payments", "payments", "decisions ask alerts"),
		newMenuEntry("Requests", "talk", "holds warnings complaints holds/partners"),
		newMenuEntry("Lists", "list", "listings report inspections exceptions"),
		newMenuEntry("{menu}Network", "network", "rules network month permits"),
	},
	roleHub: {
		newMenuEntry("Today", "home", "today inbox drafts"),
		newMenuEntry("{entrykinds}Rules", "rules", "rules rules/edit"),
		newMenuEntry("Institutions", "institutions", "institutions permits month"),
		newMenuEntry("Cases", "scales", "complaints listings report inspections holds warnings").withTab(hubListingsTab),
		newMenuEntry("{menu}Nodes", "network", "network ask decisions exceptions"),
	},
	roleAuditor: {
		newMenuEntry("Verify", "shield", "verify"),
		newMenuEntry("Ledger", "book", "ledger"),
		newMenuEntry("{menu}Past answers", "history", "then ask"),
		newMenuEntry("Supervision", "list", "complaints rules permits month"),
		newMenuEntry("{menu}Nodes", "network", "network"),
	},
}

// Pages returns the paths of all pages in the role's menu, in menu order.
func (c *Console) Pages() (paths []string) {
	for _, e := range c.menu {
		for _, tab := range e.Tabs {
			paths = append(paths, tab.Path)
		}
	}
	return paths
}

// findMenuEntry returns the menu entry and the tab that contain a page, or zero values if the
// role's menu has none.
func (c *Console) findMenuEntry(path string) (entry menuEntry, tab string) {
	path = cmp.Or(sectionByFirstSegment[firstSegment(path)], path)
	for _, e := range c.menu {
		for _, s := range e.Tabs {
			if (path == s.Path || strings.HasPrefix(path, s.Path+"/")) && len(s.Path) > len(tab) {
				entry, tab = e, s.Path
			}
		}
	}
	return entry, tab
}

func firstSegment(path string) string {
	name, _, _ := strings.Cut(path, "/")
	return name
}

// searchHints holds the placeholder text of the search field for each role.
var searchHints = map[string]string{
	roleMember:  "Order, merchant, phone, listing or decision",
	roleHub:     "Institution, merchant, listing, rule or complaint",
	roleAuditor: "Entry, institution, listing or complaint",
}
