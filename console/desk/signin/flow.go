package signin

import (
	"errors"
	"net/http"
	"time"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/i18n"
)

// Each new session needs a new authentication at the provider. The desk therefore need not remember who has
// signed out, and signing out holds after a restart, and whatever becomes of the provider's own session.

// authTimeSlack covers the rounding of a token's times, and the clocks of a provider's several servers.
const authTimeSlack = 5 * time.Second

// beginSignIn sends the browser to the provider. A renewal confirms a session that has no refresh token.
func (g *Gate) beginSignIn(w http.ResponseWriter, r *http.Request, isRenewal bool) {
	if err := g.Provider.Discover(r.Context()); err != nil {
		g.showProviderDown(w, r, err)
		return
	}
	address := g.Provider.signInAddress(g.openAttempt(w, r, isRenewal))
	hasSeenForms := g.cookie(r, sessionCookie) != ""
	if hasSeenForms && r.Header.Get("Sec-Fetch-Site") == "same-origin" { // may be a form, or the redirect after one
		g.forward(w, address, i18n.Textf("Redirecting to sign-in."))
		return
	}
	http.Redirect(w, r, address, http.StatusSeeOther)
}

func (g *Gate) finishSignIn(w http.ResponseWriter, r *http.Request) {
	stale := i18n.Textf("This sign-in has expired, was already used, or was started in another browser. Sign in again.")
	failed := i18n.Textf("Sign-in failed. Try again, or ask your technical staff to check the desk's log.")
	a, isValid := g.takeAttempt(w, r)
	if !isValid {
		g.showNotice(w, r, http.StatusForbidden, stale)
		return
	}
	code, refusal := r.URL.Query().Get("code"), r.URL.Query().Get("error")
	if refusal != "" || code == "" {
		g.Log.Warn("the identity provider has refused a sign-in", "error", refusal[:min(len(refusal), 40)])
		g.showNotice(w, r, http.StatusForbidden, failed)
		return
	}
	granted, err := g.Provider.redeem(r.Context(), code, a)
	switch {
	case errors.Is(err, errNoTokens):
		g.showProviderDown(w, r, err)
	case err != nil:
		g.Log.Warn("a sign-in has failed", "error", err)
		g.showNotice(w, r, http.StatusForbidden, failed)
	case !g.useAttempt(a):
		g.showNotice(w, r, http.StatusForbidden, stale)
	default:
		g.admit(w, r, a, granted)
	}
}

// admit decides about a person whom the provider has named.
func (g *Gate) admit(w http.ResponseWriter, r *http.Request, a attempt, granted *grant) {
	person := granted.person
	s := g.sessionOf(r)
	continues := s != nil && s.person().ID == person.ID
	if !continues || !person.Has(team.Viewer) {
		g.takeSession(r)
	}
	switch {
	case !continues && (a.isRenewal || a.browser != g.browserOf(r)):
		// The answer may rest on the authentication of a session that has ended. The page asks again.
		http.Redirect(w, r, g.Origin+a.page, http.StatusSeeOther)
	case !continues && granted.authAge > g.Team.Now().Sub(a.beganAt)+authTimeSlack:
		g.Log.Warn("the identity provider has not authenticated a person again; have it obey prompt=login or max_age", "name", person.Name)
		g.refuse(w, r, person, i18n.Textf("The identity provider did not re-authenticate you. Sign out there and try again, or ask your technical staff."))
	case !person.Has(team.Viewer):
		g.Log.Warn("a person is in no group of people.roles", "name", person.Name, "claim", g.Provider.GroupsClaim, "groups", granted.groups)
		g.refuse(w, r, person, i18n.Textf("%s is not in a group with access to the desk. Ask your technical staff for a role.", person.Name))
	default:
		g.enter(w, r, granted, a.page, continues)
	}
}

func (g *Gate) refuse(w http.ResponseWriter, r *http.Request, person team.Person, text i18n.Text) {
	_ = g.Team.Trail.Write(person.Entry("sign_in", trail.Refused)) // the trail reports its own errors
	g.showNotice(w, r, http.StatusForbidden, text)
}

// enter opens a session, or continues the browser's session with its searches and uploads.
func (g *Gate) enter(w http.ResponseWriter, r *http.Request, granted *grant, page string, continues bool) {
	if err := g.Team.Trail.Write(rolesEntry("sign_in", granted.person)); err != nil {
		g.showNotice(w, r, http.StatusServiceUnavailable, i18n.Textf("The desk cannot write its audit log, so no one can sign in. Contact your technical staff."))
		return
	}
	g.warnOfProvider(granted, continues)
	if !continues {
		g.setCookie(w, sessionCookie, g.openSession(granted), untilBrowserCloses)
	} else if s := g.sessionOf(r); s != nil {
		s.renew(granted, g.Team.Now())
	}
	http.Redirect(w, r, g.Origin+page, http.StatusSeeOther)
}

// warnOfProvider logs each shortcoming of the provider once.
func (g *Gate) warnOfProvider(granted *grant, isRenewal bool) {
	if granted.refreshToken == "" {
		g.warnOfRefreshToken.Do(func() {
			g.Log.Warn("the identity provider gives no refresh token, so open forms are lost after people.oidc.recheck; " +
				"add offline_access to people.oidc.scopes, and set people.oidc.prompt_consent if that is not enough")
		})
	}
	if !granted.hasAuthTime && !isRenewal {
		g.warnOfAuthTime.Do(func() {
			g.Log.Warn("the identity provider sends no auth_time, so the desk cannot verify that it asks who signs in; " +
				"add this claim to the ID token")
		})
	}
}
