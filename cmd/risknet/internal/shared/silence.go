package shared

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/usecase"
)

// NoteAndConfirmSilence prints warnings. If the command would keep its author's other listings from stopping
// payments, it then asks a person at a terminal. Scripts continue.
func NoteAndConfirmSilence(cmd *cobra.Command, yes bool, warnings usecase.Warnings) error {
	NoteWarnings(cmd, warnings)
	if !warnings.Has(usecase.SilencesListings) || !cli.IsTerminal(os.Stdin) || !cli.IsTerminal(os.Stderr) {
		return nil
	}
	return cli.Confirm(cmd, yes, "Accept the lower weight and continue?")
}
