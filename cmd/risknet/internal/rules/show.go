package rules

import (
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
)

type ruleSetJSON struct {
	Version uint32 `json:"version"`
	Source  string `json:"source"`
}

func newRulesShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show [VERSION]",
		Short: "Print a published rule set",
		Long: `Prints the text of a rule set as it was published. Without VERSION, it prints the active set. To see
all versions, run "risknet rules history".

JSON: {"version","source"}.`,
		Example: "  risknet rules show > rules.yaml\n  risknet rules show 2",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var version uint64
			if len(args) > 0 {
				var err error
				version, err = strconv.ParseUint(args[0], 10, 32)
				if err != nil || version == 0 {
					return cli.Usagef("version: %q is not the number of a rule set; see risknet rules history", args[0])
				}
			}
			return cli.WithNode(cmd, func(c *client.Client) error { return showRuleSet(cmd, c, uint32(version)) })
		},
	}
}

// showRuleSet prints a rule set. Version 0 selects the active set.
func showRuleSet(cmd *cobra.Command, c *client.Client, version uint32) error {
	if version == 0 {
		sets, err := c.RuleSets(cmd.Context())
		if err != nil {
			return err
		}
		if sets.Active == 0 {
			return problem.Errorf("rules: no set is in force; specify a version from risknet rules history")
		}
		version = sets.Active
	}
	source, err := c.RuleSource(cmd.Context(), version)
	if err != nil {
		return err
	}
	out := ruleSetJSON{Version: version, Source: string(source)}
	return cli.Emit(cmd, out, func(w io.Writer) { fmt.Fprint(w, out.Source) })
}
