package list

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

func newListRepublishCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "republish FILE",
		Short: "Resend reports that were lost when the network was restored from a backup",
		Long: `A network that is restored from a backup loses all later changes to listings. "risknet node rejoin"
saves your lost changes in FILE, with hashed identifiers. This command signs and sends them again.
It skips reports that you lifted afterward. Sending a file twice changes nothing.`,
		Example: "  risknet list republish /var/lib/risknet/data/unreported-1798037721006.ndjson",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			lostCommands, err := shared.ReadMissingCommands(args[0])
			if err != nil {
				return err
			}
			return cli.WithAuthor(cmd, func(_ *client.Client, author *client.Author) error {
				result, err := republish(cmd.Context(), author, lostCommands)
				if err != nil {
					return err
				}
				return cli.Emit(cmd, result, func(w io.Writer) {
					cli.Printf(w, "%s reported again, %s refused, %s already lifted, %s skipped\n",
						cli.FormatCount(result.Accepted), cli.FormatCount(result.Refused),
						cli.FormatCount(result.Ended), cli.FormatCount(result.NotSendable))
				})
			})
		},
	}
}

func republish(ctx context.Context, author *client.Author, lostCommands []admin.LostCommand) (*admin.RepublishResult, error) {
	result, err := admin.Republish(ctx, author, lostCommands)
	return &result, err
}
