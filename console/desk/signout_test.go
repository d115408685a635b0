//go:build guides

package desk_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/testnet/desktest"
)

const (
	asksWhoItIs = "Who is it?"
	forwardsTo  = `http-equiv="refresh" content="0; url=([^"]+)"`
)

func startWithSSO(t *testing.T, quirks desktest.Quirks) (*desktest.Site, *desktest.SSO) {
	t.Parallel()
	site := desktest.New(t)
	sso := site.StartSSO("127.0.0.1")
	sso.Set(quirks)
	return site.Start(), sso
}

// answer opens the desk, and tells the provider who it is.
func answer(b *desktest.Browser, name string) desktest.Page {
	question := b.Get("proposals").Want(200, asksWhoItIs)
	return b.Post(question.URL.String(), "user", name)
}

func signInAs(site *desktest.Site, name string) *desktest.Browser {
	b := site.Nobody()
	answer(b, name).Want(200, "<bdi>"+name)
	return b
}

// beginSignIn returns the address at the provider, without opening it.
func beginSignIn(b *desktest.Browser) string {
	defer func() { b.CheckRedirect = nil }()
	return b.StopAtRedirects().Get("proposals").Want(303).Location
}

func withoutPrompt(address string) string {
	parsed, _ := url.Parse(address)
	query := parsed.Query()
	query.Del("prompt")
	query.Del("max_age")
	parsed.RawQuery = query.Encode()
	return parsed.String()
}

func TestNextSignInAsksWhoItIs(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{})
	signOut := func(b *desktest.Browser) { b.Post("sign-out").Want(200, "You have signed out") }
	restart := func(*desktest.Browser) { site.Restart() }
	leave := func(*desktest.Browser) { site.Later(30 * time.Minute) }
	closeAndReopen := func(b *desktest.Browser) { // the provider's cookie stays
		address, _ := url.Parse(site.Config.People.URL)
		b.Jar.SetCookies(address, []*http.Cookie{{Name: "__Host-risknet-session", Path: "/", MaxAge: -1}})
	}
	abandon := func(b *desktest.Browser) { beginSignIn(b) }
	cancel := func(b *desktest.Browser) {
		address, _ := url.Parse(beginSignIn(b))
		b.Get("signed-in?error=access_denied&state=" + address.Query().Get("state")).Want(403)
	}
	for name, steps := range map[string][]func(*desktest.Browser){
		"button":                        {signOut},
		"restart, button":               {restart, signOut},
		"button, restart":               {signOut, restart},
		"button in two tabs":            {signOut, signOut},
		"button, abandoned sign-in":     {signOut, abandon},
		"button, cancelled sign-in":     {signOut, cancel},
		"button, browser closed":        {signOut, closeAndReopen},
		"idle":                          {leave},
		"idle, restart":                 {leave, restart},
		"browser closed, idle, restart": {closeAndReopen, leave, restart},
	} {
		b := signInAs(site, "olga")
		for _, step := range steps {
			step(b)
		}
		if !b.Get("inbox").Has(asksWhoItIs) {
			t.Errorf("%s: the desk opens without a question", name)
			continue
		}
		answer(b, "bodo").Want(200, "<bdi>bodo")
	}
}

func TestSigningOutNeedsNoProvider(t *testing.T) {
	site, sso := startWithSSO(t, desktest.Quirks{HasLogout: true})
	first, second := signInAs(site, "olga"), signInAs(site, "bodo")
	sso.Stop()
	site.Later(5 * time.Minute)
	button := first.Get("inbox").Want(503).Find(`<form method="post" action="([^"]+)"`)
	first.Post(button).Want(200, "You have signed out of the desk", "is not responding")
	wantSignedOut(first)
	site.Restart()
	second.Post("sign-out").Want(200, "You have signed out of the desk", "is not responding")
}

func TestSigningOutLeadsToTheProvidersLogout(t *testing.T) {
	site, sso := startWithSSO(t, desktest.Quirks{HasLogout: true})
	logOut := func(b *desktest.Browser) desktest.Page {
		page := b.Post("sign-out").Want(200)
		wantSmallHeaders(t, page)
		return b.Get(page.Find(forwardsTo))
	}
	for count, want := range map[int]string{60: "You are logged out", 200: "Do you want to log out?"} {
		groups := append(desktest.ManyGroups(count), "officers")
		sso.Set(desktest.Quirks{HasLogout: true, Claims: map[string]any{"groups": groups}})
		logOut(signInAs(site, "olga")).Want(200, want)
	}
	b := signInAs(site, "olga")
	site.Restart()
	if page := logOut(b); page.URL.Query().Get("client_id") != site.Provider.ClientID {
		t.Errorf("%s does not name the client", page.URL)
	}
}

