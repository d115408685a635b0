package comparison

import (
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// Summary says what was counted. formatTime formats Unix milliseconds.
func (r *Result) Summary(formatTime func(int64) string) i18n.Text {
	if r.Answers == 0 {
		return i18n.Textf("No stored answer of this period is about a payment.")
	}
	return i18n.Textf("%s in %s, from %s to %s.", i18n.Count(r.All.Payments(), "payment"), i18n.Count(r.Answers, "answer"),
		formatTime(r.FirstMs), formatTime(r.LastMs))
}

// Warnings says which data is missing.
func (r *Result) Warnings(formatTime func(int64) string) (texts []i18n.Text) {
	if len(r.Unreachable) > 0 {
		texts = append(texts, i18n.Textf("The answers of %s are missing, in whole or in part. Compare again when all your nodes can be reached.",
			strings.Join(r.Unreachable, ", ")))
	}
	if r.CompleteFromMs != 0 {
		texts = append(texts, i18n.Textf("Answers from before %s were deleted. Nodes often delete allow answers first, so the stopped shares may be too high. Begin the period after that time.",
			formatTime(r.CompleteFromMs)))
	}
	if r.LeftOut > 0 {
		texts = append(texts, i18n.Textf("Answers that a busy node or a full disk did not store: %s. The stopped shares may be too high.",
			i18n.Number(r.LeftOut)))
	}
	if r.RulesErr != nil {
		texts = append(texts, i18n.Textf("Rules without a hit may have no row, because the rules in force cannot be read: %v", r.RulesErr))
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
	add(r.Young, i18n.Textf("Payments of the last %d days that count as good, but may still get a chargeback: %s.",
		ChargebackDays, i18n.Number(r.Young)))
	add(r.WithoutOutcome, i18n.Textf("Payments without any outcome, which count as good: %s.", i18n.Number(r.WithoutOutcome)))
	add(r.WithoutOldDecision, i18n.Textf("Payments that are not compared with the old system, because they lack the outcome approved or declined: %s.",
		i18n.Number(r.WithoutOldDecision)))
	add(r.Enforced, i18n.Textf("Payments that were stopped while your institution was live, and have no finding: %s. If your program obeyed, no chargeback can reveal a fraud among them, and declined may be risknet's decision.",
		i18n.Number(r.Enforced)))
	add(r.WithoutID, i18n.Textf("Payments without a transaction id, whose retries may be counted twice: %s.", i18n.Number(r.WithoutID)))
	add(r.OtherChecks, i18n.Textf("Checks that are left out, because they came after a payment or were about none: %s.", i18n.Number(r.OtherChecks)))
	return texts
}
