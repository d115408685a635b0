//go:build guides

package simulation

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

// newTenMemberNetwork returns a network with ten institutions, the default rules and no listings.
// Its clock starts at 2026-01-01.
func newTenMemberNetwork(t *testing.T) *network {
	t.Helper()
	const start = 1_767_225_600_000
	p := mustPlan(t, []Payment{{At: start, Customer: 9, Amount: 1000}}, defaultOptions())
	n, err := newNetwork(p, start, p.allInstitutions())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.close(); err != nil {
			t.Error(err)
		}
	})
	return n
}

func (n *network) mustReport(t *testing.T, institution, terminal uint32, item risk.Item, body risk.ListingBody) {
	t.Helper()
	n.now++
	item.Expiry, item.SourceDate = n.now+90*day, n.now
	if err := n.publish(n.members[institution], terminal, item, body); err != nil {
		t.Fatal(err)
	}
}

// mustCheck returns the verdict that institution 9 gets for a payment at a terminal. In these
// tests, each terminal represents one merchant.
func (n *network) mustCheck(t *testing.T, terminal uint32) *risk.Verdict {
	t.Helper()
	payment := n.history.Payments[0]
	payment.At, payment.Payee = n.now, terminal
	v, err := n.checkPayment(n.members[9], &payment)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// mustLiftAll lifts (ends) listings as wrong reports, in the name of the network's operator (the
// hub). It lifts the listing of each ledger entry with an index in [from, to).
func (n *network) mustLiftAll(t *testing.T, from, to uint64) {
	t.Helper()
	for from < to {
		var items []risk.Item
		var bodies []risk.Body
		for ; from < to && len(items) < risk.MaxItems; from++ {
			body := risk.Body{Data: []byte{}}
			items = append(items, risk.Item{Op: risk.ItemLift, Target: risk.ItemID{Leaf: from}, Reason: risk.LiftWrongReport, Commitment: body.Commit()})
			bodies = append(bodies, body)
		}
		n.now++
		if err := n.send(&n.hub, &risk.Listings{}, items, bodies); err != nil {
			t.Fatal(err)
		}
	}
}

// One institution sends 10,000 false reports within an hour: 100 risk codes for each of 100
// merchants. Each report claims the strongest evidence (tier 3). No payment may be denied. After
// the hub has lifted the reports as wrong, new reports of that institution must not count as
// confirmation of another institution's report.
func TestTenThousandFalseReportsDenyNobody(t *testing.T) {
	const merchants, codes = 100, 100
	n := newTenMemberNetwork(t)
	begin, first := n.now, n.store.Head().Size
	for code := range uint16(codes) {
		for merchant := range uint32(merchants) {
			n.mustReport(t, 0, merchant, risk.Item{Code: 1 + code}, risk.ListingBody{Tier: 3})
		}
	}
	if n.now-begin > 3_600_000 || n.store.Head().Size-first != merchants*codes {
		t.Fatalf("%d reports in %d ms", n.store.Head().Size-first, n.now-begin)
	}
	for merchant := range uint32(merchants) {
		if v := n.mustCheck(t, merchant); v.Advice > risk.StepUp || !v.Listed || v.Weights[0].Origins != 1 {
			t.Fatalf("merchant %d: %s, %s", merchant, v.Advice, v.Weights[0].String())
		}
	}
	n.mustLiftAll(t, first, n.store.Head().Size)
	for merchant := range uint32(merchants) {
		if v := n.mustCheck(t, merchant); v.Advice != risk.Allow || v.Listed {
			t.Fatalf("merchant %d after the lift: %s", merchant, v.Advice)
		}
	}
	n.mustReport(t, 0, 7, risk.Item{Code: 1}, risk.ListingBody{Tier: 3, Reference: "another case"})
	if v := n.mustCheck(t, 7); v.Advice > risk.Observe || v.Weights[0].Confidence != 0 || v.Weights[0].Precision > 10 {
		t.Errorf("the false reporter's next report still has weight: %s, %s, precision %d", v.Advice, v.Weights[0].String(), v.Weights[0].Precision)
	}
	n.mustReport(t, 1, 7, risk.Item{Code: 1}, risk.ListingBody{Tier: 2})
	if v := n.mustCheck(t, 7); v.Advice > risk.StepUp || v.Weights[0].Origins != 1 {
		t.Errorf("the false reporter confirms another institution's report: %s, %s", v.Advice, v.Weights[0].String())
	}
}

// One institution reports one merchant with every risk code. A check must use only a limited number
// of that institution's listings, so the verdict stays small. The reports of two other institutions
// must still count.
func TestHeapingListingsOnOneMerchantCostsLittle(t *testing.T) {
	n := newTenMemberNetwork(t)
	for code := range uint16(risk.MaxCode) {
		n.mustReport(t, 0, 1, risk.Item{Code: 1 + code}, risk.ListingBody{Tier: 3})
	}
	n.mustReport(t, 1, 1, risk.Item{Code: 3}, risk.ListingBody{Tier: 2})
	n.mustReport(t, 2, 1, risk.Item{Code: 3}, risk.ListingBody{Tier: 2})
	v := n.mustCheck(t, 1)
	if len(v.Reasons) > risk.MaxListingsPerReporter+8 || v.Weights[0].Origins != 3 {
		t.Errorf("%d reasons, %s", len(v.Reasons), v.Weights[0].String())
	}
	n.now++
	item := risk.Item{Code: risk.MaxCode + 1, Expiry: n.now + day, SourceDate: n.now}
	if err := n.publish(n.members[0], 1, item, risk.ListingBody{Tier: 3}); err == nil {
		t.Error("a code above MaxCode was accepted")
	}
}

// Five institutions that copy the same external list count as one source (terminal 1). Five
// institutions that each report their own case count as five sources (terminal 2).
func TestFiveCopiesOfOneListCountAsOneSource(t *testing.T) {
	n := newTenMemberNetwork(t)
	copiedList := risk.OriginNamed(risk.OriginCopy, "a list that everybody takes")
	var firstConfidence uint16
	for institution := range uint32(5) {
		n.mustReport(t, institution, 1, risk.Item{Code: 3, Origin: copiedList}, risk.ListingBody{Tier: 3})
		v := n.mustCheck(t, 1)
		if institution == 0 {
			firstConfidence = v.Weights[0].Confidence
		}
		if w := v.Weights[0]; w.Confidence != firstConfidence || w.Origins != 1 || v.Advice > risk.StepUp {
			t.Errorf("with %d copies: %s, %s", institution+1, v.Advice, w.String())
		}
		n.mustReport(t, institution, 2, risk.Item{Code: 3}, risk.ListingBody{Tier: 1})
	}
	if v := n.mustCheck(t, 2); v.Weights[0].Origins != 5 || v.Advice != risk.Deny {
		t.Errorf("five own cases: %s, %s", v.Advice, v.Weights[0].String())
	}
}

// Three colluding institutions can get the payments to an ordinary merchant denied (terminal 2).
// For a merchant that the hub protects (terminal 1), the advice is only to verify the payer again
// (StepUp), until the protection expires.
func TestThreeColludersCannotBlockProtectedMerchant(t *testing.T) {
	n := newTenMemberNetwork(t)
	lookup := n.token(1)
	content := risk.ProtectionBody{Token: lookup.Token, Epoch: lookup.Epoch, Covers: "a hospital", Comment: "approved by two"}
	data, err := content.Encode()
	if err != nil {
		t.Fatal(err)
	}
	body := risk.Body{Data: data}
	item := risk.Item{Op: risk.ItemProtect, Kind: risk.KindTerminal, Scope: lookup.Scope, Expiry: n.now + 30*day, Commitment: body.Commit()}
	if err := n.send(&n.hub, &risk.Protect{}, []risk.Item{item}, []risk.Body{body}); err != nil {
		t.Fatal(err)
	}
	for institution := range uint32(3) {
		for terminal := uint32(1); terminal <= 2; terminal++ {
			n.mustReport(t, institution, terminal, risk.Item{Code: 3}, risk.ListingBody{Tier: 3})
		}
	}
	if v := n.mustCheck(t, 1); v.Advice != risk.StepUp || !v.Listed {
		t.Errorf("protected merchant: %s, %s", v.Advice, v.Weights[0].String())
	}
	if v := n.mustCheck(t, 2); v.Advice != risk.Deny {
		t.Errorf("unprotected merchant: got %s, want deny", v.Advice)
	}
	n.now += 31 * day
	if v := n.mustCheck(t, 1); v.Advice <= risk.StepUp {
		t.Errorf("after the protection has expired: got %s, want stricter advice than step_up", v.Advice)
	}
}
