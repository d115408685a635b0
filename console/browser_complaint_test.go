//go:build browser

package console_test

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestComplaintWorkflowByKeyboard(t *testing.T) {
	network := newComplaintNetwork(t)
	network.reportMerchant("member-1", "0102/M-en\n0102/M-zh-CN\n")
	hub, reporter, acquirer := network.startConsole("hub"), network.startConsole("member-1"), network.startConsole("member-2")
	openLink(t, hub, "").post(200, "complaints/key")
	openLink(t, acquirer, "").post(200, "complaints/key")
	decisions := map[string]string{} // stop both payments first; lifting one listing weakens the other
	for _, language := range []string{"en", "zh-CN"} {
		decisions[language] = network.stopPayment("0102/M-"+language, "T-"+language)
	}
	for _, tc := range []struct{ language, notice, objectionForm, receipt, queue, opened, statement, effect, decisionEffect, result string }{
		{"en", "What was done", "Write down what the person says", "Receipt of your objection", "objections from institutions: 1", "opened", "The terminal changed hands", "The hub decides within 14 days", "against its reporter: 3.", "Ended: the hub has ended the listing"},
		{"zh-CN", "处置措施", "请记录当事人的陈述", "申诉受理编号", "待受理异议：1 件", "已受理", "终端已转让", "清算机构将在 14 天内裁定", "误报 3 次", "已办结：清算机构裁定解除名单记录"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			phone := startBrowser(t, tc.language)
			pressElement := func(selector string) { phone.focusElement(selector); phone.pressKeys(kb.Enter) }

			phone.run(chromedp.Navigate(acquirer.Link("decisions/" + decisions[tc.language] + "/appeal")))
			phone.checkPage("notice", "#notice", tc.notice)
			pressElement("main a[href*='/complaints/new']")
			phone.checkPage("object", "#ground", tc.objectionForm)
			phone.focusElement("#ground")
			phone.pressKeys(kb.ArrowDown, kb.ArrowDown, kb.ArrowDown) // selects "wrong_facts"
			phone.focusElement("#note")
			phone.pressKeys(tc.statement)
			pressElement("#preview")
			phone.checkPage("object-confirm", "form[action*='/objected/']", tc.statement)
			pressElement("#go")
			phone.checkPage("receipt", ".receipt", tc.receipt)
			receipt := runAction(phone, chromedp.Text(chromedp.CSS(".receipt")))

			phone.run(chromedp.Navigate(hub.Link("complaints")))
			phone.checkPage("queue", "#open", tc.queue, "member-2")
			pressElement("#open")
			phone.checkPage("opened", "main:not(:has(#open)) table", tc.opened)

			phone.run(chromedp.Navigate(reporter.Link("complaints")))
			phone.checkPage("complaints", "main table")
			if tc.language == "en" { // first run: the reporter has no encryption key yet
				pressElement("#key")
				phone.run(chromedp.WaitNotPresent(chromedp.CSS("#key")))
			}
			pressElement("main td a")
			phone.checkPage("complaint", "#act")
			phone.focusElement("#act")
			phone.pressKeys(kb.ArrowDown, kb.ArrowDown, kb.ArrowDown) // selects "facts_checked"
			pressElement("#go")
			phone.checkPage("answer-confirm", ".deed+ul", tc.effect)
			pressElement("#go")
			phone.checkPage("answered", "main ol")

			phone.run(chromedp.Navigate(hub.Link("complaints")))
			phone.checkPage("hub-complaints", "main table")
			pressElement("main td a")
			phone.checkPage("hub-complaint", "#act", tc.statement)
			phone.focusElement("#act")
			phone.pressKeys(kb.End, kb.ArrowUp) // selects "overturn"
			pressElement("#go")
			phone.checkPage("decide-confirm", ".deed+ul", tc.decisionEffect)
			pressElement("#go")
			phone.checkPage("decided", "main ol", tc.result)

			phone.run(chromedp.Navigate(acquirer.Link("complaints")))
			phone.focusElement("#receipt")
			phone.pressKeys(receipt, kb.Enter)
			phone.checkPage("end", "main ol", tc.result, tc.statement)
		})
	}
}
