package check

import (
	"slices"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// checkWithRule checks a payment on an unknown channel, to a payee with a merchant number and an account.
func checkWithRule(t *testing.T, rule string, listings ...risk.ListingDetail) *risk.Verdict {
	source := newTestSource()
	source.write(func(byKey map[Key][]risk.ListingDetail) {
		for _, l := range listings {
			key := Key{l.Listing.Item.Kind, l.Body.Token}
			byKey[key] = append(byKey[key], l)
		}
	}, nil, nil)
	checker := newChecker(t, source, 1, Config{Now: func() time.Time { return time.UnixMilli(reportTime) }})
	checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{newRuleSet(1, "", "rule "+rule)}})
	q := queryFor(merchantKey, accountKey)
	q.Payment = risk.Payment{Amount: 5, Phase: risk.PhasePre, Channel: "misspelled"}
	return mustCheck(t, checker, q)
}

func TestSuspicionNeitherCausesNorHidesAnError(t *testing.T) {
	suspicion := newFirstHandReport(merchantKey, 1, 12, risk.Deny, func(l *risk.ListingDetail) { l.Body.Tier = 0 })
	for _, fault := range []string{"1 / (payment.amount - 5) > 2", `payment.channel == "app"`} {
		for operator, want := range map[string]risk.Advice{" && ": risk.Observe, " || ": risk.StepUp} {
			rule := "deny payee.listed" + operator + fault
			if v := checkWithRule(t, rule, suspicion); v.Advice != want {
				t.Errorf("%s: got %swant %s", rule, describeDecision(v), want)
			}
		}
	}
	if v := checkWithRule(t, `limit,"limit":"payee.listed?0:900" true`, suspicion); v.Limit.Amount != 900 {
		t.Errorf("the suspicion changes a limit: %s", describeDecision(v))
	}
}

// A response merges the reasons of a case, and under a limit only a reason can ask for verification.
func TestCaseKeepsTheStepUpOfItsWeakerListing(t *testing.T) {
	merchant, account := newFirstHandReport(merchantKey, 1, 12, risk.HoldFunds), newFirstHandReport(accountKey, 1, 12, risk.HoldFunds)
	shared := &risk.Case{Members: []risk.CaseMember{{Listing: merchant.Listing.ID}, {Listing: account.Listing.ID}}}
	merchant.Listing.Case, account.Listing.Case = shared, shared
	v := checkWithRule(t, "limit true", merchant, account, newFirstHandReport(merchantKey, 2, 12, risk.HoldFunds))
	isSeparate := func(r risk.Reason) bool { return asksForStepUp(r) && r.Case == nil }
	if v.Advice != risk.Limit || v.Settlement != risk.HoldFunds || !slices.ContainsFunc(v.Reasons, isSeparate) {
		t.Errorf("got %s", describeDecision(v))
	}
}
