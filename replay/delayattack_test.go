package replay

import (
	"testing"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

const (
	hourMillis    = day / 24
	studio        = 1 // the terminal of the honest merchant, a studio
	otherTerminal = 2 // a second terminal of the same merchant
)

// rival is institution 0, which reports the studio.
type rival struct {
	*network
	t *testing.T
}

// report reports a terminal with the highest evidence tier, and returns the report's leaf (its
// index in the ledger).
func (r rival) report(terminal uint32, item risk.Item, body risk.ListingBody) uint64 {
	r.t.Helper()
	body.Tier = 3
	r.reports(r.t, 0, terminal, item, body)
	return r.store.Head().Size - 1
}

func (r rival) lift(leaf uint64, reason risk.LiftReason) {
	r.t.Helper()
	body := risk.Body{Data: []byte{}}
	r.command(&risk.Listings{}, []risk.Item{{Op: risk.ItemLift, Target: risk.ItemID{Leaf: leaf}, Reason: reason, Commitment: body.Commit()}}, body)
}

// undo reverts the changes that the rival made at or after the leaf from. It affects only the
// listings that were created at the given leaves.
func (r rival) undo(from uint64, leaves ...uint64) {
	r.t.Helper()
	undo := &risk.Undo{Reporter: r.members[0].reporter, From: from, To: r.store.Head().Size}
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

// payment returns the answer about a payment that names both identifiers of the studio.
func (r rival) payment() *risk.Verdict {
	r.t.Helper()
	q, v := &check.Query{}, &risk.Verdict{}
	for _, terminal := range []uint32{studio, otherTerminal} {
		asked, err := r.token(risk.KindTerminal, terminal)
		if err != nil {
			r.t.Fatal(err)
		}
		q.Subjects = append(q.Subjects, check.Subject{Kind: risk.KindTerminal, Role: risk.RolePayee, Asked: []risk.TokenLookup{asked}})
	}
	if err := r.members[9].checker.Check(q, v); err != nil {
		r.t.Fatal(err)
	}
	return v
}

var closure = risk.Item{Code: 9}

// furtherReports are the ways in which the rival reports again. first is the leaf of the rival's
// first report. suspicion is the leaf of an earlier report without evidence, which the rival has
// withdrawn.
var furtherReports = map[string]func(r rival, first, suspicion uint64){
	"extends by an import": func(r rival, _, _ uint64) { r.report(studio, closure, risk.ListingBody{}) },
	"revises, with false dates": func(r rival, _, _ uint64) {
		r.report(studio, closure, risk.ListingBody{Reference: "new", OccurredFrom: r.now + day, Found: r.now, Effective: r.now})
	},
	"withdraws and reports again": func(r rival, first, _ uint64) {
		r.lift(first, risk.LiftWithdrawn)
		r.lift(r.report(studio, closure, risk.ListingBody{}), risk.LiftWithdrawn)
		r.report(studio, closure, risk.ListingBody{})
	},
	"lifts as an error and reports again": func(r rival, first, _ uint64) {
		r.lift(first, risk.LiftError)
		r.report(studio, closure, risk.ListingBody{Reference: "new"})
	},
	"undoes and reports again": func(r rival, first, _ uint64) {
		r.undo(first, first)
		r.report(studio, closure, risk.ListingBody{})
	},
	"lets expire and reports again": func(r rival, _, _ uint64) {
		r.now++
		if err := r.publish(r.members[0], studio, risk.Item{Code: 9, Expiry: r.now + 1}, risk.ListingBody{Tier: 3, Note: "short"}); err != nil {
			r.t.Fatal(err)
		}
		r.report(studio, closure, risk.ListingBody{})
	},
	"brings back an earlier suspicion": func(r rival, first, suspicion uint64) {
		r.undo(suspicion+1, first, suspicion)
		r.report(studio, closure, risk.ListingBody{})
	},
	"changes the code": func(r rival, first, _ uint64) {
		r.lift(first, risk.LiftWithdrawn)
		r.report(studio, risk.Item{Code: 13}, risk.ListingBody{})
		r.report(studio, risk.Item{Code: 14}, risk.ListingBody{})
	},
	"hides the first report behind others": func(r rival, first, _ uint64) {
		r.lift(first, risk.LiftWithdrawn)
		for code := range uint16(risk.MaxListingsPerReporter) {
			r.report(studio, risk.Item{Code: 50 + code}, risk.ListingBody{})
		}
		r.report(studio, risk.Item{Code: 13}, risk.ListingBody{})
	},
	"names other origins": func(r rival, _, _ uint64) {
		for _, kind := range []risk.OriginKind{risk.OriginOwn, risk.OriginCopy, risk.OriginAuthority} {
			r.report(studio, risk.Item{Code: 9, Origin: risk.OriginNamed(kind, "a court")}, risk.ListingBody{})
		}
	},
	"has its report copied": func(r rival, first, _ uint64) {
		r.lift(first, risk.LiftWithdrawn)
		r.reports(r.t, 2, studio, risk.Item{Code: 9, Origin: risk.OriginNamed(risk.OriginCopy, "a list")}, risk.ListingBody{Tier: 3})
	},
	"reports another identifier": func(r rival, first, _ uint64) {
		r.lift(first, risk.LiftWithdrawn)
		r.report(otherTerminal, closure, risk.ListingBody{})
	},
}

// A competitor reports that an honest studio has closed. That delays the studio's settlement for 72
// hours, and nothing the competitor does next can prolong the delay. A report by another
// institution still starts a delay of its own.
func TestCompetitorCannotDelayMoneyBeyond72Hours(t *testing.T) {
	for name, reportAgain := range furtherReports {
		t.Run(name, func(t *testing.T) {
			r := rival{arena(t), t}
			r.reports(t, 0, studio, closure, risk.ListingBody{Tier: 1})
			suspicion := r.store.Head().Size - 1
			r.lift(suspicion, risk.LiftWithdrawn)
			first := r.report(studio, closure, risk.ListingBody{})
			end := r.now + 72*hourMillis
			if v := r.payment(); v.Advice != risk.StepUp || v.Settlement != risk.DelaySettlement || v.SettlementUntil != end || !v.WarnsPayer {
				t.Fatalf("after the first report: %s, %s until %d, want until %d", v.Advice, v.Settlement, v.SettlementUntil, end)
			}
			r.now = end - 2*hourMillis
			reportAgain(r, first, suspicion)
			if v := r.payment(); v.Settlement != risk.DelaySettlement || v.SettlementUntil > end || v.SettlementUntil == 0 {
				t.Errorf("within the 72 hours: %s until %d, want until %d at most", v.Settlement, v.SettlementUntil, end)
			}
			r.now = end
			if v := r.payment(); v.Advice != risk.StepUp || v.Settlement != 0 || !v.WarnsPayer {
				t.Errorf("after 72 hours: %s, %s until %d", v.Advice, v.Settlement, v.SettlementUntil)
			}
			r.now += day
			r.reports(t, 1, studio, closure, risk.ListingBody{Tier: 2})
			if v := r.payment(); !v.Settlement.IsAboutMoney() {
				t.Errorf("another institution's report delays nothing: %s", v.Advice)
			}
		})
	}
}

func TestDelayStartsWithTheFirstCredibleReport(t *testing.T) {
	r := rival{arena(t), t}
	r.reports(t, 0, studio, closure, risk.ListingBody{Tier: 1})
	if v := r.payment(); v.Settlement != 0 || v.WarnsPayer {
		t.Errorf("a suspicion: %s, %s", v.Advice, v.Settlement)
	}
	r.now += 10 * day
	r.report(studio, closure, risk.ListingBody{})
	if v := r.payment(); v.Settlement != risk.DelaySettlement || v.SettlementUntil != r.now+72*hourMillis {
		t.Errorf("the proof, ten days later: %s until %d, at %d", v.Settlement, v.SettlementUntil, r.now)
	}
}
