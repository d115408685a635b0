//go:build browser

package console_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/risknet/risknet/console"
)

// openPage opens a console page through a new link.
func (chrome *testBrowser) openPage(c *console.Console, page string) *testBrowser {
	chrome.t.Helper()
	chrome.run(chromedp.Navigate(c.Link(page)))
	return chrome
}

// pressElement focuses a button or link and presses Enter.
func (chrome *testBrowser) pressElement(selector string) {
	chrome.t.Helper()
	readPage(chrome, chromedp.Steps(chromedp.WaitVisible(chromedp.CSS(selector))))
	chrome.focusElement(selector)
	chrome.pressKeys(kb.Enter)
}

// downloadFile presses a button that downloads a file, waits for the file, and returns its path.
func (chrome *testBrowser) downloadFile(selector string) string {
	chrome.t.Helper()
	dir := chrome.t.TempDir()
	if _, err := chromedp.Call(chrome.ctx, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{Behavior: browser.SetDownloadBehaviorBehaviorAllow, DownloadPath: dir}); err != nil {
		chrome.t.Fatal(err)
	}
	chrome.pressElement(selector)
	for range 2400 {
		files, err := filepath.Glob(filepath.Join(dir, "*.json"))
		if err != nil {
			chrome.t.Fatal(err)
		}
		if len(files) == 1 {
			return files[0]
		}
		time.Sleep(50 * time.Millisecond) // poll until the download has finished
	}
	chrome.t.Fatalf("%s saved no file", selector)
	return ""
}

// hubWorkflowTexts holds the texts that the hub's browser tests expect, in one language.
type hubWorkflowTexts struct {
	language, applied, approved, conformance, passed, trial, needsSecondSigner, sent, signed, live, ownKeyLabel string
	moveToSigned, ruleID, noErrors, newRule, inForce, startPageEvent                                            string
}

var hubWorkflowTextsByLanguage = []hubWorkflowTexts{
	{"en", "Applied", "Admission approved", "Conformance test", "Passed: all", "Shadow mode", "A second person must sign this", "Sent and recorded in the ledger", "Contract signed", "its reports take effect", "You",
		"to signed", "hub-en", "No errors", "1 rule added: hub-en", "Rule set 2, in force", "Rule set 2 was activated."},
	{"zh-CN", "已申请", "机构准入", "联调测试", "通过：", "生产验证", "该操作需要第二人签署", "已提交并写入账本", "协议签约", "其报送开始生效", "您",
		"协议签约", "hub-zh", "没有错误", "新增 1 条规则：hub-zh", "规则集 2, 生效中", "规则集 2 已启用。"},
}

func TestAdmitInstitutionByKeyboard(t *testing.T) {
	for _, tc := range hubWorkflowTextsByLanguage {
		t.Run(tc.language, func(t *testing.T) {
			office := newHubOffice(t)
			ann := startBrowser(t, tc.language).openPage(office.startConsole(office.ann), "institutions")
			bea := startBrowser(t, tc.language).openPage(office.startConsole(office.bea), "drafts")
			ann.checkPage("institutions", ".filters", tc.approved, tc.trial)
			ann.pressElement("#new")
			ann.checkPage("newcomer", "#write")
			key, public := office.newApplicantKey()
			ann.run(chromedp.SetUploadFiles(chromedp.CSS("#key"), []string{public}))
			ann.focusElement("#name")
			ann.pressKeys("member-1")
			file := ann.downloadFile("#write")
			reporter := office.signAsApplicant(file, key, "member-1")
			ann.run(chromedp.SetUploadFiles(chromedp.CSS("#application"), []string{file}))
			ann.focusElement("#same") // the institution's name, entered again
			ann.pressKeys(kb.End, strings.Repeat(kb.Backspace, 20), "member-1")
			ann.pressElement("#send")
			ann.checkPage("applied", "#next", "member-1", tc.applied)
			office.setReporter(reporter)

			for _, stage := range []string{tc.approved, tc.conformance} {
				ann.pressElement("#next")
				ann.checkPage("confirm", "#go", "member-1")
				ann.pressElement("#go")
				ann.checkPage("moved", "#next", stage)
			}
			ann.pressElement("#run")
			ann.checkPage("passed", "#back", tc.passed)
			ann.pressElement("#back")
			ann.pressElement("#next")
			ann.checkPage("confirm-trial", "#go", "member-1")
			ann.pressElement("#go")
			ann.checkPage("trial", "dl", tc.trial)

			for i, stage := range []string{tc.moveToSigned, tc.live} {
				ann.pressElement("#next")
				ann.checkPage(fmt.Sprint("confirm-two-signers-", i), "#go", tc.needsSecondSigner, stage)
				ann.pressElement("#go")
				ann.checkPage(fmt.Sprint("drafted-", i), "dl", stage)
				bea.pressElement("nav a[href$='/drafts']")
				bea.checkPage(fmt.Sprint("to-sign-", i), "main table", tc.ownKeyLabel, "member-1")
				bea.pressElement("main td a")
				bea.checkPage(fmt.Sprint("draft-", i), "#both", stage, "member-1") // #both is the "sign and send" button
				bea.pressElement("#both")
				bea.checkPage(fmt.Sprint("sent-", i), "main [role=status]", tc.sent)
				ann.pressElement("nav a[href$='/institutions']")
				ann.pressElement("main td a[href$='" + reporter + "']")
				ann.checkPage(fmt.Sprint("after-", i), "dl", "member-1")
			}
			if stage := office.stage(reporter); stage != "live" {
				t.Errorf("got stage %s, want live", stage)
			}
		})
	}
}

