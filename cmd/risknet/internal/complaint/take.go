package complaint

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
)

func newComplaintTakeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "take [FILE]",
		Short: "Open the complaints that other institutions have sent to the hub",
		Long: `Open the complaints that other institutions have sent to the hub. Only the hub can run this command.

Without FILE, the command opens the complaints that are waiting at the hub's node. With FILE, it opens
the complaints in a file that an institution wrote with "risknet complaint open --request".

The ledger records the complaints in the hub's name, so it does not reveal which institution complained.`,
		Example: "  risknet --profile hub.yaml complaint take\n  risknet --profile hub.yaml complaint take for-the-hub.json",
		Args:    cobra.MaximumNArgs(1),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			if c.Profile().Role() != "hub" {
				return cli.Usagef("profile: only the hub can open other institutions' complaints; to open your own, use risknet complaint open --own")
			}
			if len(args) == 0 {
				return submitForwardedComplaints(cmd, c, signer)
			}
			text, err := readComplaintRequest(args[0])
			if err != nil {
				return err
			}
			return submitComplaintsFromFile(cmd, signer, text)
		})
	}
	return cmd
}

func readComplaintRequest(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil && info.Size() > complaints.MaxComplaintRequestBytes {
		err = problem.Errorf("the file is too large to be a complaint request")
	}
	var text []byte
	if err == nil {
		text, err = os.ReadFile(path)
	}
	if err != nil {
		return nil, fmt.Errorf("FILE: %w", err)
	}
	return text, nil
}

// submitForwardedComplaints submits the complaints and answers that other institutions have forwarded to
// the hub's node.
func submitForwardedComplaints(cmd *cobra.Command, c *client.Client, signer *client.Author) error {
	out := &forwardedComplaintsJSON{openedComplaintsJSON: openedComplaintsJSON{Complaints: []openedComplaint{}}}
	waitingCount, err := complaints.HandleForwardedRequests(cmd.Context(), c, func(request *client.ForwardedRequest) error {
		countBefore := len(out.Complaints)
		if err := out.submitRequestContents(cmd, signer, request.Text); err != nil {
			return err
		}
		cli.Note(cmd, "passed on by %s: %s", textform.OneLine(request.Institution),
			i18n.Count(len(out.Complaints)-countBefore, "complaint"))
		return nil
	})
	if err == nil && waitingCount == 0 {
		cli.Note(cmd, "no complaints are waiting")
	}
	if printErr := cli.Emit(cmd, out, out.print); err == nil {
		err = printErr
	}
	if err == nil {
		err = out.refusalError()
	}
	return err
}

func submitComplaintsFromFile(cmd *cobra.Command, signer *client.Author, text []byte) error {
	out := &forwardedComplaintsJSON{openedComplaintsJSON: openedComplaintsJSON{Complaints: []openedComplaint{}}}
	if err := out.submitRequestContents(cmd, signer, text); err != nil {
		return err
	}
	if err := cli.Emit(cmd, out, out.print); err != nil {
		return err
	}
	return out.refusalError()
}
