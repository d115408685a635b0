//go:build browser

package console_test

import (
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

func TestEachPageOfEachRoleIsAccessible(t *testing.T) {
	for _, role := range []string{"member", "hub", "auditor"} {
		for language, scheme := range map[string]string{"en": "light", "zh-CN": "dark"} {
			t.Run(role+" "+language, func(t *testing.T) {
				c, draft := startHostileConsole(t, role)
				pages, chrome := pageAddresses(t, c, draft), startBrowser(t, language)
				colours := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
				if _, err := chromedp.Call(chrome.ctx, emulation.SetEmulatedMedia, colours); err != nil {
					t.Fatal(err)
				}
				root, _, _ := strings.Cut(c.Link(""), "open/")
				chrome.run(chromedp.Navigate(c.Link("")), chromedp.WaitVisible(chromedp.CSS("main")))
				for _, pattern := range append(c.MenuPatterns(), "a running task") {
					page, isKnown := pages[pattern]
					switch {
					case isKnown:
					case !strings.Contains(pattern, "{"):
						page = pattern
					default:
						t.Errorf("%s: missing from pageAddresses()", pattern)
						continue
					}
					if page == "" {
						continue
					}
					chrome.run(chromedp.Navigate(root + page))
					if language != "en" { // only colours and widths differ from the English run
						chrome.checkAccessible(page, "color-contrast", "html-has-lang", "html-lang-valid")
						continue
					}
					chrome.checkAccessible(page)
					chrome.checkTabReachability(page)
				}
			})
		}
	}
}
