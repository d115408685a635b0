package main

import (
	"cmp"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

// cleanPlacesJSON is the output of `decision rest`: the listings whose terminals or shops this
// institution reports as free of fraud.
//
// A terminal or shop is listed if stolen cards were used there. Once enough institutions
// report that later payments there were legitimate, its listings "rest": they stop no payments
// until the next fraud is reported.
type cleanPlacesJSON struct {
	Listings []string `json:"listings"`
	Statuses []string `json:"statuses"` // "noted" or "unchanged" per listing; empty with --dry-run
}

func newReportCleanPlacesCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "rest", Short: "Tell the network which listed terminals and shops appear free of fraud again",
		Long: `Looks at terminals and shops that other institutions have listed because stolen cards were used there
(risk type 44). If your customers now make legitimate payments at such a place, the command tells the
network that the place appears clean. It sends nothing about the payments, not even how many.

Once enough institutions have found a place clean, its listings "rest": they no longer stop
payments, until a new fraud is reported there. The setting "rest" in the network's policy is the
number of institutions needed.

First record the outcomes of your payments with "risknet decision outcome". The command looks only
at payments that were stopped at such a place. A payment counts as legitimate in any of these cases:

  - The payer passed an identity check that you recorded with "risknet attest add".
  - Its outcome is confirmed_good.
  - It was approved, and nobody disputed it during a waiting period. That period is the time within
    which you discover 90% of your frauds. This case applies once you know of ten frauds.

In each case, the payer must have made at least ten earlier payments, and this payment must be at
least half the average amount of those payments.

Run the command every night. Reporting the same place again changes nothing.`,
		Example: "  risknet decision rest\n  risknet decision rest --dry-run", Args: cobra.NoArgs}
	dryRun := cmd.Flags().Bool("dry-run", false, "show which listings would be reported as clean, and send nothing")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *dryRun {
			return cli.WithNode(cmd, func(c *client.Client) error { return reportCleanPlaces(cmd, c, nil) })
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error { return reportCleanPlaces(cmd, c, signer) })
	}
	return cmd
}

// reportCleanPlaces finds the listed terminals and shops where recent payments were legitimate. If
// signer is not nil, it reports them to the network.
func reportCleanPlaces(cmd *cobra.Command, c *client.Client, signer *client.Author) error {
	policy, err := c.Policy(cmd.Context())
	if err != nil {
		return err
	}
	if policy.RestThreshold == 0 {
		return problem.Errorf("rest: this setting is 0 in the network's policy, so reports of clean places have no effect; the hub can set it with risknet policy set")
	}
	reporter, err := risk.ParseID(c.Profile().Reporter)
	if err != nil {
		return cli.Usagef("reporter: the profile has no reporting id; add yours, as shown by risknet institution list")
	}
	ids, err := c.CleanPlaces(cmd.Context(), reporter, wallclock.Now())
	if err != nil {
		return err
	}
	out := cleanPlacesJSON{Listings: []string{}, Statuses: []string{}}
	for _, id := range ids {
		out.Listings = append(out.Listings, id.String())
	}
	if signer != nil && len(ids) > 0 {
		receipts, err := client.SendInCommands(ids, risk.MaxItems, func(batch []risk.ListingID) (*apiv1.Receipt, error) {
			return client.SendFinding(cmd.Context(), signer, risk.FoundClean, batch...)
		}, func(int) {})
		if err != nil {
			return err
		}
		for _, outcome := range receipts.Outcomes {
			out.Statuses = append(out.Statuses, cmp.Or(outcome.Refusal, outcome.Status))
		}
	}
	return cli.Emit(cmd, out, out.print)
}

func (j *cleanPlacesJSON) print(w io.Writer) {
	for i, id := range j.Listings {
		status := cli.Tr("would be reported")
		if len(j.Statuses) > 0 {
			status = cli.GlossedFeedback.InLocale(j.Statuses[i])
		}
		fmt.Fprintf(w, "%s: %s\n", id, status)
	}
	cli.Printf(w, "terminals and shops that appear free of fraud again: %s\n", i18n.Count(len(j.Listings), "listing"))
}
