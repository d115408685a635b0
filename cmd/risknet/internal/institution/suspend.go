package institution

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

func findMember(cmd *cobra.Command, c *client.Client, reporter string) (*shared.Member, error) {
	if _, err := risk.ParseID(reporter); err != nil {
		return nil, cli.Usagef("reporter: %v; see institution list", err)
	}
	members, err := shared.LoadMembers(cmd, c)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(members, func(m shared.Member) bool { return m.Reporter == reporter })
	if index < 0 {
		return nil, problem.Errorf("reporter: no institution %s was admitted; see institution list", reporter)
	}
	return &members[index], nil
}

func newInstitutionSuspendCommand() *cobra.Command {
	var o advanceOptions
	var forGood, yes, revoke bool
	cmd := &cobra.Command{
		Use:   "suspend --reporter NAME",
		Short: "Suspend an institution",
		Long: `Suspends an institution. The network then rejects all its reports and other commands, and its nodes
mark their decisions as "unenforced", which tells its systems not to act on them. Its own rules,
lists and exceptions are still enforced. Only the hub can suspend an institution, and the required
number of its keys (usually two) must sign. In a terminal, the command shows the institution and
asks for confirmation.

Other institutions' nodes cannot tell that the institution is suspended, so it can still run checks
and export listings there. To cut off all access, revoke its certificates and remove its nodes. The
output lists the commands to run.

To undo a suspension within a day, run "risknet institution advance" and set --to to the previous
stage. After that day, the institution can only leave the network (--to exited).

The command also lists the institution's remaining permits for payment products (see "risknet
permit"). Pass --revoke-products to revoke these permits.

JSON: {"reporter","stage","size"}.`,
		Example: "  risknet --profile hub.yaml institution suspend --reporter acme --comment 'licence withdrawn'\n" +
			"  risknet --profile hub.yaml institution suspend --reporter acme --for-good --yes",
		Args: cobra.NoArgs,
	}
	cmd.Flags().StringVar(&o.reporter, "reporter", "", "the `institution`, by its reporter id or its name (required)")
	cmd.Flags().StringVar(&o.comment, "comment", "", "a one-line comment, which is stored in the ledger")
	cmd.Flags().BoolVar(&forGood, "for-good", false, "require confirmation even if there is no terminal, as in a script")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().BoolVar(&revoke, "revoke-products", false, "also revoke the institution's permits for payment products")
	_ = cmd.MarkFlagRequired("reporter")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := o.resolveName(cmd); err != nil {
			return err
		}
		if revoke && cli.WritesDraft(cmd) {
			return cli.Usagef("revoke-products: does not work with --draft; use risknet permit revoke, which needs no second signature")
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			institution, err := findMember(cmd, c, o.reporter)
			if err != nil {
				return err
			}
			if forGood || cli.IsTerminal(os.Stdin) {
				if err := askToSuspend(cmd, institution, yes); err != nil {
					return err
				}
			}
			o.to = risk.StageSuspended.String()
			if err := o.advance(cmd); err != nil {
				return err
			}
			if err := o.listOrRevokePermits(cmd, revoke); err != nil {
				return err
			}
			noteRemainingAccess(cmd, institution)
			cli.Note(cmd, "to undo the suspension within a day: risknet institution advance --reporter %s --to %s",
				o.reporter, institution.Stage)
			return nil
		})
	}
	return cmd
}

func askToSuspend(cmd *cobra.Command, institution *shared.Member, yes bool) error {
	nodes := cmp.Or(strings.Join(institution.Nodes, ", "), cli.Tr("{nodes of an institution}none known"))
	return cli.Confirm(cmd, yes, "%s is %s (nodes: %s). Once suspended, it cannot send reports or other commands. You can undo the suspension within a day. Suspend it?",
		institution, cli.GlossedStages.Text(institution.Stage), nodes)
}

// confirmSuspension asks for confirmation if the command would suspend an institution and runs at a
// terminal.
func (o *advanceOptions) confirmSuspension(cmd *cobra.Command) error {
	if o.to != risk.StageSuspended.String() || !cli.IsTerminal(os.Stdin) {
		return nil
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		institution, err := findMember(cmd, c, o.reporter)
		if err != nil {
			return err
		}
		return askToSuspend(cmd, institution, false)
	})
}

// removeInstitution removes an institution from the network and prints the remaining cleanup tasks.
func (o *advanceOptions) removeInstitution(cmd *cobra.Command) error {
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		institution, err := findMember(cmd, c, o.reporter)
		if err != nil {
			return err
		}
		request, err := o.request(cmd)
		if err != nil {
			return err
		}
		plan, err := request.Plan(cmd.Context(), c)
		if err != nil {
			return err
		}
		err = cli.Confirm(cmd, !cli.IsTerminal(os.Stdin),
			"%s is %s. An institution that has left can never return. Remove it from the network?",
			institution, cli.GlossedStages.Text(institution.Stage))
		if err != nil {
			return err
		}
		receipt, err := plan.Apply(cmd.Context(), signer)
		if err != nil {
			return err
		}
		if status, err := c.NetworkStatus(cmd.Context()); err == nil {
			shared.NoteWarningsAndCleanup(cmd, c, status.Warnings)
		}
		out := stageJSON{o.reporter, risk.StageExited.String(), receipt.Leaf + 1}
		return cli.Emit(cmd, out, func(w io.Writer) { cli.Printf(w, "%s has left\n", institution) })
	})
}

// noteRemainingAccess prints the commands that end a suspended institution's access. The suspension
// alone cannot end it, because other members' nodes do not know the institution's reporter id.
func noteRemainingAccess(cmd *cobra.Command, institution *shared.Member) {
	cli.Note(cmd, "%s can still check and export listings at other institutions' nodes, "+
		"which cannot know its stage", institution)
	cli.Note(cmd, "to block all access, you must revoke its certificates and remove its nodes; when you are sure, run:")
	cli.Note(cmd, "  %s", fmt.Sprintf("risknet ca revoke --institution %s --reason left", cmp.Or(institution.Name, "NAME")))
	for _, node := range institution.Nodes {
		cli.Note(cmd, "  %s", "risknet cluster remove --node "+node)
	}
	if institution.Name == "" {
		cli.Note(cmd, "  %s", "risknet cluster remove --node NODE")
		cli.Note(cmd, "openings.txt does not contain the institution's name; find NAME and each NODE with risknet cluster status")
	}
}
