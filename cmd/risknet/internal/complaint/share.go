package complaint

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/jobs/usecase"
)

func newComplaintShareCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "share [ID]...",
		Short: "Re-encrypt the notes in complaints for your newest key, or for an auditor",
		Long: `Re-encrypt the notes in complaints, so that your institution's newest sealing key can decrypt them.
A sealing key is the key with which an institution reads these notes. The hub keeps its access.

Run this command after you have created a new key with "risknet key seal". Your profile must list
both the old and the new key under "sealing_keys". Without an ID, the command re-encrypts all your
open complaints that the new key cannot decrypt yet. Afterward you can remove the old key. However,
if the hub opened a complaint for you, the hub must share that complaint with you first (see
--with). Keep the old key until then.

The hub can use --with to let another institution read the notes. This helps an institution that has
lost or replaced its key, or an auditor that had no sealing key when the notes were written.`,
		Example: "  risknet complaint share\n  risknet --profile hub.yaml complaint share 5a386e6b68a2007898b5d3ce4845ae65 --with auditor",
	}
	institutions := cmd.Flags().StringSlice("with", nil,
		"name or reporter id of an `institution` that may read the notes (hub only)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(*institutions) > 0 && len(args) == 0 {
			return cli.Usagef("ID: --with requires the ids of the complaints to share")
		}
		ids, err := parseComplaintIDs(args)
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			request := usecase.ComplaintSharing{Complaints: ids}
			if request.Readers, err = findReaders(cmd, c, *institutions); err != nil {
				return err
			}
			plan, err := request.Plan(cmd.Context(), c)
			if err != nil {
				return err
			}
			return applyComplaintSteps(cmd, signer, plan)
		})
	}
	return cmd
}

func findReaders(cmd *cobra.Command, c *client.Client, names []string) (readers []usecase.ComplaintReader, err error) {
	for _, name := range names {
		reader := usecase.ComplaintReader{Name: name}
		if c.Profile().Role() != identity.RoleMember { // a member knows no names, and the plan tells it that only the hub shares
			if reader.Reporter, err = shared.ResolveReporterID(cmd, c, name); err != nil {
				return nil, err
			}
		}
		readers = append(readers, reader)
	}
	return readers, nil
}
