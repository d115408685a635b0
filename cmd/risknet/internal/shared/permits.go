package shared

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// noteRemainingPermits warns of each acquirer that has left but still has product permits. Nodes cannot
// do this, because a permit names an acquirer code, and only the hub can link that to a reporter id.
func noteRemainingPermits(cmd *cobra.Command, c *client.Client, members []Member) error {
	for i := range members {
		m := &members[i]
		if m.Name == "" || m.Stage != risk.StageExited.String() {
			continue
		}
		code, products, err := client.PermittedProducts(cmd.Context(), c, m.Name)
		if err != nil {
			return err
		}
		if code == "" || len(products) == 0 {
			continue
		}
		isInUse, err := IsCodeUsedByAnother(cmd, c, code, m)
		if err != nil {
			return err
		}
		if !isInUse {
			cli.Note(cmd, "warning: %s has left, but still has permits for %s; run: risknet permit revoke --acquirer %s --product %s --reason %s",
				m, strings.Join(products, ", "), code, strings.Join(products, ","), risk.NotInStanding)
		}
	}
	return nil
}

// IsCodeUsedByAnother reports whether an acquirer code also belongs to another institution that has not left. After a
// merger, an institution's name leads to its successor's code.
func IsCodeUsedByAnother(cmd *cobra.Command, c *client.Client, code string, member *Member) (bool, error) {
	directory, err := c.InstitutionCodes(cmd.Context())
	if err != nil {
		return false, err
	}
	members, err := LoadMembers(cmd, c)
	return slices.ContainsFunc(members, func(m Member) bool {
		memberCode, _ := client.FindAcquirer(directory, m.Name) // empty unless it is an acquirer
		return memberCode == code && m.Reporter != member.Reporter && m.Stage != risk.StageExited.String()
	}), err
}
