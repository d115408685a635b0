// Package signin lets people into the desk by OpenID Connect, and gives each session its own pages.
//
//   - gate.go: decides about each request
//   - flow.go: signs in with a code and PKCE
//   - attempt.go: the cookie of a sign-in that has begun
//   - signout.go: signs out, here and at the provider
//   - sessions.go: keeps the sessions, and has their groups confirmed
//   - activity.go: tells a person's requests from those of a page's script
//   - provider.go: talks to the identity provider
//   - claims.go: reads a person's name and groups
//   - notice.go: the page for somebody who is not let in
package signin

import (
	"crypto/rand"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/internal/i18n"
)

// The paths that need no role.
const (
	CallbackPath = team.Root + "/signed-in"
	signOutPath  = team.Root + "/sign-out"
)

// Config is what a [Gate] needs.
type Config struct {
	// Origin is the scheme and host that browsers use. The gate reads no header of a proxy.
	Origin   string
	Provider *Provider
	// Recheck is how long the groups of a person are believed.
	Recheck time.Duration
	// IdleTimeout ends a session that has had no navigation and no form for this long.
	IdleTimeout time.Duration
	Team        *team.Team
	NewPages    func(*team.Seat) http.Handler
	Log         *slog.Logger
}

// Gate is the handler for all requests of browsers.
type Gate struct {
	Config
	secret string // see [Gate.derive]

	warnOfRefreshToken, warnOfAuthTime sync.Once

	mu         sync.Mutex
	sessions   map[string]*session // by the value of their cookie
	usedStates map[string]time.Time
}

// New returns a gate without sessions.
func New(config Config) *Gate {
	return &Gate{Config: config, secret: rand.Text(), sessions: map[string]*session{}, usedStates: map[string]time.Time{}}
}

func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if g.isSecure() {
		w.Header().Set("Strict-Transport-Security", "max-age=31536000")
	}
	switch {
	case r.URL.Path == CallbackPath && r.Method == http.MethodGet:
		g.finishSignIn(w, r)
	case g.isFromAnotherSite(r):
		g.showNotice(w, r, http.StatusForbidden, i18n.Textf("This request came from another site, so nothing was done."))
	case r.URL.Path == "/" || r.URL.Path == team.Root:
		http.Redirect(w, r, g.Origin+team.Root+"/", http.StatusSeeOther)
	case !strings.HasPrefix(r.URL.Path, team.Root+"/"):
		g.showNotice(w, r, http.StatusNotFound, i18n.Textf("Page not found."))
	case r.URL.Path == signOutPath && r.Method == http.MethodPost:
		g.signOut(w, r)
	default:
		g.servePage(w, r)
	}
}

func (g *Gate) servePage(w http.ResponseWriter, r *http.Request) {
	s := g.sessionOf(r)
	if s == nil {
		g.serveStranger(w, r)
		return
	}
	if isActivity(r) {
		g.noteActivity(s)
	}
	err := g.confirm(r.Context(), s)
	switch {
	case err == nil:
		s.pages.ServeHTTP(w, withoutMark(r))
	case errors.Is(err, errGrantEnded):
		g.takeSession(r)
		g.serveStranger(w, r)
	case !errors.Is(err, errNoRefreshToken):
		g.showProviderDown(w, r, err)
	case isNavigation(r):
		g.beginSignIn(w, r, true)
	default:
		text := i18n.Textf("Your role must be confirmed again, so nothing was done. Open the desk and try again.")
		g.showNotice(w, r, http.StatusUnauthorized, text)
	}
}

// serveStranger answers a browser that has no session.
func (g *Gate) serveStranger(w http.ResponseWriter, r *http.Request) {
	switch {
	case isAutomatic(r): // a sign-in would be too old when the person comes back
		g.showNotice(w, r, http.StatusUnauthorized, i18n.Textf("Your session has ended."))
	case isNavigation(r):
		g.beginSignIn(w, r, false)
	default:
		g.showNotice(w, r, http.StatusUnauthorized, i18n.Textf("You are not signed in, so nothing was done. Sign in and try again."))
	}
}

// isFromAnotherSite lets other sites link to a page, and nothing else.
func (g *Gate) isFromAnotherSite(r *http.Request) bool {
	if origin := r.Header.Get("Origin"); origin != "" && origin != g.Origin {
		return true
	}
	switch r.Header.Get("Sec-Fetch-Site") {
	case "", "none", "same-origin":
		return false
	}
	return r.Method != http.MethodGet || r.Header.Get("Sec-Fetch-Dest") != "document"
}

// isSecure is false only in the demo.
func (g *Gate) isSecure() bool { return strings.HasPrefix(g.Origin, "https:") }

func (g *Gate) cookieName(name string) string {
	if g.isSecure() {
		return "__Host-risknet-" + name // no other host of the domain can set it
	}
	return "risknet-" + name
}

// Lives of a cookie, besides a number of seconds.
const untilBrowserCloses, removed = 0, -1

func (g *Gate) setCookie(w http.ResponseWriter, name, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name: g.cookieName(name), Value: value, Path: "/", MaxAge: maxAge,
		Secure: g.isSecure(), HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

func (g *Gate) cookie(r *http.Request, name string) string {
	cookie, err := r.Cookie(g.cookieName(name))
	if err != nil {
		return ""
	}
	return cookie.Value
}
