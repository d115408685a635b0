//go:build browser

package console_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestTodayShowsFourTilesAndKeepsUpdatingWithAnOpenFold(t *testing.T) {
	pages := startConsole(t, busyNode(time.Now()))
	for language, urgent := range map[string]string{"en": "1 payee to review", "zh-CN": "交易异常"} {
		chrome := startBrowser(t, language).openPage(pages, "inbox")
		wantTiles := func(want int) {
			t.Helper()
			const count = `Array.from(document.querySelectorAll(".stats > div")).filter(tile => tile.checkVisibility()).length`
			for _, width := range []int64{390, 1280} {
				chrome.run(chromedp.EmulateViewport(width, 900))
				chrome.wantShown(fmt.Sprint("today-", language, "-", width, "-", want), `#live[data-every="60"]:not(.old)`, urgent)
				if got := readPage(chrome, chromedp.Evaluate[int](count)); got != want {
					t.Errorf("%s, %d px: %d tiles are visible, want %d", language, width, got, want)
				}
			}
		}
		wantTiles(4)

		// One script does all of this, because the page may also be renewed by its timer.
		runAction(chrome, chromedp.Evaluate[bool](`{
			const summary = document.querySelector("#more-figures summary");
			summary.focus();
			summary.click();
			document.getElementById("live").classList.add("old");
			follow();
			true;
		}`))
		wantTiles(6)
		if got := readPage(chrome, chromedp.Evaluate[string]("document.activeElement.parentElement.id")); got != "more-figures" {
			t.Errorf("%s: the focus has moved to %q", language, got)
		}
	}
}
