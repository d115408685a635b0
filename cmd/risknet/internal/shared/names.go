package shared

import (
	"maps"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/ledgertext"
	"github.com/risknet/risknet/risk"
)

// NewNameLookup returns a function that gives the name of the institution with a reporter id, or ""
// if the user does not know it. Names are optional, so a failure to load them is only noted.
func NewNameLookup(cmd *cobra.Command, c *client.Client) func(reporter string) string {
	known := map[string]string{c.Profile().Reporter: c.Profile().Institution}
	hasFailed := false
	return func(reporter string) string {
		if name, isKnown := known[reporter]; isKnown || hasFailed {
			return name
		}
		// Load again for each unknown id, because an institution may join while the command runs.
		names, err := ReporterNames(cmd, c)
		if err != nil {
			hasFailed = true
			cli.Note(cmd, "failed to load reporter names: %v", err)
		}
		known[reporter] = ""
		maps.Copy(known, names)
		return known[reporter]
	}
}

// KeyNames returns the names of the signing keys whose .pub files are next to the profile.
func KeyNames(cmd *cobra.Command) map[risk.ID]string {
	profile, _ := cmd.Flags().GetString("profile")
	return ledgertext.KeyNames(profile)
}
