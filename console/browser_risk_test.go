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
	for _, tc := range []struct{ language, stopped, notice, otherLanguageText string }{
		{"en", "merchant is on the black list", "If you object", "异议申诉"},
		{"zh-CN", "黑名单", "异议申诉", "If you object"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			phone := startBrowser(t, tc.language)
			phone.run(chromedp.Navigate(startConsole(t, member).Link("ask")))
			phone.checkPage("ask", "form")
			phone.focusElement("select[name=kind]")
			phone.pressKeys(kb.Home) // selects "merchant"
			phone.focusElement("input[name=value]")
			phone.pressKeys(badMerchant)
			phone.focusElement("#transaction_id")
			phone.pressKeys("P-"+tc.language, kb.Enter)
			phone.checkPage("answer", ".verdict", tc.stopped)

			phone.focusElement("nav a[href$='/decisions']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("decisions", "main table", "P-"+tc.language)
			phone.focusElement("main td a[href*='/decisions/']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("decision", "#result", tc.stopped)
			phone.focusElement("a[href$='/appeal']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("notice", "#notice", tc.notice, "P-"+tc.language)
			phone.focusElement("main a[href*='?in=']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("notice-in-the-other-language", "#notice", tc.otherLanguageText)

			if _, err := chromedp.Call(phone.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"}); err != nil {
				t.Fatal(err)
			}
			if text := runAction(phone, chromedp.Evaluate[string]("[...document.querySelectorAll('.top, .side, .tabs, .foot, .small, h1')].filter(e => e.checkVisibility()).map(e => e.innerText).join()")); text != "" {
				t.Errorf("print view contains unwanted text %q", text)
			}
		})
	}
}

func TestUploadReportWithBadLinesByKeyboard(t *testing.T) {
	member, _ := startRealNodes(t)
	for _, tc := range []struct{ language, phones, dryRun, wantErr, done string }{
		{"en", "phone,note\n13800138001,ring\nabc,\n13800138002,\n12,\n", "Would be listed", "has no country code", "The report is done"},
		{"zh-CN", "手机号,备注\n13900139001,团伙\nabc,\n13900139002,\n12,\n", "可报送", "缺少国家代码", "报送完成"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "phones.csv")
			if err := os.WriteFile(file, []byte(tc.phones), 0o600); err != nil {
				t.Fatal(err)
			}
			phone := startBrowser(t, tc.language)
			phone.run(chromedp.Navigate(startConsole(t, member).Link("report")))
			phone.checkPage("report", "form")
			phone.focusElement("#file") // pressing Enter would open a native file dialog
			phone.run(chromedp.SetUploadFiles(chromedp.CSS("#file"), []string{file}))
			phone.focusElement("main form > p button")
			phone.pressKeys(kb.Enter)
			phone.checkPage("trial", "main table", tc.dryRun, tc.wantErr)
			phone.focusElement("main form button")
			phone.pressKeys(kb.Enter)
			phone.checkPage("reported", ".notice.good", tc.done)
			phone.focusElement("main a[href$='/listings']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("listings-that-end-soon", "main form")
			phone.focusElement("main a[href$='view=all']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("listings", "main table")
		})
	}
}
