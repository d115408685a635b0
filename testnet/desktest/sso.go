package desktest

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"
)

// SSO is a provider with single sign-on: it asks who it is, and then remembers the browser.
// Everybody is an officer, and needs no password.
type SSO struct {
	site *Site
	mock *mockoidc.MockOIDC

	mu       sync.Mutex
	quirks   Quirks
	sessions map[string]ssoUser // by the value of their cookie
}

// Quirks are the ways in which providers differ.
type Quirks struct {
	HasLogout     bool
	IgnoresPrompt bool // and max_age
	OmitsAuthTime bool
	NeedsConsent  bool // gives a refresh token only with prompt=consent
	NeedsBasic    bool // takes the client's secret only from the Authorization header
	// TokenError, if set, is the answer to each request for tokens.
	TokenError *mockoidc.ServerError
	// Claims are added to each ID token. A nil value hides a claim.
	Claims map[string]any
}

const ssoCookie = "sso"

// StartSSO makes an SSO the provider of the desk, from the desk's next start.
func (s *Site) StartSSO(host string) *SSO {
	mock, err := mockoidc.NewServer(nil)
	s.Must(err)
	mock.ClientID, mock.ClientSecret = s.Provider.ClientID, s.Provider.ClientSecret
	sso := &SSO{site: s, mock: mock, sessions: map[string]ssoUser{}}
	s.Must(mock.AddMiddleware(sso.wrap))
	listener, err := net.Listen("tcp", host+":0")
	s.Must(err)
	s.Must(mock.Start(listener, nil))
	s.T.Cleanup(sso.Stop)
	s.Config.People.OIDC.Issuer = mock.Issuer()
	return sso
}

// Stop closes the provider's port.
func (p *SSO) Stop() { _ = p.mock.Server.Close() }

// Set replaces the quirks.
func (p *SSO) Set(quirks Quirks) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.quirks = quirks
}

func (p *SSO) wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		defer p.mu.Unlock()
		switch {
		case r.FormValue("logout") != "":
			p.logout(w, r)
		case r.URL.Path == mockoidc.AuthorizationEndpoint:
			p.authorize(w, r)
		case r.URL.Path == mockoidc.TokenEndpoint:
			p.token(w, r)
		case r.URL.Path == mockoidc.DiscoveryEndpoint:
			p.discovery(w, r)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func (p *SSO) discovery(w http.ResponseWriter, r *http.Request) {
	status, document := record(p.mock.Discovery, r)
	if p.quirks.HasLogout {
		document["end_session_endpoint"] = p.mock.AuthorizationEndpoint() + "?logout=yes"
	}
	sendJSON(w, status, document)
}

func (p *SSO) authorize(w http.ResponseWriter, r *http.Request) {
	prompts := strings.Fields(r.FormValue("prompt"))
	mustAsk := slices.Contains(prompts, "login") && !p.quirks.IgnoresPrompt
	user, isKnown := p.sessions[ssoSession(r)]
	if name := r.PostFormValue("user"); name != "" {
		user = ssoUser{sso: p, name: name, askedAt: p.site.now()}
		key := rand.Text()
		p.sessions[key] = user
		http.SetCookie(w, &http.Cookie{Name: ssoCookie, Value: key, Path: "/"})
	} else if mustAsk || !isKnown {
		fmt.Fprint(w, `<!doctype html><form method="post"><label>Who is it? <input id="user" name="user"></label></form>`)
		return
	}
	user.hasConsented = slices.Contains(prompts, "consent")
	p.mock.QueueUser(user)
	p.mock.Authorize(w, r)
}

// logout ends a session only if the request has an ID token, as if nobody confirmed the other requests.
func (p *SSO) logout(w http.ResponseWriter, r *http.Request) {
	if r.FormValue("id_token_hint") == "" {
		fmt.Fprint(w, `<!doctype html><p id="logout">Do you want to log out?`)
		return
	}
	delete(p.sessions, ssoSession(r))
	fmt.Fprint(w, `<!doctype html><p id="logout">You are logged out.`)
}

func ssoSession(r *http.Request) string {
	cookie, err := r.Cookie(ssoCookie)
	if err != nil {
		return ""
	}
	return cookie.Value
}

func (p *SSO) token(w http.ResponseWriter, r *http.Request) {
	if _, _, hasBasic := r.BasicAuth(); p.quirks.NeedsBasic && !hasBasic {
		sendJSON(w, http.StatusUnauthorized, map[string]any{"error": mockoidc.InvalidClient})
		return
	}
	if refusal := p.quirks.TokenError; refusal != nil {
		sendJSON(w, refusal.Code, map[string]any{"error": refusal.Error})
		return
	}
	r.Form.Set("client_id", p.mock.ClientID) // mockoidc does not read the header
	r.Form.Set("client_secret", p.mock.ClientSecret)
	status, tokens := record(p.mock.Token, r)
	session := p.mock.SessionStore.Store[r.FormValue("code")]
	if p.quirks.NeedsConsent && session != nil && !session.User.(ssoUser).hasConsented {
		delete(tokens, "refresh_token")
	}
	sendJSON(w, status, tokens)
}

func record(handler http.HandlerFunc, r *http.Request) (status int, document map[string]any) {
	recorder := httptest.NewRecorder()
	handler(recorder, r)
	_ = json.Unmarshal(recorder.Body.Bytes(), &document) // mockoidc always sends JSON
	return recorder.Code, document
}

func sendJSON(w http.ResponseWriter, status int, document map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(document) // fails only if the desk has gone
}

// ssoUser is a [mockoidc.User]. Its methods run while the SSO is locked.
type ssoUser struct {
	sso          *SSO
	name         string
	askedAt      time.Time // by the desk's clock
	hasConsented bool
}

func (u ssoUser) ID() string { return "id-of-" + u.name }

func (u ssoUser) Userinfo([]string) ([]byte, error) {
	return json.Marshal(map[string]any{"sub": u.ID()})
}

func (u ssoUser) Claims(_ []string, base *mockoidc.IDTokenClaims) (jwt.Claims, error) {
	claims := jwt.MapClaims{
		"iss": base.Issuer, "aud": base.Audience, "sub": base.Subject, "iat": base.IssuedAt, "exp": base.ExpiresAt,
		"nonce": base.Nonce, "preferred_username": u.name, "groups": []string{"officers"},
	}
	if !u.sso.quirks.OmitsAuthTime {
		age := u.sso.site.now().Sub(u.askedAt)
		claims["auth_time"] = base.IssuedAt.Add(-age).Unix()
	}
	maps.Copy(claims, u.sso.quirks.Claims)
	return claims, nil
}

// ManyGroups returns groups with names as long as those of a directory.
func ManyGroups(count int) (groups []string) {
	for i := range count {
		groups = append(groups, fmt.Sprintf("payments-operations-and-settlement-branch-office-%03d", i))
	}
	return groups
}
