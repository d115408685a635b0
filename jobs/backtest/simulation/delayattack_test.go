//go:build guides

package simulation

import (
	"testing"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

const (
	hourMillis    = day / 24
	mainTerminal  = 1 // a terminal of the honest merchant
	otherTerminal = 2 // a second terminal of the same merchant
)

// rival is institution 0, which falsely reports an honest merchant.
type rival struct {
	*network
	t *testing.T
}

// report reports a terminal with the highest evidence tier, and returns the report's leaf (its
// index in the ledger).
func (r rival) report(terminal uint32, item risk.Item, body risk.ListingBody) uint64 {
	r.t.Helper()
	body.Tier = 3
	r.mustReport(r.t, 0, terminal, item, body)
	return r.store.Head().Size - 1
}

func (r rival) lift(leaf uint64, reason risk.LiftReason) {
	r.t.Helper()
	body := risk.Body{Data: []byte{}}
	r.command(&risk.Listings{}, []risk.Item{{Op: risk.ItemLift, Target: risk.ItemID{Leaf: leaf}, Reason: reason, Commitment: body.Commit()}}, body)
}

// undo reverts the changes that the rival made at or after fromLeaf. It affects only the listings
// that were created at the given leaves.
func (r rival) undo(fromLeaf uint64, leaves ...uint64) {
	r.t.Helper()
	undo := &risk.Undo{Reporter: r.members[0].reporter, From: fromLeaf, To: r.store.Head().Size}
	for _, leaf := range leaves {
		undo.Listings = append(undo.Listings, risk.ListingID{Leaf: leaf})
	}
	r.command(undo, nil)
}

func (r rival) command(params risk.Params, items []risk.Item, bodies ...risk.Body) {
	r.t.Helper()
	r.now++
	if err := r.send(r.members[0], params, items, bodies); err != nil {
		r.t.Fatal(err)
	}
}

// checkPayment returns the verdict on a payment to both terminals of the merchant.
func (r rival) checkPayment() *risk.Verdict {
	r.t.Helper()
	q, v := &check.Query{}, &risk.Verdict{}
	for _, terminal := range []uint32{mainTerminal, otherTerminal} {
		lookup := r.token(terminal)
		q.Subjects = append(q.Subjects, check.Subject{Kind: risk.KindTerminal, Role: risk.RolePayee, Asked: []risk.TokenLookup{lookup}})
	}
	if err := r.members[9].checker.Check(q, v); err != nil {
		r.t.Fatal(err)
	}
	return v
}

// closureReport claims that the merchant has gone out of business.
var closureReport = risk.Item{Code: 9}

// A credible report delays the merchant's settlement for a limited time. followUpAttacks are the rival's
// attempts to prolong that delay. firstLeaf identifies its first credible report. suspicionLeaf identifies
// an earlier report without evidence, which it has withdrawn.
var followUpAttacks = map[string]func(r rival, firstLeaf, suspicionLeaf uint64){
	"extends by an import": func(r rival, _, _ uint64) { r.report(mainTerminal, closureReport, risk.ListingBody{}) },
	"revises, with false dates": func(r rival, _, _ uint64) {
		r.report(mainTerminal, closureReport, risk.ListingBody{Reference: "new", OccurredFrom: r.now + day, Found: r.now, Effective: r.now})
	},
	"withdraws and reports again": func(r rival, firstLeaf, _ uint64) {
		r.lift(firstLeaf, risk.LiftWithdrawn)
		r.lift(r.report(mainTerminal, closureReport, risk.ListingBody{}), risk.LiftWithdrawn)
		r.report(mainTerminal, closureReport, risk.ListingBody{})
	},
	"retracts as false and reports again": func(r rival, firstLeaf, _ uint64) {
		r.lift(firstLeaf, risk.LiftWrongReport)
		r.report(mainTerminal, closureReport, risk.ListingBody{Reference: "new"})
	},
	"undoes and reports again": func(r rival, firstLeaf, _ uint64) {
		r.undo(firstLeaf, firstLeaf)
		r.report(mainTerminal, closureReport, risk.ListingBody{})
	},
	"lets expire and reports again": func(r rival, _, _ uint64) {
		r.now++
		if err := r.publish(r.members[0], mainTerminal, risk.Item{Code: 9, Expiry: r.now + 1}, risk.ListingBody{Tier: 3, Note: "short"}); err != nil {
			r.t.Fatal(err)
		}
		r.report(mainTerminal, closureReport, risk.ListingBody{})
	},
	"brings back an earlier suspicion": func(r rival, firstLeaf, suspicionLeaf uint64) {
		r.undo(suspicionLeaf+1, firstLeaf, suspicionLeaf)
		r.report(mainTerminal, closureReport, risk.ListingBody{})
	},
	"changes the code": func(r rival, firstLeaf, _ uint64) {
		r.lift(firstLeaf, risk.LiftWithdrawn)
		r.report(mainTerminal, risk.Item{Code: 13}, risk.ListingBody{})
		r.report(mainTerminal, risk.Item{Code: 14}, risk.ListingBody{})
	},
	"hides the first report behind others": func(r rival, firstLeaf, _ uint64) {
		r.lift(firstLeaf, risk.LiftWithdrawn)
		for code := range uint16(risk.MaxListingsPerReporter) {
			r.report(mainTerminal, risk.Item{Code: 50 + code}, risk.ListingBody{})
		}
		r.report(mainTerminal, risk.Item{Code: 13}, risk.ListingBody{})
	},
	"cites other sources": func(r rival, _, _ uint64) {
		for _, kind := range []risk.OriginKind{risk.OriginOwn, risk.OriginCopy, risk.OriginAuthority} {
			r.report(mainTerminal, risk.Item{Code: 9, Origin: risk.OriginNamed(kind, "a court")}, risk.ListingBody{})
		}
	},
	"has its report copied": func(r rival, firstLeaf, _ uint64) {
		r.lift(firstLeaf, risk.LiftWithdrawn)
		r.mustReport(r.t, 2, mainTerminal, risk.Item{Code: 9, Origin: risk.OriginNamed(risk.OriginCopy, "a list")}, risk.ListingBody{Tier: 3})
	},
	"reports another identifier": func(r rival, firstLeaf, _ uint64) {
		r.lift(firstLeaf, risk.LiftWithdrawn)
		r.report(otherTerminal, closureReport, risk.ListingBody{})
	},
}

// A competitor reports that an honest merchant has closed. That delays the merchant's settlement
// for 72 hours, and nothing the competitor does next can prolong the delay. A report by another
// institution still starts a delay of its own.
func TestCompetitorCannotDelayMoneyBeyond72Hours(t *testing.T) {
	for name, reportAgain := range followUpAttacks {
		t.Run(name, func(t *testing.T) {
			r := rival{newTenMemberNetwork(t), t}
			r.mustReport(t, 0, mainTerminal, closureReport, risk.ListingBody{Tier: 1})
			suspicionLeaf := r.store.Head().Size - 1
			r.lift(suspicionLeaf, risk.LiftWithdrawn)
			firstLeaf := r.report(mainTerminal, closureReport, risk.ListingBody{})
			end := r.now + 72*hourMillis
			if v := r.checkPayment(); v.Advice != risk.StepUp || v.Settlement != risk.DelaySettlement || v.SettlementUntil != end || !v.WarnsPayer {
				t.Fatalf("after the first report: %s, %s until %d, want until %d", v.Advice, v.Settlement, v.SettlementUntil, end)
			}
			r.now = end - 2*hourMillis
			reportAgain(r, firstLeaf, suspicionLeaf)
			if v := r.checkPayment(); v.Settlement != risk.DelaySettlement || v.SettlementUntil > end || v.SettlementUntil == 0 {
				t.Errorf("within the 72 hours: %s until %d, want until %d at most", v.Settlement, v.SettlementUntil, end)
			}
			r.now = end
			if v := r.checkPayment(); v.Advice != risk.StepUp || v.Settlement != 0 || !v.WarnsPayer {
				t.Errorf("after 72 hours: %s, %s until %d", v.Advice, v.Settlement, v.SettlementUntil)
			}
			r.now += day
			r.mustReport(t, 1, mainTerminal, closureReport, risk.ListingBody{Tier: 2})
			if v := r.checkPayment(); !v.Settlement.IsAboutMoney() {
				t.Errorf("got advice %s and no delay after another institution's report", v.Advice)
			}
		})
	}
}

func TestDelayStartsWithTheFirstCredibleReport(t *testing.T) {
	r := rival{newTenMemberNetwork(t), t}
	r.mustReport(t, 0, mainTerminal, closureReport, risk.ListingBody{Tier: 1})
	if v := r.checkPayment(); v.Settlement != 0 || v.WarnsPayer {
		t.Errorf("report without evidence: got advice %s and settlement %s, want no delay", v.Advice, v.Settlement)
	}
	r.now += 10 * day
	r.report(mainTerminal, closureReport, risk.ListingBody{})
	if v := r.checkPayment(); v.Settlement != risk.DelaySettlement || v.SettlementUntil != r.now+72*hourMillis {
		t.Errorf("report with evidence: got %s until %d, want a delay of 72 hours from %d", v.Settlement, v.SettlementUntil, r.now)
	}
}
