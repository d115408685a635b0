package desk_test

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet/desktest"
)

const outdated = "have changed in the meantime"

const (
	casino  = "0102/CASINO-4711"
	waiting = "Nothing has changed yet"
	made    = "The change was approved and applied"
	seen    = `name="seen" value="(\w+)"`
)

func inDays(days int) string { return time.Now().AddDate(0, 0, days).Format(time.DateOnly) }

func startTeam(t *testing.T) (site *desktest.Site, officer, approver *desktest.Browser) {
	t.Parallel()
	site = desktest.New(t).Start()
	return site, site.SignIn("olga", "officers"), site.SignIn("arno", "approvers")
}

func proposeException(b *desktest.Browser, merchant, advice string) desktest.Page {
	return b.Post("exceptions", "kind", "merchant", "value", merchant, "advice", advice, "until", inDays(5), "comment", "visited "+merchant+", call 13905718888")
}

// release expects a waiting proposal in which the approver sees the texts, and waits until it is made.
func release(approver *desktest.Browser, proposal desktest.Page, texts ...string) desktest.Page {
	proposal.Want(200, waiting)
	approver.Post(proposal.Path+"/release", "seen", approver.Get(proposal.Path).Want(200, texts...).Find(seen)).Want(200)
	return approver.Await(proposal.Path, made)
}

// report goes through the trial of a report, and presses its button.
func report(b *desktest.Browser, pairs ...string) desktest.Page {
	tried := b.Upload("report", append(pairs, "kind", "merchant", "code", "12", "level", "1")...).Want(200)
	b.Await(tried.Path, "To be listed")
	return b.Post(tried.Path)
}

func reportOne(b *desktest.Browser, merchant string) {
	b.Await(report(b, "value", merchant).Path, "The report was submitted")
}

func check(site *desktest.Site, institution, merchant string) *apiv1.CheckResponse {
	site.T.Helper()
	q := &client.Question{MinSize: site.Network.Node("n1").Head().Size}
	site.Must(q.Set("payee.merchant", merchant))
	answer, err := site.Client(institution).Check(site.T.Context(), q)
	site.Must(err)
	return answer
}

// wantStopped ignores an answer that is stale, as on a busy machine.
func wantStopped(site *desktest.Site, institution, merchant string, want bool) {
	site.T.Helper()
	var answer *apiv1.CheckResponse
	await.Condition(site.T, "a fresh answer", func() bool {
		answer = check(site, institution, merchant)
		return !answer.Stale
	})
	if (answer.Advice != "allow") != want {
		site.T.Fatalf("%s advises %s for %s", institution, answer.Advice, merchant)
	}
}

func wantInTrail(site *desktest.Site, count int, pattern string) {
	site.T.Helper()
	if got := len(regexp.MustCompile(pattern).FindAllString(site.Trail(), -1)); got != count {
		site.T.Errorf("the trail has %s %d times, want %d:\n%s", pattern, got, count, site.Trail())
	}
}

func TestExceptionNeedsTwoPersonsAndIsReleasedOnce(t *testing.T) {
	site, officer, approver := startTeam(t)
	reportOne(officer, casino)
	both := site.SignIn("bo", "officers", "approvers")
	both.Post("exceptions", "kind", "domain", "value", "qq.com", "advice", "allow", "until", inDays(5), "comment", "a mail").Want(400, "everyone who shares this identifier")
	proposal := proposeException(both, casino, "allow").Want(200, waiting, "someone else must approve it")
	if again := proposeException(both, casino, "allow"); again.Path != proposal.Path {
		t.Error("a form that was sent twice has made two proposals")
	}
	digest := approver.Get(proposal.Path).Want(200, casino, "Current listings: 1", "allow", inDays(5)).Find(seen)
	both.Post(proposal.Path+"/release", "seen", digest).Want(403, "requires a second person")
	site.SignIn("bo", "approvers").Post(proposal.Path+"/release", "seen", digest).Want(403, "requires a second person")
	officer.Post(proposal.Path+"/withdraw").Want(403, "belongs to someone else")
	if officer.Get(proposal.Path).Has(casino) || officer.Get("proposals").Has(casino) {
		t.Error("a third person sees the identifier")
	}
	wantStopped(site, "member-1", casino, true)

	var pressing sync.WaitGroup
	for range 8 {
		pressing.Go(func() { approver.Post(proposal.Path+"/release", "seen", digest, "advice", "deny") })
	}
	pressing.Wait()
	wantStopped(site, "member-1", casino, false)
	wantStopped(site, "member-2", casino, true)
	wantInTrail(site, 1, `"name":"bo","act":"exception.add","step":"proposed"`)
	wantInTrail(site, 1, `"name":"arno","act":"exception.add","step":"released".*"proposer":"bo".*"advice":"allow"`)

	list := officer.Get("exceptions").Want(200, "bo + arno")
	release(approver, officer.Post(list.Find(`(exceptions/extend\?[^"]+)`), "until", inDays(9)), inDays(9))
	release(approver, officer.Post(list.Find(`(exceptions/end\?[^"]+)`)), "allow until "+inDays(9))
	wantStopped(site, "member-1", casino, true)
}

