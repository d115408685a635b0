//go:build browser

package console_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/oauth2-proxy/mockoidc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

// The first acquirer is member-1, the second is member-2, and the hub's institution is the third.
func TestOfficerTerminatesAMerchant(t *testing.T) {
	site, owner := desktest.New(t), desktest.Owner()
	for payer := range 8 {
		site.Pay(desktest.Payment(fmt.Sprint("T-", payer), desktest.Shop, payer))
	}
	site.Note("charged_back", "T-0", "T-1", "T-2", "T-3")
	third := site.Client("hub")
	watched, err := third.ListedSubject(t.Context(), risk.KindPerson, owner["person"])
	site.Must(err)
	_, err = third.WatchSubjects(t.Context(), risk.KindPerson, watched.Tokens)
	site.Must(err)

	approver := site.Start().SignIn("arno", "approvers")
	site.Provider.QueueUser(&mockoidc.MockUser{Subject: "wang", PreferredUsername: "王芳", Groups: []string{"officers"}})
	chrome, root := startDeskBrowser(t), site.Config.People.URL+"/desk/"
	press := func(selector string, keys ...string) {
		t.Helper()
		chrome.focusElement(selector)
		chrome.pressKeys(keys...)
	}
	address := func() string { return readPage(chrome, chromedp.Evaluate[string]("location.href")) }

	const topMerchant = `#disputed a[href*="about?subject=merchant"]`
	chrome.run(chromedp.Navigate(root + "inbox"))
	chrome.wantShown("today", topMerchant)
	press(topMerchant, kb.Enter)
	chrome.wantShown("merchant", "#terminate")
	press("#terminate", kb.Enter)
	chrome.checkPage("form", "#merchant")
	form := address()
	lastDay, err := time.Parse(time.DateOnly, readPage(chrome, chromedp.Evaluate[string](`document.querySelector("#expires").value`)))
	if days := time.Until(lastDay).Hours() / 24; err != nil || days < 1822 || days > 1828 {
		t.Errorf("the form offers %s, want five years (%v)", lastDay, err)
	}
	press("#merchant", desktest.Shop)
	for _, kind := range []string{"company", "person", "account", "phone"} {
		press("#"+kind, owner[kind])
	}
	press("#reference", "TM-17", kb.Enter)
	chrome.checkPage("preview", "#row", owner["person"])
	preview := address()
	press("#go", kb.Enter)
	chrome.checkPage("proposed", "#withdraw", "Terminate a merchant")
	proposal := strings.TrimPrefix(address(), root)
	approver.Post(proposal+"/release", "seen", approver.Get(proposal).Find(`name="seen" value="(\w+)"`))
	approver.Await(proposal, "approved and applied")

	chrome.run(chromedp.Navigate(root + proposal))
	chrome.checkPage("approved", "#row")
	chrome.run(chromedp.Navigate(form))
	press("#company", owner["company"])
	press("#person", "11010519491231002X")
	press("#account", owner["account"])
	press("#reference", "TM-18", kb.Enter)
	chrome.checkPage("correction", "#row", "replaces your earlier termination")
	correction := address()

	for _, language := range []string{"zh-CN", "en"} {
		for name, page := range map[string]string{
			"form": form + "&", "preview": preview + "?", "listed": strings.Replace(form, "terminate", "about", 1) + "&",
			"correction": correction + "?", "approved": root + proposal + "?", "ranking": root + "merchants?",
		} {
			chrome.run(chromedp.Navigate(page + "lang=" + language))
			for _, width := range []int64{1280, 390} {
				chrome.run(chromedp.EmulateViewport(width, 900))
				chrome.checkPage(fmt.Sprint(name, "-", language, "-", width), "main .card")
			}
		}
	}
	chrome.run(chromedp.Navigate("about:blank"))

	site.WantOnboarding("member-2", "step_up")
	await.Condition(t, "the third acquirer has a task", func() (hasTask bool) {
		site.Must(third.Inbox(t.Context(), 0, nil, func(e *apiv1.InboxEntry) error {
			hasTask = hasTask || e.What == "subject_listed" && e.Kind == "person"
			return nil
		}))
		return hasTask
	})
	site.AdvanceClocks(4 * 365 * 24 * time.Hour)
	site.WantOnboarding("member-2", "step_up")
	if got := site.Check("member-2", "purpose", "onboarding", "merchant", "0305/77").Advice; got != "allow" {
		t.Errorf("onboarding of an unrelated merchant: got %s", got)
	}

	site.Import("member-2", fmt.Sprintf("merchant,company,person,account,phone,code,purposes,advice\n0305/78,%s,%s,%s,%s,13,onboarding,step_up\n",
		owner["company"], owner["person"], owner["account"], owner["phone"]))
	site.WantOnboarding("hub", "step_up")
	for kind, value := range owner {
		for _, parties := range [][]string{{"payee.merchant", desktest.Market, "payer." + kind, value}, {"payee." + kind, value}} {
			got := site.Check("hub", append(parties, "amount", "8000", "currency", "CNY")...)
			if got.Advice != "allow" || got.Settlement != "" || got.Listed {
				t.Errorf("after two terminations, the payment %v gets %v", parties, got)
			}
		}
	}
}
