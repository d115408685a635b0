package main

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
)

// noteSuspended warns if the import contains listings that the hub (the network's administrator)
// has suspended. Importing them again does not reactivate them.
func noteSuspended(cmd *cobra.Command, result client.ImportResult) {
	if result.Suspended == 0 {
		return
	}
	if result.LacksUndo {
		cli.Note(cmd, "%s stay suspended by the hub. If this list is correct, ask the hub to resume them",
			i18n.Count(result.Suspended, "listing"))
		return
	}
	cli.Note(cmd, "%s stay suspended by the hub. If this list is correct, ask the hub to resume them. Alternatively, undo the earlier import with \"risknet list undo\" and repeat this import", i18n.Count(result.Suspended, "listing"))
}
