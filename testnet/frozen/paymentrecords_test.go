package main

import (
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
)

// hasPaymentRecords reports whether the release is v0.6.0 or later. v0.5.0 has the same protocol.
func (r *release) hasPaymentRecords() bool {
	return r.hasProtocol10Data() && filepath.Base(r.dir) != "v0.5.0"
}

// paymentRecordFacts are values that makePaymentRecords leaves in a node.
var paymentRecordFacts = []wantedFact{
	{"check " + undatedRow, `{"past":true}`},
	{"check " + lateCheck, `{"past":false}`},
	{"check " + deniedPayment, `{"answer":{"advice":"deny"}}`},
	{"advice " + fraudAccount, `{"listed":true}`},
	{"today " + splittingPayer, `{"count":12,"amount":12000}`},
}

// continueSplitOrder repeats each part of the release's order, and adds one. Only the new part may count.
func (n *openedRelease) continueSplitOrder(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	for part := range splitParts + 1 {
		s.check(n.localClient, map[string]string{
			"transaction_id": splitOrder, "phase": "in", "amount": "1000", "currency": "HKD",
			"payer.email": splittingPayer, "payer.account": splitAccount(part), "payee.merchant": splitPayee,
		})
	}
	count := s.payerFacts(n.localClient, splittingPayer).GetPaidCountToday()
	if s.err != nil || count != splitParts+1 {
		t.Fatalf("the payer has made %d payments, want %d: %v", count, splitParts+1, s.err)
	}
}