// wantSmallHeaders leaves room in nginx's 4 KiB for the status line, and for a longer address of the provider.
func wantSmallHeaders(t *testing.T, page desktest.Page) {
	t.Helper()
	var text strings.Builder
	_ = page.Header.Write(&text)
	if text.Len() > 3800 {
		t.Errorf("the headers have %d bytes:\n%s", text.Len(), text.String())
	}
}

func TestAbandonedSignInsFitThroughAProxy(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{})
	b := site.Nobody().StopAtRedirects()
	for range 50 {
		b.Get("inbox")
	}
	var page desktest.Page
	for _, length := range []int{5000, 980, 980, 980, 980, 980, 980} {
		page = b.Get("proposals?q=" + strings.Repeat("/", length)).Want(303)
		wantSmallHeaders(t, page)
	}
	size := 0
	for _, cookie := range b.Jar.Cookies(page.URL) {
		size += len(cookie.String() + "; ")
	}
	if size > 6000 {
		t.Errorf("the cookies have %d bytes, but nginx takes only 8 KiB with those of other systems", size)
	}
	b.CheckRedirect = nil
	b.Post(page.Location, "user", "olga").Want(200, "<bdi>olga")
}

func TestProviderThatDoesNotAskLetsNobodyIn(t *testing.T) {
	site, sso := startWithSSO(t, desktest.Quirks{})
	b := signInAs(site, "olga")
	site.Later(time.Minute)
	b.Post("sign-out")
	b.Get(withoutPrompt(beginSignIn(b))).Want(403, "did not re-authenticate you")
	sso.Set(desktest.Quirks{IgnoresPrompt: true})
	b.Get("inbox").Want(403, "did not re-authenticate you")
	wantSignedOut(b)
	wantInTrail(site, 2, `"act":"sign_in","step":"refused"`)
}

func TestProviderWithoutAuthTimeIsBelievedWithOneWarning(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{OmitsAuthTime: true})
	signInAs(site, "olga")
	signInAs(site, "bodo")
	wantLogged(site, 1, "sends no auth_time")
}

func TestSignInOfAnotherTabDoesNotOutliveSigningOut(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{NeedsConsent: true})
	b := site.Nobody()
	secondTab, thirdTab := beginSignIn(b), beginSignIn(b)
	answer(b, "olga")
	// Keycloak completes the sign-ins of the other tabs without a question.
	b.Get(withoutPrompt(secondTab)).Want(200, "<bdi>olga")
	site.Later(5 * time.Minute)
	renewal := beginSignIn(b)
	b.Post("sign-out")
	b.Get(withoutPrompt(thirdTab)).Want(200, asksWhoItIs)
	b.Get(renewal).Want(200, asksWhoItIs)
}

func TestOnlyNavigationsAndFormsKeepASession(t *testing.T) {
	site, _ := startWithSSO(t, desktest.Quirks{})
	b := signInAs(site, "olga")
	b.Header.Set("Sec-Fetch-Mode", "navigate")
	site.Later(29 * time.Minute)
	b.Get("inbox").Want(200, "<bdi>olga")
	site.Later(29 * time.Minute)
	b.Post("search", "q", casino).Want(200, "<bdi>olga")
	site.Later(29 * time.Minute)
	b.Get("inbox?automatic").Want(200, "<bdi>olga")
	b.Header.Set("Sec-Fetch-Mode", "cors")
	b.Get("inbox").Want(200, "<bdi>olga")
	site.Later(time.Minute)
	b.Get("inbox").Want(401)
	wantInTrail(site, 1, `"act":"sign_out","step":"done","details":{"reason":"idle"}`)

	site.Config.People.IdleTimeout = 2 * time.Hour
	site.Restart()
	b = signInAs(site, "olga")
	site.Later(119 * time.Minute)
	b.Post("search", "q", casino).Want(200)
}
