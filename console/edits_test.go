//go:build guides

package console_test

import (
	"html"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func TestFraudEndsTheReleaseOfItsPayment(t *testing.T) {
	s := newReleaseSite(t)
	s.Report("member-2", badMerchant)
	payment := s.pay("T-1", badMerchant, "step_up")
	page, form := s.openForm(payment)
	s.acquirer.post(200, page, form...)
	s.pay("T-2", badMerchant, "allow")
	s.acquirer.post(200, payment, "result", "confirmed_fraud")
	s.wantExceptions(0)
	s.pay("T-3", badMerchant, "step_up")

	stopped := s.pay("T-4", badMerchant, "step_up")
	s.putException(risk.Allow, 5)
	s.acquirer.post(200, stopped, "result", "confirmed_fraud")
	s.wantExceptions(1) // it is no release

	s.hub.post(200, "complaints/passed")
	reporter := s.nodes.connect("member-2")
	var waiting *apiv1.InboxEntry
	await.Condition(t, "the reporter has a task", func() bool {
		err := reporter.Inbox(t.Context(), 0, nil, func(e *apiv1.InboxEntry) error {
			if e.AwaitsComplaintResponse() {
				waiting = e
			}
			return nil
		})
		return err == nil && waiting != nil
	})
	web := openConsole(t, reporter, "")
	web.post(200, "inbox-many", "entry", waiting.Id, "state", "done")
	web.waitForText("inbox/many/0", "Still open until you respond")
	wantTexts(t, web.post(400, "inbox/"+waiting.Id, "state", "done"), "waiting for your response")
}

func TestFraudIsReplacedOnlyAfterAQuestion(t *testing.T) {
	alert := newAlert(1, "T-1", "listed", "")
	decision := &apiv1.Decision{Id: "01", AtMs: alert.CheckedAtMs, Payment: &apiv1.Payment{TransactionId: "T-1"}}
	decision.Outcomes = []*apiv1.PaymentOutcome{{Result: "charged_back"}}
	data := fakeRiskData{alerts: []*apiv1.Alert{alert}, pastDecisions: &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{decision}}}
	node := &reportAcceptingNode{fakeNode: &fakeNode{fakeRiskData: data}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(200, "alerts/41.7"), "<td>charged back</td>")
	question := web.post(200, "alerts/41.7", "transaction", "T-1", "result", "confirmed_good")
	if wantTexts(t, question, "charged back → confirmed good"); len(node.reportedOutcomes) != 0 {
		t.Fatalf("recorded without a question: %v", node.reportedOutcomes)
	}
	wantTexts(t, web.post(200, "alerts/41.7?form="+textBetween(t, question, "?form=", `"`)), "Outcomes recorded: 1.")
}

func TestEditorDoesNotDropAColleaguesRule(t *testing.T) {
	network := newNetwork(t, 1)
	hub, err := network.Client("hub", "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(hub.Close)
	web := openConsole(t, hub, "")
	after := textBetween(t, web.get(200, "rules/edit"), `name="after" value="`, `"`)
	source, err := hub.RuleSource(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	author, err := hub.Author(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	version, err := hub.PublishRules(t.Context(), author, append(source, "# a colleague's\n"...))
	if err == nil {
		_, err = author.Do(t.Context(), &risk.ActivateRules{Version: version}, nil, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	page := web.postWithDocument(400, "rules/edit", "", "", "source", string(source)+"# mine\n", "after", after, "do", "publish")
	sets, err := hub.RuleSets(t.Context())
	if err != nil || len(sets.RuleSets) != int(version) || !strings.Contains(html.UnescapeString(page), "# mine") {
		t.Errorf("got the sets %v and %v, or the text is lost", sets, err)
	}
}

func TestUndoWarnsThatItConcedesAComplaint(t *testing.T) {
	s := newReleaseSite(t)
	s.Report("member-2", badMerchant)
	page, form := s.openForm(s.pay("T-1", badMerchant, "step_up"))
	reporter := s.nodes.connect("member-2")
	conceded := func() []risk.ListingID {
		plan, err := usecase.Undo{Since: time.Now().Add(-time.Hour)}.Plan(t.Context(), reporter, nil)
		s.Must(err)
		if hasWarning := slices.ContainsFunc(plan.Warnings, func(w usecase.Warning) bool { return w.Kind == usecase.UndoConcedes }); hasWarning != (len(plan.Conceded) > 0) {
			t.Fatalf("complaints about %v, but the warnings are %v", plan.Conceded, plan.Warnings)
		}
		return plan.Conceded
	}
	if ids := conceded(); len(ids) != 0 {
		t.Fatalf("before any complaint, the undo concedes %v", ids)
	}
	s.acquirer.post(200, page, form...)
	s.hub.post(200, "complaints/passed")
	await.Condition(t, "the undo names the complaint", func() bool { return len(conceded()) == 1 })
}

func TestAMistypedRecordKeepsItsFormAndSendsNothing(t *testing.T) {
	s := newOffices(t)
	size := func() uint64 {
		s.nodes.awaitSync()
		network, err := s.member.Network(t.Context())
		s.Must(err)
		return network.Head.Size
	}
	before := size()
	wantTexts(t, s.acquirer.postFile(400, "inspections", "", nil, "merchant", "0102/5", "result", "failed"), `value="0102/5"`, `aria-invalid="true"`)
	wantTexts(t, s.acquirer.postReport(400, "", "", "kind", "merchant", "value", "990051"), `value="990051"`, `aria-invalid="true"`)
	if after := size(); after != before {
		t.Errorf("the ledger grew from %d to %d", before, after)
	}
}

func TestAHoldDoesNotNameItsMerchant(t *testing.T) {
	s := newOffices(t)
	hold, err := s.member.AskHold(t.Context(), &apiv1.AskHoldRequest{
		Partner: "member-2", Order: "T-1", Amount: 100, Currency: "CNY", Code: 12, Hours: 24, Merchant: "0102/880011", Words: "paid 0102/880011, no. 880011",
	})
	if err != nil || hold.Words != "paid ***, no. ***" {
		t.Errorf("got %v, %v", hold, err)
	}
}
