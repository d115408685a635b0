package serving

import (
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// In the rule, payment.products_in_use is a bool. It is true if any acquirer has a permit for any product.
const appRule = `
name: products
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: app-not-open
    phase: [pre, in]
    when: merchant.present && payment.products_in_use && !payment.products.contains("app")
    advice: deny
    reason: {en: App payment is not enabled., zh: 未开通 App 支付。}
`

// permitProduct grants an acquirer a product for the given number of days.
func (f *fixture) permitProduct(product, acquirer string, days int) {
	f.t.Helper()
	f.Apply(f.Hub, &risk.Permits{Changes: []risk.PermitChange{{Product: product, Acquirer: acquirer, Act: risk.GrantPermit,
		Until: f.At.AddDate(0, 0, days).UnixMilli()}}}, nil, nil)
}

func TestRulesReadTheProductsOfThePayeesAcquirer(t *testing.T) {
	f := newFixture(t)
	f.addInstitutionCode(1, 1<<risk.KindMerchant, "0102", "嘉联")
	f.addInstitutionCode(2, 1<<risk.KindMerchant, "0103")
	f.activateRules(appRule)
	newMerchant := func(value string) *apiv1.Subject {
		return &apiv1.Subject{Kind: "merchant", Role: "payee", Value: value}
	}
	newMerchantTokens := func(acquirer string) *apiv1.Subject {
		s := newMerchant("")
		s.Tokens, s.Acquirer = []*apiv1.AskedToken{{Epoch: 1, Token: make([]byte, 16)}}, acquirer
		return s
	}
	// want maps each subject to its advice. "deny noted" means that the answer must also have a
	// note that the acquirer is unknown.
	expect := func(when string, want map[*apiv1.Subject]string) {
		t.Helper()
		for subject, advice := range want {
			answer := f.checkSubject(nodeCaller, subject)
			hasNote := slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return strings.Contains(r.Text, "has no known acquirer code") })
			if wantAdvice, wantNote, _ := strings.Cut(advice, " "); answer.Advice != wantAdvice || hasNote != (wantNote != "") {
				t.Errorf("%s, %v: %s %v; want %s", when, subject, answer.Advice, answer.Reasons, advice)
			}
		}
	}
	expect("before any product was permitted", map[*apiv1.Subject]string{newMerchant("0102/1"): "allow", newMerchantTokens(""): "allow"})
	f.permitProduct("palm", "0103", 90)
	f.permitProduct("app", "0102", 30)
	expect("after App payment was permitted", map[*apiv1.Subject]string{newMerchant("0102/1"): "allow", newMerchant("嘉联/1"): "allow", newMerchantTokens("0102"): "allow",
		newMerchant("0103/1"): "deny", newMerchant("0199/1"): "deny noted", newMerchantTokens(""): "deny noted"})
	f.At = f.At.AddDate(0, 0, 31)
	f.checker.MarkViewComplete(f.At)
	expect("after the permission has ended", map[*apiv1.Subject]string{newMerchant("0102/1"): "deny"})
	f.At = f.At.AddDate(0, 0, 90)
	f.checker.MarkViewComplete(f.At)
	expect("after all permissions have ended", map[*apiv1.Subject]string{newMerchant("0103/1"): "allow"})
}

func TestPermitsExpireIndividually(t *testing.T) {
	f := newFixture(t)
	f.addInstitutionCode(1, 1<<risk.KindMerchant, "0102")
	for product, days := range map[string]int{"app": 20, "palm": 10, "pay_score": 20} {
		f.permitProduct(product, "0102", days)
	}
	for days, want := range map[int]string{0: "app palm pay_score", 9: "app palm pay_score", 10: "app pay_score", 19: "app pay_score", 20: ""} {
		if got := f.keys.Permits.ProductsOf("0102", f.At.AddDate(0, 0, days).UnixMilli()); got != want {
			t.Errorf("after %d days: got %q, want %q", days, got, want)
		}
	}
	now := f.At.UnixMilli()
	lookup := func() {
		acquirer, _ := AcquirerOf("0102/4711")
		f.keys.Permits.ProductsOf(acquirer, now)
	}
	if n := testing.AllocsPerRun(100, lookup); n != 0 {
		t.Errorf("got %v allocations per lookup, want 0", n)
	}
	f.Apply(f.Hub, &risk.SetInstitutionCodes{Change: risk.InstitutionCodes{Version: 2, List: []risk.InstitutionCodeEntry{{Kinds: 1 << risk.KindMerchant,
		Names: []risk.InstitutionName{{Name: "0102", RetiredAt: now}}}}}}, nil, nil)
	if got := f.keys.Permits.ProductsOf("0102", now); got != "" {
		t.Errorf("retired acquirer: got products %q, want none", got)
	}
}

// StrictestListingAdvice must return the listings' advice, even though a rule denies all payments.
func TestStrictestListingAdviceIgnoresRules(t *testing.T) {
	f := newFixture(t)
	f.activateRules(strings.Replace(appRule, "merchant.present && payment.products_in_use", "payment.amount >= 0", 1))
	f.addListing(f.Members[0], 1, risk.KindMerchant, "0102/1")
	f.At = f.At.Add(time.Second)
	f.checker.MarkViewComplete(f.At)
	for value, want := range map[string]risk.Advice{"0102/1": risk.StepUp, "0102/2": risk.Allow} {
		advice, size, err := f.StrictestListingAdvice(t.Context(), &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "merchant", Value: value}}}, nodeCaller)
		if err != nil || advice != want || size == 0 {
			t.Errorf("%s: got %s at ledger size %d, %v; want %s", value, advice, size, err, want)
		}
	}
	f.At = f.At.Add(time.Hour)
	if _, _, err := f.StrictestListingAdvice(t.Context(), &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "merchant", Value: "0102/2"}}}, nodeCaller); err == nil || !strings.Contains(err.Error(), "lost contact with the network") {
		t.Errorf("stale node: got %v, want an error about lost contact", err)
	}
}
