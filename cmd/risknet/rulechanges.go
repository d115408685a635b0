package main

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/rules"
)

type warningJSON struct {
	Rule string `json:"rule"`
	Line int    `json:"line"`
	Text string `json:"text"`

	warning rules.Warning // for a person
}

func newWarningJSON(w rules.Warning) warningJSON { return warningJSON{w.Rule, w.Line, w.Text, w} }

func warningsOf(program *rules.Program) []warningJSON {
	out := []warningJSON{}
	for _, w := range program.Warnings() {
		out = append(out, newWarningJSON(w))
	}
	return out
}

// noteWarnings prints warnings with their file positions.
func noteWarnings(cmd *cobra.Command, file string, warnings []warningJSON) {
	for _, w := range warnings {
		cli.Note(cmd, "%s:%d: warning: %s", file, w.Line, w.warning)
	}
}

// noteRuleChanges prints and returns the differences between a new rule set and the active set. The
// new set replaces the active set entirely, so any rule that it omits is reported as removed.
func noteRuleChanges(cmd *cobra.Command, c *client.Client, activeVersion uint32, source []byte) []string {
	if activeVersion == 0 {
		cli.Note(cmd, "no rule set is in force now")
		return []string{}
	}
	newSet, err := rules.Parse(source)
	if err != nil {
		return []string{}
	}
	activeSource, err := c.RuleSource(cmd.Context(), activeVersion)
	if err != nil {
		cli.Note(cmd, "cannot show which rules would be removed: failed to read the active rule set %d: %v", activeVersion, err)
		return []string{}
	}
	activeSet, err := rules.Parse(activeSource)
	if err != nil {
		cli.Note(cmd, "cannot show which rules would be removed: the active rule set %d requires a newer version of risknet", activeVersion)
		return []string{}
	}
	summary := explain.Summary(activeSet, newSet)
	changes := explain.Strings(summary)
	if len(changes) == 0 {
		cli.Note(cmd, "the rules are the same as in rule set %d, which is in force", activeVersion)
		return changes
	}
	cli.Note(cmd, "compared with rule set %d, which is in force:", activeVersion)
	for _, change := range summary {
		cli.Note(cmd, "  %s", change)
	}
	if diff := explain.Compare(activeSet, newSet); len(diff.Removed) > 0 && len(diff.Added) > 0 {
		cli.Note(cmd, "to add rules without removing the existing ones, use risknet rules add")
	}
	return changes
}
