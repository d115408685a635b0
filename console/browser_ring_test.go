//go:build browser

package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/oauth2-proxy/mockoidc"

	"github.com/risknet/risknet/testnet/desktest"
)

func TestOfficerFindsARingAndHandsItOver(t *testing.T) {
	site := desktest.New(t)
	site.WriteMerchants(100)
	site.PlantRing()
	site.Report("member-2", desktest.Third)
	site.Start().SignIn("li", "officers")
	site.Provider.QueueUser(&mockoidc.MockUser{Subject: "wang", PreferredUsername: "王芳", Groups: []string{"officers", "approvers"}})
	chrome, root := startDeskBrowser(t), site.Config.People.URL+"/desk/"
	press := func(selector string, keys ...string) {
		t.Helper()
		chrome.focusElement(selector)
		chrome.pressKeys(keys...)
	}
	pages := map[string]string{}
	visit := func(name, selector string, texts ...string) {
		t.Helper()
		chrome.wantShown(name, selector, texts...)
		pages[name] = readPage(chrome, chromedp.Evaluate[string]("location.href"))
	}

	chrome.run(chromedp.Navigate(root + "inbox"))
	visit("start", "#benefit:has(.stats)", "Stopped only because others reported")
	press("#q", desktest.FraudOrder, kb.Enter)
	chrome.wantShown("found", `main a[href*="/decisions/"].first`)
	press(`main a[href*="/decisions/"].first`, kb.Enter)
	visit("payment", "#result", "Other payments by this payer")
	press(`dd > a[href*="subject=merchant"]`, kb.Enter)
	visit("merchant", "#others", desktest.SecondName, desktest.ThirdName, "1 of its 12 payments were confirmed as fraud")
	press("#tasks small a", kb.Enter)
	chrome.wantShown("task", "#save", desktest.ShopName)
	press("#note", "Two more merchants have the same payers.")
	press("#to", "li")
	press("#save", kb.Enter)
	visit("task", "main .said", "Assigned to li", "Two more merchants have the same payers.")

	pages["inbox"], pages["trail"] = root+"inbox?all=no", root+"trail"
	pages["proposal"] = root + site.SignIn("li", "officers").Upload("own-rules", "do", "propose", "source", proposedRules).Path
	for name, address := range pages {
		for _, language := range []string{"en", "zh-CN"} {
			separator := map[bool]string{true: "&", false: "?"}[strings.Contains(address, "?")]
			chrome.run(chromedp.Navigate(address + separator + "lang=" + language))
			readPage(chrome, chromedp.Steps(chromedp.WaitNotPresent(chromedp.CSS(`#live:not([data-every]), #live[data-every="1"]`))))
			for _, width := range []int64{1280, 390} {
				chrome.run(chromedp.EmulateViewport(width, 900))
				chrome.checkPage(fmt.Sprint(name, "-", language, "-", width), "main .card")
			}
		}
	}
}

const proposedRules = `name: ours
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: [pre, in], when: payment.amount > 100, advice: step_up, reason: {en: Large., zh: 大额。}}
`
