package console_test

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

// offices has the consoles of the hub and of member-1, on real nodes.
type offices struct {
	*desktest.Site
	nodes         *testNetwork
	member        *client.Client
	hub, acquirer *webClient
}

func newOffices(t *testing.T) *offices {
	s := &offices{Site: desktest.New(t)}
	s.nodes, s.member = &testNetwork{Local: s.Network, t: t}, s.Client("member-1")
	open := func(name string) *webClient {
		profile := s.Network.Plan.Profiles[name]
		server := s.nodes.serve(s.Client(name), filepath.Dir(profile))
		server.SetProfilePath(profile)
		return openLink(t, server, "ask")
	}
	s.hub, s.acquirer = open("hub"), open("member-1")
	return s
}

// pay checks a payment without a payer, verifies its advice, and returns the address of its page.
func (s *offices) pay(order, merchant, wantAdvice string) string {
	s.T.Helper()
	check := desktest.Payment(order, merchant, 0)
	check.Subjects = check.Subjects[:1]
	answer := s.Pay(check)[0]
	if answer.Advice != wantAdvice {
		s.T.Fatalf("%s: got %v, want %s", order, answer, wantAdvice)
	}
	await.Condition(s.T, "the decision is stored", func() bool {
		_, err := s.member.Decision(s.T.Context(), answer.DecisionId)
		return err == nil
	})
	return "decisions/" + answer.DecisionId
}

// headline returns the first verdict of a page.
func headline(t *testing.T, page string) string {
	t.Helper()
	return textBetween(t, page, `class="card verdict"`, "</section>")
}

func wantNoTexts(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(page, text) {
			t.Errorf("page contains %q: %s", text, page)
		}
	}
}

const denyMerchants = `name: staged
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: no-merchants, phase: [pre, in], when: "!payee.victim", advice: deny, reason: {en: No merchant is paid., zh: 不向商户付款。}}
`

func TestARuleAtOneInstitutionShowsInItsReplayAndOnItsSubjects(t *testing.T) {
	s := newOffices(t)
	hub := s.Client("hub")
	author, err := client.NewAuthor(t.Context(), hub)
	s.Must(err)
	version, err := hub.PublishRules(t.Context(), author, []byte(denyMerchants))
	s.Must(err)
	s.Decide(&risk.SetRulesStage{Version: version, Stage: risk.RulesAtSomeInstitutions, StopLimitPPM: risk.DefaultStopLimit, Institutions: []string{"member-1"}})
	size := fmt.Sprint(s.Check("member-1", "payee.merchant", badMerchant).Size)

	auditor := openConsole(t, s.Client("auditor"), "")
	replay := func(institution string) (page string) {
		form := url.Values{"size": {size}, "institution": {institution}, "role": {"payee"}, "kind": {"merchant"}, "value": {badMerchant}}
		response, err := auditor.client.PostForm(auditor.baseURL+"then", form)
		await.Condition(t, "the replay has ended", func() bool {
			s.Must(err)
			body, readErr := io.ReadAll(response.Body)
			s.Must(errors.Join(readErr, response.Body.Close()))
			if page = string(body); !strings.Contains(page, `id="live"`) {
				return true
			}
			response, err = auditor.client.Get(response.Request.URL.String())
			return false
		})
		return page
	}
	question := replay("")
	wantTexts(t, question, "was active only at member-1")
	wantNoTexts(t, question, `class="card verdict"`)
	for _, c := range [][2]string{{"member-1", "deny"}, {"member-2", "allow"}, {"member-1", "deny"}} {
		wantTexts(t, headline(t, replay(c[0])), `class="advice `+c[1])
	}

	page := s.acquirer.finished(s.acquirer.post(200, "search", "q", "merchant:0102/NEW"))
	wantTexts(t, headline(t, page), `class="advice deny"`, "No merchant is paid.")
	wantTexts(t, s.acquirer.get(200, "decisions?all=yes&"+s.acquirer.find(page, `subject=merchant~[^"&#]*`)), "No matching decisions")
}

