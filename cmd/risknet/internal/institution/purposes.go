package institution

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type purposesJSON struct {
	Reporter string `json:"reporter"`
	Purposes string `json:"purposes"`
	Before   string `json:"before"`
	Size     uint64 `json:"size"` // ledger size after the change
}

type purposesOptions struct {
	reporter, comment string
	add, remove       []string
	yes               bool
}

func newInstitutionPurposesCommand() *cobra.Command {
	var o purposesOptions
	cmd := &cobra.Command{
		Use:   "purposes --reporter INSTITUTION --add PURPOSE|--remove PURPOSE",
		Short: "Change the purposes for which an institution may use the shared data",
		Long: `Changes the purposes for which an institution may use the shared data (数据应用规则). The purposes
are onboarding, transaction_screening, aml and investigation. To see the current purposes, run
"risknet institution list". The institution gets a message about the change in its inbox.

If you remove a purpose, the institution's nodes immediately reject checks with that purpose, even
on connections that are already open. Checks that state no purpose and Redis lookups (SISMEMBER)
count as transaction_screening. Every institution must keep at least one purpose.

Only the hub can change purposes. A change must be signed with the required number of hub keys
(usually two). The network must use protocol version 8 or later.

JSON: {"reporter","purposes","before","size"}. "size" is the number of ledger entries after the
change.`,
		Example: "  risknet --profile hub.yaml institution purposes --reporter acme-pay --add aml,investigation --comment 'contract 2026/17'\n" +
			"  risknet --profile hub.yaml institution purposes --reporter 1cf7… --remove onboarding --draft purposes.json",
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&o.reporter, "reporter", "", "the `institution`, by its reporter id or its name (required)")
	flags.StringSliceVar(&o.add, "add", nil, "allow these `purposes`, separated by commas")
	flags.StringSliceVar(&o.remove, "remove", nil, "no longer allow these `purposes`, separated by commas")
	flags.StringVar(&o.comment, "comment", "", "a one-line comment, which is stored in the ledger")
	flags.BoolVar(&o.yes, "yes", false, "do not ask for confirmation before removing a purpose")
	cli.RequireFlags(cmd, "reporter")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		added, removed, err := o.parsePurposes()
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			return o.change(cmd, c, signer, added, removed)
		})
	}
	return cmd
}

func (o *purposesOptions) parsePurposes() (added, removed risk.Purpose, err error) {
	if added, err = admin.ParsePurposes(o.add); err != nil {
		return 0, 0, cli.Usagef("add: %v", err)
	}
	if removed, err = admin.ParsePurposes(o.remove); err != nil {
		return 0, 0, cli.Usagef("remove: %v", err)
	}
	switch {
	case added|removed == 0:
		err = cli.Usagef("add: a purpose is required; pass it with --add or --remove, or run \"risknet institution list\" to see the current purposes")
	case added&removed != 0:
		err = cli.Usagef("remove: %s is also in --add; a purpose cannot be both added and removed", added&removed)
	}
	return added, removed, err
}

func (o *purposesOptions) change(cmd *cobra.Command, c *client.Client, signer *client.Author, added, removed risk.Purpose) error {
	reporter, err := shared.ResolveReporterID(cmd, c, o.reporter)
	if err != nil {
		return err
	}
	institution, err := findMember(cmd, c, reporter)
	if err != nil {
		return err
	}
	request := usecase.SetPurposes{Name: institution.Name, Add: added, Remove: removed, Comment: o.comment}
	if request.Reporter, err = risk.ParseID(reporter); err != nil {
		return err
	}
	plan, err := request.Plan(cmd.Context(), c)
	if err != nil {
		return err
	}
	shared.NoteWarnings(cmd, plan.Warnings)
	if plan.NeedsConfirmation {
		err := cli.Confirm(cmd, o.yes || cli.WritesDraft(cmd),
			"The nodes of %s will immediately reject checks for %s. Continue?", institution, plan.Removed)
		if err != nil {
			return err
		}
	}
	receipt, err := plan.Apply(cmd.Context(), signer)
	if err != nil {
		return err
	}
	out := purposesJSON{reporter, plan.Params.To.String(), plan.Params.From.String(), receipt.Leaf + 1}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.Printf(w, "%s may now use the shared data for %s (previously: %s)\n", institution, out.Purposes, out.Before)
	})
}
