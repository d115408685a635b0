package shared

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/usecase"
)

// NoteWarnings prints the warnings of a job, one in each line.
func NoteWarnings(cmd *cobra.Command, warnings usecase.Warnings) {
	for _, warning := range warnings {
		cli.Note(cmd, "%s", warning.ForCommandLine())
	}
}
