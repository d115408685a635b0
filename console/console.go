// Package console serves a web interface for staff who do not use the command line.
//
// It runs on the user's own machine, listens on loopback and uses the user's profile. Identifiers
// such as phone numbers are replaced with keyed hashes, called tokens, before they leave this
// process. Nodes therefore learn no more from the console than they do from the command line.
//
// Each page is a handler that fills a template. Functions such as riskPages, hubPages and
// auditPages register the handlers.
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package console

import (
	"context"
	"net/http"
	"path/filepath"
	"sync"
	"sync/atomic"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/ownwrites"
)

// Node is the subset of [client.Client] that the pages use.
type Node interface {
	riskNode
	hubNode
	auditNode
	Profile() *client.Profile
	// Author returns a signer for commands, using the profile's keys.
	Author(ctx context.Context) (*client.Author, error)
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
}

// Console is one user's session. It is safe for concurrent use.
type Console struct {
	node  Node
	guard *guard
	pages http.Handler

	// institutionNamesPath is the path of openings.txt, which maps pseudonymous reporter ids to institution
	// names. The path is empty unless the user's role may see those names.
	institutionNamesPath string
	profilePath          string      // path of the profile; empty if unknown
	isDemo               bool        // see [Console.MarkDemo]
	role                 string      // role in the user's certificate
	menu                 []menuEntry // menu for this role
	hasSearch            bool        // whether this role has a search page

	tasks  taskSet
	writes ownwrites.Tracker // of all requests and tasks; the next page waits for their copies

	// keysMu guards the profile's encryption keys.
	keysMu sync.RWMutex

	language             atomic.Pointer[locale] // nil means the browser's preference
	theme                atomic.Pointer[string] // "light" or "dark"; nil means the browser's preference
	userName             atomic.Pointer[string] // the user's name; nil if unknown
	recentChecks         recentChecks
	reports              reportStore
	alerts               alertCache
	identifiers          knownIdentifiers
	ruleSets             sync.Map      // maps a version to its ruleSet; a published set never changes
	trialSummaries       sync.Map      // maps a rule set's SHA-256 to the summary of its last test on past payments
	todayEventCounter    ledgerCounter // counts ledger events for the hub's start page
	weeklyCounter        ledgerCounter // new listings per institution and week
	nodeStatus           nodeStatusCache
	outages              outageTracker
	menuCounts           menuCounts
	stoppedPaymentsCache backgroundValue[*stoppedSummary]
	yesterdayCache       backgroundValue[*dayTotals]
	monthCounts          sync.Map                        // maps a month to its *backgroundValue[[]figures.RiskStatistic]
	lastDayCache         backgroundValue[*newestEntries] // entries of the last 24 hours, for the hub's start page
	openLedgerReader     func() (leafReader, error)
}

// New returns a console. address is the host:port that browsers must use. directory contains the
// profile and, for the hub and auditors, openings.txt.
func New(node Node, address, directory string) *Console {
	role := node.Profile().Role()
	if menus[role] == nil { // for example, a profile without a certificate
		role = roleMember
	}
	c := &Console{node: node, guard: newGuard(address), role: role, menu: menus[role], tasks: newTaskSet()}
	if role == roleHub || role == roleAuditor {
		c.institutionNamesPath = filepath.Join(directory, "openings.txt")
	}
	c.tasks.context = c.writes.Track(c.tasks.context)
	c.openLedgerReader = c.openLog
	c.pages = http.StripPrefix("/"+c.guard.secret, c.routes())
	return c
}

// routeTable maps ServeMux patterns to handlers.
type routeTable map[string]func(*pageContext) error

// pageGroups returns the handlers of all pages, grouped by topic.
func (c *Console) pageGroups() []routeTable {
	return []routeTable{c.riskPages(), c.complaintPages(), c.partnerPages(), c.hubPages(), c.auditPages(), c.searchPages()}
}

func (c *Console) routes() *http.ServeMux {
	mux := http.NewServeMux()
	fallbacks := routeTable{
		"GET /{$}": func(pc *pageContext) error { return pc.redirect(c.menu[0].Path()) },
		"/":        func(pc *pageContext) error { return errPageNotFound },
	}
	for _, group := range append(c.pageGroups(), fallbacks) {
		for pattern, handler := range group {
			c.hasSearch = c.hasSearch || pattern == "POST /search"
			mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { c.serve(w, r, handler) })
		}
	}
	for _, name := range []string{"console.css", "old.css", "icon.svg", "live.js"} {
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, embeddedFiles, name) })
	}
	return mux
}

// ServeHTTP serves the user's own browser and rejects all other clients.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if c.guard.admit(w, r) {
		c.pages.ServeHTTP(w, r)
	}
}

// MarkDemo labels every page as showing sample data.
func (c *Console) MarkDemo() { c.isDemo = true }
