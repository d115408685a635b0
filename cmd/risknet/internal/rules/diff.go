package rules

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
)

type fieldChangeJSON struct {
	Rule   string `json:"rule"`
	Field  string `json:"field"`
	Before string `json:"before"`
	After  string `json:"after"`
}

type addedRuleJSON struct {
	Rule   string `json:"rule"`
	When   string `json:"when"`
	Advice string `json:"advice"`
}

type diffJSON struct {
	Added   []string          `json:"added"`
	Removed []string          `json:"removed"`
	Changed []fieldChangeJSON `json:"changed"`
	Summary []string          `json:"summary"` // all changes in prose, including changes to the set's settings
	// AddedRules has the details of the rules in Added.
	AddedRules []addedRuleJSON `json:"added_rules,omitempty"`

	summary []explain.Text
}

func newRulesDiffCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "diff A [B]",
		Short: "Show the differences between two rule sets",
		Long: `Shows the differences between the rule sets A and B. Each argument is either a file or the version
number of a published set. If you pass only A, the command compares the active set with A.`,
		Example: "  risknet rules diff rules.yaml\n  risknet rules diff 1 2\n  risknet rules diff old.yaml new.yaml",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				args = []string{"", args[0]}
			}
			var sets [2]*rules.Set
			read, parse := readRulesFromFileOrVersion, rules.Parse
			if isHere(cmd) {
				read, parse = readOwnFileOrSet, rules.ParseOwn
			}
			for i, name := range args {
				source, err := read(cmd, name)
				if err != nil {
					return err
				}
				if sets[i], err = parse(source); err != nil {
					return problem.Errorf("rules: %q is not a rule set; run risknet rules lint for details", name)
				}
			}
			out := diffSets(sets[0], sets[1])
			return cli.Emit(cmd, out, func(w io.Writer) { printDiff(w, out) })
		},
	}
}

// readRulesFromFileOrVersion returns the source of a rule set. The name is a file path or a version
// number. An empty name selects the active set.
func readRulesFromFileOrVersion(cmd *cobra.Command, name string) ([]byte, error) {
	version, err := strconv.ParseUint(name, 10, 32)
	if name != "" && err != nil {
		return shared.RuleSource(name)
	}
	c, err := cli.Dial(cmd)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if name == "" {
		if version, err = activeVersion(cmd, c); err != nil {
			return nil, err
		}
	}
	return c.RuleSource(cmd.Context(), uint32(version))
}

func activeVersion(cmd *cobra.Command, c *client.Client) (uint64, error) {
	sets, err := c.RuleSets(cmd.Context())
	if err == nil && sets.Active == 0 {
		err = problem.Errorf("rules: no set is in force; specify two files to compare")
	}
	return uint64(sets.GetActive()), err
}

func diffSets(before, after *rules.Set) diffJSON {
	diff := explain.Compare(before, after)
	summary := explain.Summary(before, after)
	out := diffJSON{
		Added:   append([]string{}, diff.Added...),
		Removed: append([]string{}, diff.Removed...),
		Changed: []fieldChangeJSON{},
		Summary: explain.Strings(summary),
		summary: summary,
	}
	for _, change := range diff.Changed {
		out.Changed = append(out.Changed, fieldChangeJSON(change))
	}
	for _, rule := range after.Rules {
		if slices.Contains(diff.Added, rule.ID) {
			out.AddedRules = append(out.AddedRules, addedRuleJSON{rule.ID, rule.When, rule.Advice.String()})
		}
	}
	return out
}

func printDiff(w io.Writer, out diffJSON) {
	for _, line := range out.summary {
		cli.Printf(w, "%s\n", line)
	}
	if len(out.Summary) > 0 && len(out.Removed)+len(out.Added)+len(out.Changed) > 0 {
		fmt.Fprintln(w)
	}
	for _, id := range out.Removed {
		fmt.Fprintf(w, "- %s\n", id)
	}
	for _, r := range out.AddedRules {
		fmt.Fprintf(w, "+ %s\n    when: %s\n    advice: %s\n", r.Rule, strings.ReplaceAll(strings.TrimSpace(r.When), "\n", "\n      "), r.Advice)
	}
	for _, c := range out.Changed {
		fmt.Fprintf(w, "~ %s: %s\n    - %s\n    + %s\n", c.Rule, c.Field, c.Before, c.After)
	}
	if len(out.Removed)+len(out.Added)+len(out.Changed) == 0 {
		fmt.Fprintln(w, cli.Tr("the rules are the same"))
	}
}
