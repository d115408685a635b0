//go:build browser

package console_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// phoneBrowser is a browser with a phone-sized viewport. Tests operate it by keyboard only.
type phoneBrowser struct {
	t             *testing.T
	ctx           context.Context
	screenshotDir string // kept by go test -artifacts
}

// startBrowser starts Chromium, restricted to connections to localhost.
func startBrowser(t *testing.T, language string) *phoneBrowser {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.WindowSize(390, 844), chromedp.Flag("lang", language), chromedp.Flag("accept-lang", language),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), chromedp.Flag("disable-component-update", true))
	if os.Geteuid() == 0 { // Chromium cannot use its sandbox as root
		options = append(options, chromedp.NoSandbox)
	}
	allocatorCtx, cancelAllocator := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(cancelAllocator)
	ctx, cancel := chromedp.NewContext(allocatorCtx)
	t.Cleanup(cancel)
	phone := &phoneBrowser{t: t, ctx: ctx, screenshotDir: t.ArtifactDir()}
	if err := chromedp.Listen(ctx, func(event any) {
		if entry, ok := event.(*log.EventEntryAdded); ok {
			t.Errorf("the browser reports an error: %s %s", entry.Entry.Text, entry.Entry.URL)
		}
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Call(ctx, log.Enable, cdp.Empty{}); err != nil {
		t.Fatal(err)
	}
	phone.run(chromedp.EmulateViewport(390, 844, chromedp.EmulateMobile))
	return phone
}

func (phone *phoneBrowser) run(actions ...chromedp.Action[chromedp.Void]) {
	phone.t.Helper()
	runAction(phone, chromedp.Steps(actions...))
}

func runAction[T any](phone *phoneBrowser, action chromedp.Action[T]) T {
	phone.t.Helper()
	ctx, cancel := context.WithTimeout(phone.ctx, 2*time.Minute) // generous, for busy machines
	defer cancel()
	value, err := chromedp.Run(ctx, action)
	if err != nil {
		phone.t.Fatal(err)
	}
	return value
}

// focusElement presses Tab until the selected element has focus.
func (phone *phoneBrowser) focusElement(selector string) {
	phone.t.Helper()
	for range 150 {
		phone.pressKeys(kb.Tab)
		if runAction(phone, chromedp.Evaluate[bool](fmt.Sprintf("!!document.activeElement && document.activeElement.matches(%q)", selector))) {
			return
		}
	}
	phone.t.Fatalf("the Tab key does not reach %s", selector)
}

func (phone *phoneBrowser) pressKeys(keys ...string) {
	phone.t.Helper()
	phone.run(chromedp.KeyEvent(strings.Join(keys, "")))
}

// checkPage calls [phoneBrowser.wantShown], and checks the page with
// [phoneBrowser.checkAccessible].
func (phone *phoneBrowser) checkPage(name, selector string, texts ...string) {
	phone.t.Helper()
	phone.wantShown(name, selector, texts...)
	phone.checkAccessible(name)
}

// wantShown waits for an element, verifies that the page contains the texts, and saves a
// screenshot.
func (phone *phoneBrowser) wantShown(name, selector string, texts ...string) {
	phone.t.Helper()
	phone.run(chromedp.WaitVisible(chromedp.CSS(selector)))
	text, screenshot := runAction(phone, chromedp.Text(chromedp.CSS("body"))), runAction(phone, chromedp.FullScreenshot(100))
	for _, want := range texts {
		if !strings.Contains(text, want) {
			phone.t.Errorf("%s: missing %q:\n%s", name, want, text)
		}
	}
	if err := os.WriteFile(filepath.Join(phone.screenshotDir, name+".png"), screenshot, 0o600); err != nil {
		phone.t.Error(err)
	}
}

func TestRiskOfficerWorkflowByKeyboard(t *testing.T) {
	member, _ := startRealNodes(t)
	for _, tc := range []struct{ language, formHeading, stopped, listed, noOutcome, fraud, network, rules string }{
		{"en", "Subjects of the payment", "Verify payer", "merchant is on the black list", "No outcome was noted yet", "confirmed fraud", "All nodes answer", "Rule set 1, in force"},
		{"zh-CN", "交易涉及的主体", "核身", "黑名单", "尚未登记", "确认欺诈", "所有节点均正常应答", "规则集 1, 生效中"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			phone := startBrowser(t, tc.language)
			phone.run(chromedp.Navigate(startConsole(t, member).Link("ask")))
			phone.checkPage("ask", "form", tc.formHeading)

			phone.focusElement("select[name=kind]")
			phone.pressKeys(kb.Home) // selects "merchant"
			phone.focusElement("input[name=value]")
			phone.pressKeys(badMerchant)
			phone.focusElement("#transaction_id")
			phone.pressKeys("T-"+tc.language, kb.Enter)
			phone.checkPage("answer", ".verdict", tc.stopped, tc.listed, "申诉办法", "How to appeal", badMerchant)

			phone.focusElement("a[href*='/decisions/']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("decision", "#result", tc.noOutcome, tc.listed, "T-"+tc.language)
			phone.focusElement("#result button") // the first button records fraud
			phone.pressKeys(kb.Enter)
			phone.checkPage("outcome", ".timeline .t-bad", tc.fraud)

			phone.focusElement("nav a[href$='/decisions']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("decisions", "main table", "T-"+tc.language, tc.fraud)
			phone.focusElement("nav a[href$='/rules']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("rules", "main table", tc.rules)
			phone.focusElement("nav a[href$='/network']")
			phone.pressKeys(kb.Enter)
			phone.checkPage("network", "main table", tc.network)
		})
	}
}
