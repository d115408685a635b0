//go:build guides || browser

package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

// releaseSite is a network in which member-1 checks payments, and the hub can receive complaints.
type releaseSite struct {
	*desktest.Site
	nodes         *complaintNetwork
	member        *client.Client
	hub, acquirer *webClient
}

func newReleaseSite(t *testing.T, editors ...string) *releaseSite {
	s := &releaseSite{Site: desktest.New(t, editors...)}
	s.nodes = &complaintNetwork{t: t, network: &testNetwork{Local: s.Network, t: t}}
	s.member = s.nodes.connect("member-1")
	s.hub = openLink(t, s.nodes.startConsole("hub"), "")
	s.hub.post(200, "complaints/key")
	s.acquirer = openLink(t, startConsole(t, s.member), "")
	return s
}

// pay checks a payment, verifies its advice, and returns the address of its page.
func (s *releaseSite) pay(order, merchant, wantAdvice string) (page string) {
	s.T.Helper()
	check := desktest.Payment(order, merchant, 0)
	check.Subjects = check.Subjects[:1] // a payer would trigger velocity rules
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

// openForm returns the release page's address and its form.
func (s *releaseSite) openForm(payment string) (page string, form []string) {
	s.T.Helper()
	page = payment + "/release"
	return page, []string{"ground", "wrong_facts", "seen", textBetween(s.T, s.acquirer.get(200, page), `name="seen" value="`, `"`)}
}

func (s *releaseSite) wantExceptions(count int) []*apiv1.Override {
	s.T.Helper()
	exceptions, err := s.member.Overrides(s.T.Context())
	if err != nil || len(exceptions) != count {
		s.T.Fatalf("got exceptions %v and error %v, want %d exceptions", exceptions, err, count)
	}
	return exceptions
}

func (s *releaseSite) wantRequestsAtHub(count int) {
	s.T.Helper()
	requests, err := s.nodes.connect("hub").PassedToHub(s.T.Context())
	if err != nil || len(requests) != count {
		s.T.Fatalf("got %d requests and error %v, want %d requests", len(requests), err, count)
	}
}

func (s *releaseSite) putException(advice risk.Advice, days int) (expiresAtMS int64) {
	until := time.Now().AddDate(0, 0, days)
	_, err := s.member.PutOverride(s.T.Context(), client.Exception{Kind: risk.KindMerchant, Value: badMerchant, Advice: advice, Until: until, Comment: "case 17"})
	s.Must(err)
	return until.UnixMilli()
}

func TestReleaseHidesOnlyListingsThatWereShownAndDisputed(t *testing.T) {
	s := newReleaseSite(t)
	s.Report("member-2", badMerchant)
	payment := s.pay("T-1", badMerchant, "step_up")
	page, form := s.openForm(payment)
	s.Report("hub", badMerchant)
	wantTexts(t, s.acquirer.post(400, page, form...), "have changed in the meantime", "not in the decision")
	s.wantExceptions(0)
	s.wantRequestsAtHub(0)

	denied := s.acquirer.get(200, s.pay("T-2", badMerchant, "deny"))
	wantTexts(t, denied, "releases nobody", "On the blacklist, with the highest risk level.")
	if strings.Contains(denied, "code 12") {
		t.Errorf("the page shows a listing as numbers: %s", denied)
	}

	_, form = s.openForm(payment)
	for range 2 { // a double click
		wantTexts(t, s.acquirer.post(200, page, form...), "Released:", "Customer receipt")
	}
	s.wantRequestsAtHub(1)
	s.wantExceptions(1)
	s.pay("T-3", badMerchant, "allow")
	await.Condition(t, "the outcome is stored", func() bool {
		decision, err := s.member.Decision(t.Context(), strings.TrimPrefix(payment, "decisions/"))
		return err == nil && decision.LastFinding().GetResult() == "confirmed_good"
	})

	s.hub.post(200, "complaints/passed")
	s.nodes.network.awaitSync()
	complaint, err := s.member.Complaint(t.Context(), firstComplaint(t, s.hub.get(200, "complaints?view=all")), 0)
	s.Must(err)
	s.putException(risk.Allow, 1)
	s.acquirer.post(200, page, form...)
	s.wantRequestsAtHub(0)
	if got := s.wantExceptions(1)[0].ExpiresAtMs; got != complaint.DueMs {
		t.Errorf("the exception expires at %d, want the open complaint's deadline %d", got, complaint.DueMs)
	}
}

func TestReleaseKeepsWhatTheInstitutionHasDecided(t *testing.T) {
	s := newReleaseSite(t)
	s.Report("member-2", badMerchant)
	page, form := s.openForm(s.pay("T-1", badMerchant, "step_up"))
	s.putException(risk.Deny, 1)
	wantTexts(t, s.acquirer.post(400, page, form...), "cannot be released here", "case 17")
	s.wantRequestsAtHub(0)
	s.pay("T-2", badMerchant, "deny")

	longer := s.putException(risk.Allow, 30)
	wantTexts(t, s.acquirer.post(200, page, form...), "Released:")
	if got := s.wantExceptions(1)[0]; got.ExpiresAtMs != longer || got.Comment != "case 17" {
		t.Errorf("the longer exception became %v", got)
	}

	s.Report("member-1", "0102/OWN")
	wantTexts(t, s.acquirer.get(200, s.pay("T-3", "0102/OWN", "step_up")+"/release"), "is your own", "Open the listing")

	s.Note("confirmed_fraud", "T-1")
	s.acquirer.waitForText(page, "not recorded as fraud")
	s.acquirer.post(400, page, form...)
}

func TestReleaseByANonEditorFilesNothing(t *testing.T) {
	s := newReleaseSite(t, "li")
	s.Report("member-2", badMerchant)
	page, form := s.openForm(s.pay("T-1", badMerchant, "step_up"))
	s.acquirer.post(400, page, form...)
	s.wantRequestsAtHub(0)
	s.wantExceptions(0)
}

func TestReleaseAtTheDeskNeedsAnApprover(t *testing.T) {
	s := newReleaseSite(t)
	s.Start()
	officer, approver := s.SignIn("olga", "officers"), s.SignIn("arno", "approvers")
	s.Report("member-2", badMerchant, "0102/LATER")
	page, form := s.openForm(s.pay("T-1", badMerchant, "step_up"))
	proposal := officer.Post(page, form...).Want(200, "Nothing has changed yet")
	s.wantExceptions(0)
	s.wantRequestsAtHub(0)
	seen := approver.Get(proposal.Path).Want(200, "High-risk merchant", "new evidence").Find(`name="seen" value="(\w+)"`)
	approver.Post(proposal.Path+"/release", "seen", seen).Want(200, "Released:", "Customer receipt")
	if got := s.wantExceptions(1)[0].Origin.GetPerson(); got != "olga + arno" {
		t.Errorf("the exception was added by %q", got)
	}
	s.pay("T-2", badMerchant, "allow")

	page, form = s.openForm(s.pay("T-3", "0102/LATER", "step_up"))
	proposal = officer.Post(page, form...)
	seen = approver.Get(proposal.Path).Find(`name="seen" value="(\w+)"`)
	s.Report("hub", "0102/LATER")
	approver.Post(proposal.Path+"/release", "seen", seen).Want(400, "have changed in the meantime")
	s.wantExceptions(1)
}

func TestFailedComplaintAddsNoExceptionUntilARetrySucceeds(t *testing.T) {
	network := newComplaintNetwork(t) // its hub has no sealing key
	network.reportMerchant("member-1", badMerchant)
	acquirer := openLink(t, network.startConsole("member-2"), "")
	s := &releaseSite{Site: &desktest.Site{T: t}, member: network.connect("member-2"), acquirer: acquirer}
	id := network.stopPayment(badMerchant, "T-1")
	await.Condition(t, "the decision is stored", func() bool {
		_, err := s.member.Decision(t.Context(), id)
		return err == nil
	})
	page, form := s.openForm("decisions/" + id)
	wantTexts(t, acquirer.post(400, page, form...), "no exception was added")
	s.wantExceptions(0)
	openLink(t, network.startConsole("hub"), "").post(200, "complaints/key")
	wantTexts(t, acquirer.post(200, page, form...), "Released:")
	s.wantExceptions(1)
}
