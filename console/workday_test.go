package console_test

import (
	"crypto/ed25519"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/joining"
	"github.com/risknet/risknet/risk"
)

// workday has the consoles of an acquirer and of the hub, on real nodes.
type workday struct {
	*testNetwork
	node        *client.Client
	member, hub *webClient
}

func newWorkday(t *testing.T) *workday {
	day := &workday{testNetwork: newNetwork(t, 2)}
	open := func(profile string) (*client.Client, *webClient) {
		node, err := day.Client(profile, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(node.Close)
		server := day.serve(node, filepath.Dir(day.Plan.Profiles[profile]))
		server.SetProfilePath(day.Plan.Profiles[profile])
		return node, openLink(t, server, "ask")
	}
	_, day.hub = open("hub")
	day.node, day.member = open("member-1")
	return day
}

func yesterday() string { return time.Now().AddDate(0, 0, -1).Format(time.DateOnly) }

// find returns the first match in a page, as a browser would read it.
func (web *webClient) find(page, pattern string) string {
	web.t.Helper()
	match := regexp.MustCompile(pattern).FindString(page)
	if match == "" {
		web.t.Fatalf("the page lacks %s: %s", pattern, page)
	}
	return html.UnescapeString(match)
}

// finished waits for the task whose progress a page shows.
func (web *webClient) finished(page string) string {
	if !strings.Contains(page, `id="live"`) {
		return page
	}
	link := textBetween(web.t, page, `class="language" href="/`, `"`)
	_, address, _ := strings.Cut(html.UnescapeString(link), "/")
	return web.waitForPage(strings.Replace(address, "lang=zh-CN", "", 1))
}

func (web *webClient) confirm(wantStatus int, plan string) string {
	web.t.Helper()
	return web.post(wantStatus, web.find(plan, `[a-z][\w/-]*\?form=\w+`))
}

func (web *webClient) reportMerchants(lines string, fields ...string) {
	tried := web.postReport(200, "m.txt", lines, append(fields, "kind", "merchant", "level", "1")...)
	wantTexts(web.t, web.finished(web.post(200, web.find(tried, `report/\d+`))), "The report was submitted")
}

// checkPayment checks a payment as a payment system does, and returns the address of its page.
func checkPayment(t *testing.T, node *client.Client, fields ...string) string {
	t.Helper()
	question := &client.Question{}
	for field := range slices.Chunk(fields, 2) {
		if err := question.Set(field[0], field[1]); err != nil {
			t.Fatal(err)
		}
	}
	answer, err := node.Check(t.Context(), question)
	if err != nil {
		t.Fatal(err)
	}
	return "decisions/" + answer.DecisionId
}

// pay checks a real payment at the member's node.
func (day *workday) pay(t *testing.T, merchant, order, amount string) {
	t.Helper()
	checkPayment(t, day.node, "payee.merchant", merchant, "amount_decimal", amount, "currency", "CNY", "transaction_id", order)
}

// pay looks a payment up in the console.
func (web *webClient) pay(merchant, order, amount string) string {
	return web.post(200, "ask", "role", "payee", "kind", "merchant", "value", merchant, "amount_decimal", amount, "currency", "CNY", "transaction_id", order, "channel", "app")
}

// reportPrepaidRisk lets the listings end so soon that an escrow can be decided at once.
func (day *workday) reportPrepaidRisk() {
	for _, web := range []*webClient{day.hub, day.member} {
		web.reportMerchants("0102/4711\n", "code", "13", "expires", time.Now().AddDate(0, 0, 5).Format(time.DateOnly))
	}
}

func (web *webClient) startEscrow() string {
	return web.find(web.post(200, "escrows", "value", "0102/4711", "clause", "9.2"), `escrows/\w{32}`)
}

func TestAnUploadIsFoundAndUndone(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	var wrong strings.Builder
	for i := range 2500 {
		fmt.Fprintf(&wrong, "0102/W%d\n", i)
	}
	web.reportMerchants(wrong.String(), "code", "12")
	web.reportMerchants("0102/R1\n0102/R2\n", "code", "12")
	page := web.waitForPage("listings")
	wantInOrder(t, page, "Upload of 2 records", "Upload of 2,500 records")
	wantTexts(t, web.waitForPage(web.find(page, `listings\?open=[^"]*`)), "about?subject=merchant~", ">Lift<")
	span := web.find(web.find(textBetween(t, page, "2,500 records", "</tr>"), `range=[\d-]+`), `[\d-]+`)

	byHub := []string{"range", span, "reporter", day.node.Profile().Reporter, "act"}
	wantTexts(t, day.hub.finished(day.hub.post(200, "undo", append(byHub, "suspend")...)), "suspended: 2500")
	web.waitForText("listings", "2,500 suspended")
	wantTexts(t, day.hub.finished(day.hub.post(200, "undo", append(byHub, "resume")...)), "reinstated: 2500")

	wantTexts(t, web.post(400, "undo", "range", span, "reporter", strings.Repeat("0a", 16)), "only the hub can undo")
	wantTexts(t, web.finished(web.get(200, "undo?range="+span)), "Undo all 2,500")
	wantTexts(t, web.pay("0102/W7", "T-1", "1"), "reported the merchant")
	wantTexts(t, web.finished(web.post(200, "undo", "range", span)), "Records undone: 2500")
	wantTexts(t, web.pay("0102/W7", "T-2", "1"), "No risk was found")
	wantTexts(t, web.pay("0102/R1", "T-3", "1"), "reported the merchant")
	web.waitForText("listings", "2,500 undone")
	wantTexts(t, web.finished(web.get(200, "undo?range="+span)), "Skips 2,500 listings that an earlier undo already reverted.")
}

func TestALookBackTaskClosesWithItsWork(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	day.pay(t, "0102/A", "T-1", "9000")
	day.pay(t, "0102/B", "T-2", "20")
	web.pay("0102/B", "T-3", "1,000") // a look-up raises no alert, so it adds nothing to the sums below
	day.hub.reportMerchants("0102/A\n", "code", "12")
	day.hub.reportMerchants("0102/B\n", "code", "12")
	web.waitForText("inbox?all=no", "Look-back 2")
	web.postFile(200, "names", "m.txt", []byte("0102/A\n0102/B\n"))
	page := web.get(200, "alerts?by=money")
	wantInOrder(t, page, "0102/A", "9,000.00 CNY", "0102/B", "20.00 CNY")
	wantTexts(t, web.post(200, web.find(page, `alerts/[\d.]+`), "action", "hold_funds"), "The related inbox task is closed")
	wantTexts(t, web.get(200, "inbox?all=no"), "Look-back 1", "20.00 CNY")

	web.post(200, "inbox-name", "name", "Li")
	page = web.post(200, "exceptions", "kind", "merchant", "value", "0102/A", "advice", "allow", "until", dateInAMonth(), "comment", "known")
	wantInOrder(t, page, "<bdi>0102/A</bdi>", "Li", "just now", "High-risk merchant")
}

func TestManyEntriesLeaveOutThoseOfOthersAndNewOnes(t *testing.T) {
	node := &fakeNode{}
	node.inbox = []*apiv1.InboxEntry{
		{Id: "a", Cursor: 1, What: "subject_listed", State: "new"},
		{Id: "b", Cursor: 2, What: "subject_listed", State: "taken", By: "Li"},
		{Id: "other kind", Cursor: 3, What: "report_lifted", State: "new"},
		{Id: "later", Cursor: 4, What: "subject_listed", State: "new"},
	}
	web := openConsole(t, node, "")
	wantTexts(t, web.post(400, "inbox-many?what=customers", "state", "done"), "no open task is selected")
	page := web.finished(web.post(200, "inbox-many?what=customers", "all_until", "3", "state", "taken", "by", "Wang"))
	wantTexts(t, page, "Tasks updated: 1.", "assigned to colleagues: 1.")
	if got := node.handledEntries; len(got) != 1 || got[0].Id != "a" || got[0].By != "Wang" {
		t.Errorf("handled %v", got)
	}
}

func TestAllEntriesOfAnotherNodeAreNotClosedUnseen(t *testing.T) {
	shown, current := loop.NewCursorTag("n2"), loop.NewCursorTag("n3")
	node := &fakeNode{}
	node.inbox = []*apiv1.InboxEntry{{Id: "unseen", Cursor: current.Cursor(1), What: "subject_listed", State: "new"}}
	web := openConsole(t, node, "")
	page := web.post(400, "inbox-many?what=customers", "all_until", fmt.Sprint(shown.Cursor(40)), "state", "done")
	wantTexts(t, page, "reload the inbox")
	if len(node.handledEntries) > 0 {
		t.Errorf("handled %v", node.handledEntries)
	}
	page = web.post(200, "inbox-many?what=customers", "all_until", fmt.Sprint(current.Cursor(1)), "state", "done")
	wantTexts(t, web.finished(page), "Tasks updated: 1.")
}

func TestAnEscrowIsStartedFilledAndDecided(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	web.post(400, "escrows", "value", "0102/4711", "clause", "9.2")
	day.reportPrepaidRisk()
	escrow := web.startEscrow()
	add := func(status int, rows string) string {
		return web.postFile(status, escrow+"/orders", "o.csv", []byte("order,amount,merchant\n"+rows), "paid_by", "other", "currency", "CNY")
	}
	wantTexts(t, add(400, "T-1,5.00,0102/4711\nT-2,x,0102/4711\n"), "line 3")
	wantTexts(t, add(400, "T-1,5.00,0102/1\n"), "does not match")
	wantTexts(t, web.postFile(400, escrow+"/orders", "o.csv", []byte("order,amount\nT-1,5.00\n"), "amount", "7"), "applies only to a single order entered here")
	older, plan := add(200, "T-9,1.00,4711\n"), add(200, "T-1,500.00,4711\nT-2,80.50,4711\n")
	wantTexts(t, web.confirm(400, older), "replaced by a newer one")
	web.confirm(200, plan)
	wantTexts(t, web.finished(web.post(200, "search", "q", "0102/4711")), "It is in escrow")
	wantTexts(t, web.post(400, escrow, "decision", "end", "kept", "2", "open", "5.00 CNY", "words", "x"), "have just changed")
	wantInOrder(t, web.get(200, "escrows"), "0102/4711", "580.50 CNY")
	wantTexts(t, web.confirm(200, web.post(200, escrow, "do", "preview", "decision", "return", "kept", "2", "words", "closed down")), "to be returned")
}

func TestADayIsClosedAndCorrected(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	day.hub.post(200, "complaints/key")
	web.post(200, "complaints/key")
	send := func(status int, amount string) string {
		return web.postFile(status, "month/close", "p.csv", []byte("time,amount\n"+yesterday()+" 12:00,"+amount+"\n"), "amounts", "yuan", "rail", "netsunion")
	}
	wantTexts(t, send(400, "much"), "line 2")
	wantTexts(t, web.confirm(200, send(200, "12345.00")), "The totals were sent")
	plan := send(200, "54321.00")
	wantInOrder(t, plan, "54,321", "This corrects the day", "12,345", "Replace previous totals")
	web.confirm(200, plan)
	wantTexts(t, send(200, "54321.00"), "already closed with these totals")

	dollars := []byte("time,金额(USD)\n" + yesterday() + " 12:00,5.00\n")
	wantTexts(t, web.postFile(200, "month/close", "p.csv", dollars, "amounts", "yuan"), "5.00 USD")
	wantTexts(t, web.postFile(400, "month/close", "p.csv", dollars, "amounts", "yuan", "currency", "人民币"), "says USD")

	hourly := "time,amount\n"
	for hour := range 24 {
		hourly += fmt.Sprintf("2026-01-05T%02d:00:00Z,100\n", hour)
	}
	plan = web.postFile(200, "month/close", "p.csv", []byte(hourly), "none", "2026-01-09")
	wantTexts(t, plan, "2026-01-05", "2026-01-09", "begin at midnight in")
	if _, offset := time.Date(2026, 1, 5, 0, 0, 0, 0, time.Local).Zone(); offset != 8*60*60 { // that of the rules
		wantTexts(t, plan, "would be on another day")
	}
}

var largeAppRule = []string{
	"fact1", "payment.amount", "is1", ">", "value1", "30", "fact3", "payment.channel", "is3", "==", "value3", "App",
	"id", "Large app", "advice", "step_up", "reason_zh", "大额: \"App\"", "do", "try",
}

func (web *webClient) tryNewRule() (source, after string) {
	page := web.finished(web.post(200, "rules/new", largeAppRule...))
	wantTexts(web.t, html.UnescapeString(page), `payment.amount > 3000 && payment.channel == "app" && payment.currency == "CNY"`)
	return html.UnescapeString(textBetween(web.t, page, "hidden>\n", "</textarea>")), textBetween(web.t, page, `name="after" value="`, `"`)
}

// A company that runs its own network is the hub, and also checks payments.
func TestHubHasAMembersPaymentsListsAndOwnRules(t *testing.T) {
	day := newWorkday(t)
	web := day.hub
	wantInOrder(t, web.get(200, "decisions"), `/decisions" aria-current="page"`, `/listings"`, `/rules"`, `/alerts"`, `/comparison"`, `/month/close"`)
	for _, page := range []string{"alerts", "comparison", "month/close", "exceptions"} {
		web.get(200, page)
	}
	web.finished(web.post(200, "comparison"))

	wantTexts(t, web.get(200, "rules/new"), "for all institutions")
	form := web.get(200, web.find(web.get(200, "own-rules"), `rules/new\?own=\w+`))
	wantTexts(t, form, "applies only at your institution", `name="own" value="yes"`)
	trial := web.finished(web.post(200, "rules/new", append([]string{"own", "yes"}, largeAppRule...)...))
	source := html.UnescapeString(textBetween(t, trial, "hidden>\n", "</textarea>"))
	after := textBetween(t, trial, `name="after" value="`, `"`)
	web.confirm(200, web.postFile(200, "own-rules", "", nil, "source", source, "after", after))
	wantTexts(t, web.pay("0102/1", "T-1", "31"), `class="advice step_up"`)
	wantTexts(t, day.member.pay("0102/1", "T-2", "31"), "No risk was found")
}

func TestAnOwnRuleIsBuiltAndBeginsInShadow(t *testing.T) {
	web := newWorkday(t).member
	source, after := web.tryNewRule()
	page := web.confirm(200, web.postFile(200, "own-rules", "", nil, "source", source, "after", after, "shadow", "large-app"))
	wantTexts(t, web.pay("0102/1", "T-1", "31"), "No risk was found")
	web.confirm(200, web.postFile(200, "own-rules", "", nil, "after", textBetween(t, page, `name="after" value="`, `"`), "on", "own/large-app"))
	wantTexts(t, web.pay("0102/1", "T-2", "31"), `class="advice step_up"`)
	wantTexts(t, web.pay("0102/1", "T-3", "30"), "No risk was found")
	after = textBetween(t, web.get(200, "own-rules"), `name="after" value="`, `"`)
	wantTexts(t, web.postFile(400, "own-rules", "", nil, "source", source, "after", after, "may_stop", "200"), "at most 100")
	page = web.postFile(200, "own-rules", "", nil, "source", source, "after", after, "may_stop", "2.5")
	wantTexts(t, page, "2.5%")
	after = textBetween(t, web.confirm(200, page), `name="after" value="`, `"`)
	wantTexts(t, web.postFile(200, "own-rules", "", nil, "after", after, "shadow", "own/large-app"), "2.5%", "public_reason")
	wantTexts(t, web.postFile(200, "own-rules", "", nil, "source", source, "after", after, "may_stop", "３％"), "3%")
	wantTexts(t, web.post(400, "rules/new", largeAppRule...), "“Short name (Latin letters)”: another rule already has this name")
	mistyped := strings.Replace(source, "payment.amount", "payment.amuont", 1)
	wantTexts(t, web.postFile(400, "own-rules", "", nil, "source", mistyped, "do", "try"), `id="line-6" class="bad"`)
}

func TestARuleSetComesIntoForceInStages(t *testing.T) {
	day := newWorkday(t)
	hub := day.hub
	source, after := hub.tryNewRule()
	page := hub.postFile(200, "rules/edit", "", nil, "source", source, "after", after, "do", "publish")
	wantTexts(t, page, `name="stage" value="shadow"`)
	seenBeforeRollout := textBetween(t, page, `name="active" value="`, `"`)
	wantTexts(t, hub.get(400, "rules/change?do=activate&version=2&stage=some&institution=member-1&institution=membr-2"), "no node belongs to membr-2")
	for i, step := range []struct {
		fields          []string
		atMember, atHub bool
	}{
		{[]string{"stage", "shadow"}, false, false},
		{[]string{"stage", "some", "institution", "member-1", "may_stop", "2.5"}, true, false},
		{[]string{"stage", "off"}, false, false},
		{[]string{"stage", "everywhere"}, true, true},
	} {
		form := append([]string{"do", "activate", "version", "2"}, step.fields...)
		if page := hub.post(200, "rules/change", form...); strings.Contains(page, `name="read"`) {
			hub.post(200, "rules/change", append(form, "read", shownValuesHash(t, page))...)
		}
		if i == 0 {
			wantTexts(t, hub.post(400, "rules/change", "do", "activate", "version", "2", "active", seenBeforeRollout), "has changed since you opened")
		}
		await.Condition(t, fmt.Sprint("the stage ", step.fields), func() bool {
			isStopped := func(web *webClient) bool {
				return !strings.Contains(web.pay("0102/1", fmt.Sprint("T-", i), "31"), "No risk was found")
			}
			return isStopped(day.member) == step.atMember && isStopped(hub) == step.atHub
		})
	}
	wantTexts(t, hub.postFile(400, "rules/edit", "", nil, "source", source, "after", after, "do", "publish"), "has come into force since")
}

func TestARequestIsReadAndApproved(t *testing.T) {
	day := newWorkday(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	applicant := joining.Applicant(filepath.Join(t.TempDir(), "acme"))
	wish := joining.Wish{Kind: joining.NewInstitution, Institution: "acme", Raft: "127.0.0.1:1", API: "127.0.0.1:2", HTTP: "127.0.0.1:3"}
	request, err := applicant.Request(wish, joining.Credentials{})
	must(err)
	send := func(status int, fingerprint joining.Fingerprint, vetted string) string {
		return day.hub.postFile(status, "institutions/request", "r.txt", request.Text(), "fingerprint", string(fingerprint), "vetted", vetted)
	}
	unsigned := request.Fingerprint()
	wantTexts(t, send(200, unsigned, ""), "Network membership", "risknet ca sign")

	certificate, err := os.ReadFile(filepath.Join(day.Plan.Dir, "ca.pem"))
	must(err)
	key, err := os.ReadFile(filepath.Join(day.Plan.Dir, "ca.key"))
	must(err)
	ca, err := identity.LoadAuthority(certificate, key)
	must(err)
	grants, err := request.Grants(ca.Network(), joining.Terms{Institution: "acme", Node: "acme-1", Role: "member"})
	must(err)
	must(request.Certify(ca, grants))
	wantTexts(t, send(400, joining.Fingerprint(strings.Repeat("1", 32)), "licence"), "nothing was done")
	keptFile := textBetween(t, send(400, request.Fingerprint(), ""), `name="kept_file" value="`, `"`)
	plan := day.hub.postFile(200, "institutions/request", "", nil, "kept_file", keptFile, "fingerprint", string(request.Fingerprint()), "vetted", "licence")
	wantTexts(t, plan, "only one voter")
	page := day.hub.confirm(200, plan)

	file := filepath.Join(t.TempDir(), "answer.txt")
	must(os.WriteFile(file, []byte(day.hub.get(200, day.hub.find(page, `answers/\d+\?file=yes`))), 0o600))
	answer, err := joining.ReadAnswer(file)
	must(err)
	wantTexts(t, page, string(answer.Fingerprint()))
	_, err = applicant.Open(answer)
	must(err)

	t.Run("the sandbox lists the test identifiers", day.testMoveToSandbox)
}

func (day *workday) testMoveToSandbox(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	hub, err := day.Client("hub", "")
	must(err)
	defer hub.Close()
	author, err := hub.Author(t.Context())
	must(err)
	public, private, err := ed25519.GenerateKey(nil)
	must(err)
	key := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(public)}
	admission := admin.Admission{Name: "firm", Role: risk.RoleMember, Keys: []risk.PublicKey{key}}
	application, err := admin.Draft(author, admission)
	must(err)
	must(application.Cosign(private, admission))
	_, err = application.Send(t.Context(), author)
	must(err)
	move := "institutions/" + application.Reporter + "/move"
	for _, stage := range []string{"vetted", "sandbox"} {
		day.hub.post(200, move, "to", stage, "read", shownValuesHash(t, day.hub.get(200, move+"?to="+stage)))
	}
	listings := 0
	must(hub.Export(t.Context(), false, func(*apiv1.Listing) error {
		listings++
		return nil
	}))
	if listings == 0 {
		t.Error("nothing is listed")
	}
}

func TestPagesOfRangesAndDomainsKnowTheirAdvice(t *testing.T) {
	web := newWorkday(t).member
	for kind, value := range map[string]string{"ip": "93.184.216.0/24", "domain": "pay.shop.example.com"} {
		web.finished(web.post(200, web.find(web.postReport(200, "", "", "kind", kind, "value", value), `report/\d+`)))
		about := web.find(web.post(200, "listings", "kind", kind, "value", value), `about\?subject=[^"]*`)
		wantTexts(t, web.get(200, about), `class="advice step_up"`)
	}
}

func TestATaskAboutOurOwnListingClosesWithAResult(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	day.pay(t, "0102/A", "T-1", "9")
	web.reportMerchants("0102/A\n", "code", "12")
	entry := textBetween(t, web.waitForText("inbox?what=passed", "Look-back 1"), `name="entry" value="`, `"`)
	wantTexts(t, web.finished(web.post(200, "inbox-many", "entry", entry, "state", "done", "result", "confirmed")), "Tasks updated: 1.")
}
