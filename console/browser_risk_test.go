//go:build browser

package console_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestNoticeIsPrintedByKeyboardOnPhone(t *testing.T) {
	member, _ := startRealNodes(t)
	for _, tc := range []struct{ language, verdictText, notice, otherLanguageText string }{
		{"en", "On the blacklist, with the highest risk level.", "How to appeal", "四、申诉办法"},
		{"zh-CN", "黑名单", "四、申诉办法", "How to appeal"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			chrome := startBrowser(t, tc.language)
			chrome.run(chromedp.Navigate(startConsole(t, member).Link("ask")))
			chrome.checkPage("ask", "form")
			chrome.focusElement("select[name=kind]")
			chrome.pressKeys(kb.Home) // selects "merchant"
			chrome.focusElement("input[name=value]")
			chrome.pressKeys(badMerchant)
			chrome.focusElement("main summary")
			chrome.pressKeys(kb.Enter)
			chrome.focusElement("#transaction_id")
			chrome.pressKeys("P-"+tc.language, kb.Enter)
			chrome.checkPage("answer", ".verdict", tc.verdictText)

			checkPayment(t, member, "payee.merchant", badMerchant, "transaction_id", "P-"+tc.language)
			chrome.focusElement("nav a[href$='/decisions']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("decisions", "main table", "P-"+tc.language)
			chrome.focusElement("main td a[href*='/decisions/']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("decision", "#result", tc.verdictText)
			chrome.focusElement("a[href$='/appeal']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("notice", "#notice", tc.notice, "P-"+tc.language)
			chrome.focusElement("main a[href*='?in=']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("notice-in-the-other-language", "#notice", tc.otherLanguageText)

			if _, err := chromedp.Call(chrome.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"}); err != nil {
				t.Fatal(err)
			}
			if text := runAction(chrome, chromedp.Evaluate[string]("[...document.querySelectorAll('.top, .side, .tabs, .foot, .mute, h1')].filter(e => e.checkVisibility()).map(e => e.innerText).join()")); text != "" {
				t.Errorf("print view contains unwanted text %q", text)
			}
		})
	}
}

func TestUploadReportWithBadLinesByKeyboard(t *testing.T) {
	member, _ := startRealNodes(t)
	for _, tc := range []struct{ language, phones, dryRun, wantErr, done string }{
		{"en", "phone,note\n13800138001,ring\nabc,\n13800138002,\n12,\n", "To be listed", "has no country code", "The report was submitted"},
		{"zh-CN", "手机号,备注\n13900139001,团伙\nabc,\n13900139002,\n12,\n", "可报送", "缺少国家代码", "报送完成"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "phones.csv")
			if err := os.WriteFile(file, []byte(tc.phones), 0o600); err != nil {
				t.Fatal(err)
			}
			chrome := startBrowser(t, tc.language)
			chrome.run(chromedp.Navigate(startConsole(t, member).Link("report")))
			chrome.checkPage("report", "form")
			chrome.focusElement("#file") // pressing Enter would open a native file dialog
			chrome.run(chromedp.SetUploadFiles(chromedp.CSS("#file"), []string{file}))
			chrome.focusElement("main form > p button")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("trial", "main table", tc.dryRun, tc.wantErr)
			chrome.focusElement("main form button")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("reported", ".notice.good", tc.done)
			chrome.focusElement("main a[href$='/listings']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("uploads", "main a[href*='/undo?']")
			chrome.focusElement("main a[href$='view=all']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("listings", "main details")
		})
	}
}
