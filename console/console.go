// Package console serves a web interface for staff who do not use the command line.
//
// It runs on the user's own machine, listens on loopback and uses the user's profile. Identifiers
// such as phone numbers are replaced with keyed hashes, called tokens, before they leave this
// process. Nodes therefore learn no more from the console than they do from the command line.
//
// Each page is a handler that fills a template. Both lie in the package of the page's area, such as
// internal/holds, whose file routes.go lists the pages. Package internal/web has what they share.
//
// `risknet desk` serves the same pages to a team. The file desk.go says which role may use each.
package console

import (
	"net/http"

	"github.com/risknet/risknet/console/internal/auditor"
	"github.com/risknet/risknet/console/internal/complaints"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/inbox"
	"github.com/risknet/risknet/console/internal/institutions"
	"github.com/risknet/risknet/console/internal/listings"
	"github.com/risknet/risknet/console/internal/month"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/proposals"
	"github.com/risknet/risknet/console/internal/release"
	"github.com/risknet/risknet/console/internal/rulesets"
	"github.com/risknet/risknet/console/internal/search"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/today"
	"github.com/risknet/risknet/console/internal/trailpage"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/merchants"
)

// Node is the subset of the methods of client.Client that the pages use.
type Node interface {
	web.Node
}

// Console is one user's session. It is safe for concurrent use.
type Console struct {
	session  *web.Session
	areas    []web.Area
	inbox    *inbox.Handlers
	listings *listings.Handlers
	network  *network.Handlers
}

// New returns a console. address is the host:port that browsers must use. directory contains the
// profile and, for the hub and auditors, openings.txt.
func New(node Node, address, directory string) *Console {
	return assemble(web.NewSession(node, address, directory))
}

// assemble creates the handlers of each area. An area gets those of the areas that it builds on.
func assemble(session *web.Session) *Console {
	paymentsPages := payments.New(session)
	signingPages := signing.New(session)
	listingsPages := listings.New(session, signingPages)
	holdsPages := holds.New(session, paymentsPages)
	complaintsPages := complaints.New(session, paymentsPages, signingPages)
	rulesetsPages := rulesets.New(session, signingPages)
	institutionsPages := institutions.New(session, signingPages)
	networkPages := network.New(session)
	monthPages := month.New(session)
	auditorPages := auditor.New(session, paymentsPages)
	inboxPages := inbox.New(session, paymentsPages, signingPages, networkPages)
	todayPages := today.New(session, networkPages, auditorPages, inboxPages)
	searchPages := search.New(session, paymentsPages, listingsPages, complaintsPages, signingPages, inboxPages)
	areas := []web.Area{
		paymentsPages.Area(),
		listingsPages.Area(),
		holdsPages.Area(),
		complaintsPages.Area(),
		release.New(session, paymentsPages).Area(),
		signingPages.Area(),
		rulesetsPages.Area(),
		institutionsPages.Area(),
		networkPages.Area(),
		monthPages.Area(),
		auditorPages.Area(),
		inboxPages.Area(),
		todayPages.Area(),
		searchPages.Area(),
	}
	if session.Desk != nil {
		areas = append(areas, proposals.New(session, listingsPages).Area(), trailpage.Handlers{Session: session}.Area())
	}
	session.Mount(areas, inboxPages)
	return &Console{session: session, areas: areas, inbox: inboxPages, listings: listingsPages, network: networkPages}
}

// ServeHTTP serves the user's own browser and rejects all other clients.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.session.ServeHTTP(w, r) }

// Link returns a one-time URL that opens a page, such as "decisions?advice=deny". An empty page
// opens the start page.
func (c *Console) Link(page string) string { return c.session.Link(page) }

// ParsePage validates a relative page URL, as copied from a page's footer.
func ParsePage(text string) (string, error) { return web.ParsePage(text) }

// Pages returns the paths of all pages in the role's menu, in menu order.
func (c *Console) Pages() (paths []string) {
	for _, entry := range c.session.Menu {
		for _, tab := range entry.Tabs {
			paths = append(paths, tab.Path)
		}
	}
	return paths
}

// MarkDemo labels every page as showing sample data.
func (c *Console) MarkDemo() { c.session.IsDemo = true }

// SetMerchants gives merchants their names, before the first request. Only this module can call it.
func (c *Console) SetMerchants(table *merchants.Table) { c.session.Identifiers.Merchants = table }

// SetProfilePath sets the path of the profile file, so that the console can add new encryption keys
// to the profile.
func (c *Console) SetProfilePath(file string) { c.session.ProfilePath = file }

// SetUserName sets the user's name, which colleagues see in the shared inbox.
func (c *Console) SetUserName(name string) { c.inbox.SetUserName(name) }
