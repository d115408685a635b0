package usecase

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
)

// RuleStartsCold is the warning of [ColdStartWarnings].
const RuleStartsCold WarningKind = "rule_starts_cold"

// ColdStartWarnings warns of the rules that stop more payments on activation than their trial shows. result may be nil.
func ColdStartWarnings(result *apiv1.TrialResult) (warnings Warnings) {
	for _, cold := range result.GetColdStarts() {
		warnings.add(RuleStartsCold, i18n.Textf(
			"warning: if activated now, rule %[1]s would stop up to %[2]s of these payments (with full counters: %[3]s), because your nodes have not counted %[4]s for a whole window; run the rule in shadow mode until the window is full",
			cold.Rule, explain.FormatNumber(cold.Payments), explain.Payments(cold.WithFullCounters), strings.Join(cold.Counters, ", ")))
	}
	return warnings
}
