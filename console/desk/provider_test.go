//go:build guides

package desk_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/risknet/risknet/testnet/desktest"
)

func wantLogged(site *desktest.Site, times int, text string) {
	site.T.Helper()
	log := string(site.Read(filepath.Join(site.Dir, "desk.log")))
	if count := strings.Count(log, text); count != times {
		site.T.Errorf("the log has %q %d times, want %d", text, count, times)
	}
}

func TestOnlyInvalidGrantEndsASession(t *testing.T) {
	site, sso := startWithSSO(t, desktest.Quirks{NeedsBasic: true})
	b := signInAs(site, "olga")
	metrics := "http://" + site.Config.Probes + "/metrics"
	b.Await(metrics, "risknet_desk_provider_up 1")
	for _, refusal := range []mockoidc.ServerError{
		{Code: 429}, {Code: 401, Error: "invalid_client"}, {Code: 400, Error: "temporarily_unavailable"}, {Code: 502},
	} {
		site.Later(5 * time.Minute)
		sso.Set(desktest.Quirks{NeedsBasic: true, TokenError: &refusal})
		b.Post("search", "q", casino).Want(503, "cannot confirm your role with the identity provider")
		answer(site.Nobody(), "bodo").Want(503, "cannot confirm your role with the identity provider")
		b.Get(metrics).Want(200, "risknet_desk_provider_up 0")
		sso.Set(desktest.Quirks{NeedsBasic: true})
		b.Post("search", "q", casino).Want(200, "<bdi>olga")
		b.Get(metrics).Want(200, "risknet_desk_provider_up 1")
	}
	site.Later(5 * time.Minute)
	sso.Set(desktest.Quirks{NeedsBasic: true, TokenError: &mockoidc.ServerError{Code: 400, Error: "invalid_grant"}})
	b.Get("inbox").Want(200, asksWhoItIs)
	b.Get(metrics).Want(200, "risknet_desk_provider_up 1", "risknet_desk_sessions 0")
}

func TestSessionGoesOnWithoutARefreshToken(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{NeedsConsent: true})
	b := signInAs(site, "olga")
	search := b.Post("search", "q", casino).Path
	site.Later(5 * time.Minute)
	b.Post("search", "q", casino).Want(401, "nothing was done", "Sign out")
	b.Get(search).Want(200, "<bdi>olga")
	signInAs(site, "bodo")
	wantLogged(site, 1, "people.oidc.prompt_consent")
}

func TestConsentBringsARefreshToken(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{NeedsConsent: true})
	site.Config.People.OIDC.PromptConsent = true
	site.Restart()
	b := signInAs(site, "olga")
	site.Later(5 * time.Minute)
	b.Post("search", "q", casino).Want(200)
	wantLogged(site, 0, "people.oidc.prompt_consent")
	b.Post("sign-out")
	b.Get("inbox").Want(200, asksWhoItIs)
}

func TestNameFallsBackToUPNAndEmail(t *testing.T) {
	site, sso := startWithSSO(t, desktest.Quirks{})
	for want, claims := range map[string]map[string]any{
		"olga":                       {"upn": "u@bank.example", "email": "e@bank.example"},
		"u@bank.example":             {"preferred_username": nil, "upn": "u@bank.example", "email": "e@bank.example"},
		"e@bank.example":             {"preferred_username": nil, "email": "e@bank.example"},
		"Olga Test (u@bank.example)": {"preferred_username": nil, "name": "Olga Test", "upn": "u@bank.example"},
		"id-of-olga":                 {"preferred_username": nil},
	} {
		sso.Set(desktest.Quirks{Claims: claims})
		answer(site.Nobody(), "olga").Want(200, "<bdi>"+want+"</bdi>")
	}
}
