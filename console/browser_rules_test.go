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
)

// axe is axe-core, which .ci/languages installs.
const axe = "testdata/axe/node_modules/axe-core/axe.min.js"

// runAxe runs axe-core on the page, with the named rules, or with all rules if none is named. Tests
// load axe-core through the debugging protocol of the browser, because the Content-Security-Policy
// of the page allows no other script.
const runAxe = `(async rules => {
	const found = await axe.run({resultTypes: ["violations"], preload: false, ...(rules.length && {runOnly: rules})});
	return found.violations.flatMap(v => v.nodes.map(n => v.id + ": " + n.target.join(" ") + ": " + n.failureSummary));
})`

// findTooWide finds elements that are wider than the page. Content that scrolls in a region of its
// own can be wider, if the region itself fits.
const findTooWide = `(() => {
	const width = document.documentElement.clientWidth;
	const found = [...document.querySelectorAll("body *")].filter(e => e.checkVisibility() && !e.parentElement.closest(".wide, textarea, select") && e.getBoundingClientRect().right > width + 1);
	if (document.documentElement.scrollWidth > width && !found.length) found.push(document.documentElement);
	return found.map(e => e.outerHTML.slice(0, 200));
})()`

// watchFocus records which elements get the focus, and whether a person can see it. It returns the
// number of elements that the Tab key has to reach.
const watchFocus = `(() => {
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

// checkAccessible checks that the open page fits a phone, and that people with poor sight or
// without a mouse can use it. It uses the named rules of axe-core, or all if none is named.
func (phone *phoneBrowser) checkAccessible(name string, rules ...string) {
	phone.t.Helper()
	phone.run(chromedp.Evaluate[chromedp.Void]("window.folded = [...document.querySelectorAll('details:not([open])')]; folded.forEach(d => d.open = true)"))
	defer phone.run(chromedp.Evaluate[chromedp.Void]("folded.forEach(d => d.open = false)"))
	for _, formErr := range runAction(phone, chromedp.Evaluate[[]string](findTooWide)) {
		phone.t.Errorf("%s: is wider than the phone: %s", name, formErr)
	}
	script, err := os.ReadFile(axe)
	if err != nil {
		phone.t.Fatalf("axe-core is missing, .ci/languages installs it: %v", err)
	}
	phone.run(chromedp.Evaluate[chromedp.Void](string(script) + ";0"))
	list, err := json.Marshal(append([]string{}, rules...))
	if err != nil {
		phone.t.Fatal(err)
	}
	for _, formErr := range runAction(phone, chromedp.Evaluate[[]string](fmt.Sprintf("%s(%s)", runAxe, list), chromedp.EvalAwaitPromise)) {
		phone.t.Errorf("%s: %s", name, formErr)
	}
}

// pressTab presses the Tab key several times, without waiting for the browser after each press.
func (phone *phoneBrowser) pressTab(times int) {
	phone.t.Helper()
	var keys errgroup.Group
	for range times {
		keys.Go(func() error {
			_, err := chromedp.Call(phone.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeRawKeyDown, Key: "Tab", Code: "Tab", WindowsVirtualKeyCode: 9})
			return err
		})
	}
	if err := keys.Wait(); err != nil {
		phone.t.Fatal(err)
	}
}

// checkReachable presses the Tab key until everything that can be clicked has had the focus.
func (phone *phoneBrowser) checkReachable(name string) {
	phone.t.Helper()
	presses := runAction(phone, chromedp.Evaluate[int](watchFocus))
	var unreached []string
	for range 5 { // a date field takes several presses
		phone.pressTab(presses + 2)
		if unreached = runAction(phone, chromedp.Evaluate[[]string]("unreached()")); len(unreached) == 0 {
			return
		}
	}
	phone.t.Errorf("%s:\n%s", name, strings.Join(unreached, "\n"))
}
