package main

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

// notePredictedShrinkage warns after a dry run that the real import would refuse to lift (end) the
// listings that are missing from the file. It does nothing if shrunk is nil.
func notePredictedShrinkage(cmd *cobra.Command, shrunk *client.ShrunkError) {
	switch {
	case shrunk == nil:
	case shrunk.Unnamed:
		cli.Note(cmd, "sync: the import would fail and keep the %s listings that are missing, because they may belong to a list without a name; give each list from a pipe its own name with --source", cli.FormatCount(shrunk.Dropped))
	case shrunk.Other:
		cli.Note(cmd, "sync: the import would fail and keep the %s listings that are missing from the file, because the file seems to be another list with the same name; give each list its own name with --source", cli.FormatCount(shrunk.Dropped))
	default:
		cli.Note(cmd, "sync: the import lifts the missing listings only with --yes, and fails otherwise; the file lacks %s of %s current listings, so it may be cut off", cli.FormatCount(shrunk.Dropped), cli.FormatCount(shrunk.Stood))
	}
}
