package console_test

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

// export is a page with a table, and says how to compare it with the file that it links to.
type export struct {
	route string // of the file
	web   *webClient
	page  string
	// key is a column of the file. Each of its cells must appear in the page's row at the same position.
	key string
	// rows matches the page's rows, if they are not all the rows of its tables.
	rows string
	// total is the sum of the file's column "Amount", and of the amounts in the page's rows.
	total float64
	// hasParts is set for a file of several tables. It has no key, and the page must have each of its numbers.
	hasParts bool
}

// documents are the downloads that are not compared with a page.
var documents = []string{
	"terminate/{number}/row.csv", "proposals/{id}/row.csv", // a case, for importing it again
	"month.xlsx", // month.csv as a workbook
}

// tablesWithoutExport explain one submission or decision, and list no records.
var tablesWithoutExport = []string{"complaints/complaintspassed", "listings/inspections", "payments/decision"}

func TestEachTableHasAnExport(t *testing.T) {
	files, err := filepath.Glob("internal/*/templates/*.html")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		name := strings.NewReplacer("internal/", "", "templates/", "", ".html", "").Replace(filepath.ToSlash(file))
		hasTable := regexp.MustCompile(`<table|template "paging"`).Match(text) && !strings.HasSuffix(name, "/parts")
		lacksExport := hasTable && !regexp.MustCompile(`\.csv|ExportURL`).Match(text)
		if lacksExport != slices.Contains(tablesWithoutExport, name) {
			t.Errorf("%s: a table needs an export, or else an entry in tablesWithoutExport", name)
		}
	}
}

func TestEachExportIsTheTableOnItsPage(t *testing.T) {
	exports := append(exportsOfRealNodes(t), exportsOfFakeNodes(t)...)
	for _, route := range console.NewAtDesk(t.Context(), nil, nil).DownloadPatterns() {
		if !slices.Contains(documents, route) && !slices.ContainsFunc(exports, func(e export) bool { return e.route == route }) {
			t.Errorf("%s is not compared with its page; add it to this test", route)
		}
	}
	for _, e := range exports {
		t.Run(e.route+" of "+e.page, func(t *testing.T) {
			web := *e.web
			web.t = t
			e.web = &web
			e.compare(t)
		})
	}
}

var (
	nextPageLink = regexp.MustCompile(`href="/[^/]+/([^"]*)">(?:Next page|Show older)<`)
	markup       = regexp.MustCompile(`<[^>]*>`)
	shownAmount  = regexp.MustCompile(`([\d,]+\.\d\d) CNY`)
)

// shownRows returns the text of the rows on all pages of the table.
func (e export) shownRows(page string) (rows []string) {
	pattern := regexp.MustCompile(cmp.Or(e.rows, `(?s)<tr[^>]*>\s*<td.*?</tr>`))
	for {
		for _, row := range pattern.FindAllString(page, -1) {
			rows = append(rows, html.UnescapeString(markup.ReplaceAllString(row, " ")))
		}
		next := nextPageLink.FindStringSubmatch(page)
		if next == nil {
			return rows
		}
		page = e.web.get(200, html.UnescapeString(next[1]))
	}
}

func (e export) compare(t *testing.T) {
	var page, link string
	linkPattern := regexp.MustCompile(regexp.MustCompile(`\\{\w+\\}`).ReplaceAllString(regexp.QuoteMeta(e.route), `[\w.]+`) + `[^"]*`)
	await.Condition(t, "the page links to its export", func() bool {
		page = e.web.get(200, e.page)
		link = html.UnescapeString(linkPattern.FindString(page))
		return link != ""
	})
	reader := csv.NewReader(strings.NewReader(strings.TrimPrefix(e.web.get(200, link), "\ufeff")))
	if e.hasParts {
		reader.FieldsPerRecord = -1
	}
	file, err := reader.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	if e.hasParts {
		wantNumbers(t, page, file)
		return
	}
	titles, lines, rows := file[0], file[1:], e.shownRows(page)
	if e.total != 0 {
		shown, exported := 0.0, 0.0
		for _, row := range rows {
			if match := shownAmount.FindStringSubmatch(row); match != nil {
				shown += parseAmount(match[1])
			}
		}
		amount := slices.IndexFunc(titles, func(title string) bool { return strings.HasPrefix(title, "Amount") })
		for _, line := range lines {
			exported += parseAmount(line[amount])
		}
		if shown != e.total || exported != e.total {
			t.Errorf("the page has a total of %.2f and the file %.2f, want %.2f", shown, exported, e.total)
		}
	}
	if count := regexp.MustCompile(`Payments: (\d+)`); e.route == "alerts.csv" { // a row stands for its payments
		var perPayment []string
		for _, row := range rows {
			perPayment = append(perPayment, slices.Repeat([]string{row}, int(parseAmount(count.FindStringSubmatch(row)[1])))...)
		}
		rows = perPayment
	}
	key := slices.Index(titles, e.key)
	if len(lines) == 0 || len(lines) != len(rows) || key < 0 {
		t.Fatalf("the page has %d rows, and the file %d, with the key %q among %q\n%q\n%q", len(rows), len(lines), e.key, titles, rows, lines)
	}
	for i, line := range lines {
		if cell := strings.TrimLeft(line[key], "'"); cell == "" || !strings.Contains(strings.ToLower(rows[i]), strings.ToLower(cell)) {
			t.Fatalf("row %d is %q on the page, but %q in the file", i+1, rows[i], line)
		}
	}
}

