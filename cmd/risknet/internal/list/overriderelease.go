package list

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// addDecisionFlag lets "override put" take its identifiers and its expiry from a stopped payment.
func addDecisionFlag(cmd *cobra.Command) *string {
	id := cmd.Flags().String("decision", "",
		"instead of --kind and VALUE: allow the listed parties of the decision with this `id` until the complaint's deadline; each listing needs a complaint")
	for _, other := range []string{"kind", "expires", "anybody"} {
		cmd.MarkFlagsMutuallyExclusive("decision", other)
	}
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if *id == "" {
			return cobra.ExactArgs(1)(cmd, args)
		}
		delete(cmd.Flag("kind").Annotations, cobra.BashCompOneRequiredFlag)
		return cobra.NoArgs(cmd, args)
	}
	return id
}

// releaseParties adds the exceptions for a false positive.
func releaseParties(cmd *cobra.Command, decisionID, adviceName, comment, person string) error {
	if advice, _ := risk.ParseAdvice(adviceName); advice != risk.Allow {
		return cli.Usagef("advice: must be allow with --decision; for other advice, specify --kind and the identifier")
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		decision, err := c.Decision(cmd.Context(), decisionID)
		if err != nil {
			return err
		}
		plan, err := usecase.Release{Decision: decision}.Plan(cmd.Context(), c)
		if err != nil {
			return err
		}
		if err := plan.AddExceptions(client.WithPerson(cmd.Context(), person), comment); err != nil {
			return err
		}
		list, _, err := c.OverridesWithoutListing(cmd.Context(), usecase.MaxExceptionsToRead)
		if err != nil {
			return err
		}
		return emitOverrides(cmd, c, list, "")
	})
}
