// Package summary presents the policies that a replay compares: their names in words, and a chart.
package summary

import (
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/simulation"
)

// Policy is a policy of a replay.
type Policy struct {
	Key  string // as in [simulation.Result.Policies] and in JSON
	Name i18n.Text
}

// Policies returns the policies worth comparing, risknet first. Without sharing, as with a single
// institution, only two of them differ.
func Policies(withSharing bool) []Policy {
	risknet := Policy{simulation.Default, i18n.Textf("{policy}risknet")}
	if !withSharing {
		return []Policy{risknet, {simulation.Alone, i18n.Textf("{policy}plain blacklist")}}
	}
	return []Policy{
		risknet,
		{simulation.DefaultUnshared, i18n.Textf("{policy}risknet without sharing")},
		{simulation.SharedOne, i18n.Textf("{policy}plain blacklist, shared")},
		{simulation.SharedTwo, i18n.Textf("{policy}plain blacklist, shared, two reporters")},
		{simulation.Alone, i18n.Textf("{policy}plain blacklist without sharing")},
	}
}
