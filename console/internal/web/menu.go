package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/risknet/risknet/console/team"
)

// The roles that have their own menu. A user's role comes from the certificate.
const RoleMember, RoleHub, RoleAuditor = "member", "hub", "auditor"

// Section is a page in a menu, together with all pages below its path.
type Section struct{ Path, Title string }

// Sections lists the menu pages of all roles.
var Sections = []Section{
	{"inbox", "Inbox"},
	{"today", "Today"},
	{"drafts", "Second signatures"},
	{"decisions", "Decisions"},
	{"ask", "{menu}Payment check"},
	{"alerts", "Look-back alerts"},
	{"merchants", "Merchant ranking"},
	{"comparison", "Fraud and false positives"},
	{"holds", "Hold requests"},
	{"holds/partners", "Partners"},
	{"warnings", "Warnings"},
	{"escrows", "Escrows"},
	{"complaints", "Complaints"},
	{"listings", "Our listings"},
	{"private-lists", "Private lists"},
	{"report", "Report"},
	{"inspections", "Merchant inspections"},
	{"exceptions", "Exceptions"},
	{"rules", "Rules"},
	{"own-rules", "Own rules"},
	{"rules/new", "New rule"},
	{"rules/edit", "Edit rules"},
	{"institutions", "Institutions"},
	{"permits", "Products"},
	{"month", "Monthly report"},
	{"month/close", "Close a day"},
	{"network", "Network"},
	{"verify", "Verify"},
	{"ledger", "Ledger"},
	{"then", "Past decisions"}, // checks against a past state of the network
}

// sectionByFirstSegment assigns a section to pages whose URL is not below that section's path.
// For example, the search results under "found" belong to the "listings" section.
var sectionByFirstSegment = map[string]string{"found": "listings", "undo": "listings", "terminate": "listings", "answers": "institutions"}

// MenuEntry is a top-level menu item. Its pages appear as tabs.
type MenuEntry struct {
	Title string
	Icon  string
	Tabs  []Section
}

// Path returns the page that the entry opens, which is its first tab.
func (e MenuEntry) Path() string { return e.Tabs[0].Path }

func newMenuEntry(title, icon, paths string) MenuEntry {
	e := MenuEntry{Title: title, Icon: icon}
	for path := range strings.FieldsSeq(paths) {
		index := slices.IndexFunc(Sections, func(s Section) bool { return s.Path == path })
		e.Tabs = append(e.Tabs, Sections[index])
	}
	return e
}

// HubListingsTab is the hub's version of the "Our listings" tab. It has a different title because
// the hub's staff could take "our listings" to mean all listings in the network.
var HubListingsTab = Section{Path: "listings", Title: "Hub listings"}

// withTab returns e with tab in place of the existing tab for the same path.
func (e MenuEntry) withTab(tab Section) MenuEntry {
	index := slices.IndexFunc(e.Tabs, func(old Section) bool { return old.Path == tab.Path })
	e.Tabs[index] = tab
	return e
}

// The hub checks payments and keeps lists as a member does.
const (
	paymentsTabs = "decisions ask alerts merchants comparison month/close"
	listsTabs    = "listings private-lists report inspections exceptions"
)

// menus holds the menu of each role. The first tab of the first entry is the start page.
var menus = map[string][]MenuEntry{
	RoleMember: {
		newMenuEntry("Today", "home", "inbox"),
		newMenuEntry("{entrykinds}Payments", "payments", paymentsTabs),
		newMenuEntry("Requests", "talk", "holds warnings escrows complaints holds/partners"),
		newMenuEntry("Lists", "list", listsTabs),
		newMenuEntry("{entrykinds}Rules", "rules", "rules own-rules"),
		newMenuEntry("{menu}Network", "network", "network month permits"),
	},
	RoleHub: {
		newMenuEntry("Today", "home", "today inbox drafts"),
		newMenuEntry("{entrykinds}Payments", "payments", paymentsTabs),
		newMenuEntry("Lists", "list", listsTabs).withTab(HubListingsTab),
		newMenuEntry("{entrykinds}Rules", "rules", "rules own-rules rules/new rules/edit"),
		newMenuEntry("Institutions", "institutions", "institutions permits month"),
		newMenuEntry("Cases", "scales", "complaints holds warnings"),
		newMenuEntry("{menu}Nodes", "network", "network"),
	},
	RoleAuditor: {
		newMenuEntry("Verify", "shield", "verify"),
		newMenuEntry("Ledger", "book", "ledger"),
		newMenuEntry("{menu}Past decisions", "history", "then ask"),
		newMenuEntry("Supervision", "list", "complaints rules permits month"),
		newMenuEntry("{menu}Nodes", "network", "network"),
	},
}

// needsPartners reports whether a page is only about requests between institutions.
func needsPartners(tab Section) bool { return tab.Path == "holds" || tab.Path == "warnings" }

// FindMenuEntry returns the menu entry and the tab that contain a page, or zero values if the
// role's menu has none.
func (s *Session) FindMenuEntry(path string) (entry MenuEntry, tab string) {
	path = cmp.Or(sectionByFirstSegment[FirstSegment(path)], path)
	for _, e := range s.Menu {
		for _, section := range e.Tabs {
			if (path == section.Path || strings.HasPrefix(path, section.Path+"/")) && len(section.Path) > len(tab) {
				entry, tab = e, section.Path
			}
		}
	}
	return entry, tab
}

func FirstSegment(path string) string {
	name, _, _ := strings.Cut(path, "/")
	return name
}

// SearchHints holds the placeholder text of the search field for each role.
var SearchHints = map[string]string{
	RoleMember:  "Order, merchant, phone, listing or decision",
	RoleHub:     "Institution, merchant, listing, rule or complaint",
	RoleAuditor: "Entry, institution, listing or complaint",
}

// roleOperator is the role of system administrators. They can read requests between institutions,
// but cannot send or answer them.
const roleOperator = "operator"

// CanWrite reports whether the user may send and answer requests.
func (s *Session) CanWrite() bool {
	if s.Desk != nil {
		return s.Desk.Person().Has(team.Officer)
	}
	return s.Node.Profile().Role() != roleOperator
}
