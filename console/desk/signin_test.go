package desk_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/risknet/risknet/console/desk"
	"github.com/risknet/risknet/testnet/desktest"
)

// oddUser is an officer whose ID token is changed.
type oddUser struct {
	*mockoidc.MockUser
	change func(*mockoidc.IDTokenClaims)
}

func (u oddUser) Claims(scope []string, claims *mockoidc.IDTokenClaims) (jwt.Claims, error) {
	u.change(claims)
	return u.MockUser.Claims(scope, claims)
}

func wantSignedOut(b *desktest.Browser) { b.Post("search", "q", "x").Want(401, "not signed in") }

func TestBadTokensAreRefused(t *testing.T) {
	site, officer, _ := startTeam(t)
	forged, err := mockoidc.RandomKeypair(2048)
	site.Must(err)
	for _, c := range []struct {
		logged string
		change func(*mockoidc.IDTokenClaims)
	}{
		{"token is expired", func(c *mockoidc.IDTokenClaims) { c.ExpiresAt = jwt.NewNumericDate(time.Now().Add(-time.Minute)) }},
		{"expected audience", func(c *mockoidc.IDTokenClaims) { c.Audience = []string{"another-client"} }},
		{"different provider", func(c *mockoidc.IDTokenClaims) { c.Issuer += "/other" }},
		{"another sign-in", func(c *mockoidc.IDTokenClaims) { c.Nonce = "other" }},
		{"names no person", func(c *mockoidc.IDTokenClaims) { c.Subject = "" }},
		{"failed to verify signature", func(*mockoidc.IDTokenClaims) { site.Provider.Keypair.PrivateKey = forged.PrivateKey }},
	} {
		site.Provider.QueueUser(oddUser{officer.User, c.change})
		b := site.Nobody()
		b.Get("inbox").Want(403, "Sign-in failed")
		wantSignedOut(b)
		wantInLog(site, c.logged)
	}
}

func TestCodeWorksOnceAndInOneBrowser(t *testing.T) {
	site, officer, _ := startTeam(t)
	site.Provider.QueueUser(officer.User)
	b := site.Nobody().StopAtRedirects()
	authorize := b.Get("exceptions").Want(303, "").Location
	callback, _ := url.Parse(b.Get(authorize).Location)
	if address, _ := url.Parse(authorize); address.Query().Get("code_challenge_method") != "S256" {
		t.Errorf("no PKCE in %s", authorize)
	}
	other := site.Nobody()
	other.Get(callback.String()).Want(403, "another browser")
	other.Jar.SetCookies(callback, b.Jar.Cookies(callback))
	b.Get(b.Get(callback.String()).Want(303).Location).Want(200, "Add an exception")

	site.Provider.SessionStore.Store[callback.Query().Get("code")].Granted = false // a provider that takes it twice
	other.Get(callback.String()).Want(403, "was already used")
	wantSignedOut(other)

	other.Jar.SetCookies(callback, b.Jar.Cookies(callback))
	b.Post("sign-out").Want(200)
	wantSignedOut(other)
}

func TestRolesFollowTheProvider(t *testing.T) {
	site, officer, approver := startTeam(t)
	site.Provider.QueueUser(&mockoidc.MockUser{Subject: "7", PreferredUsername: "<b>nils", Groups: []string{"canteen"}})
	site.Nobody().Get("inbox").Want(403, "is not in a group").Find(`(&lt;b&gt;nils)`)

	officer.User.Groups = []string{"viewers"}
	site.Later(5 * time.Minute)
	proposeException(officer, casino, "allow").Want(403, "requires the role officer")
	officer.User.Groups = nil
	site.Later(5 * time.Minute)
	wantSignedOut(officer)

	site.Must(site.Provider.Server.Close())
	approver.Get("inbox").Want(503, "cannot confirm your role with the identity provider")
	site.Restart()
	site.Nobody().Get("inbox").Want(503, "cannot confirm your role with the identity provider")
	newProgram(site, "member-1", "cases").report("without-provider", casino).Want(200)
}

func TestOtherSitesCanOnlyLinkToPages(t *testing.T) {
	site, officer, _ := startTeam(t)
	for _, header := range []http.Header{
		{"Origin": {"https://other.example"}}, {"Origin": {"null"}},
		{"Sec-Fetch-Site": {"same-site"}}, {"Sec-Fetch-Site": {"cross-site"}, "Sec-Fetch-Dest": {"document"}},
	} {
		officer.Header = header
		proposeException(officer, casino, "allow").Want(403, "another site")
		officer.Post("sign-out").Want(403, "another site")
		officer.Get("decisions.csv").Want(403, "another site")
	}
	officer.Get("proposals").Want(200, "No proposals.")
	wantInTrail(site, 0, "exception.add")
}

func TestDeskWorksBehindReverseProxy(t *testing.T) {
	t.Parallel()
	site := desktest.New(t)
	target := &url.URL{Scheme: "http", Host: site.Config.People.Listen}
	proxy := httptest.NewTLSServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }})
	defer proxy.Close()
	site.Config.People.URL, site.Config.TLS = proxy.URL, desk.TLS{}
	b := site.Start().Nobody()
	b.Transport = proxy.Client().Transport
	site.Provider.QueueUser(&mockoidc.MockUser{Subject: "1", Groups: []string{"officers"}})
	b.Get(proxy.URL).Want(200, "Sign out")
	b.Header.Set("Origin", proxy.URL)
	proposeException(b, casino, "allow").Want(200, waiting)
}
