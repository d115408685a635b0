package explain_test

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
)

// Institutions withhold small counts for privacy. Count.Few says how many counts were withheld.
// The text "at least 400" means 400 payments plus a withheld count.
func TestRefusalsDescribeOnlyKnownOutcomes(t *testing.T) {
	count := func(payments uint64, few uint32) *apiv1.Count { return &apiv1.Count{Payments: payments, Few: few} }
	for want, r := range map[string]*apiv1.Refusals{
		"9,800 similar payments stopped; the outcome is known for 1,240; 94 to 97% of them were fraud":            {Payments: count(9800, 0), Fraud: count(1184, 0), Good: count(56, 0)},
		"9,800 similar payments stopped; the outcome is known for 3, which is too few to estimate the fraud rate": {Payments: count(9800, 0), Fraud: count(3, 0)},
		"9,800 similar payments stopped; no outcome is known":                                                     {Payments: count(9800, 0)},
		"1 similar payment stopped; no outcome is known":                                                          {Payments: count(1, 0)},
		"at least 400 similar payments stopped; the outcome is known for 300; 98 to 100% of them were fraud":      {Payments: count(400, 1), Fraud: count(300, 0), Good: count(0, 0)},
	} {
		text := explain.Refusals(r)
		if text.String() != want {
			t.Errorf("got  %s\nwant %s", text, want)
		}
		requireChinese(t, text)
	}
	requireChinese(t, explain.RefusalGroup(&apiv1.Refusals{Rule: "large"}), explain.RefusalGroup(&apiv1.Refusals{Code: 6}))
}

func TestNetworkRefusalsGroupRarelyHitRules(t *testing.T) {
	count := func(payments uint64, few uint32) *apiv1.Count { return &apiv1.Count{Payments: payments, Few: few} }
	lines := explain.NetworkRefusals(&apiv1.RefusalsResult{
		Reach: &apiv1.Reach{Payments: count(170, 0), Institutions: 2, Quiet: 1, FromMs: 1_800_000_000_000, ToMs: 1_800_003_600_000,
			Missing: []*apiv1.Missing{{Name: "acme", Why: "cannot be reached"}}},
		Refusals: []*apiv1.Refusals{{Rule: "large", Payments: count(170, 0), Good: count(120, 0)}, {Rule: "night", Payments: count(0, 2)}, {Rule: "huge", Payments: count(0, 2)}},
	})
	var text []string
	for _, line := range lines {
		text = append(text, line.String())
	}
	want := []string{
		// "1 more" is a third institution, which had too few payments to disclose.
		"stopped by members: 170 payments at 2 institutions (few or none at 1 more), 2027-01-15 08:00:00 +00:00 to 2027-01-15 09:00:00 +00:00",
		"missing: acme (cannot be reached)",
		"rule large: 170 similar payments stopped; the outcome is known for 120; 0 to 4% of them were fraud",
		"2 rules: few or no payments stopped",
	}
	if !slices.Equal(text, want) {
		t.Errorf("got  %q\nwant %q", text, want)
	}
	requireChinese(t, lines...)
	if explain.NetworkRefusals(nil) != nil {
		t.Error("got lines for a nil result, want none")
	}
}