func wantNumbers(t *testing.T, page string, file [][]string) {
	var shown []float64
	for _, number := range regexp.MustCompile(`\d[\d,]*(\.\d+)?`).FindAllString(markup.ReplaceAllString(page, " "), -1) {
		shown = append(shown, parseAmount(number))
	}
	found := 0
	for _, line := range file {
		for _, cell := range line {
			switch number := parseAmount(cell); {
			case number == 0:
			case slices.Contains(shown, number):
				found++
			default:
				t.Errorf("the page lacks %s of %q", cell, line)
			}
		}
	}
	if found == 0 {
		t.Errorf("the file has no numbers: %q", file)
	}
}

func parseAmount(text string) float64 {
	amount, _ := strconv.ParseFloat(strings.ReplaceAll(text, ",", ""), 64) // a text is zero
	return amount
}

// postAndFollow submits a form, and returns the address that it leads to.
func (web *webClient) postAndFollow(page string, form url.Values) string {
	web.t.Helper()
	response, err := web.client.PostForm(web.baseURL+page, form)
	web.readBody(http.StatusOK, response, err)
	return strings.TrimPrefix(response.Request.URL.String(), web.baseURL)
}

const ownShadowRule = `name: ours
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: own-large, phase: [pre, in], when: "payment.amount > 100", advice: step_up, mode: shadow, reason: {en: Large., zh: 大额。}}
`

// exportsOfRealNodes has 60 payments of 300 yuan to one merchant, which two institutions then report. One payment is
// checked twice, and charged back.
func exportsOfRealNodes(t *testing.T) []export {
	s := newOffices(t)
	web, hub := s.acquirer, s.hub
	var checks []*apiv1.CheckRequest
	for i := range 60 {
		checks = append(checks, desktest.Payment(fmt.Sprintf("T-%02d", i), badMerchant, i))
	}
	again := desktest.Payment("T-00", badMerchant, 0)
	again.Payment.Phase = "in"
	s.Pay(append(checks, again, desktest.Payment("O-1", "0102/OTHER", 70))...)
	s.Note("charged_back", "T-00", "O-1")
	s.Report("member-2", badMerchant)
	s.Report("hub", badMerchant, "0102/OTHER")
	s.Report("member-1", "0102/A", "0102/B")
	s.pay("D-1", "0102/OTHER", "step_up")
	web.post(200, "exceptions", "kind", "merchant", "value", "0102/C", "advice", "deny", "until", dateInAMonth(), "comment", "known")
	await.Condition(t, "each listing has its alerts", func() bool { return strings.Count(web.get(200, "alerts"), ">listing ") == 3 })
	web.waitForText("inbox?all=no", "Look-back")
	subject, err := s.member.ListedSubject(t.Context(), risk.KindMerchant, badMerchant)
	s.Must(err)
	about := web.waitForPage(fmt.Sprintf("about?subject=merchant~%d.%x", subject.Tokens[0].Epoch, subject.Tokens[0].Token))
	payments := web.find(about, `decisions\?all=yes&amp;per[^"]*`)
	wantTexts(t, about, "18,000.00", html.EscapeString(strings.Replace(payments, "decisions", "decisions.csv", 1)))

	author, err := client.NewAuthor(t.Context(), s.Client("hub"))
	s.Must(err)
	_, err = s.Client("hub").PublishRules(t.Context(), author, []byte(denyMerchants))
	s.Must(err)
	s.nodes.awaitSync()
	auditor := openConsole(t, s.Client("auditor"), "")
	rejects := web.find(web.postReport(200, "bad.txt", "13800138001\nx\ny\n", "kind", "phone"), `report/\d+`)
	entry := auditor.find(auditor.get(200, "ledger?kind=listings"), `ledger/\d+`)
	upload := html.UnescapeString(web.find(web.waitForText("listings?view=uploads", "open="), `listings\?open=[^"]*`))
	alert := web.find(web.get(200, "alerts?by=money"), `alerts/[\d.]+`)
	web.postFile(200, "own-rules", "", nil, "do", "propose", "source", ownShadowRule, "after", textBetween(t, web.get(200, "own-rules"), `name="after" value="`, `"`))
	approver := s.openDesk(t)
	verifier := openConsole(t, s.Client("auditor"), "")
	verifier.finished(verifier.post(200, "verify"))
	return []export{
		{route: "uploads.csv", web: web, page: "listings?view=uploads", key: "What"},
		{route: "uploads.csv", web: web, page: upload, key: "Listing"},
		{route: "alerts/{listing}/payments.csv", web: web, page: alert, key: "Transaction id", total: 60 * 300},
		{route: "own-rules.csv", web: web, page: "own-rules", key: "Rule"},
		{route: "proposals.csv", web: approver.webClient, page: "proposals", key: "Change"},
		{route: "trail.csv", web: approver.webClient, page: "trail?who=person/olga", key: "Action"},
		{route: "today.csv", web: hub, page: "today", hasParts: true},
		{route: "verify.csv", web: verifier, page: "verify", hasParts: true},
		{route: "decisions.csv", web: web, page: "decisions?all=yes", key: "Transaction id", total: 63 * 300},
		{route: "decisions.csv", web: web, page: "decisions?transaction=T-00", key: "Transaction id", total: 600},
		{route: "decisions.csv", web: web, page: payments, key: "Transaction id", total: 60 * 300},
		{route: "alerts.csv", web: web, page: "alerts", key: "Tag", total: 61 * 300},
		{route: "alerts.csv", web: web, page: "alerts?by=money", key: "Tag", total: 61 * 300},
		{route: "merchants.csv", web: web, page: "merchants", key: "Tag", total: 600},
		{route: "merchants.csv", web: web, page: "merchants?view=flagged", key: "Tag", total: 300},
		{route: "inbox.csv", web: web, page: "inbox?all=yes", key: "What"},
		{route: "inbox.csv", web: web, page: "inbox?all=no&what=payments_passed", key: "What", total: 61 * 300},
		{route: "listings.csv", web: web, page: "listings?view=newest", key: "Listing"},
		{route: "found/{number}/listings.csv", web: web, page: web.postAndFollow("found?view=all", nil), key: "Listing"},
		{route: "exceptions.csv", web: web, page: "exceptions", key: "Why"},
		{route: "report/{number}/rejects.csv", web: web, page: rejects, key: "Line"},
		{route: "network.csv", web: web, page: "network", key: "Node"},
		{route: "rules.csv", web: web, page: "rules", key: "Rule", rows: `(?s)<tr id="rule-.*?</tr>`},
		{route: "rules/compare.csv", web: hub, page: "rules/compare?from=1&to=2", key: "Rule"},
		{route: "rules/hits/{number}/sheet.csv", web: web, page: web.postAndFollow("rules/hits", nil), key: "Which payments"},
		{route: "institutions.csv", web: hub, page: "institutions", key: "Institution"},
		{route: "ledger.csv", web: auditor, page: "ledger", key: "Entry"},
		{route: "ledger.csv", web: auditor, page: "ledger?kind=listings", key: "Entry"},
		{route: "ledger/{entry}.csv", web: auditor, page: entry, key: "Listing"},
	}
}

