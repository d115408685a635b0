//go:build browser

package console_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// testBrowser is a browser whose viewport is phone-sized by default. Tests operate it by keyboard
// only.
type testBrowser struct {
	t   *testing.T
	ctx context.Context

	expectedStatus atomic.Int64 // see [testBrowser.expectStatus]
}

// headlessShell is Debian's Chromium without tabs and toolbar, which the whole browser draws even if
// nobody sees them. The script in /usr/bin would leave it running when a test kills its child.
const headlessShell = "/usr/lib/chromium/chromium-headless-shell"

// startBrowser starts Chromium, restricted to connections to localhost.
func startBrowser(t *testing.T, language string, more ...chromedp.ExecAllocatorOption) *testBrowser {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.WindowSize(390, 844), chromedp.Flag("lang", language), chromedp.Flag("accept-lang", language),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), chromedp.Flag("disable-component-update", true))
	if os.Geteuid() == 0 { // Chromium cannot use its sandbox as root
		options = append(options, chromedp.NoSandbox)
	}
	if _, err := os.Stat(headlessShell); err == nil {
		options = append(options, chromedp.ExecPath(headlessShell))
	}
	allocatorCtx, cancelAllocator := chromedp.NewExecAllocator(t.Context(), append(options, more...)...)
	t.Cleanup(cancelAllocator)
	ctx, cancel := chromedp.NewContext(allocatorCtx)
	t.Cleanup(cancel)
	chrome := &testBrowser{t: t, ctx: ctx}
	if err := chromedp.Listen(ctx, func(event any) {
		if entry, ok := event.(*log.EventEntryAdded); ok && !chrome.isExpected(entry.Entry) {
			t.Errorf("the browser reports an error: %s %s", entry.Entry.Text, entry.Entry.URL)
		}
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Call(ctx, log.Enable, cdp.Empty{}); err != nil {
		t.Fatal(err)
	}
	chrome.run(chromedp.EmulateViewport(390, 844, chromedp.EmulateMobile))
	return chrome
}

// expectStatus lets responses have an error status, which otherwise fails the test.
func (chrome *testBrowser) expectStatus(status int) { chrome.expectedStatus.Store(int64(status)) }

func (chrome *testBrowser) isExpected(entry *log.Entry) bool {
	isOfProvider := strings.Contains(entry.URL, "//127.0.0.2:")
	status := fmt.Sprintf("status of %d ", chrome.expectedStatus.Load()) // the entry has no field for it
	return isOfProvider || strings.Contains(entry.Text, status)
}

func (chrome *testBrowser) run(actions ...chromedp.Action[chromedp.Void]) {
	chrome.t.Helper()
	runAction(chrome, chromedp.Steps(actions...))
}

func runAction[T any](chrome *testBrowser, action chromedp.Action[T]) T {
	chrome.t.Helper()
	ctx, cancel := context.WithTimeout(chrome.ctx, 2*time.Minute) // generous, for busy machines
	defer cancel()
	value, err := chromedp.Run(ctx, action)
	if err != nil {
		chrome.t.Fatal(err)
	}
	return value
}

// readPage is like runAction, for an action that changes nothing. It tries again after an error, because
// the browser fails an action if a key has just begun to load the next page.
func readPage[T any](chrome *testBrowser, action chromedp.Action[T]) T {
	chrome.t.Helper()
	ctx, cancel := context.WithTimeout(chrome.ctx, 2*time.Minute)
	defer cancel()
	for {
		value, err := chromedp.Run(ctx, action)
		if err == nil {
			return value
		}
		select {
		case <-ctx.Done():
			chrome.t.Fatal(err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// focusElement presses Tab until the selected element has focus.
func (chrome *testBrowser) focusElement(selector string) {
	chrome.t.Helper()
	for range 150 {
		chrome.pressKeys(kb.Tab)
		if readPage(chrome, chromedp.Evaluate[bool](fmt.Sprintf("!!document.activeElement && document.activeElement.matches(%q)", selector))) {
			return
		}
	}
	chrome.t.Fatalf("the Tab key does not reach %s", selector)
}

func (chrome *testBrowser) pressKeys(keys ...string) {
	chrome.t.Helper()
	chrome.run(chromedp.KeyEvent(strings.Join(keys, "")))
}

// checkPage calls [testBrowser.wantShown], and checks the page with
// [testBrowser.checkAccessible].
func (chrome *testBrowser) checkPage(name, selector string, texts ...string) {
	chrome.t.Helper()
	chrome.wantShown(name, selector, texts...)
	chrome.checkAccessible(name)
}

// wantShown waits for an element, and verifies that the page contains the texts. Under
// go test -artifacts, it saves a screenshot.
func (chrome *testBrowser) wantShown(name, selector string, texts ...string) {
	chrome.t.Helper()
	readPage(chrome, chromedp.Steps(chromedp.WaitVisible(chromedp.CSS(selector))))
	text := readPage(chrome, chromedp.Text(chromedp.CSS("body")))
	for _, want := range texts {
		if !strings.Contains(text, want) {
			chrome.t.Errorf("%s: missing %q:\n%s", name, want, text)
		}
	}
	if flag.Lookup("test.artifacts").Value.String() != "true" {
		return
	}
	screenshot := readPage(chrome, chromedp.FullScreenshot(100))
	if err := os.WriteFile(filepath.Join(chrome.t.ArtifactDir(), name+".png"), screenshot, 0o600); err != nil {
		chrome.t.Error(err)
	}
}

func TestRiskOfficerWorkflowByKeyboard(t *testing.T) {
	member, _ := startRealNodes(t)
	for _, tc := range []struct{ language, formHeading, verdictText, listed, noOutcome, fraud, network, rules string }{
		{"en", "Payment subjects", "Verify payer", "On the blacklist, with the highest risk level.", "No outcome recorded yet", "confirmed fraud", "All nodes are responding", "Rule set 1, in force"},
		{"zh-CN", "交易涉及的主体", "远程核身", "黑名单", "尚未登记", "确认欺诈", "所有节点均正常应答", "规则集 1, 生效中"},
	} {
		t.Run(tc.language, func(t *testing.T) {
			chrome := startBrowser(t, tc.language)
			chrome.run(chromedp.Navigate(startConsole(t, member).Link("ask")))
			chrome.checkPage("ask", "form", tc.formHeading)

			chrome.focusElement("select[name=kind]")
			chrome.pressKeys(kb.Home) // selects "merchant"
			chrome.focusElement("input[name=value]")
			chrome.pressKeys(badMerchant)
			chrome.focusElement("main summary")
			chrome.pressKeys(kb.Enter)
			chrome.focusElement("#transaction_id")
			chrome.pressKeys("T-"+tc.language, kb.Enter)
			chrome.checkPage("answer", ".verdict", tc.verdictText, tc.listed, "申诉办法", "How to appeal", badMerchant)

			payment := checkPayment(t, member, "payee.merchant", badMerchant, "transaction_id", "T-"+tc.language)
			chrome.run(chromedp.Navigate(startConsole(t, member).Link(payment)))
			chrome.checkPage("decision", "#result", tc.noOutcome, tc.listed, "T-"+tc.language)
			chrome.focusElement("#result button") // the first button records fraud
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("outcome", ".timeline .t-bad", tc.fraud)

			chrome.focusElement("nav a[href$='/decisions']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("decisions", "main table", "T-"+tc.language, tc.fraud)
			chrome.focusElement("nav a[href$='/rules']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("rules", "main table", tc.rules)
			chrome.focusElement("nav a[href$='/network']")
			chrome.pressKeys(kb.Enter)
			chrome.checkPage("network", "main table", tc.network)
		})
	}
}
