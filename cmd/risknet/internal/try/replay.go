package try

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/replay"
)

type simulationJSON struct {
	Payments       int                    `json:"payments"`
	Institutions   uint32                 `json:"institutions"`
	DelayHours     float64                `json:"delay_hours"`
	Frauds         int                    `json:"frauds"`
	Scenarios      map[string]int         `json:"scenarios"`
	FraudsCaught   int                    `json:"caught"`
	GenuineStopped int                    `json:"stopped"`
	ByPolicy       map[string]policyTally `json:"by_policy"`
	Seconds        float64                `json:"seconds"`
}

type policyTally struct {
	FraudsCaught   int            `json:"caught"`
	GenuineStopped int            `json:"stopped"`
	Scenarios      map[string]int `json:"scenarios"`
	// ProtectedAfterHours is the median time that reports take to protect a terminal. It runs from
	// the terminal's oldest report still in force until reports first help to stop a fraud there. It
	// is zero if that never happened.
	ProtectedAfterHours float64 `json:"protected_after_hours"`
}

func simulationOf(r *replay.Result, o replay.Options, duration time.Duration) simulationJSON {
	out := simulationJSON{Payments: r.Payments, Institutions: o.Institutions, DelayHours: o.Delay.Hours(), Frauds: r.Total(),
		Scenarios: countsByScenarioName(r.Frauds), ByPolicy: map[string]policyTally{}, Seconds: duration.Seconds()}
	for name, t := range r.Policies {
		out.ByPolicy[name] = policyTally{FraudsCaught: t.Caught(), GenuineStopped: t.Stopped, Scenarios: countsByScenarioName(t.Frauds),
			ProtectedAfterHours: float64(t.ProtectedAfter()) / float64(time.Hour.Milliseconds())}
	}
	out.FraudsCaught = out.ByPolicy[replay.Default].FraudsCaught
	out.GenuineStopped = out.ByPolicy[replay.Default].GenuineStopped
	return out
}

func countsByScenarioName(scenarios map[uint8]int) map[string]int {
	out := map[string]int{}
	for scenario, n := range scenarios {
		out[fmt.Sprint(scenario)] = n
	}
	return out
}

type simulationOptions struct {
	replay.Options
	columns     []string
	plot        string
	delay, life *cli.DurationValue
}

func NewReplayCommand() *cobra.Command {
	o := simulationOptions{}
	cmd := &cobra.Command{
		Use:   "replay FILE…",
		Short: "Simulate a network on past payments, to measure the benefit of sharing reports",
		Long: `Runs past payments, each marked as fraud or genuine, through a simulated network that uses the
real checks and rules. Customers are divided among the institutions by customer number. After a
fraud, the customer's institution reports the terminal after the time set by --delay.

The output shows how many frauds and how many genuine payments each of these policies stops:

  alone             stop a payment if the customer's own institution has reported the terminal
  shared_one        stop a payment if any institution has reported the terminal
  shared_two        stop a payment if at least two institutions have reported the terminal
  default           stop a payment if risknet's default policy and starter rules give advice
                    stricter than observe
  default_unshared  like default, but each institution sees only its own reports

The files are CSV with a header line, and may be gzipped. The expected columns are tx_datetime,
customer_id, terminal_id, tx_amount, tx_fraud and tx_fraud_scenario, as in the data of the Fraud
Detection Handbook. Use --column if your columns have other titles. The same files and flags
give the same results on every machine.`,
		Example: "  risknet replay payments-04.csv.gz payments-05.csv.gz --plot worth.svg\n  risknet replay --column at=time --column label=fraud payments.csv -o json",
		Args:    cobra.MinimumNArgs(1),
	}
	flags := cmd.Flags()
	flags.Uint32Var(&o.Institutions, "institutions", 10, "number of simulated institutions")
	o.delay = cli.PeriodFlag(cmd, "delay", 168*time.Hour, "time between a fraud and its report")
	o.life = cli.PeriodFlag(cmd, "life", 28*24*time.Hour,
		"how long a report stays in force under the policies \"alone\", \"shared_one\" and \"shared_two\"")
	flags.BoolVar(&o.NoAmountRule, "without-amount-rule", false, "leave out the extra rule that stops amounts above 220, which fits only simulated payments")
	flags.Uint16Var(&o.RestThreshold, "rest", 0, "allow payments at a listed terminal again once this many institutions find no more fraud there (0 means never); same as the policy setting \"rest\"")
	flags.BoolVar(&o.WatchPayers, "watch-payers", false, "enforce the starter rule unusual-amount-after-sign, which stops an unusual amount from a payer who recently made a suspicious payment")
	flags.StringArrayVar(&o.columns, "column", nil, "read a column as a field, written as `name=field`, such as at=time; the fields are time, customer, terminal, amount, fraud and scenario; may be repeated")
	flags.StringVar(&o.plot, "plot", "", "write a chart of the results to `FILE`, which must end in .svg or .png")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return o.run(cmd, args) }
	cmd.AddCommand(newGenerateCommand())
	return cmd
}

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

func (o *simulationOptions) run(cmd *cobra.Command, paths []string) error {
	columns, err := replayColumns(o.columns)
	if err != nil {
		return err
	}
	start := time.Now()
	payments, err := replay.ReadFiles(paths, columns)
	if err != nil {
		return err
	}
	o.Delay, o.Life = time.Duration(*o.delay), time.Duration(*o.life)
	result, err := replay.Run(cmd.Context(), payments, o.Options)
	if err != nil {
		return err
	}
	if o.plot != "" {
		if err := result.Plot(o.plot); err != nil {
			return fmt.Errorf("plot: %w", err)
		}
		cli.Note(cmd, "wrote the chart to %s", o.plot)
	}
	out := simulationOf(result, o.Options, time.Since(start))
	return cli.Emit(cmd, out, func(w io.Writer) { printSimulation(w, out) })
}

// replayColumns parses the --column flags. It accepts the usual NAME=FIELD and, for backward compatibility,
// FIELD=NAME. If both sides are valid field names, the left side is treated as the field.
func replayColumns(flags []string) (map[string]string, error) {
	fields := slices.Collect(maps.Keys(replay.Columns()))
	columns := map[string]string{}
	for _, column := range flags {
		field, name, ok := strings.Cut(column, "=")
		if !ok {
			return nil, cli.Usagef("column: %q is not in the form NAME=FIELD, such as at=time", column)
		}
		if !slices.Contains(fields, field) {
			if c, err := client.ParseColumn(column); err == nil && slices.Contains(fields, c.Field) {
				field, name = c.Field, c.Name
			}
		}
		columns[field] = name
	}
	return columns, nil
}

func printSimulation(w io.Writer, out simulationJSON) {
	cli.Printf(w, "%d payments, %d of them fraud; %d institutions; frauds are reported after %.0f h\n",
		out.Payments, out.Frauds, out.Institutions, out.DelayHours)
	scenarios := slices.Sorted(maps.Keys(out.Scenarios))
	header := cli.Columns("policy", "frauds caught", "good payments stopped")
	for _, s := range scenarios {
		header = append(header, cli.Tr("scenario %s (%d)", s, out.Scenarios[s]))
	}
	header = append(header, cli.Columns("first stop after")...)
	var lines []table.Row
	for _, name := range replay.Policies() {
		t := out.ByPolicy[name]
		line := table.Row{name, t.FraudsCaught, t.GenuineStopped}
		for _, s := range scenarios {
			line = append(line, t.Scenarios[s])
		}
		lines = append(lines, append(line, cli.Tr("%.0f h", t.ProtectedAfterHours)))
	}
	cli.PrintTable(w, header, lines)
}
