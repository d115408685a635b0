package check

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

const settlementRules = `name: settlement
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: large, phase: [in], when: "payment.amount == 1000", advice: step_up, reason: {en: Large., zh: 大额}}
  - {id: capped, phase: [in], when: "payment.amount == 2000", advice: limit, reason: {en: Larger., zh: 限额}}
  - {id: any-listed, phase: [in], when: "payment.amount == 3000 && any.listed", advice: limit, reason: {en: Listed., zh: 名单}}
  - {id: slow, phase: [in], when: "payment.amount == 4000", advice: delay_settlement, reason: {en: Slow., zh: 延迟}}
`

const reportTime = int64(1_767_225_600_000)

var (
	merchantKey = Key{Kind: risk.KindMerchant, Token: risk.Token{1}}
	accountKey  = Key{Kind: risk.KindAccount, Token: risk.Token{2}}
	deviceKey   = Key{Kind: risk.KindDevice, Token: risk.Token{3}}
)

// newFirstHandReport returns a blacklist entry that an institution reported at reportTime from its
// own evidence.
func newFirstHandReport(k Key, reporter byte, code uint16, advice risk.Advice, changes ...func(*risk.ListingDetail)) risk.ListingDetail {
	detail := risk.ListingDetail{
		Listing: risk.Listing{ID: risk.ListingID{Item: uint16(k.Kind)<<8 | uint16(reporter)}, Reporter: risk.ID{reporter}, State: risk.Active, ReportedAt: reportTime, ChangedAt: reportTime,
			Item: risk.Item{Kind: k.Kind, Code: code, Level: 2, List: risk.ListBlack, Expiry: farFuture, Origin: risk.Origin{Kind: risk.OriginOwn}}},
		Body: risk.ListingBody{Token: k.Token, Part: risk.CaseRoleSuspect, Purposes: risk.AllPurposes, Action: advice, Tier: 2},
	}
	if risk.EndangersPrepayments(code) {
		detail.Listing.DelayFrom = reportTime
	}
	for _, change := range changes {
		change(&detail)
	}
	return detail
}

type settlementCase struct {
	name                      string
	listings                  []risk.ListingDetail
	amount, hours             int64
	protocol                  uint32      // zero means 8 and the newest
	exception                 risk.Advice // advice of an exception for the merchant
	role                      risk.Role   // the merchant's role; zero means payee
	isProtected, isIdentified bool
	want                      string
	wantUnder8                string // if it differs
}

