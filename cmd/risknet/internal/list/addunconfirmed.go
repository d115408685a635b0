package list

import (
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
)

type unconfirmedJSON struct {
	shared.ImportJSON
	Unconfirmed bool `json:"unconfirmed"`
}

// emitUnconfirmed prints the interim block of a report that the network has not confirmed, and the next commands.
func emitUnconfirmed(cmd *cobra.Command, args []string, result *usecase.ImportResult, rejects *shared.RejectsFile, took time.Duration) error {
	block := result.OwnList
	out := unconfirmedJSON{shared.NewImportJSON(result.ImportResult, rejects, took), true}
	out.Here, out.Undo = int(block.Entries), block.Id
	err := cli.Emit(cmd, out, func(w io.Writer) {
		if result.Rejected > 0 {
			shared.PrintImport(w, client.ImportResult{Read: result.Read, Rejected: result.Rejected}, rejects, false)
		}
		printOwnList(w, block.OwnList)
	})
	noteLaggingNodes(cmd, &apiv1.OwnListsResponse{LaggingNodes: block.LaggingNodes})

	resend := []string{cmd.CommandPath()}
	unblock := []string{"risknet list undo", block.Id, "--yes"}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		resend = append(resend, formatFlag(f))
		if f.Name == "profile" || f.Name == "endpoint" {
			unblock = append(unblock, formatFlag(f))
		}
	})
	if strings.HasPrefix(args[0], "-") {
		resend = append(resend, "--")
	}
	for _, arg := range args {
		resend = append(resend, problem.ShellQuote(arg))
	}
	cli.Note(cmd, "to resend the report: %s", strings.Join(resend, " "))
	cli.Note(cmd, "to unblock: %s", strings.Join(unblock, " "))
	return err
}

// formatFlag returns a flag with its value, as it is typed in a shell.
func formatFlag(f *pflag.Flag) string {
	if repeated, ok := f.Value.(pflag.SliceValue); ok {
		var flags []string
		for _, value := range repeated.GetSlice() {
			flags = append(flags, "--"+f.Name+" "+problem.ShellQuote(value))
		}
		return strings.Join(flags, " ")
	}
	switch value := f.Value.String(); f.NoOptDefVal {
	case "":
		return "--" + f.Name + " " + problem.ShellQuote(value)
	case value:
		return "--" + f.Name
	default:
		return "--" + f.Name + "=" + problem.ShellQuote(value)
	}
}
