//go:build browser

package console_test

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// checkPrintView verifies that the print view contains the texts and no links or buttons.
func (chrome *testBrowser) checkPrintView(texts ...string) {
	chrome.t.Helper()
	setMedia := func(media string) {
		if _, err := chromedp.Call(chrome.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: media}); err != nil {
			chrome.t.Fatal(err)
		}
	}
	setMedia("print")
	defer setMedia("")
	chrome.wantShown("printed", "#verdict", texts...)
	if runAction(chrome, chromedp.Evaluate[bool]("[...document.querySelectorAll('button, nav, main a')].some(e => e.checkVisibility())")) {
		chrome.t.Error("print view contains links or buttons")
	}
}

func TestAuditorWorkflowByKeyboard(t *testing.T) {
	network, auditor := newAuditedNetwork(t)
	cases := []struct{ language, notVerifiedText, passedText, entryText, proofText, pastFormText, answerText string }{
		{"en", "Nothing has been verified", "No problems found", "reported or changed listings", "Download proof", "Point in time", "Decision when the ledger had 9"},
		{"zh-CN", "未进行过核验", "未发现问题", "报送或变更了名单记录", "保存本条记录的证明", "查询时点", "账本有 9 条记录时的应答"},
	}
	for _, tc := range cases {
		t.Run(tc.language, func(t *testing.T) {
			chrome := startBrowser(t, tc.language)
			chrome.run(chromedp.Navigate(startConsole(t, auditor).Link("")))
			chrome.checkPage("verify", "main form", tc.notVerifiedText)
			chrome.focusElement("main button")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("verified", "#verdict", tc.passedText, "n1", "n2")
			chrome.checkPrintView(tc.passedText, "member-1")

			chrome.focusElement("nav a[href$='/ledger']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("ledger", "main table", tc.entryText)
			chrome.focusElement("main table a")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("entry", "main dl", tc.proofText)

			chrome.focusElement("nav a[href$='/then']") // the page for checks against a past state
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("past check form", "main form", tc.pastFormText)
			chrome.focusElement("#size")
			chrome.pressKeys("9")
			chrome.focusElement("select[name=kind]")
			chrome.pressKeys(kb.Home) // selects "merchant"
			chrome.focusElement("input[name=value]")
			chrome.pressKeys(badMerchant, kb.Enter)
			chrome.checkPage("past answer", ".verdict", tc.answerText, badMerchant, "8.0")
		})
	}

	institution := corruptListing(t, network)
	for _, tc := range []struct{ language, wantProblem string }{{"en", "(" + institution + "): the node's records differ from the ledger"}, {"zh-CN", "（" + institution + "）：节点存储的内容与账本不一致"}} {
		t.Run("corrupted node, "+tc.language, func(t *testing.T) {
			chrome := startBrowser(t, tc.language)
			chrome.run(chromedp.Navigate(startConsole(t, auditor).Link("verify")))
			chrome.checkPage("verify again", "main form")
			chrome.focusElement("main button")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("wrong", "#verdict", tc.wantProblem)
		})
	}
}
