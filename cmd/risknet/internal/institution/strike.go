package institution

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/risk"
)

type strikeJSON struct {
	Reporter string `json:"reporter"`
	Struck   uint64 `json:"struck"`
	Errors   uint64 `json:"errors"` // errors that are left
	Size     uint64 `json:"size"`   // ledger size after the change
}

type strikeOptions struct {
	reporter, comment string
	errors            uint64
}

func newInstitutionStrikeCommand() *cobra.Command {
	var o strikeOptions
	cmd := &cobra.Command{
		Use:   "strike --reporter INSTITUTION --errors N",
		Short: "Strike errors from an institution's record, so that its reports carry more weight",
		Long: `Strikes errors from an institution's record, beginning with those that would count longest. Use it
if an honest mistake has reduced the weight of the institution's correct listings. To see the number
of errors, run "risknet institution list -o json".

Only the hub can strike errors. The command must be signed with the required number of hub keys
(usually two).

JSON: {"reporter","struck","errors","size"}. "errors" is the number of errors that are left.`,
		Example: "  risknet --profile hub.yaml institution strike --reporter acme-pay --errors 100 --comment 'decision 2027/3'",
		Args:    cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&o.reporter, "reporter", "", "the `institution`, by its reporter id or its name (required)")
	flags.Uint64Var(&o.errors, "errors", 0, "the `number` of errors to strike out (required)")
	flags.StringVar(&o.comment, "comment", "", "a one-line comment, which is stored in the ledger")
	cli.RequireFlags(cmd, "reporter", "errors")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error { return o.strike(cmd, c, signer) })
	}
	return cmd
}

func (o *strikeOptions) strike(cmd *cobra.Command, c *client.Client, signer *client.Author) error {
	reporter, err := shared.ResolveReporterID(cmd, c, o.reporter)
	if err != nil {
		return err
	}
	institution, err := findMember(cmd, c, reporter)
	if err != nil {
		return err
	}
	params := &risk.StrikeErrors{Count: o.errors, Comment: o.comment}
	if params.Reporter, err = risk.ParseID(reporter); err != nil {
		return err
	}
	if err := params.Validate(institution.Errors); err != nil {
		return err
	}
	receipt, err := signer.Do(cmd.Context(), params, nil, nil)
	if err != nil {
		return err
	}
	out := strikeJSON{Reporter: reporter, Struck: o.errors, Errors: institution.Errors - o.errors, Size: receipt.Leaf + 1}
	return cli.Emit(cmd, out, func(w io.Writer) {
		cli.Printf(w, "struck %d of %d errors from the record of %s\n", out.Struck, institution.Errors, institution)
	})
}