func exportsOfFakeNodes(t *testing.T) []export {
	open := func(role string) *webClient {
		node, _ := hostileHubNode(t)
		complaints := hostileComplaintNode(t)
		node.fakeRiskData, node.profile.SealingKeys = complaints.fakeRiskData, complaints.profile.SealingKeys
		node.days = hostileDays(t, complaints.sealingKeys["1"])
		node.ownLists = []*apiv1.OwnList{{Id: "here-1", Source: "few: phone", Entries: 1}, {Id: "here-2", Source: "many: card", Entries: 9}}
		return openConsole(t, withRole(t, addHostilePartners(node), role), "")
	}
	member, hub := open("member"), open("hub")
	products := nodeWithProducts(t, "member")
	products.permits.Permits = append(products.permits.Permits, &apiv1.Permit{Product: "app", Acquirer: "0103", State: "refused"})
	acquirer := openConsole(t, products, "")
	return []export{
		{route: "holds.csv", web: member, page: "holds?state=all", key: "Order"},
		{route: "holds/partners.csv", web: member, page: "holds/partners", key: "Partner", rows: `(?s)<tr><td class="breaks">.*?</tr>`},
		{route: "escrows.csv", web: member, page: "escrows", key: "Risk type"},
		{route: "escrows/{id}/orders.csv", web: member, page: "escrows/" + escrowID, key: "Order", total: 3600},
		{route: "private-lists.csv", web: member, page: "private-lists", key: "List"},
		{route: "comparison/{number}/sheet.csv", web: member, page: member.postAndFollow("comparison", nil), hasParts: true},
		{route: "warnings.csv", web: member, page: "warnings", key: "Partner"},
		{route: "complaints.csv", web: hub, page: "complaints?view=all", key: "Listing"},
		{route: "rules/trials/{number}/sheet.csv", web: hub, page: hub.postAndFollow("rules/trials", url.Values{"version": {"1"}}), key: "Which payments", rows: `(?s)<tr><td>[^<]*<br>.*?</tr>`},
		{route: "month.csv", web: hub, page: "month", hasParts: true},
		{route: "drafts.csv", web: hub, page: "drafts", key: "Comment"},
		{route: "permits.csv", web: acquirer, page: "permits", key: "Acquirer"},
		{route: "permits.csv", web: acquirer, page: "permits?all=yes", key: "Acquirer"},
	}
}