// settlementCases returns the test cases. Each want lists the payment advice, the settlement advice,
// the end of the delay, and "warned" if the payer is warned. Absent parts are omitted.
func settlementCases() []settlementCase {
	list := func(details ...risk.ListingDetail) []risk.ListingDetail { return details }
	prepaymentReport := func(changes ...func(*risk.ListingDetail)) []risk.ListingDetail {
		return list(newFirstHandReport(merchantKey, 1, 9, risk.Deny, changes...))
	}
	asCopy := func(detail *risk.ListingDetail) {
		detail.Body.Tier, detail.Listing.Item.Origin = 3, risk.OriginNamed(risk.OriginCopy, "a list")
	}
	byCourt := func(detail *risk.ListingDetail) {
		detail.ByHub, detail.Listing.Item.Origin = true, risk.OriginNamed(risk.OriginAuthority, "a court")
	}
	ruledStepUp := func(detail *risk.ListingDetail) { detail.Listing.Dispute.AtMost = risk.StepUp }
	faded := func(detail *risk.ListingDetail) {
		detail.Body.OccurredFrom = reportTime - 90*24*time.Hour.Milliseconds()
	}
	tier1 := func(detail *risk.ListingDetail) { detail.Body.Tier = 1 }
	holdOnMerchant, payerReport := newFirstHandReport(merchantKey, 1, 3, risk.HoldFunds, byCourt), newFirstHandReport(accountKey, 2, 3, risk.StepUp)
	mildReport := newFirstHandReport(merchantKey, 1, 9, risk.StepUp)
	return []settlementCase{
		{name: "one report", listings: prepaymentReport(), hours: 71, want: "step_up delay_settlement 72h warned"},
		{name: "after 72 hours", listings: prepaymentReport(), hours: 72, want: "step_up warned"},
		{name: "identified payer", listings: prepaymentReport(), isIdentified: true, want: "allow delay_settlement 72h warned"},
		{name: "merchant without a role", listings: prepaymentReport(), role: risk.RoleOther, want: "step_up delay_settlement 72h warned"},
		{name: "merchant that pays", listings: prepaymentReport(), role: risk.RolePayer, want: "step_up"},
		{name: "protocol 7 has no settlement advice", listings: prepaymentReport(), protocol: 7, want: "step_up warned"},
		// The hub can protect a subject, so that reports alone do not stop its payments.
		{name: "protected", listings: prepaymentReport(), isProtected: true, want: "step_up"},
		{name: "own exception", listings: prepaymentReport(), exception: risk.Allow, want: "allow"},
		{name: "own exception that holds funds", exception: risk.HoldFunds, want: "hold_funds hold_funds"},
		{name: "suspended", listings: prepaymentReport(func(detail *risk.ListingDetail) { detail.Listing.State = risk.Suspended }), want: "allow"},
		{name: "victim", listings: prepaymentReport(func(detail *risk.ListingDetail) { detail.Body.Part = risk.CaseRoleVictim }), want: "step_up"},
		{name: "other purpose", listings: prepaymentReport(func(detail *risk.ListingDetail) { detail.Body.Purposes = risk.PurposeOnboarding }), want: "allow"},
		{name: "other phase", listings: prepaymentReport(func(detail *risk.ListingDetail) { detail.Body.Phases = 1 << risk.PhasePost }), amount: 1000, want: "step_up"},
		// "observe" is the mildest advice after "allow".
		{name: "reporter advises only to observe", listings: prepaymentReport(func(detail *risk.ListingDetail) { detail.Body.Action = risk.Observe }), amount: 1000, want: "step_up"},
		{name: "late answer to a complaint", listings: prepaymentReport(func(detail *risk.ListingDetail) { detail.Listing.Dispute.Late = 1 }), want: "step_up warned"},
		{name: "two copies of a list", listings: append(prepaymentReport(asCopy), newFirstHandReport(merchantKey, 2, 9, risk.Deny, asCopy)), hours: 72, want: "step_up warned"},
		// An origin is an independent source of reports.
		{name: "second origin", listings: list(mildReport, newFirstHandReport(merchantKey, 2, 14, risk.StepUp)), hours: 100, want: "step_up delay_settlement warned"},
		{name: "second origin with another code", listings: list(mildReport, newFirstHandReport(merchantKey, 2, 3, risk.StepUp)), hours: 72, want: "step_up warned"},
		{name: "authority", listings: prepaymentReport(byCourt), hours: 100, isProtected: true, exception: risk.Allow, want: "deny delay_settlement warned"},
		{name: "rule that delays indefinitely", listings: prepaymentReport(), amount: 4000, want: "step_up delay_settlement warned", wantUnder8: "delay_settlement delay_settlement warned"},

		{name: "capped authority and one report at a protected payee", isProtected: true, want: "step_up", wantUnder8: "deny",
			listings: list(newFirstHandReport(merchantKey, 1, 3, risk.StepUp, byCourt, ruledStepUp), newFirstHandReport(merchantKey, 2, 3, risk.Deny))},
		{name: "a weak report beside a copy", want: "step_up", wantUnder8: "observe",
			listings: list(newFirstHandReport(merchantKey, 1, 3, risk.Deny, asCopy), newFirstHandReport(merchantKey, 2, 3, risk.Deny, tier1, faded))},
		{name: "one of two reporters also copies a list", want: "deny", wantUnder8: "step_up", listings: list(
			newFirstHandReport(merchantKey, 1, 3, risk.Deny), newFirstHandReport(merchantKey, 2, 3, risk.Deny, faded),
			newFirstHandReport(merchantKey, 2, 12, risk.Deny, asCopy, func(detail *risk.ListingDetail) { detail.Listing.ID.Item = 1 }))},

		{name: "held payee", listings: list(holdOnMerchant), want: "hold_funds hold_funds"},
		{name: "listed payer, held payee", listings: list(holdOnMerchant, payerReport), want: "step_up hold_funds"},
		{name: "the same under protocol 7", listings: list(holdOnMerchant, payerReport), protocol: 7, want: "hold_funds hold_funds"},
		{name: "the same after an identity check", listings: list(holdOnMerchant, payerReport), isIdentified: true, want: "hold_funds hold_funds"},
		{name: "large payment, held payee", listings: list(holdOnMerchant), amount: 1000, want: "step_up hold_funds"},
		{name: "limited payment, held payee", listings: list(holdOnMerchant), amount: 2000, want: "limit hold_funds"},
		{name: "limit because of the payee", listings: list(holdOnMerchant), amount: 3000, want: "limit hold_funds", wantUnder8: "hold_funds hold_funds"},
		{name: "step_up because of the payee", listings: list(holdOnMerchant, newFirstHandReport(merchantKey, 2, 3, risk.StepUp)), want: "step_up hold_funds", wantUnder8: "hold_funds hold_funds"},
		{name: "held payer", listings: list(holdOnMerchant, newFirstHandReport(accountKey, 1, 4, risk.HoldFunds, byCourt)), amount: 1000, want: "step_up hold_funds", wantUnder8: "hold_funds hold_funds"},
		{name: "denied payer", listings: list(holdOnMerchant, newFirstHandReport(accountKey, 1, 4, risk.Deny, byCourt)), want: "deny hold_funds"},
	}
}

