package explain

import (
	"context"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// FormatMillionths formats a fraction given in millionths as a percentage.
func FormatMillionths(millionths uint32) string {
	return strconv.FormatFloat(float64(millionths)/10_000, 'f', -1, 64) + "%"
}

// StoppedShare returns how many payments pass today but would be stopped by the new rules, in
// millionths of all payments. The figures come from a trial, which replays past payments against a
// rule set.
//
// It returns false if the trial covered no payments, or if the number of stopped payments is unknown because
// data was withheld or missing.
func StoppedShare(result *apiv1.TrialResult) (millionths uint32, ok bool) {
	// Reach covers every payment in the trial. The first GetAll selects the overall tally, and the
	// second its count across all outcomes.
	total, stopped := result.GetReach().GetPayments().GetPayments(), result.GetStopped().GetAll().GetAll()
	if total == 0 || stopped.GetPayments() == 0 && (isLowerBound(stopped) || len(result.GetBlind()) > 0) {
		return 0, false
	}
	return uint32(min(1_000_000, 1_000_000*stopped.GetPayments()/total)), true
}

// Stage explains where a rule set is in force during its rollout, and where it runs in shadow.
// Rules in shadow are evaluated but do not affect the result of a check.
func Stage(s *apiv1.StagedRules) Text {
	if s.GetStage() == risk.RulesAtSomeInstitutions.String() {
		return i18n.Textf("active at %s, in shadow mode elsewhere", institutionList(s.GetInstitutions()))
	}
	return i18n.Textf("in shadow mode")
}

func institutionList(names []string) (list i18n.List) {
	for _, name := range names {
		list = append(list, textform.OneLine(name))
	}
	return list
}

// explainStage explains a command that changes the rollout stage of a rule set.
func (e *Explainer) explainStage(ctx context.Context, effect *Effect, p *risk.SetRulesStage) error {
	switch p.Stage {
	case risk.RulesNotStaged:
		effect.addEffect("ends the rollout of rule set %d on every node: the set is no longer active or running in shadow mode anywhere", p.Version)
		return nil
	case risk.RulesInShadow:
		effect.addEffect("runs rule set %d in shadow mode on every node: decisions show which of its rules match, but the advice does not change", p.Version)
		return nil
	}
	sets, err := e.node.RuleSets(ctx)
	if err != nil {
		return err
	}
	if p.Stage == risk.RulesEverywhere && p.Version == sets.Active {
		effect.addEffect("the active rule set, %d, may stop an extra %s of all payments, compared with the previous set", p.Version, FormatMillionths(p.StopLimitPPM))
		return nil
	}
	if missing, err := InstitutionsWithoutNodes(ctx, e.node, p.Institutions); err == nil && len(missing) > 0 {
		effect.Warnings = append(effect.Warnings, i18n.Textf("no node belongs to %s", institutionList(missing)))
	}
	return e.explainActivation(ctx, effect, sets, p)
}

// InstitutionsWithoutNodes returns the names that match no node's institution. Such names are
// probably misspelled.
func InstitutionsWithoutNodes(ctx context.Context, node Node, names []string) (missing []string, err error) {
	if len(names) == 0 {
		return nil, nil
	}
	rows, err := node.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if !slices.ContainsFunc(rows, func(row *apiv1.StatusRow) bool { return row.Institution == name }) {
			missing = append(missing, name)
		}
	}
	return missing, nil
}

// addStopLimit explains how many more payments a rule set may stop than its predecessor.
func (effect *Effect) addStopLimit(p *risk.SetRulesStage, previousVersion uint32) {
	effect.addEffect("the new set may stop an extra %s of all payments, compared with rule set %d; a node that exceeds this limit rolls the responsible rules back to their previous version", FormatMillionths(p.StopLimitPPM), previousVersion)
}

// addRuleSetReplacement explains which rule set becomes active, and which one it replaces.
func (effect *Effect) addRuleSetReplacement(p *risk.SetRulesStage, name string, ruleCount int, previousVersion uint32) {
	set := i18n.Textf("rule set %d (%q, %s)", p.Version, name, i18n.Count(ruleCount, "rule"))
	if p.Stage == risk.RulesAtSomeInstitutions {
		effect.addEffect("activates %[1]s at %[2]s, replacing rule set %[3]d; all other nodes run it in shadow mode", set, institutionList(p.Institutions), previousVersion)
		return
	}
	effect.addEffect("activates %s on every node, replacing rule set %d", set, previousVersion)
}
