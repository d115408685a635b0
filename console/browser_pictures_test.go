//go:build browser

package console_test

import (
	"bytes"
	"flag"
	"image"
	"image/color"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
)

var screenshotDir = flag.String("pictures", "", "directory for the pictures of docs/desk/console.md and the README; empty writes none")

// maxPictureBytes limits the size of a screenshot in the manual.
const maxPictureBytes = 100 << 10

// takeScreenshot checks a page's accessibility and takes a screenshot for the manual. The
// screenshot shows the given element or, if element is empty, the top of the page at desktop width.
func (chrome *testBrowser) takeScreenshot(name, page, element string) {
	chrome.t.Helper()
	chrome.takeScreenshotOfHeight(name, page, element, 960)
}

func (chrome *testBrowser) takeScreenshotOfHeight(name, page, element string, height int64) {
	chrome.t.Helper()
	chrome.run(chromedp.EmulateViewport(1180, height), chromedp.Navigate(page), chromedp.WaitVisible(chromedp.CSS("main:not(:has([data-every='1']))")))
	action := chromedp.CaptureScreenshot()
	if element != "" {
		action = chromedp.Screenshot(chromedp.CSS(element))
	}
	screenshot := runAction(chrome, action)
	chrome.checkAccessible(name)
	picture, err := png.Decode(bytes.NewReader(screenshot))
	if err != nil {
		chrome.t.Fatal(err)
	}
	var compressed bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&compressed, reduceColours(picture)); err != nil {
		chrome.t.Fatal(err)
	}
	if compressed.Len() > maxPictureBytes {
		chrome.t.Errorf("%s: got %d bytes, want at most %d", name, compressed.Len(), maxPictureBytes)
	}
	if *screenshotDir != "" {
		if err := os.WriteFile(filepath.Join(*screenshotDir, name+".png"), compressed.Bytes(), 0o644); err != nil { //nolint:gosec // the pictures are public
			chrome.t.Error(err)
		}
	}
}

// reduceColours converts a picture to its 256 most frequent colours, which shrinks the file to a
// third of its size.
func reduceColours(picture image.Image) image.Image {
	area := picture.Bounds()
	colourAt := func(x, y int) color.RGBA {
		r, g, b, _ := picture.At(x, y).RGBA()
		roundChannel := func(channel uint32) uint8 { return uint8(min(255, (channel>>8+4)/8*8)) }
		return color.RGBA{roundChannel(r), roundChannel(g), roundChannel(b), 255}
	}
	counts := map[color.RGBA]int{}
	for y := area.Min.Y; y < area.Max.Y; y++ {
		for x := area.Min.X; x < area.Max.X; x++ {
			counts[colourAt(x, y)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(counts), func(a, b color.RGBA) int { return counts[b] - counts[a] })
	reduced, nearest := image.NewPaletted(area, nil), map[color.RGBA]uint8{}
	for _, colour := range colours[:min(256, len(colours))] {
		reduced.Palette = append(reduced.Palette, colour)
	}
	for _, colour := range colours {
		nearest[colour] = uint8(reduced.Palette.Index(colour))
	}
	for y := area.Min.Y; y < area.Max.Y; y++ {
		for x := area.Min.X; x < area.Max.X; x++ {
			reduced.SetColorIndex(x, y, nearest[colourAt(x, y)])
		}
	}
	return reduced
}

func TestManualPicturesAreSmallAndAccessible(t *testing.T) {
	office := newHubOffice(t) // a test network, and two employees of its operator
	size, err := reportBadMerchant(t, office.network.Local)
	if err != nil {
		t.Fatal(err)
	}
	connect := func(profile string) *client.Client {
		c, err := office.network.Client(profile, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	member := connect("member-1")
	question := &client.Question{MinSize: size} // wait until the member's node has the listing
	if err := question.Set("merchant", badMerchant); err != nil {
		t.Fatal(err)
	}
	if _, err := member.Check(t.Context(), question); err != nil {
		t.Fatal(err)
	}

	consoles := map[string]*console.Console{"start": startConsole(t, busyNode(time.Now())), "ask": startConsole(t, member), "hub": office.startConsole(office.ann), "draft": office.startConsole(office.bea), "verify": startConsole(t, connect("auditor"))}
	openLink(t, consoles["ask"], "").post(200, "ask", "role", "payee", "kind", "merchant", "value", badMerchant, "transaction_id", "T-1017", "amount_decimal", "99.50", "currency", "CNY")
	hubEmployee := openLink(t, consoles["hub"], "rules")
	rule := "id: large-today\nphase: [pre]\nwhen: payment.currency == \"CNY\" && payment.amount > 50000000\nadvice: limit\nreason: {en: Large., zh: 大额。}\n"
	hubEmployee.postFile(200, "rules/edit", "rule.yaml", []byte(rule), "do", "publish")
	hubEmployee.post(200, "rules/change", "do", "activate", "active", "1", "version", "2", "why", "2026-17")
	draft := textBetween(t, openLink(t, consoles["draft"], "drafts").get(200, "drafts"), "/drafts/", `"`)
	auditor := openLink(t, consoles["verify"], "")
	auditor.post(200, "verify")
	auditor.waitForPage("verify")

	for _, language := range []string{"en", "zh"} {
		chrome := startBrowser(t, language)
		for _, p := range []struct{ languages, name, consoleName, page, element string }{
			{"en zh", "start", "start", "inbox", ""}, {"en", "ask", "ask", "ask/0", ""}, {"en", "today", "hub", "today", ""}, {"zh", "draft", "draft", "drafts/" + draft, ""},
			{"en", "verify", "verify", "verify", "#report"}, // omits the local path shown further down
		} {
			if strings.Contains(p.languages, language) {
				chrome.takeScreenshot(p.name+"-"+language, consoles[p.consoleName].Link(p.page), p.element)
			}
		}
	}
}
