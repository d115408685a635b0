//go:build browser

package console_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/testkit/await"
)

// axePath is the path of the accessibility checker axe-core, which .ci/languages installs.
const axePath = "testdata/axe/node_modules/axe-core/axe.min.js"

// runAxeScript is a script that runs the named axe-core rules, or all rules if none is given. Tests
// inject axe-core through the DevTools protocol, because the page's Content-Security-Policy blocks
// other scripts.
const runAxeScript = `(async rules => {
	const found = await axe.run({resultTypes: ["violations"], preload: false, ...(rules.length && {runOnly: rules})});
	return found.violations.flatMap(v => v.nodes.map(n => v.id + ": " + n.target.join(" ") + ": " + n.failureSummary));
})`

// findTooWideScript is a script that finds elements wider than the page. It ignores the content of
// scrollable regions.
const findTooWideScript = `(() => {
	const width = document.documentElement.clientWidth;
	const found = [...document.querySelectorAll("body *")].filter(e => e.checkVisibility() && !e.parentElement.closest(".wide, textarea, select") && e.getBoundingClientRect().right > width + 1);
	if (document.documentElement.scrollWidth > width && !found.length) found.push(document.documentElement);
	return found.map(e => e.outerHTML.slice(0, 200));
})()`

// watchFocusScript is a script that records which elements receive focus and whether the focus is
// visible. It returns the number of focusable elements.
const watchFocusScript = `(() => {
	const clickable = "a[href], button, input:not([type=hidden]), select, textarea, summary, [tabindex]";
	window.reached = new Map();
	document.querySelectorAll("details").forEach(d => d.open = true);
	document.addEventListener("focusin", event => {
		const style = getComputedStyle(event.target), box = event.target.getBoundingClientRect();
		reached.set(event.target, style.outlineStyle !== "none" && parseFloat(style.outlineWidth) >= 2 && box.width > 0 && box.right > 0);
	});
	window.unreached = () => [...document.querySelectorAll(clickable)].filter(e => e.checkVisibility() && !e.disabled && !reached.get(e))
		.map(e => (reached.has(e) ? "does not show its focus: " : "the Tab key does not reach it: ") + e.outerHTML.slice(0, 200));
	return document.querySelectorAll(clickable).length;
})()`

// checkAccessible verifies that the current page fits a phone and passes the named axe-core rules,
// or all rules if none is given.
func (chrome *testBrowser) checkAccessible(name string, rules ...string) {
	chrome.t.Helper()
	await.Condition(chrome.t, "the stylesheet is loaded", func() bool { // elements are visible before that
		return runAction(chrome, chromedp.Evaluate[bool](`document.readyState === "complete"`))
	})
	chrome.run(chromedp.Evaluate[chromedp.Void]("window.folded = [...document.querySelectorAll('details:not([open])')]; folded.forEach(d => d.open = true)"))
	defer chrome.run(chromedp.Evaluate[chromedp.Void]("folded.forEach(d => d.open = false)"))
	for _, violation := range runAction(chrome, chromedp.Evaluate[[]string](findTooWideScript)) {
		chrome.t.Errorf("%s: is wider than the phone: %s", name, violation)
	}
	script, err := os.ReadFile(axePath)
	if err != nil {
		chrome.t.Fatalf("axe-core is missing, .ci/languages installs it: %v", err)
	}
	chrome.run(chromedp.Evaluate[chromedp.Void](string(script) + ";0"))
	rulesJSON, err := json.Marshal(append([]string{}, rules...))
	if err != nil {
		chrome.t.Fatal(err)
	}
	for _, violation := range runAction(chrome, chromedp.Evaluate[[]string](fmt.Sprintf("%s(%s)", runAxeScript, rulesJSON), chromedp.EvalAwaitPromise)) {
		chrome.t.Errorf("%s: %s", name, violation)
	}
}

// pressTab presses Tab repeatedly without waiting for the browser in between.
func (chrome *testBrowser) pressTab(times int) {
	chrome.t.Helper()
	var group errgroup.Group
	for range times {
		group.Go(func() error {
			_, err := chromedp.Call(chrome.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeRawKeyDown, Key: "Tab", Code: "Tab", WindowsVirtualKeyCode: 9})
			return err
		})
	}
	if err := group.Wait(); err != nil {
		chrome.t.Fatal(err)
	}
}

// checkTabReachability verifies that the Tab key reaches every clickable element.
func (chrome *testBrowser) checkTabReachability(name string) {
	chrome.t.Helper()
	presses := runAction(chrome, chromedp.Evaluate[int](watchFocusScript))
	var unreached []string
	for range 5 { // a date field takes several presses
		chrome.pressTab(presses + 2)
		if unreached = runAction(chrome, chromedp.Evaluate[[]string]("unreached()")); len(unreached) == 0 {
			return
		}
	}
	chrome.t.Errorf("%s:\n%s", name, strings.Join(unreached, "\n"))
}
