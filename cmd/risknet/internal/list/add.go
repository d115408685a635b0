package list

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/usecase"
)

func newListAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add --kind KIND VALUE",
		Short: "Report one identifier to the network",
		Long: `Reports one identifier to the network, with your institution as the source. The identifier is
validated as in an import, and the command prints how to undo the report. A later "risknet list
import --sync" does not lift the listing. For a file, or for information from an authority or from
someone else's list, use "risknet list import".

If only one institution has listed an identifier, the strictest advice for its payments is step_up
(verify the person again). To make your own nodes deny these payments anyway, add "--here deny".
Your nodes then deny them until the listing expires or is lifted. The listing is still shared: to
keep it private, use --only-here instead.

--here does not apply to victims, who only receive a warning. A counterfeit, stolen or undelivered
card (code 1003, 1004 or 1005) is an exception, because the fraudster is using the card.

The command then prints when the listing expires, and what a check at your node now advises.
Rules can make the advice for a payment stricter.

If the network has no quorum, --here still takes effect within seconds, as an interim block at your
own nodes. The command then fails, and prints the commands to resend the report and to unblock.
Its JSON has "unconfirmed": true, and the id of the block in "undo".

JSON: the same as for "risknet list import".`,
		Example: "  risknet list add --kind merchant 0102/4711 --code 12\n" +
			"  risknet list add --kind card 4111111111111111 --code 1004 --here deny\n" +
			"  risknet list add --kind phone 13800138000 --only-here deny\n" +
			"  risknet list add --kind ip 203.0.113.9 --expires 7d --here deny",
		Args: cobra.ExactArgs(1),
	}
	var o importOptions
	o.request.Source = client.SingleReportsSource
	kind := cli.KindFlag(cmd, "kind of the identifier")
	flags := cmd.Flags()
	flags.BoolVar(&o.request.DryRun, "dry-run", false, "show what the report would change, but report nothing")
	flags.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	o.addCommonFlags(cmd)
	for _, f := range shared.ReportFlags {
		// With --origin, the listing would belong to another list, whose --sync would lift it.
		if f.Name != "origin" && f.Name != "source-date" {
			flags.String(f.Name, f.Value, f.Usage)
		}
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.kind = *kind
		return runAdd(cmd, &o, args[0])
	}
	return cmd
}

// runAdd imports a list that consists of one value.
func runAdd(cmd *cobra.Command, o *importOptions, value string) error {
	if _, err := cli.ParseKind(o.kind); err != nil {
		return err
	}
	if err := o.readFlags(cmd); err != nil {
		return err
	}
	o.request.Input.Value = value
	return shared.WithImportPlan(cmd, o.request, func(plan *usecase.ImportPlan, c *client.Client, author *client.Author) error {
		if plan.NeedsConfirmation {
			noteOverwrittenFields(cmd, c, o.request)
		}
		if err := o.confirm(cmd, plan); err != nil {
			return err
		}
		var rejectErr error
		start := time.Now()
		result, err := plan.Apply(cmd.Context(), author, usecase.ImportWatcher{Reject: func(r client.Reject) error {
			rejectErr = usecase.RejectError(r)
			return nil
		}})
		shared.NoteWarnings(cmd, result.Warnings)
		cli.NoteAmbiguousTypes(cmd, "-", result.ImportResult)
		if result.OwnList != nil && !o.request.OnlyHere {
			return errors.Join(err, emitUnconfirmed(cmd, []string{value}, &result, &shared.RejectsFile{}, time.Since(start)))
		}
		if err != nil {
			shared.PrintUndoCommand(cmd.ErrOrStderr(), result.ImportResult)
			return err
		}
		if rejectErr != nil {
			return rejectErr
		}
		if err := o.emit(cmd, plan, &result, &shared.RejectsFile{}, time.Since(start)); err != nil {
			return err
		}
		switch {
		case o.request.DryRun:
		case o.request.OnlyHere:
			noteOwnEntries(cmd, c, o.request.Template.Kind, value, result.OwnList.OwnList)
		default:
			printAddEffect(cmd, c, &o.request, result.Size)
		}
		return nil
	})
}

// noteOverwrittenFields shows what a report replaces in our listing. It waits only briefly, because a report may be urgent.
func noteOverwrittenFields(cmd *cobra.Command, c *client.Client, request usecase.Import) {
	ctx, cancel := context.WithTimeout(cmd.Context(), 2*time.Second)
	defer cancel()
	if preview, err := request.Recount(ctx, c); err == nil && preview.Overwritten != 0 {
		printFieldChanges(cmd.ErrOrStderr(), preview.Fields)
	}
}

func printFieldChanges(w io.Writer, changes []client.FieldChange) {
	for _, c := range changes {
		if c.Before == c.After {
			cli.Printf(w, "%s changes in %s\n", c.Field, i18n.Count(c.Listings, "existing listing"))
		} else {
			cli.Printf(w, "%s changes from %q to %q\n", c.Field, c.Before, c.After)
		}
	}
}
