package try

import (
	"math"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/backtest/simulation"
)

// million converts between a share and a cli.Percentage.
const million = 1e6

func newGenerateCommand() *cobra.Command {
	g := simulation.DefaultGenerator()
	complaintShare := cli.Percentage(math.Round(g.ComplaintShare * million))
	cmd := &cobra.Command{
		Use:   "generate",
		Short: "Generate simulated payments that include frauds",
		Long: `Writes simulated payments to standard output, as CSV for "risknet replay". Customers pay at
terminals near their homes. There are three kinds of fraud: payments of large amounts, terminals
that fraudsters have taken over, and stolen card data. The same flags always give the same
output.

Large merchants, a long tail of amounts, bursts and cheating merchants make the payments more
realistic. Each is off unless you pass its flag. Merchants are online, and are in the column
"payee". A burst is scenario 4, and a cheating merchant is scenario 5.

With --long-tail, an amount above 220 is no longer a fraud in itself. "risknet replay" then treats
the file like real payments, and does not add the rule that stops such amounts.`,
		Example: "  risknet replay generate --seed 7 --days 120 > payments.csv\n" +
			"  risknet replay generate --large-merchants 3 --long-tail --bursts-per-day 1 --cheating-merchants 2 > payments.csv",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("complaint-share") && g.CheatingMerchants == 0 {
				return cli.Usagef("complaint-share: applies only to cheating merchants; add --cheating-merchants")
			}
			g.ComplaintShare = float64(complaintShare) / million
			if err := g.Check(); err != nil {
				return problem.Usage.Wrap(err)
			}
			return simulation.WriteCSV(cmd.OutOrStdout(), g.Generate())
		},
	}
	flags := cmd.Flags()
	flags.Uint64Var(&g.Seed, "seed", g.Seed, "seed for the random number generator")
	flags.IntVar(&g.Customers, "customers", g.Customers, "number of customers")
	flags.IntVar(&g.Terminals, "terminals", g.Terminals, "number of terminals")
	flags.IntVar(&g.Days, "days", g.Days, "number of days to simulate")
	flags.Float64Var(&g.Radius, "radius", g.Radius, "how far from home a customer pays, on a map of 100 by 100 units")
	flags.IntVar(&g.TerminalsPerDay, "terminals-per-day",
		g.TerminalsPerDay, "number of terminals that fraudsters take over each day")
	flags.IntVar(&g.TerminalDays, "terminal-days", g.TerminalDays, "number of days that fraudsters control a terminal")
	flags.IntVar(&g.CustomersPerDay, "cards-per-day", g.CustomersPerDay, "number of cards whose data is stolen each day")
	flags.IntVar(&g.CustomerDays, "card-days", g.CustomerDays, "number of days that a stolen card is misused")
	flags.IntVar(&g.LargeMerchants, "large-merchants", 0, "number of legitimate online merchants that together take 40% of the payments")
	flags.BoolVar(&g.LongTail, "long-tail", false, "draw amounts from a lognormal distribution, so that some legitimate payments are very large")
	flags.IntVar(&g.BurstsPerDay, "bursts-per-day", 0,
		"number of stolen cards each day that make 3 to 8 payments of ordinary amounts within minutes")
	flags.IntVar(&g.CheatingMerchants, "cheating-merchants", 0, "number of online merchants that cheat all their customers, each for 28 days")
	flags.Var(&complaintShare, "complaint-share",
		"share of a cheating merchant's victims who complain; the payments of the others are labeled legitimate")
	return cmd
}
