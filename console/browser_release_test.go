//go:build browser

package console_test

import (
	"testing"

	"github.com/chromedp/chromedp"
)

func TestTwoClicksReleaseAFalsePositive(t *testing.T) {
	s := newReleaseSite(t)
	for _, tc := range []struct{ language, outcomeNote, warning, result string }{
		{"en", "releases nobody", "new evidence", "Released:"},
		{"zh-CN", "不会解除拦截", "出现新证据", "已放行"},
	} {
		merchant := "0102/M-" + tc.language
		s.Report("member-2", merchant)
		s.Report("hub", merchant)
		payment := s.pay("T-1-"+tc.language, merchant, "deny")

		chrome := startBrowser(t, tc.language)
		look := func(name, selector, text string) {
			readPage(chrome, chromedp.Steps(chromedp.WaitVisible(chromedp.CSS(selector))))
			chrome.run(chromedp.EmulateViewport(390, 844))
			chrome.wantShown(name+"-390-"+tc.language, selector, text)
			chrome.run(chromedp.EmulateViewport(1280, 800))
			chrome.checkPage(name+"-1280-"+tc.language, selector, text)
		}
		chrome.run(chromedp.Navigate(startConsole(t, s.member).Link(payment)))
		look("payment", "#release", tc.outcomeNote)
		chrome.run(chromedp.Click(chromedp.CSS("#release")))
		look("release", "#go", tc.warning)
		chrome.run(chromedp.Click(chromedp.CSS("#go")))
		look("released", "#released", tc.result)
		s.pay("T-2-"+tc.language, merchant, "allow")
	}
}
