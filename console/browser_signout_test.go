//go:build browser

package console_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet/desktest"
)

// deskVisit is a browser at a desk behind nginx, whose provider is a [desktest.SSO] on another host.
type deskVisit struct {
	*testBrowser
	site *desktest.Site
}

func visitDesk(t *testing.T, quirks desktest.Quirks) deskVisit {
	site := desktest.New(t)
	quirks.Claims = map[string]any{"groups": append(desktest.ManyGroups(60), "officers")}
	site.StartSSO("127.0.0.2").Set(quirks)
	startNginx(t, site)
	visit := deskVisit{startDeskBrowser(t), site.Start()}
	visit.open("proposals")
	visit.signIn("olga")
	return visit
}

func (v deskVisit) open(page string) {
	v.t.Helper()
	v.run(chromedp.Navigate(v.site.Config.People.URL + "/desk/" + page))
}

func (v deskVisit) press(selector string, keys ...string) {
	v.t.Helper()
	v.focusElement(selector)
	v.pressKeys(keys...)
}

// signIn fails unless the provider asks who it is.
func (v deskVisit) signIn(name string) {
	v.t.Helper()
	v.wantShown("asked", "#user, .person", "Who is it?")
	if v.t.Failed() {
		v.t.FailNow()
	}
	v.press("#user", name, kb.Enter)
	v.wantShown("signed-in", ".person", name)
}

func (v deskVisit) awaitScript(description, condition string) {
	v.t.Helper()
	await.Condition(v.t, description, func() bool { return readPage(v.testBrowser, chromedp.Evaluate[bool](condition)) })
}

// poll lets the inbox poll now, and waits until the page has been loaded again.
func (v deskVisit) poll() {
	v.t.Helper()
	runAction(v.testBrowser, chromedp.Evaluate[bool]("window.isOld = true; setTimeout(follow); true"))
	v.awaitScript("the page is loaded again", `!window.isOld && !!document.querySelector("#live, #user, #notice") && !document.querySelector("[http-equiv]") && document.readyState === "complete"`)
}

func TestSigningOutHoldsWithoutALogoutEndpoint(t *testing.T) {
	v := visitDesk(t, desktest.Quirks{})
	for _, before := range []func(){func() {}, v.site.Restart} {
		before()
		v.press(".person button", kb.Enter)
		v.checkPage("signed-out", "#notice", "You have signed out")
		v.press("#notice a", kb.Enter)
		v.signIn("bodo")
	}
}

func TestSigningOutHoldsWithALogoutEndpoint(t *testing.T) {
	v := visitDesk(t, desktest.Quirks{HasLogout: true})
	v.press(".person button", kb.Enter)
	v.wantShown("logged-out", "#logout, center", "You are logged out") // center is on nginx's error page
	v.open("proposals")
	v.signIn("bodo")

	v.site.Restart()
	v.press(".person button", kb.Enter)
	v.wantShown("not-confirmed", "#logout", "Do you want to log out?")
	v.open("proposals")
	v.signIn("olga")
}

func TestFormsAnswerWithoutARefreshToken(t *testing.T) {
	v := visitDesk(t, desktest.Quirks{NeedsConsent: true})
	v.expectStatus(http.StatusUnauthorized)
	v.open("month")
	v.site.Later(v.site.Config.People.OIDC.Recheck)
	v.press("main form[method=get] button, main form:not([method]) button", kb.Enter)
	v.awaitScript("the form's page is shown", `location.search.includes("month=") && !!document.querySelector(".person")`)

	v.site.Later(v.site.Config.People.OIDC.Recheck)
	v.press("#q", badMerchant, kb.Enter)
	v.checkPage("not-done", "#notice", "nothing was done")
	v.press("#notice button", kb.Enter)
	v.awaitScript("the person has signed out", `!!document.body?.innerText.includes("You have signed out")`)
}

// Without a refresh token, the inbox's polling even passes through the provider.
func TestOpenInboxDoesNotKeepASession(t *testing.T) {
	v := visitDesk(t, desktest.Quirks{NeedsConsent: true})
	v.expectStatus(http.StatusUnauthorized)
	v.open("inbox")
	v.site.Later(20 * time.Minute)
	v.poll()
	v.wantShown("renewed", "#live", "olga")
	v.awaitScript("the address is as before", `location.href.endsWith("/inbox")`)
	v.site.Later(10 * time.Minute)
	v.poll()
	v.wantShown("idle", "#notice, .person", "Your session has ended")
	v.open("inbox")
	v.signIn("bodo")
}
