package comparison

import (
	"context"
	"slices"

	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// addRulesInForce adds an empty row for each rule that has matched no payment.
func addRulesInForce(ctx context.Context, node Node, card *scorecard.Card) error {
	network, err := readNetworkRules(ctx, node)
	if err != nil {
		return err
	}
	addEmptyRows(card, network)
	own, err := readOwnRules(ctx, node)
	if err != nil {
		return err
	}
	addEmptyRows(card, own)
	return nil
}

func readNetworkRules(ctx context.Context, node Node) ([]*rules.Rule, error) {
	sets, err := node.RuleSets(ctx)
	if err != nil || sets.GetActive() == 0 {
		return nil, err
	}
	source, err := node.RuleSource(ctx, sets.Active)
	if err != nil {
		return nil, err
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil, err
	}
	return set.Rules, nil
}

func readOwnRules(ctx context.Context, node explain.OwnRulesReader) ([]*rules.Rule, error) {
	status, err := node.OwnRules(ctx, "")
	if err != nil || len(status.Source) == 0 {
		return nil, err
	}
	program, err := rules.CompileOwn(status.Source)
	if err != nil {
		return nil, err
	}
	return program.Rules(), nil
}

func addEmptyRows(card *scorecard.Card, inForce []*rules.Rule) {
	for _, rule := range inForce {
		if !rule.In(risk.PhasePre) && !rule.In(risk.PhaseIn) {
			continue // an empty row would be false, because later checks are not counted
		}
		cause := scorecard.Cause{Rule: rule.ID, Mode: modeOf(rule.Advice)}
		if rule.Mode == rules.Shadow {
			cause.Mode = scorecard.Shadow
		}
		if !slices.ContainsFunc(card.Rows, func(row *scorecard.Row) bool { return isSameRule(row.Cause, cause) }) {
			card.Row(cause)
		}
	}
}