func TestNewExceptionLendsItsIdentifierToNoOther(t *testing.T) {
	site, officer, approver := startTeam(t)
	release(approver, proposeException(officer, "0102/OTHER", "deny"), "0102/OTHER")
	colleague := site.SignIn("bo", "approvers")
	release(colleague, proposeException(officer, casino, "allow"), casino)
	// The colleague has seen only the second identifier.
	list := colleague.Get("exceptions").Want(200, casino)
	if rows := regexp.MustCompile(`(?s)<tr.*?</tr>`).FindAllString(list.HTML, -1); countContaining(rows, casino) != 1 {
		t.Errorf("want %s in one row of %q", casino, rows)
	}
}

func countContaining(texts []string, part string) (count int) {
	for _, text := range texts {
		if strings.Contains(text, part) {
			count++
		}
	}
	return count
}

func TestApproverReleasesOnlyWhatHeHasSeen(t *testing.T) {
	site, officer, approver := startTeam(t)
	proposal := proposeException(officer, casino, "allow")
	digest := approver.Get(proposal.Path).Want(200, "Current listings: 0").Find(seen)
	reportOne(officer, casino)
	approver.Post(proposal.Path+"/release", "seen", digest).Want(400, "have changed since", "Current listings: 1")

	digest = approver.Get(proposal.Path).Find(seen)
	site.Later(24 * time.Hour)
	site.SignIn("arno", "approvers").Post(proposal.Path+"/release", "seen", digest).Want(400, "within 24 hours")
	wantStopped(site, "member-1", casino, true)
}

func TestRestartKeepsOnlyTokens(t *testing.T) {
	site, officer, approver := startTeam(t)
	exception := proposeException(officer, casino, "deny")
	digest := approver.Get(exception.Path).Find(seen)
	upload := report(officer, "file", "0102/A-1\n0102/A-2\n").Want(200, waiting)
	rejected := proposeException(officer, "0102/OTHER", "deny")
	approver.Post(rejected.Path+"/reject", "reason", "no papers").Want(200, "Nothing was changed")

	site.Restart()
	approver = site.SignIn("arno", "approvers")
	approver.Post(upload.Path+"/release").Want(400, "Propose this again")
	approver.Post(rejected.Path+"/release").Want(400, "no longer awaiting approval")
	approver.Post(exception.Path+"/release", "seen", digest).Want(400, "ask the proposer")
	approver.Post(exception.Path+"/identifier", "value", "0102/OTHER").Want(400, "does not match the proposed identifier")
	release(approver, approver.Post(exception.Path+"/identifier", "value", casino), casino)
	wantStopped(site, "member-1", casino, true)
}

