//go:build browser

package console_test

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func (chrome *testBrowser) typeAt(selector string, keys ...string) {
	chrome.t.Helper()
	chrome.focusElement(selector)
	chrome.pressKeys(keys...)
}

func TestDailyWorkByKeyboard(t *testing.T) {
	day := newWorkday(t)
	day.pay(t, "0102/A", "T-1", "900")
	day.hub.reportMerchants("0102/A\n", "code", "12")
	day.member.reportMerchants("0102/B\n0102/C\n", "code", "12")
	day.member.waitForText("inbox?all=no", "Look-back 1")
	server, chrome := day.serve(day.node, t.TempDir()), startBrowser(t, "en")
	root, _, _ := strings.Cut(server.Link(""), "open/")

	chrome.run(chromedp.Navigate(server.Link("inbox?what=passed")))
	chrome.checkPage("inbox", ".bulk")
	chrome.typeAt("[name=all_until]", " ")
	chrome.typeAt("[name=by]", "Li", kb.Enter)
	chrome.checkPage("taken", ".taken", "Tasks updated: 1", "Mine 1")

	chrome.run(chromedp.Navigate(root + "listings"))
	chrome.checkPage("uploads", "a[href*='/undo?']")
	chrome.typeAt("a[href*='/undo?']", kb.Enter)
	chrome.checkPage("undo", "#go", "Undo all 2")
	chrome.typeAt("#go", kb.Enter)
	chrome.checkPage("undone", ".notice.good", "Records undone: 2")

	chrome.run(chromedp.Navigate(root + "rules/new"))
	chrome.typeAt("[name=fact1]", kb.ArrowDown, kb.ArrowDown)
	chrome.typeAt("[list='payment.channel']", "app")
	chrome.typeAt("#id", "by-app")
	chrome.typeAt("#reason_en", "Paid by app.", kb.Enter)
	chrome.checkPage("trial", "[name=shadow]", `payment.channel == "app"`)
	chrome.typeAt("[name=shadow]", kb.Enter)
	chrome.checkPage("plan", "#go")
	chrome.typeAt("#go", kb.Enter)
	chrome.checkPage("own-rules", "td.n", "Paid by app.")
}
