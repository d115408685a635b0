//go:build browser

package console_test

import (
	"crypto/ed25519"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

var largeScreenshotDir = flag.String("large-pictures", "", "directory for pictures of the pages of a network of 170 institutions; empty writes none")

// findBadLayoutScript is a script that finds clipped or overlapping text.
const findBadLayoutScript = `(() => {
	const found = [], boxes = [], hidden = "option, title, datalist, script, .vh, .skip";
	const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	while (texts.nextNode()) {
		const node = texts.currentNode, parent = node.parentElement, range = document.createRange();
		if (!node.data.trim() || parent.closest(hidden) || !parent.checkVisibility()) continue;
		for (let e = parent; e && e !== document.body; e = e.parentElement) {
			const style = getComputedStyle(e);
			if (e instanceof HTMLElement && (style.overflowX === "hidden" && e.scrollWidth > e.clientWidth + 1 || style.overflowY === "hidden" && e.scrollHeight > e.clientHeight + 1)) found.push("clipped: " + node.data.trim());
		}
		range.selectNodeContents(node);
		const region = parent.closest(".wide")?.getBoundingClientRect(), fixed = parent.closest(".top, .side");
		for (const box of range.getClientRects()) {
			const right = region ? Math.min(box.right, region.right) : box.right, middle = (box.top + box.bottom) / 2;
			if (right - box.left > 1) boxes.push({node, fixed, left: box.left, right, top: middle - box.height * .3, bottom: middle + box.height * .3});
		}
	}
	for (const field of document.querySelectorAll("select, input")) {
		if (!field.checkVisibility() || field.type === "search") continue;
		const text = field.selectedOptions ? field.selectedOptions[0]?.text : field.value, style = getComputedStyle(field), pen = document.createElement("canvas").getContext("2d");
		pen.font = style.font;
		const room = field.clientWidth - parseFloat(style.paddingLeft) - parseFloat(style.paddingRight);
		if (text && field.type !== "checkbox" && field.type !== "hidden" && pen.measureText(text).width > room + 1) found.push("clipped in its field: " + text);
	}
	boxes.sort((a, b) => a.top - b.top);
	boxes.forEach((a, i) => {
		for (let j = i + 1; j < boxes.length && boxes[j].top < a.bottom; j++) {
			const b = boxes[j];
			if (a.node !== b.node && a.fixed === b.fixed && a.left + 1 < b.right && b.left + 1 < a.right) found.push("overlaps " + a.node.data.trim() + ": " + b.node.data.trim());
		}
	});
	return [...new Set(found)].slice(0, 8);
})()`

// addDailyFigures adds each institution's final payment figures for yesterday and for the last day
// of the previous month. The figures are encrypted for the node's profile.
func (node *fakeNode) addDailyFigures(t *testing.T) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "own.seal")
	sealingKey, err := client.NewSealingKey(file)
	if err != nil {
		t.Fatal(err)
	}
	node.profile.SealingKeys = []string{file}
	for i := range institutionCount {
		for _, date := range []string{endOfLastMonth().Format("2006-01-02"), time.Now().AddDate(0, 0, -1).Format(time.DateOnly)} {
			text, err := json.Marshal(figures.Day{Date: date, Version: 1, Institution: bankName(i), Figures: []figures.Figure{
				{Dimensions: figures.Dimensions{Rail: "netsunion", Channel: "qr_static", Scene: "domestic", Country: "CN", Currency: "CNY"}, Count: 2_427_107, Amount: 123_456_789_012}}}) // Words: the dimensions of the figure
			if err != nil {
				t.Fatal(err)
			}
			sealedFigures, err := sealed.SealLongText(text, sealingKey)
			if err != nil {
				t.Fatal(err)
			}
			node.days = append(node.days, &apiv1.ClosedDay{Institution: bankName(i), Date: date, Version: 1, ClosedAtMs: time.Now().UnixMilli(), Sealed: sealedFigures})
		}
	}
}

// useLedgerWithAllReporters gives the console a ledger in which every institution has reported one
// merchant.
func useLedgerWithAllReporters(t *testing.T, c *console.Console) {
	t.Helper()
	_, key, _ := ed25519.GenerateKey(nil)
	public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
	var leaves [][]byte
	for i := range institutionCount {
		now := time.Now().UnixMilli()
		command := &risk.Command{Author: bankReporterID(i), Time: now, NotAfter: now + 1000, Params: &risk.Listings{}, Signers: []risk.Signer{{Reporter: bankReporterID(i), Key: public.ID(), Algorithm: risk.Ed25519}},
			Items: []risk.Item{{Op: risk.ItemPublish, Commitment: risk.Hash{1}, Kind: risk.KindMerchant, Code: 12, Level: 1, List: risk.ListBlack, Expiry: now + 1e9, SourceDate: now, Origin: risk.Origin{Kind: risk.OriginOwn}}}}
		header, err := command.Encode()
		if err != nil {
			t.Fatal(err)
		}
		leaves = append(leaves, (&risk.Leaf{Header: header, At: now, Signatures: [][]byte{make([]byte, 64)}, Outcomes: []risk.Outcome{{Status: risk.Created}}}).Encode())
	}
	c.UseLeaves(leaves...)
}

