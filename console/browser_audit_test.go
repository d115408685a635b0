//go:build browser

package console_test

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// checkPrintView verifies that the print view contains the texts and no links or buttons.
func (phone *phoneBrowser) checkPrintView(texts ...string) {
	phone.t.Helper()
	setMedia := func(media string) {
		if _, err := chromedp.Call(phone.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: media}); err != nil {
			phone.t.Fatal(err)
		}
	}
	setMedia("print")
	defer setMedia("")
	phone.wantShown("printed", "#verdict", texts...)
	if runAction(phone, chromedp.Evaluate[bool]("[...document.querySelectorAll('button, nav, main a')].some(e => e.checkVisibility())")) {
		phone.t.Error("print view contains links or buttons")
	}
}

func TestAuditorWorkflowByKeyboard(t *testing.T) {
	network, auditor := newAuditedNetwork(t)
	cases := []struct{ language, notVerified, passed, entry, proof, pastForm, answer string }{
		{"en", "Nothing was verified", "Nothing is wrong", "report or end listings", "Save a proof", "Time of the answer", "Answer when the ledger had 8"},
		{"zh-CN", "未进行过核验", "未发现问题", "报送或解除名单记录", "保存本条记录的证明", "查询时点", "账本有 8 条记录时的应答"},
	}
	for _, tc := range cases {
		t.Run(tc.language, func(t *testing.T) {
			phone := startBrowser(t, tc.language)
			phone.run(chromedp.Navigate(startConsole(t, auditor).Link("")))
			phone.checkPage("verify", "main form", tc.notVerified)
			phone.focusElement("main button")
			phone.pressKeys(kb.Enter)
			phone.checkPage("verified", "#verdict", tc.passed, "n1", "n2")
			phone.checkPrintView(tc.passed, "member-1")

			phone.focusElement("nav a[href$='/ledger']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("ledger", "main table", tc.entry)
			phone.focusElement("main table a")
			phone.pressKeys(kb.Enter)
			phone.checkPage("entry", "main dl", tc.proof)

			phone.focusElement("nav a[href$='/then']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("then", "main form", tc.pastForm)
			phone.focusElement("#size")
			phone.pressKeys("8")
			phone.focusElement("select[name=kind]")
			phone.pressKeys(kb.Home) // selects "merchant"
			phone.focusElement("input[name=value]")
			phone.pressKeys(badMerchant, kb.Enter)
			phone.checkPage("answer of then", ".verdict", tc.answer, badMerchant, "7.0")
		})
	}

	institution := corruptListing(t, network)
	for _, tc := range []struct{ language, wantProblem string }{{"en", "(" + institution + "): the records of the node differ from the ledger"}, {"zh-CN", "（" + institution + "）：节点存储的内容与账本不一致"}} {
		t.Run("corrupted node, "+tc.language, func(t *testing.T) {
			phone := startBrowser(t, tc.language)
			phone.run(chromedp.Navigate(startConsole(t, auditor).Link("verify")))
			phone.checkPage("verify again", "main form")
			phone.focusElement("main button")
			phone.pressKeys(kb.Enter)
			phone.checkPage("wrong", "#verdict", tc.wantProblem)
		})
	}
}
