package check

import (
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

// ownReport returns a proven report that an institution has made at reportTime.
func ownReport(k Key, reporter byte, code uint16, wanted risk.Advice, changes ...func(*risk.ListingDetail)) risk.ListingDetail {
	s := risk.ListingDetail{
		Listing: risk.Listing{ID: risk.ListingID{Item: uint16(k.Kind)<<8 | uint16(reporter)}, Reporter: risk.ID{reporter}, State: risk.Active, ReportedAt: reportTime, ChangedAt: reportTime,
			Item: risk.Item{Kind: k.Kind, Code: code, Level: 2, List: risk.ListBlack, Expiry: farFuture, Origin: risk.Origin{Kind: risk.OriginOwn}}},
		Body: risk.ListingBody{Token: k.Token, Part: risk.PartSuspect, Purposes: risk.AllPurposes, Action: wanted, Tier: 2},
	}
	if risk.EndangersPrepayments(code) {
		s.Listing.DelayFrom = reportTime
	}
	for _, change := range changes {
		change(&s)
	}
	return s
}

type settlementCase struct {
	name                      string
	listings                  []risk.ListingDetail
	amount, hours             int64
	protocol                  uint32      // zero means 8
	exception                 risk.Advice // advice of an exception for the merchant
	role                      risk.Role   // the merchant's role; zero means payee
	isProtected, isIdentified bool
	want                      string
}

func settlementCases() []settlementCase {
	list := func(all ...risk.ListingDetail) []risk.ListingDetail { return all }
	closed := func(changes ...func(*risk.ListingDetail)) []risk.ListingDetail {
		return list(ownReport(merchantKey, 1, 9, risk.Deny, changes...))
	}
	asCopy := func(s *risk.ListingDetail) {
		s.Body.Tier, s.Listing.Item.Origin = 3, risk.OriginNamed(risk.OriginCopy, "a list")
	}
	byCourt := func(s *risk.ListingDetail) {
		s.ByHub, s.Listing.Item.Origin = true, risk.OriginNamed(risk.OriginAuthority, "a court")
	}
	held, payer := ownReport(merchantKey, 1, 3, risk.HoldFunds, byCourt), ownReport(accountKey, 2, 3, risk.StepUp)
	mild := ownReport(merchantKey, 1, 9, risk.StepUp)
	return []settlementCase{
		{name: "one report", listings: closed(), hours: 71, want: "step_up delay_settlement 72h warned"},
		{name: "after 72 hours", listings: closed(), hours: 72, want: "step_up warned"},
		{name: "identified payer", listings: closed(), isIdentified: true, want: "allow delay_settlement 72h warned"},
		{name: "merchant without a role", listings: closed(), role: risk.RoleOther, want: "step_up delay_settlement 72h warned"},
		{name: "merchant that pays", listings: closed(), role: risk.RolePayer, want: "step_up"},
		{name: "protocol 7", listings: closed(), protocol: 7, want: "step_up warned"},
		{name: "protected", listings: closed(), isProtected: true, want: "step_up"},
		{name: "own exception", listings: closed(), exception: risk.Allow, want: "allow"},
		{name: "own exception that holds", exception: risk.HoldFunds, want: "hold_funds hold_funds"},
		{name: "suspended", listings: closed(func(s *risk.ListingDetail) { s.Listing.State = risk.Suspended }), want: "allow"},
		{name: "victim", listings: closed(func(s *risk.ListingDetail) { s.Body.Part = risk.PartVictim }), want: "step_up"},
		{name: "other purpose", listings: closed(func(s *risk.ListingDetail) { s.Body.Purposes = risk.PurposeOnboarding }), want: "allow"},
		{name: "other phase", listings: closed(func(s *risk.ListingDetail) { s.Body.Phases = 1 << risk.PhasePost }), amount: 1000, want: "step_up"},
		{name: "reporter wants observe", listings: closed(func(s *risk.ListingDetail) { s.Body.Action = risk.Observe }), amount: 1000, want: "step_up"},
		{name: "late answer to a complaint", listings: closed(func(s *risk.ListingDetail) { s.Listing.Dispute.Late = 1 }), want: "step_up warned"},
		{name: "two copies of a list", listings: append(closed(asCopy), ownReport(merchantKey, 2, 9, risk.Deny, asCopy)), hours: 72, want: "step_up warned"},
		{name: "second origin", listings: list(mild, ownReport(merchantKey, 2, 14, risk.StepUp)), hours: 100, want: "step_up delay_settlement warned"},
		{name: "second origin with another code", listings: list(mild, ownReport(merchantKey, 2, 3, risk.StepUp)), hours: 72, want: "step_up warned"},
		{name: "authority", listings: closed(byCourt), hours: 100, isProtected: true, exception: risk.Allow, want: "deny delay_settlement warned"},
		{name: "rule without an end", listings: closed(), amount: 4000, want: "delay_settlement delay_settlement warned"},

		{name: "held payee", listings: list(held), want: "hold_funds hold_funds"},
		{name: "listed payer, held payee", listings: list(held, payer), want: "step_up hold_funds"},
		{name: "the same under protocol 7", listings: list(held, payer), protocol: 7, want: "hold_funds hold_funds"},
		{name: "the same after an identity check", listings: list(held, payer), isIdentified: true, want: "hold_funds hold_funds"},
		{name: "large payment, held payee", listings: list(held), amount: 1000, want: "step_up hold_funds"},
		{name: "limited payment, held payee", listings: list(held), amount: 2000, want: "limit hold_funds"},
		{name: "limit because of the payee", listings: list(held), amount: 3000, want: "hold_funds hold_funds"},
		{name: "step_up because of the payee", listings: list(held, ownReport(merchantKey, 2, 3, risk.StepUp)), want: "hold_funds hold_funds"},
		{name: "held payer", listings: list(held, ownReport(accountKey, 1, 4, risk.HoldFunds, byCourt)), amount: 1000, want: "hold_funds hold_funds"},
		{name: "denied payer", listings: list(held, ownReport(accountKey, 1, 4, risk.Deny, byCourt)), want: "deny hold_funds"},
	}
}

func (c *settlementCase) check(t *testing.T) *risk.Verdict {
	source, now := newTestSource(), time.UnixMilli(reportTime).Add(time.Duration(c.hours)*time.Hour)
	source.write(func(page map[Key][]risk.ListingDetail) {
		for _, s := range c.listings {
			k := Key{s.Listing.Item.Kind, s.Body.Token}
			page[k] = append(page[k], s)
		}
	}, nil, nil)
	checker := newChecker(t, source, 1, Config{Now: func() time.Time { return now }})
	batch := Batch{Version: 1, Head: risk.Head{Size: 1}, Protocol: 8, Rules: []RuleSet{{Version: 1, Text: []byte(settlementRules)}}}
	if c.protocol != 0 {
		batch.Protocol = c.protocol
	}
	if c.isProtected {
		batch.Protected = []*risk.ProtectionDetail{{Protection: risk.Protection{Kind: merchantKey.Kind, Expiry: farFuture}, Body: risk.ProtectionBody{Token: merchantKey.Token}}}
	}
	checker.Absorb(batch)
	if c.exception != 0 {
		if err := checker.SetOverrides([]Override{{Kind: merchantKey.Kind, Token: merchantKey.Token, Advice: c.exception, Expires: farFuture}}); err != nil {
			t.Fatal(err)
		}
	}
	q := queryFor(merchantKey, accountKey, deviceKey)
	q.Payment.Amount, q.Subjects[1].Role, q.Subjects[2].Role = c.amount, risk.RolePayer, risk.RoleOther
	if c.role != 0 {
		q.Subjects[0].Role = c.role
	}
	if c.isIdentified {
		set, _ := checker.EmptyExceptions().With(0, []ExceptionChange{{Tokens: []risk.Token{IdentityKeys("", q.Subjects)[0].Token},
			Exception: Exception{Kind: risk.KindDevice, Advice: risk.Allow, Expires: farFuture, Keep: farFuture}}})
		checker.SetIdentityChecks(set)
	}
	return mustCheck(t, checker, q)
}

func TestAdviceForThePayerAndForThePayeesMoney(t *testing.T) {
	for _, c := range settlementCases() {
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
