package desk_test

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/console/desk/webhook"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet/desktest"
)

func TestTaskBelongsToAPersonAndIsHandedOver(t *testing.T) {
	site, _, _ := startTeam(t)
	site.Later(31 * 24 * time.Hour) // so olga has not signed in lately
	first, second := site.SignInAs("first", "王芳", "officers"), site.SignInAs("second", "王芳", "officers")
	site.SignIn("arno", "approvers")
	hold, between, other := site.AskHold("A-1", casino), site.AskHold("A-2", desktest.Shop), site.AskHold("A-3", casino)
	task := "inbox/hold-" + hold.Id
	inbox := first.Await("inbox?all=no", other.Id)
	if strings.Index(inbox.HTML, other.Id) > strings.Index(inbox.HTML, between.Id) {
		t.Error("the tasks about one merchant do not stand together")
	}
	first.Post(task, "state", "taken").Want(200, "Mine 1")
	wantNotOn(t, second.Get("inbox?all=no").Want(200, "Reassign to me"), "Mine")
	second.Post(task, "state", "new").Want(409, "a colleague with the same name as you")

	wantNotOn(t, first.Get(task).Want(200, "王芳 · second", "A-3"), "olga", "arno", "A-2")
	first.Post(task+"/note", "to", "id-of-olga", "note", "lost").Want(400, "in the last 30 days")
	first.Post(task+"/note", "to", "second", "note", "called 13905718888 <b>twice</b>").Want(200, "Assigned to 王芳", "twice")
	site.Restart()
	first, second = site.SignInAs("first", "王芳", "officers"), site.SignInAs("second", "王芳", "officers")
	second.Get("inbox").Want(200, "Tasks assigned to you by colleagues: 1", "Notes: 1")
	wantNotOn(t, second.Get(task).Want(200, "Assigned to you.", "Assigned by", "<b>twice</b>", "Update a task · added a note"), "lost")
	wantNotOn(t, first.Get("inbox?all=no"), "Mine")
	wantNotStored(site, "13905718888", "A-1")
	if strings.Contains(site.Trail(), "twice") {
		t.Error("the trail has a note")
	}
}

func TestTrailAnswersAnInspector(t *testing.T) {
	site, officer, approver := startTeam(t)
	payment := "decisions/" + site.Pay(desktest.Payment("T-1", casino, 1))[0].DecisionId
	officer.Await(payment, "T-1")
	reportOne(site.SignIn("rita", "officers"), casino)
	listing := approver.Post("listings", "kind", "merchant", "value", casino).Find(`(listings/[\d.]+\?[^"]+)"`)
	approver.Get(listing).Want(200, "Report to the network", "<bdi>rita</bdi>")

	task := officer.Await("inbox?all=no", "passed before").Find(`name="entry" value="(payments-[^"]+)"`)
	officer.Await(officer.Post("inbox-many?all=no", "entry", task, "state", "done", "result", "wrong").Path, "Tasks updated: 1")
	release(approver, proposeException(officer, casino, "allow")).Want(200, "Proposal details", ">allow<", inDays(5), "visited ***")
	officer.Upload("month/close", "do", "confirm", "rail", "netsunion", "file", "time,amount_decimal,currency\n"+inDays(-1)+" 12:00:00,5.00,CNY\n").Want(200, waiting)

	site.Restart()
	approver = site.SignIn("arno", "approvers")
	readers := approver.Get(approver.Get(payment).Find(`desk/(trail\?about=[^"]+)"`)).Want(200, "<bdi>olga</bdi>", "View")
	wantNotOn(t, readers, "<bdi>rita</bdi>")
	approver.Get("trail?act=task&who=person%2Fid-of-olga").Want(200, "inbox/"+task, "Found to be incorrect")
	approver.Get("trail?act=changes&day="+inDays(0)).Want(200, "Close a day", "Days: <bdi>"+inDays(-1))
	approver.Get("trail?day="+inDays(-1)).Want(200, "No matches in the audit log")
	approver.Get("trail?day=yesterday").Want(400, "invalid date")
	bySubject := approver.Post("trail", "kind", "merchant", "value", casino).Want(200, "<bdi>rita</bdi>", "Advice: <bdi>allow", "proposed by olga, approved by arno")
	wantNotOn(t, bySubject, "Days:")
	openMerchant(approver, casino).Want(200, "Add an exception · allow", "Exception until")
	wantNotStored(site, "CASINO")
}

