//go:build browser

package console_test

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The test stops both payments first. Overturning a listing lowers trust in its reporter, so the
// second listing might no longer stop a payment.
func TestComplaintWorkflowByKeyboard(t *testing.T) {
	network := newComplaintNetwork(t)
	network.reportMerchant("member-1", "0102/M-en\n0102/M-zh-CN\n")
	hub, reporter, acquirer := network.startConsole("hub"), network.startConsole("member-1"), network.startConsole("member-2")
	openLink(t, hub, "").post(200, "complaints/key")
	openLink(t, acquirer, "").post(200, "complaints/key")
	decisions := map[string]string{}
	for _, language := range []string{"en", "zh-CN"} {
		decisions[language] = network.stopPayment("0102/M-"+language, "T-"+language)
	}
	for _, tc := range []struct{ language, notice, objectionForm, receipt, queue, opened, statement, effect, decisionEffect, result string }{
		{"en", "Action taken", "Record the person's statement", "Receipt for your appeal", "complaints from institutions: 1", "opened", "The terminal changed hands", "The hub will read your statement and decide within 14 days", "against the reporter: 2 for its first lost complaint", "Closed: listing lifted by the hub"},
		{"zh-CN", "处置措施", "请记录当事人的陈述", "申诉受理编号", "待受理异议申诉：1 件", "已受理", "终端已转让", "清算机构将在 14 天内裁定", "首次申诉成立计 2 次", "已办结：清算机构裁定解除名单记录"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			chrome := startBrowser(t, tc.language)
			pressElement := func(selector string) { chrome.focusElement(selector); chrome.pressKeys(kb.Enter) }

			chrome.run(chromedp.Navigate(acquirer.Link("decisions/" + decisions[tc.language] + "/appeal")))
			chrome.checkPage("notice", "#notice", tc.notice)
			pressElement("main a[href*='/complaints/new']")
			chrome.checkPage("object", "#ground", tc.objectionForm)
			chrome.focusElement("#ground")
			chrome.pressKeys(kb.ArrowDown, kb.ArrowDown, kb.ArrowDown) // selects "wrong_facts"
			chrome.focusElement("#note")
			chrome.pressKeys(tc.statement)
			pressElement("#preview")
			chrome.checkPage("object-confirm", "form[action*='/objected/']", tc.statement)
			pressElement("#go")
			chrome.checkPage("receipt", ".receipt", tc.receipt)
			receipt := runAction(chrome, chromedp.Text(chromedp.CSS(".receipt")))

			chrome.run(chromedp.Navigate(hub.Link("complaints")))
			chrome.checkPage("queue", "#open", tc.queue, "member-2")
			pressElement("#open")
			chrome.checkPage("opened", "main:not(:has(#open)) table", tc.opened)

			chrome.run(chromedp.Navigate(reporter.Link("complaints")))
			chrome.checkPage("complaints", "main table")
			if tc.language == "en" { // first run: the reporter has no encryption key yet
				pressElement("#key")
				readPage(chrome, chromedp.Steps(chromedp.WaitNotPresent(chromedp.CSS("#key"))))
			}
			pressElement("main td a")
			chrome.checkPage("complaint", "#act")
			chrome.focusElement("#act")
			chrome.pressKeys(kb.ArrowDown, kb.ArrowDown, kb.ArrowDown) // selects "facts_checked"
			pressElement("#go")
			chrome.checkPage("answer-confirm", "main p+ul", tc.effect) // p is the chosen answer; ul lists its effects
			pressElement("#go")
			chrome.checkPage("answered", "main ol")

			chrome.run(chromedp.Navigate(hub.Link("complaints")))
			chrome.checkPage("hub-complaints", "main table")
			pressElement("main td a")
			chrome.checkPage("hub-complaint", "#act", tc.statement)
			chrome.focusElement("#act")
			chrome.pressKeys(kb.End, kb.ArrowUp) // selects "overturn"
			pressElement("#go")
			chrome.checkPage("decide-confirm", "main p+ul", tc.decisionEffect)
			pressElement("#go")
			chrome.checkPage("decided", "main ol", tc.result)

			chrome.run(chromedp.Navigate(acquirer.Link("complaints")))
			chrome.focusElement("#receipt")
			chrome.pressKeys(receipt, kb.Enter)
			chrome.checkPage("end", "main ol", tc.result, tc.statement)
		})
	}
}
