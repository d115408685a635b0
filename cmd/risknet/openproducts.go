package main

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// listOrRevokePermits prints a suspended institution's remaining permits to offer payment products,
// or revokes them if revoke is true. Suspension alone does not revoke permits, because the ledger
// records the two under different names. A suspension uses the institution's pseudonym, and a
// permit uses its acquirer code, such as 0102.
func (o *advanceOptions) listOrRevokePermits(cmd *cobra.Command, revoke bool) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		institution, err := findMember(cmd, c, o.reporter)
		if err != nil {
			return err
		}
		code, products, err := client.PermittedProducts(cmd.Context(), c, institution.Name)
		if err != nil {
			return err
		}
		switch isCodeUnknown := code == ""; {
		case len(products) == 0:
			return nil
		case isCodeUnknown && revoke:
			return problem.Errorf("revoke-products: the institution is suspended, but no permits were revoked because %s is not in the directory of institution codes; find the permits with risknet permit list, then use risknet permit revoke", cmp.Or(institution.Name, institution.Reporter))
		case isCodeUnknown:
			cli.Note(cmd, "cannot look up permits because %s is not in the directory of institution codes; check risknet permit list and revoke any permits manually", cmp.Or(institution.Name, institution.Reporter))
			return nil
		case !revoke:
			cli.Note(cmd, "the institution with code %s still has permits for %s; to revoke them: risknet permit revoke --acquirer %s --product %s --reason %s", code, strings.Join(products, ", "), code, strings.Join(products, ","), risk.NotInStanding)
			return nil
		}
		var changes []risk.PermitChange
		for _, product := range products {
			changes = append(changes, risk.PermitChange{Product: product, Acquirer: code, Act: risk.RevokePermit, Reason: risk.NotInStanding})
		}
		signer, err := client.NewAuthor(cmd.Context(), c)
		if err != nil {
			return err
		}
		receipt, err := client.ChangePermits(cmd.Context(), c, signer, changes...)
		switch {
		case err != nil && receipt != nil && receipt.Result == risk.Accepted.String():
			cli.Note(cmd, "warning: %v", err)
		case err != nil:
			return problem.Errorf("revoke-products: the institution is suspended, but revoking its permits failed: %w", err)
		}
		cli.Note(cmd, "permits for %s were revoked for the institution with code %s", strings.Join(products, ", "), code)
		return nil
	})
}
