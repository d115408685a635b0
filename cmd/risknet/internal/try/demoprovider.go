package try

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"

	"github.com/risknet/risknet/console/webstatic"
	"github.com/risknet/risknet/internal/i18n"
)

// demoProvider is a made-up OpenID Connect provider that asks for no password. It sends people only to the
// demo's desk, so no other desk can use it.
type demoProvider struct {
	issuer, redirectURL string
	key                 ed25519.PrivateKey
	grants              sync.Map // maps a code or a refresh token to the url.Values of its sign-in
}

const demoClientID = "demo"

// demoGroups are also the names of the demo's persons.
var demoGroups = []string{"viewer", "officer", "approver"}

func newDemoProvider(issuer, redirectURL string) http.Handler {
	public, key, _ := ed25519.GenerateKey(nil) // never fails
	p := &demoProvider{issuer: issuer, redirectURL: redirectURL, key: key}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		sendJSON(w, map[string]any{
			"issuer": issuer, "authorization_endpoint": issuer + "/sign-in", "token_endpoint": issuer + "/token",
			"jwks_uri": issuer + "/keys", "id_token_signing_alg_values_supported": []jose.SignatureAlgorithm{jose.EdDSA},
		})
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		sendJSON(w, jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: public}}})
	})
	mux.HandleFunc("/sign-in", p.signIn)
	mux.HandleFunc("POST /token", p.token)
	return mux
}

func sendJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // fails only if the desk has gone
}

var demoSignInPage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>{{.Title}} · risknet</title>
<style>{{.Style}}</style>
<header class="top"><span class="brand">risknet</span></header>
<main class="alone"><h1>{{.Title}} <span lang="zh-CN">{{.Title.Chinese}}</span></h1>
<section class="card"><div class="in stack"><p>{{.Text}}</p><p lang="zh-CN">{{.Text.Chinese}}</p>
<form class="acts" method="post">{{range .Roles}}<button name="group" value="{{.}}">{{.}}&nbsp;<span lang="zh-CN">{{.Chinese}}</span></button> {{end}}</form></div></section></main>
`))

func (p *demoProvider) signIn(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.FormValue("redirect_uri") != p.redirectURL:
		http.Error(w, "redirect_uri: this provider is only for the demo's desk", http.StatusBadRequest)
	case slices.Contains(demoGroups, r.PostFormValue("group")):
		answer := url.Values{"code": {p.newGrant(r.Form)}, "state": {r.FormValue("state")}}
		http.Redirect(w, r, p.redirectURL+"?"+answer.Encode(), http.StatusSeeOther)
	default:
		_ = demoSignInPage.Execute(w, map[string]any{
			"Style": webstatic.InlineStyle(),
			"Title": i18n.Textf("{act}Sign in"),
			"Text":  i18n.Textf("Choose a role. For example, propose an exception as the officer, sign out, and approve it as the approver."),
			"Roles": []i18n.Text{i18n.Textf("{role}viewer"), i18n.Textf("{role}officer"), i18n.Textf("{role}approver")},
		})
	}
}

func (p *demoProvider) newGrant(signIn url.Values) string {
	code := rand.Text()
	p.grants.Store(code, signIn)
	return code
}

func (p *demoProvider) token(w http.ResponseWriter, r *http.Request) {
	code := r.FormValue("code")
	grant, _ := p.grants.LoadAndDelete(code + r.FormValue("refresh_token"))
	signIn, exists := grant.(url.Values)
	if !exists || code != "" && signIn.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadRequest)
		sendJSON(w, map[string]string{"error": "invalid_grant"})
		return
	}
	idToken, err := p.idToken(signIn)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	sendJSON(w, map[string]any{"access_token": rand.Text(), "token_type": "Bearer", "id_token": idToken, "refresh_token": p.newGrant(signIn)})
}

func (p *demoProvider) idToken(signIn url.Values) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: p.key}, nil)
	if err != nil {
		return "", err
	}
	now := time.Now()
	return jwt.Signed(signer).Claims(map[string]any{
		"iss": p.issuer, "aud": demoClientID, "exp": now.Add(time.Minute).Unix(), "nonce": signIn.Get("nonce"),
		"iat": now.Unix(), "auth_time": now.Unix(), // each sign-in asks, so none is old
		"sub": "demo-" + signIn.Get("group"), "groups": signIn.Get("group"),
	}).Serialize()
}
