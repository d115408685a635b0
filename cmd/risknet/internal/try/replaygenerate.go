package try

import (
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/replay"
)

func newGenerateCommand() *cobra.Command {
	w := replay.DefaultWorld()
	cmd := &cobra.Command{
		Use:   "generate",
		Short: "Generate simulated payments that include frauds",
		Long: `Writes simulated payments to standard output, as CSV for "risknet replay". Customers pay at
terminals near their homes. There are three kinds of fraud: payments of large amounts, terminals
that fraudsters have taken over, and stolen card data. The same flags always give the same
output.`,
		Example: "  risknet replay generate --seed 7 --days 120 > payments.csv",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := w.Check(); err != nil {
				return problem.Usage.Wrap(err)
			}
			return replay.Write(cmd.OutOrStdout(), w.Generate())
		},
	}
	flags := cmd.Flags()
	flags.Uint64Var(&w.Seed, "seed", w.Seed, "seed for the random number generator")
	flags.IntVar(&w.Customers, "customers", w.Customers, "number of customers")
	flags.IntVar(&w.Terminals, "terminals", w.Terminals, "number of terminals")
	flags.IntVar(&w.Days, "days", w.Days, "number of days to simulate")
	flags.Float64Var(&w.Radius, "radius", w.Radius, "how far from home a customer pays, on a map of 100 by 100 units")
	flags.IntVar(&w.TerminalsPerDay, "terminals-per-day",
		w.TerminalsPerDay, "number of terminals that fraudsters take over each day")
	flags.IntVar(&w.TerminalDays, "terminal-days", w.TerminalDays, "number of days that fraudsters control a terminal")
	flags.IntVar(&w.CustomersPerDay, "cards-per-day", w.CustomersPerDay, "number of cards whose data is stolen each day")
	flags.IntVar(&w.CustomerDays, "card-days", w.CustomerDays, "number of days that a stolen card is misused")
	return cmd
}