// largeLedger returns a verified ledger with one entry and one node per institution.
func largeLedger() *fakeLedger {
	ledger := &fakeLedger{result: audit.VerificationResult{Report: &audit.Report{Origin: "risk.example", Size: institutionCount, SignedBy: "n1", Signer: bankName(0)}}}
	for i := range institutionCount {
		entry := newLedgerLine(uint64(institutionCount-1-i), "listings", audit.Phrase{Format: "%s", Args: []any{bankReporterID(i)}})
		entry.Author = bankReporterID(i)
		ledger.lines = append(ledger.lines, entry)
		ledger.result.Nodes = append(ledger.result.Nodes, audit.NodeReport{Name: fmt.Sprintf("n%d", i+1), Institution: bankName(i), Size: institutionCount, Records: 7})
		ledger.result.Report.Cosigners = append(ledger.result.Report.Cosigners, audit.Cosigner{Node: fmt.Sprintf("n%d", i+1), Institution: bankName(i)})
	}
	return ledger
}

// largeNetworkPages lists, by role, the pages that show institutions, inbox entries or holds.
var largeNetworkPages = map[string]string{
	"member": "inbox inbox?all=no inbox?what=hold_asked holds holds?state=all&partner=%E4%B8%B4%E5%B1%BF holds/" + holdID + " holds/ask?partner=" + bankName(7) + " holds/partners warnings warnings/" + warningID + " warnings/send complaints permits network decisions/" + decisionID +
		" about?subject=" + testSubject + " listings?subject=" + testSubject + " alerts rules",
	"hub":     "today inbox?all=no institutions institutions/" + bankReporterID(9).String() + " complaints complaints/" + strings.Repeat("0", 31) + "1 permits month network holds",
	"auditor": "verify ledger ledger?institution=" + bankReporterID(7).String() + " network month",
}

// Long names, thousands of entries and large amounts must fit on both a phone and a desktop.
func TestPagesOfLargeNetworkHaveGoodLayout(t *testing.T) {
	console.UseAuditLedger(t, largeLedger())
	for role, pages := range largeNetworkPages {
		c := startLargeNetworkConsole(t, role, func(node *fakeNode) { node.addDailyFigures(t) })
		useLedgerWithAllReporters(t, c)
		if role == "auditor" {
			web := openLink(t, c, "")
			web.post(200, "verify")
			web.waitForPage("verify")
		}
		for language, scheme := range map[string]string{"en": "light", "zh-CN": "dark"} {
			t.Run(role+" "+language, func(t *testing.T) {
				chrome := startBrowser(t, language)
				colours := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
				if _, err := chromedp.Call(chrome.ctx, emulation.SetEmulatedMedia, colours); err != nil {
					t.Fatal(err)
				}
				chrome.run(chromedp.Navigate(c.Link("")), chromedp.WaitVisible(chromedp.CSS("main")))
				root, _, _ := strings.Cut(c.Link(""), "open/")
				for page := range strings.FieldsSeq(pages) {
					chrome.run(chromedp.Navigate(root+page), chromedp.Poll[chromedp.Void](`!document.querySelector('[data-every="1"]')`))
					chrome.checkLayout(role + "-" + language + "-" + page)
				}
			})
		}
	}
}

// checkLayout verifies that all text on the current page fits at phone and desktop widths. It saves
// screenshots if largeScreenshotDir is set.
func (chrome *testBrowser) checkLayout(name string) {
	chrome.t.Helper()
	for _, width := range []int64{390, 1280} {
		chrome.run(chromedp.EmulateViewport(width, 900))
		for _, problem := range append(runAction(chrome, chromedp.Evaluate[[]string](findTooWideScript)), runAction(chrome, chromedp.Evaluate[[]string](findBadLayoutScript))...) {
			chrome.t.Errorf("%s, %d px: %s", name, width, problem)
		}
		if *largeScreenshotDir == "" {
			continue
		}
		file := filepath.Join(*largeScreenshotDir, regexp.MustCompile(`[^A-Za-z0-9-]+`).ReplaceAllString(fmt.Sprint(name, "-", width), "-")+".png")
		if err := os.WriteFile(file, runAction(chrome, chromedp.CaptureScreenshot()), 0o600); err != nil {
			chrome.t.Fatal(err)
		}
	}
}
