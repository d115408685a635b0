package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

type benchCheckJSON struct {
	ChecksPerSecond float64 `json:"checks_per_s"`
	P50             int64   `json:"p50_us"`
	P99             int64   `json:"p99_us"`
	P999            int64   `json:"p999_us"`
	Errors          int64   `json:"errors"`
	ServerChecks    int64   `json:"server_checks"`
	Checks          int64   `json:"checks"`
	Seconds         float64 `json:"seconds"`
	// Goodput is the number of checks per second that were answered without an error.
	Goodput float64 `json:"goodput_per_s"`
	Refused int64   `json:"refused"`
	// ServerCPU is the node's CPU time per check, in microseconds. Zero means unknown.
	ServerCPU float64 `json:"server_cpu_us"`
	// NotStored is the number of "allow" answers that the node did not store as decisions.
	NotStored int64 `json:"not_stored"`
	// With --rate, Rate and Unsent are set. Otherwise Uncorrected is set.
	Rate        float64          `json:"rate,omitempty"`
	Unsent      int64            `json:"unsent,omitempty"`
	Uncorrected *uncorrectedJSON `json:"uncorrected,omitempty"`
}

// uncorrectedJSON contains the raw latencies, without the correction for coordinated omission.
type uncorrectedJSON struct {
	P50  int64 `json:"p50_us"`
	P99  int64 `json:"p99_us"`
	P999 int64 `json:"p999_us"`
}

type benchCheckOptions struct {
	client.Load
	rules int
	plot  string
}

func newBenchCheckCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "check", Short: "Measure how fast one node answers checks",
		Long: `Send checks to one node, and measure throughput and latency. --mode selects how the checks are sent:

  unary   one gRPC call for each check
  stream  one message for each check, over 4 gRPC streams
  batch   64 checks in each message, over 4 gRPC streams
  client  many callers share the Go client library, which groups their checks into batches

Latency is measured per call or message. Without --rate, each caller waits for an answer before it
sends the next check. A slow answer therefore delays later checks, which hides part of the latency
("coordinated omission"). The reported latencies are corrected for this. With --rate, checks are
scheduled at a fixed rate. Latency is then measured from the scheduled time, and needs no correction.

Some fields of the JSON output:

  unsent         scheduled checks that were still waiting for a free caller when the time ran out
  refused        checks that the overloaded node refused; they count as neither answers nor errors
  server_cpu_us  the node's CPU time per answered check, in microseconds
  not_stored     "allow" answers that the node did not store as decisions

A node stores only as many "allow" answers per second as its setting decisions.allowed permits. Above
that rate, the figures do not include the cost of storing every answer.

The benchmark changes the network's data. Unless --hits is 0, it first reports made-up devices for the
checks to find. These listings expire after an hour. With --rules, it also activates its own rule set.
If another rule set was active before, the benchmark activates that set again at the end.`,
		Example: "  risknet bench check --mode batch --duration 10s --subjects 6 --hits 0.01 --rules 100 -o json\n" +
			"  risknet bench check --mode client --rate 50000 --plot latency.svg", Args: cobra.NoArgs}
	o := &benchCheckOptions{}
	flags := cmd.Flags()
	flags.StringVar(&o.Mode, "mode", "unary", "how to send the checks: "+strings.Join(client.LoadModes, ", "))
	duration := cli.DurationFlag(cmd, "duration", 10*time.Second, "how long to send checks")
	flags.IntVar(&o.Subjects, "subjects", 6, "number of identifiers in each check")
	flags.Float64Var(&o.Hits, "hits", 0.01, "fraction of the checked identifiers that are listed, from 0 to 1")
	flags.IntVar(&o.Callers, "callers", 0, "number of parallel callers (default: 50 in unary mode, 256 in client mode, 512 with --rate), or number of in-flight messages per stream (default: 32 in stream mode, 4 in batch mode)")
	flags.Float64Var(&o.Rate, "rate", 0, "number of checks to send per second (default: as many as the node can answer)")
	flags.StringVar(&o.plot, "plot", "", "write a plot of the latencies to this `FILE`, whose name must end in .svg or .png")
	flags.IntVar(&o.rules, "rules", 0, "activate a rule set with this number of generated rules before sending checks")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o.Duration = time.Duration(*duration)
		if err := o.validate(); err != nil {
			return err
		}
		return o.run(cmd)
	}
	return cmd
}