func TestUploadAndUndoNeedTwoPersons(t *testing.T) {
	site, officer, approver := startTeam(t)
	const file = "merchant,code\n0102/A-1,12\n0102/A-2,12\nnonsense,12\n"
	upload := report(officer, "file", file)
	wantStopped(site, "member-2", "0102/A-1", false)
	colleague := site.SignIn("ola", "officers")
	for _, page := range []desktest.Page{colleague.Get("report/0"), colleague.Post("report/0"), colleague.Get("report/0/rejects.csv")} {
		page.Want(400, "no longer available")
	}
	colleague.Get(upload.Path + "/file").Want(403)
	approver.Get(upload.Path+"/file").Want(200, file)
	officer.Post("sign-out").Want(200)

	result := release(approver, upload, "list.csv", "To be listed</dt><dd><bdi>2<")
	wantStopped(site, "member-2", "0102/A-1", true)
	wantInTrail(site, 1, `"step":"released".*"range":"\d+-"`)
	entries := result.Find(`<dd>(\d+-\d+)<`)
	colleague.Post("undo", "range", entries, "act", "suspend").Want(400, "only the hub suspends")
	undo := colleague.Post("undo", "range", entries)
	wantStopped(site, "member-2", "0102/A-1", true)
	release(approver, undo, "New listings to be undone</dt><dd><bdi>2<")
	wantStopped(site, "member-2", "0102/A-1", false)
}

func TestOneOfficerCannotWeakenAListingOrReportMany(t *testing.T) {
	site, officer, approver := startTeam(t)
	reportOne(officer, casino)
	size := site.Network.Node("n1").Head().Size
	report(officer, "value", casino, "level", "3").Want(200, waiting)
	report(officer, "value", "0102/B-1", "here", "deny").Want(200, waiting)
	officer.Await(officer.Upload("report", "kind", "merchant", "value", "0102/B-2\n0102/B-3").Path, "must be exactly one identifier")
	inspection := officer.Upload("inspections", "merchant", "0102/B-4", "result", "failed", "next", inDays(20))
	liftPath := officer.Post("listings", "kind", "merchant", "value", casino).Find(`(listings/[\d.]+/lift\?[^"]+)`)
	extension := officer.Post(strings.Replace(liftPath, "lift", "extend", 1), "until", inDays(60))
	lift := officer.Post(liftPath, "reason", "withdrawn")
	if site.Network.Node("n1").Head().Size != size {
		t.Fatal("the desk has signed before a release")
	}
	release(approver, inspection, "0102/B-4")
	release(approver, extension, casino, inDays(60))
	release(approver, lift, casino, "case closed")
	wantStopped(site, "member-2", casino, false)
	officer.Get(strings.Replace(liftPath, "/lift", "", 1)).Want(200, "proposed by olga, approved by arno")
}

func TestOwnRulesNeedTwoPersons(t *testing.T) {
	site, officer, approver := startTeam(t)
	const set = "name: ours\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" +
		"  - {id: %s, phase: [pre, in], when: %q, advice: deny, reason: {en: All., zh: 全部。}}\n"
	submit := func(do, id, when string) desktest.Page {
		return officer.Upload("own-rules", "do", do, "source", fmt.Sprintf(set, id, when))
	}
	submit("propose", "wrong", "facts.score > 1").Want(400, "facts.score")
	longCondition := "payment.amount == 0 || payment.amount in [" + strings.Repeat("62220212, ", 4999) + "62220213]"
	officer.Await(submit("try", "first", longCondition).Path, ">Activate<")
	first, second := submit("propose", "first", longCondition), submit("propose", "second", "payment.amount == 1")
	wantStopped(site, "member-1", casino, false)
	release(approver, first, "payment.amount == 0")
	wantStopped(site, "member-1", casino, true)
	approver.Post(second.Path+"/release").Want(400, "was activated in the meantime")

	after := officer.Get("own-rules").Find(`name="after" value="([^"]+)"`)
	release(approver, officer.Upload("own-rules", "do", "propose", "after", after, "brake", "off"), "however many")
	release(approver, officer.Upload("own-rules", "do", "propose", "after", after, "set", "none"), "first")
	wantStopped(site, "member-1", casino, false)
}

