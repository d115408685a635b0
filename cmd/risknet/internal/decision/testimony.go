package decision

import (
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/frauds"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// previewTestimony prints the number of payees to testify for, and returns a listing id for each.
func previewTestimony(w io.Writer, finder *frauds.FraudFinder) (ids []string) {
	statements, _ := finder.WitnessStatements() // testify returns the error
	for _, statement := range statements {
		ids = append(ids, statement.Target.String())
	}
	if len(ids) > 0 {
		cli.Printf(w, "reported payees that you can testify for: %d\n", len(ids))
	}
	return ids
}

// testify sends the finder's statements. It ignores their outcomes, because a statement is refused only if its
// listing has just ended or its payer has just become too old.
func testify(cmd *cobra.Command, o *fraudReportOptions, finder *frauds.FraudFinder) error {
	statements, err := finder.WitnessStatements()
	if err != nil || o.dryRun || len(statements) == 0 {
		return err
	}
	if err := cli.Confirm(cmd, o.yes, "Tell the whole network that you have undisputed payers at these payees?"); err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(_ *client.Client, author *client.Author) error {
		for batch := range slices.Chunk(statements, risk.MaxWitnessStatements) {
			if _, err := author.Do(cmd.Context(), &risk.Testimony{Statements: batch}, nil, nil); err != nil {
				return err
			}
		}
		cli.Note(cmd, "witness statements sent: %d", len(statements))
		return nil
	})
}