func TestRuleIsPublishedWithSecondPersonByKeyboard(t *testing.T) {
	for _, tc := range hubWorkflowTextsByLanguage {
		t.Run(tc.language, func(t *testing.T) {
			office := newHubOffice(t)
			ann := startBrowser(t, tc.language).openPage(office.startConsole(office.ann), "rules")
			bea := startBrowser(t, tc.language).openPage(office.startConsole(office.bea), "drafts")
			ann.checkPage("rules", "#edit")
			ann.pressElement("#edit")
			ann.focusElement("#source")
			ann.run(chromedp.KeyEvent("a", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
			ann.pressKeys(strings.ReplaceAll("id: "+tc.ruleID+"\nphase: [pre]\nwhen: payment.currency == \"CNY\" && payment.amount > 50000000\nadvice: limits\nreason: {en: Large., zh: 大额。}", "\n", kb.Enter))
			ann.pressElement("#check")
			ann.checkPage("faults", ".editor .bad", "limits")
			ann.focusElement("#source")
			ann.run(chromedp.KeyEvent("a", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
			ann.pressKeys(strings.ReplaceAll("id: "+tc.ruleID+"\nphase: [pre]\nwhen: payment.currency == \"CNY\" && payment.amount > 50000000\nadvice: limit\nreason: {en: Large., zh: 大额。}", "\n", kb.Enter))
			ann.pressElement("#check")
			ann.checkPage("checked", "main [role=status]", tc.noErrors, tc.newRule)
			ann.pressElement("#try")
			ann.checkPage("tried", "#back")
			ann.pressElement("#back")
			ann.checkPage("checked-again", "main [role=status]", tc.newRule)
			ann.pressElement("#publish")
			ann.checkPage("shadow", "#go", tc.newRule)
			ann.pressElement("a[href*='stage=everywhere']")
			ann.checkPage("confirm-rules", "#why", tc.needsSecondSigner, tc.newRule)
			ann.focusElement("#why")
			ann.pressKeys("case 2026-17")
			ann.pressElement("#go")
			ann.checkPage("drafted-rules", "dl", "case 2026-17")

			bea.pressElement("nav a[href$='/drafts']")
			bea.pressElement("main td a")
			bea.checkPage("draft-rules", "#both", tc.newRule, "case 2026-17")
			bea.pressElement("#both")
			bea.checkPage("sent-rules", "main [role=status]", tc.sent)
			bea.pressElement("nav a[href$='/rules']")
			bea.checkPage("rules-after", "main table", tc.inForce)
			bea.pressElement("nav a[href$='/today']")
			bea.checkPage("today", ".timeline", tc.startPageEvent)
		})
	}
}