func (c *settlementCase) check(t *testing.T) *risk.Verdict {
	source, now := newTestSource(), time.UnixMilli(reportTime).Add(time.Duration(c.hours)*time.Hour)
	source.write(func(byKey map[Key][]risk.ListingDetail) {
		for _, detail := range c.listings {
			k := Key{detail.Listing.Item.Kind, detail.Body.Token}
			byKey[k] = append(byKey[k], detail)
		}
	}, nil, nil)
	checker := newChecker(t, source, 1, Config{Now: func() time.Time { return now }})
	batch := Batch{Version: 1, Head: risk.Head{Size: 1}, Protocol: risk.ProtocolVersion, Rules: []RuleSet{{Version: 1, Text: []byte(settlementRules)}}}
	if c.protocol != 0 {
		batch.Protocol = c.protocol
	}
	if c.isProtected {
		batch.Protected = []*risk.ProtectionDetail{{Protection: risk.Protection{Kind: merchantKey.Kind, Expiry: farFuture}, Body: risk.ProtectionBody{Token: merchantKey.Token}}}
	}
	checker.ApplyBatch(batch)
	if c.exception != 0 {
		checker.setTokenExceptions([]tokenException{{Kind: merchantKey.Kind, Token: merchantKey.Token, Advice: c.exception, Expires: farFuture}})
	}
	q := queryFor(merchantKey, accountKey, deviceKey)
	q.Payment.Amount, q.Subjects[1].Role, q.Subjects[2].Role = c.amount, risk.RolePayer, risk.RoleOther
	if c.role != 0 {
		q.Subjects[0].Role = c.role
	}
	if c.isIdentified {
		// Keep is the time until which the exception stays stored, even after it has expired.
		set, _ := checker.EmptyExceptions().With(0, []ExceptionChange{{Tokens: []risk.Token{IdentityKeys("", q.Subjects)[0].Token},
			Exception: Exception{Kind: risk.KindDevice, Advice: risk.Allow, Expires: farFuture, Keep: farFuture}}})
		checker.SetIdentityChecks(set)
	}
	return mustCheck(t, checker, q)
}

func TestSettlementAdvice(t *testing.T) {
	cases := settlementCases()
	for _, c := range cases {
		if c.protocol == 0 {
			c.name, c.protocol, c.want = c.name+" under protocol 8", 8, cmp.Or(c.wantUnder8, c.want)
			cases = append(cases, c)
		}
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			v := c.check(t)
			got := v.Advice.String()
			if v.Settlement != 0 {
				got += " " + v.Settlement.String()
			}
			if v.SettlementUntil != 0 {
				got += fmt.Sprintf(" %dh", (v.SettlementUntil-reportTime)/time.Hour.Milliseconds())
			}
			if v.WarnsPayer {
				got += " warned"
			}
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
