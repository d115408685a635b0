//go:build browser

package console_test

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

// pageAddresses returns an address for each pattern of a page that needs a parameter, such as an
// id. It first fills the console with data for these pages. The address is empty if the pattern
// belongs to a file.
func pageAddresses(t *testing.T, c *console.Console, draft *client.CommandDraft) map[string]string {
	t.Helper()
	p := openLink(t, c, "")
	lastPath := ""
	p.http.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		lastPath = strings.TrimPrefix("http://"+r.URL.Host+r.URL.RequestURI(), p.root)
		return nil
	}
	subjectQuery, task := "?subject="+someSubject, strconv.Itoa
	pages := map[string]string{
		"ask/{number}": "ask/0", "ask/{number}/appeal": "ask/0/appeal",
		"decisions/{id}": "decisions/" + decisionID, "decisions/{id}/appeal": "decisions/" + decisionID + "/appeal",
		"alerts/{listing}": "alerts/41.7",
		"report/{number}":  "report/0",
		"listings/{id}":    "listings/41.7" + subjectQuery, "listings/{id}/extend": "listings/41.7/extend" + subjectQuery, "listings/{id}/lift": "listings/41.7/lift" + subjectQuery,
		"exceptions/extend": "exceptions/extend" + subjectQuery, "exceptions/end": "exceptions/end" + subjectQuery,

		"complaints/{id}": "complaints/" + complaintID, "complaints/drafts/{id}": "", // a file
		"complaints/new": "complaints/new?listing=41.7",

		"drafts/{id}":   "drafts/" + draft.ID().String(),
		"rules/compare": "rules/compare?from=1&to=2", "rules/change": "rules/change?do=off&rule=large",
		"institutions/{reporter}": "institutions/" + otherReporter, "institutions/{reporter}/move": "institutions/" + otherReporter + "/move?to=suspended",
		"institutions/{reporter}/purposes":   "institutions/" + otherReporter + "/purposes?purposes=aml",
		"institutions/{reporter}/run/{task}": "institutions/" + otherReporter + "/run/" + task(c.StartEndedTask(&client.Conformance{Probes: 9, Failures: []string{hostile}})),

		"holds/{id}": "holds/" + holdID, "holds/{id}/notice": "holds/" + holdID + "/notice", "warnings/{id}": "warnings/" + warningID,

		"permits/change": "permits/change?act=grant&product=app&acquirer=0102",

		"about": "about" + subjectQuery,

		"ledger/{entry}":         "ledger/0",
		"verify/evidence/{file}": "", // a file
		"a running task":         "rules/hits/" + task(c.StartEndlessTask()),
	}
	p.send(200, "ask", "role", "payee", "kind", "phone", "value", "13800138000", "transaction_id", "T-1")
	p.sendReport(200, "bad.txt", "13800138001\n"+strings.NewReplacer("\r", "", "\n", "").Replace(hostile), "kind", "phone")
	for pattern, createData := range map[string]func(){
		"complaints/objected/{number}": func() {
			p.sendPaper(200, "complaints/papers", "", "", "do", "object", "listing", "41.7", "ground", "not_me")
		},
		"complaints/passed/{number}": func() { p.send(200, "complaints/passed") },
		"complaints/listing/{task}":  func() { p.send(200, "complaints/listing/"+complaintID) },
		"found/{number}":             func() { p.send(200, "found?view=all") },
		"rules/edit/{number}":        func() { p.sendFile(200, "rules/edit", "", nil, "do", "check", "source", hostileRules+hostile) },
		"rules/trials/{number}":      func() { p.send(200, "rules/trials", "version", "1") },
		"rules/hits/{number}":        func() { p.send(200, "rules/hits") },
		"search/{number}":            func() { p.send(200, "search", "q", "13800138000") },
		"then/{number}":              func() { p.send(200, "then", "size", "1", "kind", "phone", "value", "13800138000") },
		"verify":                     func() { p.send(200, "verify") },
	} {
		if !slices.Contains(c.MenuPatterns(), pattern) { // the role does not have this page
			continue
		}
		if pattern == "complaints/objected/{number}" && !slices.Contains(c.MenuPatterns(), "decisions") { // without payments, there are no objections
			pages[pattern], pages["complaints/new"] = "", ""
			continue
		}
		lastPath = ""
		createData()
		p.waitForPage(lastPath)
		pages[pattern] = lastPath
	}
	return pages
}

// startHostileConsole returns a console of a role, and a draft. Its network has data for each page,
// with [hostile] texts.
func startHostileConsole(t *testing.T, role string) (*console.Console, *client.CommandDraft) {
	t.Helper()
	console.UseAuditLedger(t, hostileLedger())
	n, draft := hostileHub(t)
	complaints := hostileComplaints(t)
	complaints.complaints[0].Listing = "41.7"
	n.fakeRiskData, n.profile.SealingKeys = complaints.fakeRiskData, complaints.profile.SealingKeys
	n.inbox = []*apiv1.InboxEntry{fillHostile(&apiv1.InboxEntry{})}
	addHostilePartners(n)
	n.days = hostileDays(t, n.sealingKeys["1"])
	n.network.Protocol, n.institution.Purposes = risk.ProtocolVersion, "onboarding" // for the page that changes purposes
	n = withRole(t, n, role)
	c := startConsole(t, n)
	command := &risk.Command{Time: 1, NotAfter: 2, Params: &risk.SwitchRule{Version: 1, Rule: hostile}, Signers: []risk.Signer{{Algorithm: risk.Ed25519}}}
	header, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	c.UseLeaves((&risk.Leaf{Header: header, Signatures: [][]byte{make([]byte, 64)}, At: time.Now().UnixMilli()}).Encode())
	return c, draft
}

func TestEachPageOfEachRoleIsAccessible(t *testing.T) {
	for _, role := range []string{"member", "hub", "auditor"} {
		for language, scheme := range map[string]string{"en": "light", "zh-CN": "dark"} {
			t.Run(role+" "+language, func(t *testing.T) {
				c, draft := startHostileConsole(t, role)
				pages, phone := pageAddresses(t, c, draft), startBrowser(t, language)
				colours := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
				if _, err := chromedp.Call(phone.ctx, emulation.SetEmulatedMedia, colours); err != nil {
					t.Fatal(err)
				}
				root, _, _ := strings.Cut(c.Link(""), "open/")
				phone.run(chromedp.Navigate(c.Link("")), chromedp.WaitVisible(chromedp.CSS("main")))
				for _, pattern := range append(c.MenuPatterns(), "a running task") {
					page, isKnown := pages[pattern]
					switch {
					case isKnown:
					case !strings.Contains(pattern, "{"):
						page = pattern
					default:
						t.Errorf("%s: pageAddresses() lacks an address for it", pattern)
						continue
					}
					if page == "" {
						continue
					}
					phone.run(chromedp.Navigate(root + page))
					if language != "en" { // elements and their order are the same in both languages; colours and widths are not
						phone.checkAccessible(page, "color-contrast", "html-has-lang", "html-lang-valid")
						continue
					}
					phone.checkAccessible(page)
					phone.checkReachable(page)
				}
			})
		}
	}
}
