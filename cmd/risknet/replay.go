package main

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
	"github.com/risknet/risknet/replay"
)

type simulationJSON struct {
	Payments     int                    `json:"payments"`
	Institutions uint32                 `json:"institutions"`
	DelayHours   float64                `json:"delay_hours"`
	Frauds       int                    `json:"frauds"`
	Scenarios    map[string]int         `json:"scenarios"`
	Caught       int                    `json:"caught"`
	Stopped      int                    `json:"stopped"`
	ByPolicy     map[string]policyTally `json:"by_policy"`
	Seconds      float64                `json:"seconds"`
}

type policyTally struct {
	Caught    int            `json:"caught"`
	Stopped   int            `json:"stopped"`
	Scenarios map[string]int `json:"scenarios"`
	// ProtectedAfterHours is the median time, over all terminals where reports helped to stop a fraud,
	// from the earliest report to the first such fraud. Only reports that were in force at that payment
	// count. Zero means that there is no such terminal.
	ProtectedAfterHours float64 `json:"protected_after_hours"`
}

func simulationOf(r *replay.Result, o replay.Options, duration time.Duration) simulationJSON {
	out := simulationJSON{Payments: r.Payments, Institutions: o.Institutions, DelayHours: o.Delay.Hours(), Frauds: r.Total(),
		Scenarios: byName(r.Frauds), ByPolicy: map[string]policyTally{}, Seconds: duration.Seconds()}
	for name, t := range r.Policies {
		out.ByPolicy[name] = policyTally{Caught: t.Caught(), Stopped: t.Stopped, Scenarios: byName(t.Frauds),
			ProtectedAfterHours: float64(t.ProtectedAfter()) / float64(time.Hour.Milliseconds())}
	}
	out.Caught, out.Stopped = out.ByPolicy[replay.Default].Caught, out.ByPolicy[replay.Default].Stopped
	return out
}

func byName(scenarios map[uint8]int) map[string]int {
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
	delay, life *durationValue
}

func newReplayCommand() *cobra.Command {
	o := simulationOptions{}
	cmd := &cobra.Command{Use: "replay FILE…", Short: "Measure what sharing is worth: run labelled payments through a simulated network",
		Long: `Runs labelled payments through a simulated network with simulated time, and with the
real store, checks and rules. A customer's institution is the customer's number modulo
the number of institutions. The institution that suffered a fraud reports the terminal,
after the time of --delay. A payment counts as stopped if the advice is above observe.

  alone             only the institution's own reports, one is enough, for 28 days
  shared_one        reports of all institutions, one is enough
  shared_two        reports of two institutions are needed
  default           the network's own policy with the starter rules
  default_unshared  the same, with own reports only

The files are CSV with a header, gzipped or not, and have the columns of the Fraud
Detection Handbook unless --column names others. The figures are the same on every
machine.`,
		Example: "  risknet replay payments-04.csv.gz payments-05.csv.gz --plot worth.svg\n  risknet replay --column at=time --column label=fraud payments.csv -o json",
		Args:    cobra.MinimumNArgs(1)}
	flags := cmd.Flags()
	flags.Uint32Var(&o.Institutions, "institutions", 10, "number of institutions")
	o.delay = periodFlag(cmd, "delay", 168*time.Hour, "time from a fraud to its report")
	o.life = periodFlag(cmd, "life", 28*24*time.Hour, "how long a report is in force")
	flags.BoolVar(&o.NoAmountRule, "without-amount-rule", false, "leave out the rule for large amounts")
	flags.Uint16Var(&o.RestThreshold, "rest", 0, "put a case to rest if so many institutions find the place clean, as in the policy; 0 for never")
	flags.BoolVar(&o.WatchPayers, "watch-payers", false, "turn on the starter rule unusual-amount-after-sign, which is in shadow otherwise")
	flags.StringArrayVar(&o.columns, "column", nil, "use column `name=field` of the files: time, customer, terminal, amount, fraud, scenario; FIELD=NAME also works; may be repeated")
	flags.StringVar(&o.plot, "plot", "", "write a plot to `FILE`, .svg or .png")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return o.run(cmd, args) }
	cmd.AddCommand(newGenerateCommand())
	return cmd
}

func newGenerateCommand() *cobra.Command {
	w := replay.DefaultWorld()
	cmd := &cobra.Command{Use: "generate", Short: "Write a file of invented payments with frauds",
		Long: `Writes payments of a simulator. Customers pay at terminals near them, and there are
three sorts of fraud: large amounts, terminals that are taken over, and cards that leak.
The same flags give the same file.`,
		Example: "  risknet replay generate --seed 7 --days 120 > payments.csv", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := w.Check(); err != nil {
				return usageError{err}
			}
			return replay.Write(cmd.OutOrStdout(), w.Generate())
		}}
	flags := cmd.Flags()
	flags.Uint64Var(&w.Seed, "seed", w.Seed, "seed of the random numbers")
	flags.IntVar(&w.Customers, "customers", w.Customers, "number of customers")
	flags.IntVar(&w.Terminals, "terminals", w.Terminals, "number of terminals")
	flags.IntVar(&w.Days, "days", w.Days, "number of days")
	flags.Float64Var(&w.Radius, "radius", w.Radius, "radius in which a customer pays, on a square with sides of 100")
	flags.IntVar(&w.TerminalsPerDay, "terminals-per-day", w.TerminalsPerDay, "terminals that are taken over each day")
	flags.IntVar(&w.TerminalDays, "terminal-days", w.TerminalDays, "days for which a terminal is taken over")
	flags.IntVar(&w.CustomersPerDay, "cards-per-day", w.CustomersPerDay, "cards that leak each day")
	flags.IntVar(&w.CustomerDays, "card-days", w.CustomerDays, "days for which a leaked card is misused")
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
		note(cmd, "the plot is in %s", o.plot)
	}
	out := simulationOf(result, o.Options, time.Since(start))
	return emit(cmd, out, func(w io.Writer) { printSimulation(w, out) })
}

// replayColumns reads NAME=FIELD, as for all tables, and FIELD=NAME, as this command had it first. If both are fields,
// the first one is the field.
func replayColumns(flags []string) (map[string]string, error) {
	fields := slices.Collect(maps.Keys(replay.Columns()))
	columns := map[string]string{}
	for _, column := range flags {
		field, name, ok := strings.Cut(column, "=")
		if !ok {
			return nil, usagef("column: %q is not NAME=FIELD; write for example at=time", column)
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
	fmt.Fprintf(w, "%d payments, %d of them fraud; %d institutions; a fraud is known after %.0f h\n", out.Payments, out.Frauds, out.Institutions, out.DelayHours)
	scenarios := slices.Sorted(maps.Keys(out.Scenarios))
	header := table.Row{"policy", "frauds caught", "good payments stopped"}
	for _, s := range scenarios {
		header = append(header, fmt.Sprintf("scenario %s (%d)", s, out.Scenarios[s]))
	}
	header = append(header, "first stop after")
	var lines []table.Row
	for _, name := range replay.Policies() {
		t := out.ByPolicy[name]
		line := table.Row{name, t.Caught, t.Stopped}
		for _, s := range scenarios {
			line = append(line, t.Scenarios[s])
		}
		lines = append(lines, append(line, fmt.Sprintf("%.0f h", t.ProtectedAfterHours)))
	}
	printTable(w, header, lines)
}
