package signin

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"time"

	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/i18n"
)

const (
	logoutProbeTimeout = 5 * time.Second
	// signedOutLife is long, because a cookie that expired during a sign-in would void that one too.
	signedOutLife = 365 * 24 * time.Hour
	// maxAddressBytes is what a provider behind a default nginx or Apache takes in a request's line.
	maxAddressBytes = 8000
)

// signOut also leads to the provider's logout, so that the next user of the browser cannot open the person's
// other systems. It does so even if the desk no longer knows the session.
func (g *Gate) signOut(w http.ResponseWriter, r *http.Request) {
	// A value that names no session also voids the sign-ins that other tabs have begun.
	g.setCookie(w, sessionCookie, rand.Text(), int(signedOutLife.Seconds()))
	var idToken string
	if s := g.takeSession(r); s != nil {
		granted := s.grant.Load()
		idToken = granted.idToken
		_ = g.Team.Trail.Write(granted.person.Entry("sign_out", trail.Done)) // leaving is never refused
	}
	ctx, cancel := context.WithTimeout(r.Context(), logoutProbeTimeout)
	defer cancel()
	if g.Provider.Probe(ctx) != nil {
		text := i18n.Textf("You have signed out of the desk. The identity provider is not responding, so you may still be signed in there.")
		g.showNotice(w, r, http.StatusOK, text)
		return
	}
	text := i18n.Textf("You have signed out.")
	if address := g.Provider.logoutAddress(idToken); address != "" {
		g.forward(w, address, text)
		return
	}
	g.showNotice(w, r, http.StatusOK, text)
}

// logoutAddress returns "" if the provider has no logout. Without an ID token, or with one that is too long,
// the provider asks the person to confirm (OpenID Connect RP-Initiated Logout, section 2).
func (p *Provider) logoutAddress(idToken string) string {
	address, err := url.Parse(p.discovered.Load().endSession)
	if err != nil || address.Host == "" {
		return ""
	}
	query := address.Query()
	query.Set("client_id", p.ClientID)
	address.RawQuery = query.Encode()
	hint := "&id_token_hint=" + url.QueryEscape(idToken)
	if idToken != "" && len(address.String())+len(hint) <= maxAddressBytes {
		address.RawQuery += hint
	}
	return address.String()
}
