package list

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/textform"
)

func NewLinkCommand() *cobra.Command {
	return cli.NewCommandGroup("link", "Link a reported merchant's new merchant number to its earlier fraud case",
		newLinkListCommand(),
		newLinkYesCommand(),
		newLinkNoCommand(),
		newLinkEnterCommand(),
		newLinkRefuseCommand(),
	)
}

const linkJSONHelp = `

With -o json, the output is an array of objects with the fields id, state, value (the merchant
number), acquirer, case_listing, code, listing, reason, delivered, from and own_code. The state is
one of: asked, no, yes, entered, refused, ended.`

func emitLinks(cmd *cobra.Command, rows []*shared.LinkJSON) error {
	return cli.Emit(cmd, rows, func(w io.Writer) {
		for _, row := range rows {
			fmt.Fprintf(w, "%s  %-7s  %s\n", textform.OneLine(row.ID), textform.OneLine(row.State), row.Text())
		}
		if len(rows) == 0 {
			fmt.Fprintln(w, cli.Tr("no links are waiting for a decision"))
		}
	})
}

func newLinkListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List merchants that may have been reported under another merchant number",
		Long: `List your merchants that may have been reported under another merchant number.

A merchant that moves to another acquirer gets a new merchant number, but keeps its credit code
(company registration number). Suppose that a fraud report (a case) contains the credit code of one
of your merchants, but not your number for that merchant. Your node then asks you whether it is the
same merchant. Answer with "risknet link yes" or "risknet link no".

Your nodes learn the numbers and credit codes of your merchants from "risknet inbox watch" and from
"risknet check --purpose onboarding".

If you are the hub (the institution that runs the network), the command lists the requests that
acquirers have made by answering yes. Answer with "risknet link enter" or "risknet link refuse".` + linkJSONHelp,
		Example: "  risknet link list\n  risknet link list --all --names merchants.csv",
		Args:    cobra.NoArgs,
	}
	all := cmd.Flags().Bool("all", false, "also show questions and requests that no longer need a decision")
	names := cmd.Flags().String("names", "",
		"`file` with your merchant numbers, to show which merchant a question is about; the file is not sent to the node")
	fileFlags := shared.AddCustomerFileFlags(cmd, "kind of the identifiers in --names")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			customers := &shared.CustomerList{}
			states := []string{"asked", "yes"}
			if *names != "" {
				var err error
				if customers, err = fileFlags.Read(cmd, c, *names); err != nil {
					return err
				}
				customers.NoteSkippedLines(cmd, *names)
			}
			if *all {
				states = nil
			}
			links, err := c.Links(cmd.Context(), states...)
			if err != nil {
				return err
			}
			return emitLinks(cmd, shared.NewLinksJSON(links, customers.Identifiers))
		})
	}
	return cmd
}

// newLinkDecisionCommand sets up cmd to call decide for each link given as an argument. It continues after
// an error.
func newLinkDecisionCommand(
	cmd *cobra.Command, decide func(c *client.Client, ctx context.Context, id string) (*apiv1.MerchantLink, error),
) *cobra.Command {
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.Long = cmd.Long + linkJSONHelp
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			var links []*apiv1.MerchantLink
			var errs []error
			for _, id := range ids {
				link, err := decide(c, cmd.Context(), id)
				switch {
				case err == nil:
					links = append(links, link)
				case len(ids) == 1:
					return err
				default:
					errs = append(errs, fmt.Errorf("%s: %w", id, err))
				}
			}
			if len(links) > 0 {
				errs = append(errs, emitLinks(cmd, shared.NewLinksJSON(links, nil)))
			}
			return errors.Join(errs...)
		})
	}
	return cmd
}

func newLinkYesCommand() *cobra.Command {
	return newLinkDecisionCommand(&cobra.Command{
		Use:   "yes ID...",
		Short: "Confirm that your merchant is the merchant reported in a case",
		Long: `Confirm that your merchant is the same merchant that was reported in a fraud case. ID is the id of a
question from "risknet link list".

Your node asks the hub to list the merchant's new number, and sends only hashes of the identifiers.
The number is listed only if the hub accepts the request. Your inbox shows the hub's decision. The
ledger, which all members can read, does not name your institution.`,
		Example: "  risknet link yes 3f9c01d27ab4",
	},
		func(c *client.Client, ctx context.Context, id string) (*apiv1.MerchantLink, error) {
			return c.AnswerLink(ctx, id, "yes")
		})
}

func newLinkNoCommand() *cobra.Command {
	return newLinkDecisionCommand(&cobra.Command{
		Use:   "no ID...",
		Short: "Answer that your merchant is not the merchant reported in a case",
		Long: `Answer that your merchant is not the merchant that was reported in a fraud case. ID is the id of a
question from "risknet link list". You will not be asked again about this merchant number and this
case.

If you answered yes earlier and the hub has not listed the number yet, this command withdraws your
request and notifies the hub. Otherwise, no other institution learns of your answer.`,
		Example: "  risknet link no 3f9c01d27ab4",
	},
		func(c *client.Client, ctx context.Context, id string) (*apiv1.MerchantLink, error) {
			return c.AnswerLink(ctx, id, "no")
		})
}

func newLinkEnterCommand() *cobra.Command {
	return newLinkDecisionCommand(&cobra.Command{
		Use:   "enter ID...",
		Short: "Accept an acquirer's request to list a merchant's new number (hub only)",
		Long: `Accept an acquirer's request to list the new number of a merchant that was reported earlier. ID is
the id of a request from "risknet link list". Only the hub can run this command, and one of its
signing keys is enough.

The new listing is linked to the original case, and ends when that case ends. Unless the merchant
number has another listing, the advice is never stricter than "step_up" (extra verification). If the
listing is wrong, lift it with "risknet list lift".`,
		Example: "  risknet --profile hub.yaml link enter 8be2506c91f7",
	}, (*client.Client).EnterLink)
}

func newLinkRefuseCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "refuse ID... --reason REASON",
		Short: "Refuse an acquirer's request to list a merchant's new number (hub only)",
		Long: `Refuse an acquirer's request to list the new number of a merchant. ID is the id of a request from
"risknet link list". Only the hub can run this command. The acquirer sees your reason in its inbox,
and can repeat the request with "risknet link yes".

Specify one of these reasons with --reason:

  other_merchant      the merchant is not the one that was reported
  evidence_missing    nothing shows that it is the same merchant
  not_your_merchant   the number belongs to another acquirer`,
		Example: "  risknet --profile hub.yaml link refuse 8be2506c91f7 --reason evidence_missing",
	}
	reason := cmd.Flags().String("reason", "", "why you refuse: other_merchant, evidence_missing or not_your_merchant (required)")
	_ = cmd.MarkFlagRequired("reason")
	return newLinkDecisionCommand(cmd, func(c *client.Client, ctx context.Context, id string) (*apiv1.MerchantLink, error) {
		return c.RefuseLink(ctx, id, *reason)
	})
}
