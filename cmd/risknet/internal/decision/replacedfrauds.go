package decision

import (
	"os"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/usecase"
)

// maxLookedUpRows limits how many of a file's confirmed_good rows are looked up first, because each costs a search.
const maxLookedUpRows = 1000

// confirmReplacedFrauds warns before confirmed_good replaces a recorded fraud, and asks if a person is there.
func confirmReplacedFrauds(cmd *cobra.Command, c *client.Client, outcomes ...*apiv1.PaymentOutcome) error {
	isScript := !cli.IsTerminal(os.Stdin) || !cli.IsTerminal(os.Stderr)
	if len(outcomes) > maxLookedUpRows {
		cli.Note(cmd, "warning: the file's confirmed_good rows replace any fraud or chargeback that is recorded for their payments")
		return cli.Confirm(cmd, isScript, "Replace the outcome?")
	}
	count := 0
	for _, outcome := range outcomes {
		if usecase.MayReplaceFraud(cmd.Context(), c, outcome) {
			count++
		}
	}
	if count == 0 {
		return nil
	}
	cli.Note(cmd, "warning: this replaces a recorded fraud or chargeback (payments: %d)", count)
	return cli.Confirm(cmd, isScript, "Replace the outcome?")
}