func TestASubjectShowsOwnBlocksTerminationsAndLaterListings(t *testing.T) {
	s := newOffices(t)
	web := s.acquirer
	const phone = "13905718888"
	_, err := s.member.PutOverride(t.Context(), client.Exception{Kind: risk.KindPhone, Value: phone, Advice: risk.Deny, Until: time.Now().AddDate(0, 0, 9), Comment: "case 17"})
	s.Must(err)
	results := web.finished(web.post(200, "search", "q", phone))
	wantTexts(t, results, `class="advice deny"`, "case 17")
	wantNoTexts(t, results+web.get(200, web.find(results, `about\?subject=phone[^"]*`)), "not listed", "Not listed")

	start := time.Now().AddDate(0, 0, 10).Format(time.DateOnly)
	s.Import("member-1", "merchant,code,level,effective\n0102/LATER,12,1,"+start+"\n")
	s.Check("member-1", "merchant", "0102/LATER")
	s.nodes.awaitSync()
	subject := web.finished(web.post(200, "search", "q", "merchant:0102/LATER"))
	listing := web.get(200, web.find(subject, `listings/[\d.]+\?[^"]*`))
	for _, page := range []string{subject, listing} {
		wantTexts(t, page, "comes into force on "+start, "not in force until "+start)
		wantNoTexts(t, page, ">active<", "No longer listed")
	}

	s.Import("member-1", "merchant,code,level,purposes\n"+badMerchant+",12,1,onboarding\n")
	s.Report("member-2", badMerchant)
	for _, page := range []string{web.finished(web.post(200, "search", "q", "merchant:"+badMerchant)), web.pay(badMerchant, "T-1", "1")} {
		wantTexts(t, headline(t, page), `class="advice step_up"`)
		wantTexts(t, page, "before you accept an application")
	}
}

func TestAPaymentsHeadlineIsItsLatestState(t *testing.T) {
	s := newOffices(t)
	web := s.acquirer
	s.Report("member-2", badMerchant)
	const verifyButton, releaseButton = "Mark as verified", `id="release"`

	check := desktest.Payment("V-1", badMerchant, 1)
	verified := "decisions/" + s.Pay(check)[0].DecisionId
	released := s.pay("T-1", badMerchant, "step_up")
	wantTexts(t, web.get(200, verified), verifyButton)
	page := web.post(200, verified+"/identified")
	wantTexts(t, headline(t, page), "The payer was verified.")
	wantNoTexts(t, page, verifyButton)
	wantTexts(t, web.get(200, "decisions?transaction=V-1"), "V-1")
	if rows := strings.Count(web.get(200, "decisions.csv?transaction=V-1"), "V-1"); rows != 1 {
		t.Errorf("opening the page made %d checks of the payment, want 1", rows)
	}
	s.Pay(check)
	s.Note("charged_back", "V-1")
	page = web.waitForText(verified, "Recorded outcome")
	wantTexts(t, headline(t, page), "charged back")
	wantInOrder(t, page, "charged back", "The decision as it was made", `class="advice step_up"`, "The payer was verified.")
	wantNoTexts(t, page, verifyButton, releaseButton)

	wantTexts(t, web.post(200, released, "result", "confirmed_good"), releaseButton)
	s.hub.post(200, "complaints/key")
	seen := textBetween(t, web.get(200, released+"/release"), `name="seen" value="`, `"`)
	web.post(200, released+"/release", "ground", "wrong_facts", "seen", seen)
	page = web.get(200, released)
	wantTexts(t, headline(t, page), "Released as a false positive")
	wantTexts(t, textBetween(t, page, `class="timeline"`, "</ol>"), "Released as a false positive")
	wantNoTexts(t, page, releaseButton)
	wantTexts(t, headline(t, web.get(200, s.pay("T-2", badMerchant, "allow"))), "Your institution has set this advice")
}

func TestAMemberWithoutANodeHasAStartPage(t *testing.T) {
	guest, err := newNetwork(t, 1).Client("member-1", "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(guest.Close)
	wantTexts(t, openConsole(t, guest, "").get(200, ""), "require a node of your own", "Check a payment")
}
