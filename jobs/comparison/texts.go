package comparison

import (
	"strings"

	"github.com/risknet/risknet/api/stored"
	"github.com/risknet/risknet/internal/i18n"
)

// Summary says what was counted. formatTime formats Unix milliseconds.
func (r *Result) Summary(formatTime func(int64) string) i18n.Text {
	if r.Answers == 0 {
		return i18n.Textf("There are no decisions about payments in this period.")
	}
	return i18n.Textf("%s in %s, from %s to %s.", i18n.Count(r.All.Payments(), "payment"), i18n.Count(r.Answers, "decision"),
		formatTime(r.FirstMs), formatTime(r.LastMs))
}

// Warnings says which data is missing.
func (r *Result) Warnings(formatTime func(int64) string) (texts []i18n.Text) {
	if len(r.Unreachable) > 0 {
		texts = append(texts, i18n.Textf("Some or all decisions from %s are missing. Compare again when they have been copied.",
			strings.Join(r.Unreachable, ", ")))
	}
	for _, m := range r.Missing {
		texts = append(texts, stored.DescribeMissing(m, formatTime))
	}
	if r.CompleteFromMs != 0 {
		texts = append(texts, i18n.Textf("Decisions from before %s were deleted. Nodes often delete allow decisions first, so the stop rates may be too high. Start the period after that time.",
			formatTime(r.CompleteFromMs)))
	}
	if r.OutcomesDeleted > 0 {
		texts = append(texts, i18n.Textf("Payments whose outcomes may have been deleted for lack of space: %s. They count as neither fraud nor legitimate, so the share of fraud may be too high.",
			i18n.Number(r.OutcomesDeleted)))
	}
	if r.LeftOut > 0 {
		texts = append(texts, i18n.Textf("Decisions not stored because a node was busy or its disk was full: %s. The stop rates may be too high.",
			i18n.Number(r.LeftOut)))
	}
	if r.RulesErr != nil {
		texts = append(texts, i18n.Textf("Rules with no matches may not be shown, because the rules in force cannot be read: %v", r.RulesErr))
	}
	return texts
}

// Notes says how checks and payments were counted if something about them is not known.
func (r *Result) Notes() (texts []i18n.Text) {
	add := func(count int, text i18n.Text) {
		if count > 0 {
			texts = append(texts, text)
		}
	}
	add(r.Young, i18n.Textf("Payments from the last %d days that count as legitimate, but may still be charged back: %s.",
		ChargebackDays, i18n.Number(r.Young)))
	add(r.WithoutOutcome, i18n.Textf("Payments with no outcome, counted as legitimate: %s.", i18n.Number(r.WithoutOutcome)))
	add(r.WithoutOldDecision, i18n.Textf("Payments not compared with the old system, because they have no approved or declined outcome: %s.",
		i18n.Number(r.WithoutOldDecision)))
	add(r.Enforced, i18n.Textf("Payments that were stopped while your institution was live, and have no finding: %s. If your system followed the advice, no chargeback can reveal a fraud among them, and a declined outcome may be risknet's own decision.",
		i18n.Number(r.Enforced)))
	add(r.WithoutID, i18n.Textf("Payments without a transaction id, whose retries may be counted twice: %s.", i18n.Number(r.WithoutID)))
	add(r.OtherChecks, i18n.Textf("Checks excluded because they came after the payment or were not about a payment: %s.", i18n.Number(r.OtherChecks)))
	return texts
}