func TestMoneyNeedsTwoPersonsAndPartnerGetsNoNames(t *testing.T) {
	site, officer, approver := startTeam(t)
	partner := site.Client("member-2")
	hold, err := partner.AskHold(t.Context(), &apiv1.AskHoldRequest{Partner: "member-1", Order: "A-1", Amount: 5000, Currency: "CNY", Code: 12, Hours: 24})
	site.Must(err)
	page := "holds/" + hold.Id
	task := officer.Await(page, "Unassigned.").Find(`(inbox/[^"]+)"`)
	officer.Post(task, "state", "taken", "by", "somebody else").Want(200)
	approver.Await(page, "Assigned to olga")
	officer.Post(page, "act", "allow").Want(200, "Approved: hold the funds")
	release(approver, officer.Post(page, "act", "held", "held-amount", "50", "held-whole", "50", "held-payer", "theirs"), "A-1")
	officer.Post(page, "act", "refused", "refused-reason", "other").Want(400, "has changed in the meantime")
	returned := officer.Post(page, "act", "returned").Want(200, waiting)
	release(approver, officer.Post(page, "act", "released", "released-reason", "delivered"), "Release the funds", "50.00 CNY")
	approver.Post(returned.Path+"/release").Want(400, "has changed in the meantime")
	release(approver, officer.Post("holds/partners", "partner", "member-2", "currency", "CNY", "amount", "500"), "500.00 CNY")
	officer.Get("holds/partners").Want(200, "500.00 CNY")

	site.Restart()
	site.SignIn("vera", "viewers").Get(page).Want(200, "Act on a hold · Approve the hold", "<bdi>olga</bdi>", "proposed by olga, approved by arno")
	var sent string
	site.Must(site.Client("member-1").PartnerMessages(t.Context(), hold.Id, func(m *apiv1.KeptMessage) error {
		sent += m.String()
		return nil
	}))
	if !strings.Contains(sent, "delivered") || strings.Contains(sent, "olga") || strings.Contains(sent, "arno") {
		t.Errorf("the messages of the hold: %s", sent)
	}
}

func TestThirtySessionsWorkAtOnce(t *testing.T) {
	site, _, _ := startTeam(t)
	var people []*desktest.Browser
	for i := range 30 {
		people = append(people, site.SignIn(fmt.Sprint("person-", i), "officers", "approvers"))
	}
	site.Later(6 * time.Minute) // so all ask the provider again
	var working sync.WaitGroup
	for i, person := range people {
		working.Go(func() {
			merchant := fmt.Sprintf("0102/SHOP-%02d", i)
			reportOne(person, merchant)
			person.Post("search", "q", merchant)
			person.Post("ask", "role", "payee", "kind", "merchant", "value", merchant)
			release(people[(i+1)%len(people)], proposeException(person, merchant, "allow"), merchant)
			person.Get("search/0").Want(200, merchant)
			person.Get("ask/0").Want(200, merchant)
			for _, page := range []string{"inbox", "alerts", "complaints", "decisions.csv"} {
				person.Get(page).Want(200)
			}
		})
	}
	working.Wait()
	wantInTrail(site, 30, `"act":"exception.add","step":"done"`)
}

func TestTheApproverSeesWhatAnUploadShortens(t *testing.T) {
	site, officer, approver := startTeam(t)
	file := func(days int) string {
		return "merchant,expires\n0102/A-1," + inDays(40) + "\n0102/A-2," + inDays(days) + "\n0102/A-3," + inDays(days) + "\n"
	}
	release(approver, report(officer, "file", file(40)), "To be listed</dt><dd><bdi>3<")
	release(approver, report(officer, "file", file(40)), "Already listed</dt><dd><bdi>3<", "Ending earlier</dt><dd><bdi>0<")
	release(approver, report(officer, "file", file(2)), "Already listed</dt><dd><bdi>1<", "Ending earlier</dt><dd><bdi>2<")
	wantInTrail(site, 1, `"ending_earlier":"2"`)

	// A proposal cannot shorten what a colleague has extended since.
	correction := report(officer, "file", file(40))
	proposal := report(officer, "file", file(2))
	digest := approver.Get(proposal.Path).Want(200, "Ending earlier</dt><dd><bdi>0<").Find(seen)
	release(approver, correction, "Extended</dt><dd><bdi>2<")
	approver.Post(proposal.Path+"/release", "seen", digest).Want(400)
	wantNotOn(t, approver.Get(proposal.Path).Want(200, outdated), `id="release"`)
	release(approver, report(officer, "file", file(2)), "Ending earlier</dt><dd><bdi>2<", "in which it changes: 2")
}