func TestProposerHearsOfARejectionAndALoss(t *testing.T) {
	site, officer, approver := startTeam(t)
	site.Pay(desktest.Payment("T-1", casino, 1), desktest.Payment("T-2", casino, 2))
	site.Note("confirmed_good", "T-1")
	const set = "name: ours\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" +
		"  - {id: all, phase: [pre, in], when: payment.amount > 100, advice: deny, reason: {en: All., zh: 全部。}}\n"
	rule := officer.Upload("own-rules", "do", "propose", "source", set)
	approver.Await(rule.Path, "Payments in the last 7 days").Want(200, "2 payments", "the brake will roll back rules above")
	rejected := proposeException(officer, casino, "allow")
	approver.Post(rejected.Path+"/reject", "reason", " ").Want(400, "tell the proposer why")
	approver.Post(rejected.Path+"/reject", "reason", casino+" has no papers; call 13905718888").Want(200, "*** has no papers")

	site.Restart()
	officer = site.SignIn("olga", "officers")
	officer.Get("inbox").Want(200, "arno rejected your proposal “Add an exception”: *** has no papers", "“Change own rules” was lost")
	wantNotOn(t, site.SignIn("rita", "officers").Get("inbox"), "your proposal", "Your proposal")
	officer.Get(rejected.Path).Want(200, "has no papers")
	site.Restart()
	wantNotOn(t, site.SignIn("olga", "officers").Get("inbox").Want(200, "was lost"), "rejected your proposal")
	wantNotStored(site, "CASINO", "13905718888")
	if strings.Contains(site.Trail(), "papers") {
		t.Error("the trail has a reason")
	}
}

var (
	offer  = regexp.MustCompile(`<a [^>]*href="/desk/([^"#]*)|<form [^>]*method="post"[^>]* action="/desk/([^"#]*)`)
	values = regexp.MustCompile(`[0-9a-f]{32}|[A-Z2-7]{26}|\d+`)
)

func TestNoPageOffersWhatTheRoleMayNotDo(t *testing.T) {
	site, officer, approver := startTeam(t)
	site.PlantRing()
	site.Report("member-2", desktest.Second)
	reportOne(officer, desktest.Third)
	release(approver, proposeException(officer, casino, "deny"))
	proposeException(officer, desktest.Shop, "deny")
	site.Pay(desktest.Payment("S-1", desktest.Second, 1))
	officer.Await("inbox?all=no", "passed before")
	for _, person := range []*desktest.Browser{site.SignIn("vera", "viewers"), approver, officer} {
		pages, isSeen := []string{"inbox", "listings?view=all", openMerchant(person, desktest.Shop).Path}, map[string]bool{}
		for ; len(pages) > 0; pages = pages[1:] {
			page := person.Get(pages[0])
			if page.Status == 403 || page.Status == 500 {
				t.Errorf("%s is offered %s, and gets %d", person.User.PreferredUsername, pages[0], page.Status)
			}
			for _, match := range offer.FindAllStringSubmatch(page.HTML, -1) {
				link, form := html.UnescapeString(match[1]), html.UnescapeString(match[2])
				kind := values.ReplaceAllString(link+" "+form, "")
				if isSeen[kind] || strings.Contains(link, "lang=") || strings.Contains(link, "theme=") || form == "sign-out" {
					continue
				}
				isSeen[kind] = true
				if form == "" {
					pages = append(pages, link)
				} else if person != officer && person.Post(form).Status == 403 {
					t.Errorf("%s offers %s the form %s", page.Path, person.User.PreferredUsername, form)
				}
			}
		}
		if len(isSeen) < 50 {
			t.Errorf("%s has seen only %d kinds of link", person.User.PreferredUsername, len(isSeen))
		}
	}
}

func TestWebhookHearsOfAHoldAndDelaysNothing(t *testing.T) {
	t.Parallel()
	messages, answer := make(chan string), make(chan string)
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Text struct{ Content string } }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		messages <- body.Text.Content
		_, _ = io.WriteString(w, <-answer)
	}))
	t.Cleanup(chat.Close)
	t.Cleanup(func() { close(answer) })
	site := desktest.New(t)
	site.Config.Webhook = webhook.Config{URLFile: filepath.Join(t.TempDir(), "url"), Body: `{"msgtype":"text","text":{"content":"{{text}}"}}`}
	site.Must(os.WriteFile(site.Config.Webhook.URLFile, []byte(chat.URL+"/send?key=SECRET\n"), 0o600))
	hold := site.AskHold("A-1", casino)
	await.Condition(t, "the hold has arrived", func() bool { return site.HasTask("hold-" + hold.Id) })
	officer := site.Start().SignIn("olga", "officers")
	want := fmt.Sprintf(`^risknet\nA partner requested a hold, due [-0-9]+ [0-9:]+ [-+:0-9]+\n%s/desk/inbox$`, site.Config.People.URL)
	if got := <-messages; !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("got the message %q", got)
	}
	proposeException(officer, casino, "deny").Want(200, waiting) // while the chat does not answer
	answer <- `{"errcode":93000}`
	await.Condition(t, "the refusal is logged", func() bool { return strings.Contains(string(site.Read(filepath.Join(site.Dir, "desk.log"))), "93000") })
	wantNotStored(site, "SECRET", strings.TrimPrefix(chat.URL, "http://"))
}
