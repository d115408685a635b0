package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
)

// listingRuleCase is a payment for which a starter rule fires if one subject is listed.
type listingRuleCase struct {
	rule    string
	role    risk.Role
	kind    risk.Kind
	code    uint16
	payment risk.Payment
}

func listingRuleCases() []listingRuleCase {
	const payer, payee, other = risk.RolePayer, risk.RolePayee, risk.RoleOther
	night := risk.Payment{Time: time.Date(2026, 3, 1, 15, 30, 0, 0, time.UTC).UnixMilli()} // 23:30 in China
	online, miniProgram := risk.Payment{Channel: "web"}, risk.Payment{Channel: "mini_program"}
	inbound := risk.Payment{Scene: "inbound", Country: "CN", PayerCountry: "KR"}
	outbound := risk.Payment{Scene: "outbound", Country: "TH", PayerCountry: "CN"}
	ecny := risk.Payment{Channel: "ecny", Currency: "CNY", Amount: 500000}
	return []listingRuleCase{
		{"night-listed", other, risk.KindTerminal, 12, night},
		{"online-listed-address", other, risk.KindIP, 12, online},
		{"online-listed-address", other, risk.KindDevice, 12, online},
		{"online-listed-address", other, risk.KindEmail, 12, online},
		{"online-listed-address", other, risk.KindDomain, 12, online},
		{"online-listed-address", other, risk.KindURL, 12, online},
		{"inbound-wallet-listed", other, risk.KindWallet, 12, inbound},
		{"inbound-wallet-listed", payer, risk.KindCard, 12, inbound},
		{"inbound-wallet-listed", payee, risk.KindCard, 12, inbound},
		{"mini-program-funds", other, risk.KindMiniProgram, 12, miniProgram},
		{"mini-program-funds", payee, risk.KindMerchant, 12, miniProgram},
		{"mini-program-funds", payee, risk.KindAccount, 9, miniProgram},
		{"ecny-large-listed", other, risk.KindWallet, 12, ecny},
		{"ecny-large-listed", payee, risk.KindAccount, 12, ecny},
		{"payee-gambling", payee, risk.KindMerchant, 46, risk.Payment{}},
		{"payee-cash-out", payee, risk.KindMerchant, 2, risk.Payment{Currency: "CNY", Amount: 100000}},
		{"payer-mule", payer, risk.KindAccount, 4, risk.Payment{}},
		{"outbound-gambling", other, risk.KindMerchant, 42, outbound},
		{"exchange-fraud", other, risk.KindCompany, 31, outbound},
		{"agent-struck-off", other, risk.KindAgent, 17, risk.Payment{}},
	}
}

// starterChecker is a checker with the starter rules.
type starterChecker struct {
	t        *testing.T
	source   *testSource
	checker  *Checker
	subjects byte // how many subjects were listed so far
}

func newStarterChecker(t *testing.T) *starterChecker {
	source := newTestSource()
	checker := newChecker(t, source, 0, Config{MaxAge: time.Hour})
	checker.ApplyBatch(Batch{Rules: []RuleSet{{1, industry.Source}}})
	return &starterChecker{t: t, source: source, checker: checker}
}

// check puts a new subject on each of the lists, and checks the case's payment. It returns the advice
// of the verdict and the advice of the case's rule, which is zero if the rule did not fire.
func (s *starterChecker) check(c listingRuleCase, lists ...risk.List) (verdict, rule risk.Advice) {
	s.subjects++
	key := Key{c.kind, risk.Token{s.subjects}}
	s.checker.ApplyBatch(s.source.write(func(byKey map[Key][]risk.ListingDetail) {
		for i, list := range lists {
			listing := authorityListing(key, uint64(i+1))
			listing.Listing.Item.List, listing.Listing.Item.Code = list, c.code
			listing.Body.Action = risk.Observe
			byKey[key] = append(byKey[key], listing)
		}
	}, []Key{key}, nil))
	q := queryFor(key)
	q.Subjects[0].Role, q.Payment = c.role, c.payment
	q.Payment.Phase = risk.PhaseIn
	v := mustCheck(s.t, s.checker, q)
	for _, reason := range v.Reasons {
		if reason.Rule == c.rule {
			rule = reason.Advice
		}
	}
	return v.Advice, rule
}

func TestWatchListingAloneOnlyObservesUnderStarterRules(t *testing.T) {
	starter := newStarterChecker(t)
	for _, c := range listingRuleCases() {
		if advice, _ := starter.check(c, risk.ListWatch); advice != risk.Observe {
			t.Errorf("%s, %s.%s on the watch list: got %s, want observe", c.rule, c.role, c.kind, advice)
		}
	}
}

func TestWatchListingMakesNoStarterRuleMilder(t *testing.T) {
	starter := newStarterChecker(t)
	for _, c := range listingRuleCases() {
		for _, list := range []risk.List{risk.ListBlack, risk.ListHint} {
			_, alone := starter.check(c, list)
			_, beside := starter.check(c, list, risk.ListWatch)
			if alone <= risk.Observe || beside != alone {
				t.Errorf("%s, %s.%s on the %s list: got %s, and %s with a watch listing; want the same, above observe",
					c.rule, c.role, c.kind, list, alone, beside)
			}
		}
	}
}

func TestWatchListingCountsOnlyForRulesThatMeanIt(t *testing.T) {
	source := newTestSource()
	source.write(func(byKey map[Key][]risk.ListingDetail) {
		watched := newFirstHandReport(merchantKey, 1, 42, risk.Observe)
		watched.Listing.Item.List = risk.ListWatch
		byKey[merchantKey] = []risk.ListingDetail{watched, newFirstHandReport(merchantKey, 2, 12, risk.Observe)}
	}, nil, nil)
	for condition, want := range map[string]risk.Advice{
		"42 in payee.codes && (payee.black || payee.hint)": risk.Observe,
		"12 in payee.codes && (payee.black || payee.hint)": risk.StepUp,
		"42 in payee.codes || payee.hint":                  risk.StepUp,
		"payee.watch && payee.black":                       risk.StepUp,
		"!payee.listed":                                    risk.Observe,
	} {
		checker := newChecker(t, source, 1, Config{Now: func() time.Time { return time.UnixMilli(reportTime) }})
		checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{newRuleSet(1, "", "rule deny "+condition)}})
		q := queryFor(merchantKey)
		got := mustCheck(t, checker, q).Advice
		if traces, err := checker.Explain(q); err != nil || got != want || traces[0].Fired != (want == risk.StepUp) {
			t.Errorf("%s: got %s with the traces %v, %v; want %s", condition, got, traces, err, want)
		}
	}
}
