package main

import (
	"cmp"
	"encoding/json"
	"os"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
)

func (r *release) hasProtocol10Data() bool { return r.Protocol >= namedListsProtocol }

// protocol10Facts are values that useProtocol10 leaves in a node.
var protocol10Facts = []wantedFact{
	{"ownlist", `{"advice":"list:grey","entries":2}`},
	{"ownlist", `{"advice":"list:vip","entries":1}`},
	{"advice " + greyMerchant, `{"advice":"step_up","listed":false}`},
	{"advice " + vipMerchant, `{"advice":"allow"}`},
	{"advice " + removedMerchant, `{"advice":"allow"}`},
	{"check A-refund", `{"payment":{"refund":true,"amount":"200"}}`},
	{"counters " + retryingPayer, `{"count":[7,7,7],"amount":[14530,14530,14530]}`},
	{"counters " + retryingPayer, `{"declined":[2,2,2],"frauds":[1,1,1],"refunds":[1,1,1],"refunded":[200,200,200]}`},
	{"today " + retryingPayer, `{"count":5,"amount":14500}`},
}

// continueAttempts checks the release's orders again. The saved attempts decide which checks are new payments.
func (n *openedRelease) continueAttempts(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	thirdAttempt, inAfterPre := firstAttempt, preAttempt
	thirdAttempt.account = "0189/62003"
	inAfterPre.phase, inAfterPre.amount = "in", "7500"
	for _, step := range []struct {
		name string
		attempt
		wantPaid int64
	}{
		{"the second account again", secondAttempt, 14500},
		{"the first account again", firstAttempt, 14500},
		{"a smaller amount after pre", inAfterPre, 14500},
		{"a third account", thirdAttempt, 15500},
		{"a check after the approval", approvedAttempt, 19500},
	} {
		s.check(n.localClient, map[string]string{
			"transaction_id": step.transaction, "phase": step.phase, "amount": step.amount, "currency": "HKD",
			"payer.email": retryingPayer, "payer.account": step.account, "payee.merchant": retriedPayee,
		})
		paid := s.payerFacts(n.localClient, retryingPayer).GetPaidAmountToday()
		if s.err != nil || paid != step.wantPaid {
			t.Fatalf("%s: the payer has paid %d, want %d: %v", step.name, paid, step.wantPaid, s.err)
		}
	}
}

// resumeExport reads the feed from the released exporter's cursor. It must neither repeat nor skip a payment.
func (n *openedRelease) resumeExport(t *testing.T, r *release) {
	t.Helper()
	var position struct {
		Nodes map[string]struct{ Cursor string }
	}
	text, err := os.ReadFile(r.file(stoppedExportFile))
	if err == nil {
		err = json.Unmarshal(text, &position)
	}
	if err != nil {
		t.Fatal(err)
	}
	conn, err := n.localClient.Conn(n.localClient.Profile().Endpoint)
	if err != nil {
		t.Fatal(err)
	}
	var payments []string
	var untilMs int64
	page := &apiv1.ReadFeedResponse{Cursor: position.Nodes["n1"].Cursor}
	// The feed is empty until the node has synced its logs once, so More alone does not mark the end.
	await.Condition(t, "the feed to reach the time of the first request", func() bool {
		page, err = apiv1.NewFeedClient(conn).ReadFeed(await.Context(t), &apiv1.ReadFeedRequest{Cursor: page.Cursor})
		if err != nil {
			t.Fatal(err)
		}
		if len(page.Gaps)+len(page.Outcomes) > 0 {
			t.Errorf("the feed has the gaps %v and the outcomes %v, want none", page.Gaps, page.Outcomes)
		}
		for _, decision := range page.Decisions {
			payments = append(payments, decision.GetPayment().GetTransactionId())
		}
		untilMs = cmp.Or(untilMs, page.NowMs)
		return !page.More && page.CompleteUntilMs >= untilMs
	})
	if !slices.Equal(payments, []string{unexportedPayment}) {
		t.Errorf("the feed resumes with %q, want only %s", payments, unexportedPayment)
	}
}
