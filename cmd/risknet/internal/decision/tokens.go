package decision

import (
	"encoding/csv"
	"encoding/hex"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// tokenJSON has no identifier, because people load these rows into their warehouse.
type tokenJSON struct {
	Line  int    `json:"line"`
	Kind  string `json:"kind"`
	Epoch uint32 `json:"epoch"`
	Token string `json:"token"`
}

func newDecisionTokensCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tokens FILE --kind KIND",
		Short: "Print the tokens for a file of identifiers, to search your data warehouse",
		Long: `Print the tokens under which checks of the given identifiers are recorded, so that you can find them
in the risknet-export tables. FILE has one identifier per line or is a table, as for "risknet list
import".

The output is CSV with the columns line, kind, epoch and token. It contains each identifier's line
number, never the identifier itself. An identifier has one token for each token key (epoch), and
some have one for each spelling. Your node computes the tokens for a closed key, as long as it still
has that key.

JSON: [{"line","kind","epoch","token"}].`,
		Example: "  risknet decision tokens merchants.txt --kind merchant > tokens.csv",
		Args:    cobra.ExactArgs(1),
	}
	fileFlags := shared.AddCustomerFileFlags(cmd, "kind of the identifiers")
	cli.RequireFlags(cmd, "kind")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		kind, err := fileFlags.KindOrDefault()
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			customers, err := fileFlags.ReadLines(cmd, c, args[0])
			if err != nil {
				return err
			}
			rows := tokenRows(cmd, kind, customers.Lines)
			err = cli.Emit(cmd, rows, func(w io.Writer) { printTokens(w, rows) })
			if err == nil && customers.ErrorCount > 0 {
				return problem.Errorf("file: the output omits %s: %s", i18n.Count(customers.ErrorCount, "line"), customers.ErrorSummary())
			}
			return err
		})
	}
	return cmd
}

// tokenRows returns a row for each token, and says where a search with them falls short.
func tokenRows(cmd *cobra.Command, kind risk.Kind, lines []client.LineTokens) (rows []tokenJSON) {
	var epochs []uint32
	hasWider := false
	for _, line := range lines {
		hasWider = hasWider || line.IsWider
		for _, t := range line.Tokens {
			rows = append(rows, tokenJSON{line.Line, kind.String(), t.Epoch, hex.EncodeToString(t.Token)})
			if !slices.Contains(epochs, t.Epoch) {
				epochs = append(epochs, t.Epoch)
			}
		}
	}
	for epoch := uint32(1); epoch < slices.Max(epochs); epoch++ {
		if !slices.Contains(epochs, epoch) {
			cli.Note(cmd, "warning: your node did not generate tokens for key %d, so a search will miss the rows from that epoch", epoch)
		}
	}
	if hasWider {
		cli.Note(cmd, "some tokens represent an IP range or a parent domain, because checks record nothing more specific; they also match other identifiers in that range or domain")
	}
	return rows
}

func printTokens(w io.Writer, rows []tokenJSON) {
	out := csv.NewWriter(w)
	defer out.Flush()
	// The writer of cli.Emit keeps the first error.
	_ = out.Write([]string{"line", "kind", "epoch", "token"})
	for _, r := range rows {
		_ = out.Write([]string{strconv.Itoa(r.Line), r.Kind, strconv.Itoa(int(r.Epoch)), r.Token})
	}
}
