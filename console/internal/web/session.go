// Package web is the kit of the console: the guard, the page and its layout, forms, faults, tables,
// charts and tasks. It knows no page. Each area hands in its pages as an [Area].
//
// A confirmation sends back only the id of the form whose plan was shown (confirm.go), so a person confirms
// exactly the file that was read.
package web

import (
	"context"
	"html/template"
	"io/fs"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/client/ownwrites"
	"github.com/risknet/risknet/console/webstatic"
)

// Session is the state of one user's console that all areas share. It is safe for concurrent use.
type Session struct {
	Node Node
	Desk *Desk       // nil in a console
	Role string      // role in the user's certificate
	Menu []MenuEntry // menu for this role

	// InstitutionNamesPath is the path of openings.txt, which maps pseudonymous reporter ids to institution
	// names. The path is empty unless the user's role may see those names.
	InstitutionNamesPath string
	ProfilePath          string // path of the profile; empty if unknown
	IsDemo               bool   // every page says that it shows sample data

	// KeysMu guards the profile's encryption keys.
	KeysMu sync.RWMutex

	Tasks            TaskSet
	Identifiers      KnownIdentifiers
	OpenLedgerReader func() (LeafReader, error)

	guard      *guard  // nil at a desk
	root       string  // prefix of all paths
	changes    Changes // of all areas
	areas      []Area
	inbox      Inbox
	routes     *http.ServeMux
	pages      http.Handler
	hasSearch  bool                   // whether this role has a search page
	writes     ownwrites.Tracker      // of all requests and tasks; the next page waits for their copies
	language   atomic.Pointer[Locale] // nil means the browser's preference
	theme      atomic.Pointer[string] // "light" or "dark"; nil means the browser's preference
	postedAt   atomic.Int64           // when the last form was served, in Unix nanoseconds
	keptForms  sync.Map               // maps a route to its *keptForm
	openPages  openPages
	redirected atomic.Pointer[redirectedForm]
}

// Area is what the package of an area contributes to the console.
type Area struct {
	Routes  Routes  // pages and downloads
	Changes Changes // forms
	// Templates has the folder templates. Each file in it is a page, except for parts.html, which
	// the pages of all areas can use.
	Templates fs.FS
	Funcs     func(Locale) template.FuncMap // further functions for templates; may be nil
	// Forms has the fields of a page, by its path. An error about a field shows the field's label.
	Forms  map[string][]Field
	Labels Labels
}

// Routes maps ServeMux patterns to handlers.
type Routes map[string]Handler

// Handler responds to a request. If it returns an error, the user sees a page with that error.
type Handler func(*Page) error

// Inbox supplies the parts of the layout that come from the inbox.
type Inbox interface {
	// MenuBadges returns the number of pending tasks, by menu path.
	MenuBadges(ctx context.Context) map[string]string
	// ExpireCounts makes the next call of MenuBadges count again.
	ExpireCounts()
	// UserName returns the name that colleagues see, or "".
	UserName() string
	// FindRelatedEntry returns the open inbox entry that links to a page, or nil.
	FindRelatedEntry(pc *Page, page string) *RelatedEntry
}

// NewSession returns a session without pages; see [Session.Mount]. address is the host:port that
// browsers must use. directory contains the profile and, for the hub and auditors, openings.txt.
func NewSession(node Node, address, directory string) *Session {
	role := node.Profile().Role()
	if menus[role] == nil { // for example, a profile without a certificate
		role = RoleMember
	}
	s := &Session{Node: node, guard: newGuard(address), Role: role, Menu: menus[role], Tasks: NewTaskSet()}
	s.root = "/" + s.guard.secret
	if role == RoleHub || role == RoleAuditor {
		s.InstitutionNamesPath = filepath.Join(directory, "openings.txt")
	}
	s.Tasks.Context = s.writes.Track(s.Tasks.Context)
	s.OpenLedgerReader = s.openLog
	return s
}

// Mount gives the session its pages. Call it once, before the first request.
func (s *Session) Mount(areas []Area, inbox Inbox) {
	own := Area{
		Templates: ownTemplates,
		Labels:    CommonLabels,
		Routes: Routes{
			"GET /{$}": func(pc *Page) error { return pc.Redirect(s.Menu[0].Path()) },
			"/":        func(*Page) error { return ErrPageNotFound },
		},
	}
	s.areas = append([]Area{own}, areas...)
	s.inbox, s.changes = inbox, Changes{}
	mux := http.NewServeMux()
	handle := func(pattern string, handler Handler) {
		if s.Desk != nil {
			handler = s.Desk.admit(pattern, handler)
		}
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, handler) })
	}
	for _, area := range s.areas {
		for pattern, handler := range area.Routes {
			handle(pattern, handler)
		}
		for pattern, change := range area.Changes {
			s.hasSearch = s.hasSearch || pattern == "POST /search"
			s.changes[pattern] = change
			handle(pattern, change.serve)
		}
	}
	for _, name := range []string{"console.css", "icon.svg", "live.js"} {
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, r *http.Request) {
			http.ServeFileFS(w, r, webstatic.Files, name)
		})
	}
	s.routes, s.pages = mux, http.StripPrefix(s.root, mux)
}

// ServeHTTP serves the user's own browser and rejects all other clients.
func (s *Session) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	setSecurityHeaders(w.Header())
	if s.Desk == nil && !s.guard.admit(w, r) { // a desk has its own sign-in
		return
	}
	if page := strings.TrimPrefix(r.URL.Path, s.root+"/"); page != PapersPath { // papers are limited by maxPapersSize
		r.Body = &limitedBody{r.Body, bodyLimit(page)}
	}
	s.pages.ServeHTTP(w, r)
}

// HasPostedSince reports whether the user has sent a form since a time, which may have changed something.
func (s *Session) HasPostedSince(t time.Time) bool { return s.postedAt.Load() >= t.UnixNano() }

// UserName returns the name that colleagues see, or "".
func (s *Session) UserName() string { return s.inbox.UserName() }

// ExpireCounts makes the menu count its tasks again.
func (s *Session) ExpireCounts() { s.inbox.ExpireCounts() }
