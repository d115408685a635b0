package check

import (
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

func TestAdviceFitsWhatTheCallerCanDo(t *testing.T) {
	type listings = []risk.ListingDetail
	card := Key{risk.KindCard, risk.Token{4}}
	twice := func(k Key, code uint16, advice risk.Advice) listings {
		return listings{newFirstHandReport(k, 1, code, advice), newFirstHandReport(k, 2, code, advice)}
	}
	watched := func(k Key) listings { // it stops nothing itself, but lets rules give any advice
		l := authorityListing(k, 1)
		l.Body.Action = risk.Observe
		return listings{l}
	}
	victim := newFirstHandReport(card, 1, 1004, risk.Deny, func(l *risk.ListingDetail) { l.Body.Part = risk.CaseRoleVictim })
	suspicion := newFirstHandReport(accountKey, 3, 1031, risk.Deny, func(l *risk.ListingDetail) { l.Body.Tier = 0 })
	pre, post := risk.Payment{Phase: risk.PhasePre}, risk.Payment{Phase: risk.PhasePost}
	refund := risk.Payment{Phase: risk.PhasePost, IsRefund: true}
	for name, c := range map[string]struct {
		payment          risk.Payment
		listings         listings
		rule             string
		under11, under12 string // the advice, the settlement and the warning
	}{
		"a merchant's funds":     {pre, twice(merchantKey, 12, risk.HoldFunds), "", "hold_funds hold_funds", "hold_funds hold_funds"},
		"an account's funds":     {pre, twice(accountKey, 12, risk.HoldFunds), "", "hold_funds hold_funds", "step_up hold_funds"},
		"a rule on a merchant":   {pre, watched(merchantKey), "hold_funds payee.listed", "hold_funds hold_funds", "hold_funds hold_funds"},
		"a rule on an account":   {pre, watched(accountKey), "hold_funds payee.listed", "hold_funds hold_funds", "step_up hold_funds"},
		"a denial":               {pre, twice(merchantKey, 12, risk.Deny), "", "deny", "deny"},
		"a payout":               {post, twice(accountKey, 12, risk.Deny), "", "deny", "deny hold_funds"},
		"a payout and a rule":    {post, watched(merchantKey), "deny any.listed", "deny", "deny hold_funds"},
		"a payout and a payer":   {post, twice(card, 12, risk.Deny), "deny any.listed", "deny", "deny"},
		"a rule for all payouts": {post, watched(merchantKey), "deny payee.listed || payment.amount == 0", "deny", "deny"},
		"a refund":               {refund, twice(merchantKey, 12, risk.Deny), "deny payee.listed", "deny", "observe"},
		"a refund to a victim":   {refund, listings{victim}, "", "step_up", "observe"},
		"a refund to a mule":     {refund, twice(card, 1013, risk.Deny), "", "deny", "deny"},
		"a laundering refund":    {refund, twice(merchantKey, 29, risk.Deny), "", "deny", "deny"},
		"a refund and a court":   {refund, listings{authorityListing(merchantKey, 1)}, "", "deny", "deny"},
		"a scam":                 {pre, twice(accountKey, 1031, risk.Deny)[:1], "", "step_up", "step_up warning"},
		"a suspected scam":       {pre, append(twice(accountKey, 12, risk.StepUp), suspicion), "", "step_up", "step_up"},
	} {
		for protocol, want := range map[uint32]string{11: c.under11, 12: c.under12} {
			source := newTestSource()
			source.write(func(byKey map[Key]listings) {
				byKey[Key{c.listings[0].Listing.Item.Kind, c.listings[0].Body.Token}] = c.listings
			}, nil, nil)
			checker := newChecker(t, source, 1, Config{Now: func() time.Time { return time.UnixMilli(reportTime) }})
			batch := Batch{Version: 1, Protocol: protocol}
			if c.rule != "" {
				batch.Rules = []RuleSet{newRuleSet(1, "", "rule "+c.rule)}
			}
			checker.ApplyBatch(batch)
			q := queryFor(merchantKey, accountKey, card)
			q.Payment, q.Subjects[2].Role = c.payment, risk.RolePayer
			if got := describeAdvice(mustCheck(t, checker, q)); got != want {
				t.Errorf("%s under protocol %d: got %q, want %q", name, protocol, got, want)
			}
		}
	}
}

func describeAdvice(v *risk.Verdict) string {
	text := v.Advice.String()
	if v.Settlement != 0 {
		text += fmt.Sprint(" ", v.Settlement)
	}
	if v.WarnsPayer && v.WarnsOfScam {
		text += " warning"
	}
	return text
}
