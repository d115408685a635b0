package signin

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/risknet/risknet/internal/desk/team"
	"github.com/risknet/risknet/internal/desk/trail"
	"github.com/risknet/risknet/internal/i18n"
)

// A sign-in that has begun is only a cookie, so strangers cannot fill the desk's memory. The cookie is named
// after the state, so several tabs can sign in at once. State, nonce and verifier are derived from it.

const (
	signInLife   = 10 * time.Minute
	maxPageBytes = 1000 // a longer address does not fit into a cookie
)

func (g *Gate) derive(purpose, attempt string) string {
	mac := hmac.New(sha256.New, []byte(g.secret))
	mac.Write([]byte(purpose + " " + attempt))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

func (g *Gate) beginSignIn(w http.ResponseWriter, r *http.Request) {
	if err := g.Provider.Discover(r.Context()); err != nil {
		g.showProviderDown(w, err)
		return
	}
	page := r.URL.RequestURI()
	if len(page) > maxPageBytes {
		page = team.Root + "/"
	}
	until := g.Team.Now().Add(signInLife).Format(time.RFC3339)
	attempt := url.Values{"random": {rand.Text()}, "until": {until}, "page": {page}}.Encode()
	state := g.derive("state", attempt)
	g.setCookie(w, state, attempt, int(signInLife.Seconds()))
	address := g.Provider.client(g.Origin+CallbackPath).AuthCodeURL(state,
		oidc.Nonce(g.derive("nonce", attempt)), oauth2.S256ChallengeOption(g.derive("verifier", attempt)))
	http.Redirect(w, r, address, http.StatusSeeOther)
}

func (g *Gate) finishSignIn(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	state := query.Get("state")
	attempt := g.cookie(r, state)
	values, _ := url.ParseQuery(attempt)
	until, _ := time.Parse(time.RFC3339, values.Get("until"))
	stale := i18n.Textf("This sign-in is too old, was used already, or was begun in another browser. Sign in again.")
	if !hmac.Equal([]byte(state), []byte(g.derive("state", attempt))) || !g.Team.Now().Before(until) {
		g.showNotice(w, http.StatusForbidden, stale)
		return
	}
	g.setCookie(w, state, "", removed)
	failed := i18n.Textf("The sign-in has failed. Try again, or ask your technical staff to read the desk's log.")
	if code := query.Get("error"); code != "" {
		g.Log.Warn("the identity provider has refused a sign-in", "error", code[:min(len(code), 40)])
		g.showNotice(w, http.StatusForbidden, failed)
		return
	}
	verifier, nonce := g.derive("verifier", attempt), g.derive("nonce", attempt)
	granted, err := g.Provider.redeem(r.Context(), g.Origin+CallbackPath, query.Get("code"), verifier, nonce)
	switch {
	case err != nil:
		g.Log.Warn("a sign-in has failed", "error", err)
		g.showNotice(w, http.StatusForbidden, failed)
	case !g.useState(state, until):
		g.showNotice(w, http.StatusForbidden, stale)
	default:
		g.admit(w, r, granted, values.Get("page"))
	}
}

// useState succeeds once for each sign-in, even if the provider accepts a code twice.
func (g *Gate) useState(state string, until time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, isUsed := g.usedStates[state]
	now := g.Team.Now()
	maps.DeleteFunc(g.usedStates, func(_ string, end time.Time) bool { return now.After(end) })
	g.usedStates[state] = until.Add(signInLife)
	return !isUsed
}

func (g *Gate) admit(w http.ResponseWriter, r *http.Request, granted *grant, page string) {
	person := granted.person
	if !person.Has(team.Viewer) {
		_ = g.Team.Trail.Write(person.Entry("sign_in", trail.Refused)) // the trail reports its own errors
		g.Log.Warn("a person is in no group of people.roles", "name", person.Name, "claim", g.Provider.GroupsClaim, "groups", granted.groups)
		g.showNotice(w, http.StatusForbidden, i18n.Textf("%s is in no group that may use the desk. Ask your technical staff for a role.", person.Name))
		return
	}
	if err := g.Team.Trail.Write(rolesEntry("sign_in", person)); err != nil {
		g.showNotice(w, http.StatusServiceUnavailable, i18n.Textf("The desk cannot write its trail, so nobody can sign in. Tell your technical staff."))
		return
	}
	g.setCookie(w, sessionCookie, g.openSession(r, granted), untilBrowserCloses)
	http.Redirect(w, r, g.Origin+page, http.StatusSeeOther)
}

// signOut also ends the session at the provider, which would otherwise let the next user of the browser in.
func (g *Gate) signOut(w http.ResponseWriter, r *http.Request) {
	g.setCookie(w, sessionCookie, "", removed)
	if s := g.takeSession(r); s != nil {
		granted := s.grant.Load()
		_ = g.Team.Trail.Write(granted.person.Entry("sign_out", trail.Done)) // leaving is never refused
		if address, err := url.Parse(g.Provider.metadata().EndSession); err == nil && address.Host != "" {
			query := address.Query()
			query.Set("id_token_hint", granted.idToken)
			address.RawQuery = query.Encode()
			w.Header().Set("Refresh", "0; url="+address.String()) // the pages' policy forbids a form to redirect there
		}
	}
	g.showNotice(w, http.StatusOK, i18n.Textf("You have signed out."))
}
