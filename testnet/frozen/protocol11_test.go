package main

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
)

func (r *release) hasProtocol11Data() bool { return r.Protocol >= dutiesProtocol }

// protocol11Facts are values that useProtocol11 leaves in a node.
var protocol11Facts = []wantedFact{
	{"listing of " + witnessedMerchant, `{"sides":{"witnesses":[{}]}}`},
	{"listing of " + ruledMerchant, `{"state":"active","ruling":"binding"}`},
	{"listing of " + supersededMerchant, `{"state":"active","ruling":"superseded"}`},
	{"advice " + ruledMerchant, `{"advice":"observe"}`},
	{"advice " + supersededMerchant, `{"advice":"step_up"}`},
	{"advice " + revisedMerchant, `{"advice":"observe"}`},
	{"advice " + tightenedMerchant, `{"advice":"step_up"}`},
	{"advice " + enforcedMerchant, `{"advice":"deny"}`},
	{"advice " + clearedMerchant, `{"advice":"allow"}`},
	{"override", `{"kind":"merchant","advice":"allow","comment":"false positive"}`},
	{"check " + releasedPayment, `{"answer":{"advice":"step_up"},"outcomes":[{"result":"confirmed_good"}]}`},
	{"check " + dutiesPayment, `{"answer":{"advice":"step_up","settlement":"delay_settlement"},"evidence":[{"role":"payee","code":12}]}`},
	{"check " + verifiedPayment, `{"answer":{"advice":"step_up"}}`},
	{"check " + verifiedPayment, `{"answer":{"advice":"allow"}}`},
	{"check " + correctedPayment, `{"outcomes":[{"result":"confirmed_fraud"},{"result":"confirmed_good"}]}`},
	{"check " + uncheckedPayment, `{"onlyFinding":true,"outcomes":[{"result":"confirmed_fraud"}]}`},
	{"counters " + twoWayCustomer, `{"count":[1,1,1],"amount":[1000,1000,1000]}`},
	{"counters of payee " + twoWayCustomer, `{"count":2,"amount":2000}`},
	{"today " + twoWayCustomer, `{"count":1,"amount":1000}`},
}

// continueVerifiedPayments checks which payments the release's identity checks clear.
func (n *openedRelease) continueVerifiedPayments(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	for _, step := range []struct{ name, verified, transaction, amount, want string }{
		{"the verified payment", verifiedPayment, verifiedPayment, "1000", "allow"},
		{"a retry under a new id", verifiedPayment, "I-retry-1", "1000", "allow"},
		{"a larger amount", verifiedPayment, verifiedPayment, "1001", "step_up"},
		{"a retry after the approval", completedPayment, "I-retry-2", "1000", "step_up"},
		{"a payment that proved fraud", revokedPayment, revokedPayment, "1000", "step_up"},
		{"a payment after a failed identity check", failedPayment, failedPayment, "1000", "step_up"},
		{"the payment at the terminal", terminalPayment, terminalPayment, "1000", "allow"},
		{"another payment at the terminal", terminalPayment, "I-retry-3", "1000", "step_up"},
	} {
		fields := verifiedSubjects(step.verified)
		fields["transaction_id"], fields["phase"] = step.transaction, "in"
		fields["amount"], fields["currency"] = step.amount, "HKD"
		if got := s.check(n.localClient, fields).GetAdvice(); s.err != nil || got != step.want {
			t.Errorf("%s gets %s, want %s: %v", step.name, got, step.want, s.err)
		}
	}
}

// continueOutcomes sends outcomes that must reverse neither the release's approval nor its corrected finding.
func (n *openedRelease) continueOutcomes(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	results, err := n.localClient.ReportOutcomes(s.ctx, []*apiv1.PaymentOutcome{
		{TransactionId: approvedPayment, Result: "declined", AtMs: n.now().UnixMilli()},
		{TransactionId: correctedPayment, Result: "confirmed_fraud", MayBeRepeat: true},
	})
	if err != nil {
		t.Fatal(err)
	}
	if results[0].Error != "" || results[1].Error == "" {
		t.Errorf("got %v, want the decline accepted and the resent finding rejected", results)
	}
	if paid := s.payerFacts(n.localClient, twoWayCustomer).GetPaidAmountToday(); s.err != nil || paid != 1000 {
		t.Errorf("after the decline, the payer has paid %d, want 1000: %v", paid, s.err)
	}
}
