package explain

import (
	"github.com/risknet/risknet/internal/i18n"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Refusals describes the outcomes of a group of refused payments. All payments in a group were
// refused by the same rule, or by listings with the same risk code.
//
// For privacy, an institution with only a few such payments says "few" instead of a number. GetFew
// counts these answers, and GetPayments is the sum of the others.
func Refusals(r *apiv1.Refusals) Text {
	total := i18n.Textf("%[1]s similar payments stopped", Payments(r.GetPayments()))
	if r.GetPayments().GetPayments() == 1 && r.GetPayments().GetFew() == 0 {
		total = i18n.Textf("1 similar payment stopped")
	}
	minPercent, maxPercent, ok := r.FraudPercent()
	switch knownOutcomes := r.WithKnownOutcome(); {
	case ok:
		return i18n.Textf("%[1]s; the outcome is known for %[2]s; %[3]d to %[4]d%% of them were fraud", total, FormatNumber(knownOutcomes), minPercent, maxPercent)
	case knownOutcomes > 0:
		return i18n.Textf("%[1]s; the outcome is known for %[2]s, which is too few to estimate the fraud rate", total, FormatNumber(knownOutcomes))
	}
	return i18n.Textf("%[1]s; no outcome is known", total)
}

// RefusalGroup returns the rule or listing code that a group of refusals shares.
func RefusalGroup(r *apiv1.Refusals) Text {
	if r.Rule != "" {
		return i18n.Textf("rule %[1]s", r.Rule)
	}
	return i18n.Textf("listings with code %02[1]d", r.Code)
}

// RefusalLines describes the outcomes of refused payments, one line per rule or listing code. Rules
// with few or no refusals are counted together in the last line.
func RefusalLines(rows []*apiv1.Refusals) (lines []Text) {
	rarelyHitRules := 0
	for _, r := range rows {
		if r.GetPayments().GetPayments() > 0 {
			lines = append(lines, refusalLine(r))
		} else {
			rarelyHitRules++
		}
	}
	if rarelyHitRules > 0 {
		lines = append(lines, i18n.Textf("%[1]s: few or no payments stopped", i18n.Count(rarelyHitRules, "rule")))
	}
	return lines
}

// NetworkRefusals describes the outcomes of refused payments across all members. It returns nil if
// r is nil.
func NetworkRefusals(r *apiv1.RefusalsResult) []Text {
	if r == nil {
		return nil
	}
	// r.Reach describes which payments were counted. Rule trials use the same type, hence TrialCoverage.
	lines := append([]Text{i18n.Textf("stopped by members: %[1]s", TrialCoverage(r.Reach))}, Gaps(r.Reach)...)
	return append(lines, RefusalLines(r.Refusals)...)
}

func refusalLine(r *apiv1.Refusals) Text {
	return i18n.Textf("%s: %s", RefusalGroup(r), Refusals(r))
}

// explainGoodCustomersRefused explains a "rule_refuses_good_customers" inbox entry.
func explainGoodCustomersRefused(e *apiv1.InboxEntry) []Text {
	if e.Refusals == nil {
		return nil
	}
	ruleID := e.Refusals.Rule
	return []Text{refusalLine(e.Refusals),
		i18n.Textf("most of these payers were legitimate customers. Review the rule with risknet rules hits, or turn it off with risknet rules off %[1]s", ruleID)}
}