func (o *benchCheckOptions) validate() error {
	switch {
	case !slices.Contains(client.LoadModes, o.Mode):
		return cli.Usagef("mode: %q is not known; use %s", o.Mode, strings.Join(client.LoadModes, ", "))
	case o.Duration <= 0 || o.Subjects < 1 || o.Subjects > risk.MaxSubjects || o.Hits < 0 || o.Hits > 1 || o.rules < 0 || o.rules > risk.MaxRules || o.Callers < 0:
		return cli.Usagef("bench: a flag is out of range; --duration must be positive, --subjects 1 to %d, --hits 0 to 1, --rules 0 to %d, and --callers 0 or more", risk.MaxSubjects, risk.MaxRules)
	case !(o.Rate >= 0 && o.Rate <= maxRate):
		return cli.Usagef("rate: %g is out of range; specify 0 to %s checks per second", o.Rate, cli.FormatCount(maxRate))
	}
	return validatePlotFile(o.plot)
}

// maxRate is the upper limit for --rate. No single machine can send checks this fast.
const maxRate = 10_000_000

func (o *benchCheckOptions) run(cmd *cobra.Command) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		undo, err := prepareNetwork(cmd, c, o.Load, o.rules)
		if err != nil {
			return err
		}
		defer undo()
		before, err := c.ServerUse(cmd.Context()) // the node's CPU time and number of checks so far
		if err != nil {
			return err
		}
		result, err := c.Load(cmd.Context(), o.Load)
		if err != nil {
			return err
		}
		after, err := c.ServerUse(cmd.Context())
		if err != nil {
			return err
		}
		latency := o.latencies(&result)
		if o.plot != "" {
			if err := plotLatency(o.plot, o.title(&result), latency); err != nil {
				return fmt.Errorf("plot: %w", err)
			}
			cli.Note(cmd, "saved the plot to %s", o.plot)
		}
		out := o.summarizeResult(&result, latency[0].latency)
		out.ServerChecks = after.Checks - before.Checks
		out.NotStored = after.AllowsNotStored - before.AllowsNotStored
		if out.ServerChecks > 0 {
			out.ServerCPU = (after.CPU - before.CPU) * 1e6 / float64(out.ServerChecks)
		}
		return cli.Emit(cmd, out, func(w io.Writer) { out.print(w) })
	})
}

// latencies returns the latencies to show. Without --rate, it returns the corrected latencies followed
// by the raw ones.
func (o *benchCheckOptions) latencies(r *client.LoadResult) []namedLatency {
	if o.Rate > 0 {
		return []namedLatency{{"from the scheduled send time", r.Latency}}
	}
	return []namedLatency{{"corrected", r.Corrected()}, {"as measured", r.Latency}}
}

func (o *benchCheckOptions) title(r *client.LoadResult) string {
	title := fmt.Sprintf("%s: %s checks per second", o.Mode, cli.FormatCount(int64(float64(r.Checks)/r.Seconds)))
	if o.Rate > 0 {
		title += fmt.Sprintf(" (target %s)", cli.FormatCount(int64(o.Rate)))
	}
	return title
}

func (o *benchCheckOptions) summarizeResult(r *client.LoadResult, latency *hdrhistogram.Histogram) benchCheckJSON {
	out := benchCheckJSON{ChecksPerSecond: float64(r.Checks) / r.Seconds, Goodput: float64(r.Checks-min(r.Errors, r.Checks)) / r.Seconds,
		P50: latency.ValueAtPercentile(50), P99: latency.ValueAtPercentile(99), P999: latency.ValueAtPercentile(99.9),
		Errors: r.Errors, Refused: r.Refused, Checks: r.Checks, Seconds: r.Seconds, Rate: o.Rate, Unsent: r.Unsent}
	if o.Rate == 0 {
		measured := r.Latency
		out.Uncorrected = &uncorrectedJSON{measured.ValueAtPercentile(50), measured.ValueAtPercentile(99), measured.ValueAtPercentile(99.9)}
	}
	return out
}

func (out *benchCheckJSON) print(w io.Writer) {
	cli.Printf(w, "%s checks per second (%s in %.1f s, %s counted by the node, %s errors, %s refused); p50 %d us, p99 %d us, p99.9 %d us; node CPU time %.1f us per check\n",
		cli.FormatCount(int64(out.ChecksPerSecond)), cli.FormatCount(out.Checks), out.Seconds, cli.FormatCount(out.ServerChecks), cli.FormatCount(out.Errors), cli.FormatCount(out.Refused), out.P50, out.P99, out.P999, out.ServerCPU)
	if out.Rate > 0 {
		cli.Printf(w, "scheduled %s checks per second; %s checks were still unsent at the end\n", cli.FormatCount(int64(out.Rate)), cli.FormatCount(out.Unsent))
	}
	if out.NotStored > 0 {
		cli.Printf(w, "the node did not store %s of its %s answers as decisions; its setting decisions.allowed limits how many \"allow\" answers it stores per second, and its log shows failed writes\n",
			cli.FormatCount(out.NotStored), cli.FormatCount(out.ServerChecks))
	}
}
