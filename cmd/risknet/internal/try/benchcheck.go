package try

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/benchload"
	"github.com/risknet/risknet/client/load"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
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
	// NotInJournal and Uncounted are as in load.ServerUse.
	NotInJournal int64 `json:"not_in_journal"`
	Uncounted    int64 `json:"uncounted"`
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

var checkModes = append(slices.Clone(load.Modes), "json")

type benchCheckOptions struct {
	load.Config
	rules int
	plot  string
}

func newBenchCheckCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Measure how fast one node handles checks",
		Long: `Send checks to one node, and measure throughput and latency. --mode selects how the checks are sent:

  unary   one gRPC call for each check
  stream  one message for each check, over 4 gRPC streams
  batch   64 checks in each message, over 4 gRPC streams
  client  many callers share the Go client library, which groups their checks into batches
  json    one HTTPS request for each check

For sizing, use --customers 1000000 in a test network, as the hub. This realistic load sends
distinct payments with six raw identifiers. It lists as many devices as there are customers, and
activates the starter rules and two velocity rules. Without it, the benchmark repeats 2,048 checks
whose identifiers are already tokens.

Latency is measured per call or message. Without --rate, each caller waits for a response before it
sends the next check. A slow response therefore delays later checks, which hides part of the latency
("coordinated omission"). The reported latencies are corrected for this. With --rate, checks are
scheduled at a fixed rate. Latency is then measured from the scheduled time. If the benchmark's own
timer is late, up to 1 ms of that delay is left out.

Some fields of the JSON output:

  unsent          scheduled checks that were still waiting for a free caller when the time ran out
  refused         checks that the overloaded node refused; they count as neither answers nor errors
  server_cpu_us   the node's CPU time per answered check, in microseconds
  not_stored      "allow" answers that the node did not store as decisions
  not_in_journal  checks that can get no look-back alert
  uncounted       payments that the counters missed

If one of the last three is not 0, the node skipped part of its work. Try a lower --rate.

The benchmark changes the network's data. Unless --hits is 0, it first reports made-up devices for the
checks to find. These listings expire after an hour. With --rules, it also activates its own rule set.
If another rule set was active before, the benchmark activates that set again at the end.`,
		Example: "  risknet bench check --mode batch --duration 60s --customers 1000000\n" +
			"  risknet bench check --mode batch --duration 10s --subjects 6 --hits 0.01 --rules 100 -o json\n" +
			"  risknet bench check --mode client --rate 50000 --plot latency.svg",
		Args: cobra.NoArgs,
	}
	o := &benchCheckOptions{}
	flags := cmd.Flags()
	flags.StringVar(&o.Mode, "mode", "unary", "how to send the checks: "+strings.Join(checkModes, ", "))
	duration := cli.DurationFlag(cmd, "duration", 10*time.Second, "how long to send checks")
	flags.IntVar(&o.Customers, "customers", 0, "send the realistic load, with this number of customers; --hits is then a fraction of the payments")
	flags.IntVar(&o.Subjects, "subjects", 6, "number of identifiers in each check")
	flags.Float64Var(&o.Hits, "hits", 0.01, "fraction of the checked identifiers that are listed, from 0 to 1")
	flags.IntVar(&o.Callers, "callers", 0, "number of parallel callers (default: 50 in unary and json mode, 256 in client mode, 512 over gRPC with --rate), or number of in-flight messages per stream (default: 32 in stream mode, 4 in batch mode, or 1 in batch mode with --customers)")
	flags.Float64Var(&o.Rate, "rate", 0, "number of checks to send per second (default: as many as the node can handle)")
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
	case !slices.Contains(checkModes, o.Mode):
		return cli.Usagef("mode: unknown value %q; use %s", o.Mode, strings.Join(checkModes, ", "))
	case o.Duration <= 0:
		return cli.Usagef("duration: must be positive, such as 10s")
	case o.Subjects < 1 || o.Subjects > risk.MaxSubjects:
		return outOfRange("subjects", o.Subjects, 1, risk.MaxSubjects)
	case !(o.Hits >= 0 && o.Hits <= 1):
		return outOfRange("hits", o.Hits, 0, 1)
	case o.rules < 0 || o.rules > risk.MaxRules:
		return outOfRange("rules", o.rules, 0, risk.MaxRules)
	case o.Callers < 0:
		return cli.Usagef("callers: must not be negative")
	case o.Customers < 0 || o.Customers > benchload.MaxCustomers:
		return outOfRange("customers", o.Customers, 0, benchload.MaxCustomers)
	case o.Customers > 0 && (o.Mode == "client" || o.Subjects != benchload.SubjectCount):
		return cli.Usagef("customers: the realistic load uses six raw identifiers; omit --subjects and --mode client")
	case !(o.Rate >= 0 && o.Rate <= maxRate):
		return cli.Usagef("rate: %g is out of range; specify 0 to %s checks per second", o.Rate, cli.FormatCount(maxRate))
	}
	return validatePlotFile(o.plot)
}

func outOfRange(flag string, value any, lowest, highest int) error {
	return cli.Usagef("%s: %v is out of range; specify %d to %s", flag, value, lowest, cli.FormatCount(highest))
}

// maxRate is the upper limit for --rate. No single machine can send checks this fast.
const maxRate = 10_000_000

func (o *benchCheckOptions) run(cmd *cobra.Command) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		undo, err := o.prepareNetwork(cmd, c)
		if err != nil {
			return err
		}
		defer undo()
		before, err := load.ReadServerUse(cmd.Context(), c) // the node's CPU time and number of checks so far
		if err != nil {
			return err
		}
		result, err := load.Run(cmd.Context(), c, o.Config)
		if err != nil {
			return err
		}
		after, err := load.ReadServerUse(cmd.Context(), c)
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
		out.NotInJournal = after.NotInJournal - before.NotInJournal
		out.Uncounted = after.Uncounted - before.Uncounted
		if out.ServerChecks > 0 {
			out.ServerCPU = (after.CPU - before.CPU) * 1e6 / float64(out.ServerChecks)
		}
		return cli.Emit(cmd, out, func(w io.Writer) { out.print(w) })
	})
}

// latencies returns the latencies to show. Without --rate, it returns the corrected latencies followed
// by the raw ones.
func (o *benchCheckOptions) latencies(r *load.Result) []namedLatency {
	if o.Rate > 0 {
		return []namedLatency{{"from the scheduled send time", r.Latency}}
	}
	return []namedLatency{{"corrected", r.Corrected()}, {"as measured", r.Latency}}
}

func (o *benchCheckOptions) title(r *load.Result) string {
	title := fmt.Sprintf("%s: %s checks per second", o.Mode, cli.FormatCount(int64(float64(r.Checks)/r.Seconds)))
	if o.Rate > 0 {
		title += fmt.Sprintf(" (target %s)", cli.FormatCount(int64(o.Rate)))
	}
	return title
}

func (o *benchCheckOptions) summarizeResult(r *load.Result, latency *hdrhistogram.Histogram) benchCheckJSON {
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
	cli.Printf(w, "%s checks per second (%s in %.1f s, %s counted by the node, %s errors, %s rejected); p50 %d us, p99 %d us, p99.9 %d us; node CPU time %.1f us per check\n",
		cli.FormatCount(int64(out.ChecksPerSecond)), cli.FormatCount(out.Checks), out.Seconds, cli.FormatCount(out.ServerChecks), cli.FormatCount(out.Errors), cli.FormatCount(out.Refused), out.P50, out.P99, out.P999, out.ServerCPU)
	if out.Rate > 0 {
		cli.Printf(w, "scheduled %s checks per second; %s checks were still unsent at the end\n",
			cli.FormatCount(int64(out.Rate)), cli.FormatCount(out.Unsent))
	}
	if out.NotInJournal > 0 || out.Uncounted > 0 {
		cli.Printf(w, "the node did not record %s checks for look-back alerts, and did not count %s payments; try a lower --rate\n",
			cli.FormatCount(out.NotInJournal), cli.FormatCount(out.Uncounted))
	} else if out.NotStored == 0 && out.ServerChecks > 0 { // another institution's node reports no counts
		cli.Printf(w, "the node dropped no records or counts\n")
	}
	if out.NotStored > 0 {
		cli.Printf(w, "the node did not store %s of its %s decisions; its decisions.allowed setting limits how many \"allow\" decisions it stores per second, and its log shows failed writes\n",
			cli.FormatCount(out.NotStored), cli.FormatCount(out.ServerChecks))
	}
}

// restoreRulesTimeout limits how long restoreRules may take.
const restoreRulesTimeout = 30 * time.Second

// prepareNetwork adds the listings that checks will find, and activates the benchmark's rules. The
// returned function restores the previous rule set.
func (o *benchCheckOptions) prepareNetwork(cmd *cobra.Command, c *client.Client) (undo func(), err error) {
	undo = func() {}
	if o.Customers > 0 && c.Profile().Role() != risk.RoleHub.String() {
		return undo, cli.Usagef("customers: the realistic load activates its own rules; use the hub's profile on a test network")
	}
	devices, rules := o.listedDevices(), o.ruleSource()
	if devices == nil && rules == nil {
		return undo, nil
	}
	signer, err := client.NewAuthor(cmd.Context(), c)
	if err != nil {
		return undo, err
	}
	if rules != nil { // first, so that a member is refused before it has listed anything
		if undo, err = activateBenchRules(cmd, c, signer, rules); err != nil {
			return undo, err
		}
	}
	if devices != nil {
		m := cli.NewMeter(cmd, "import", int64(bytes.Count(devices, []byte("\n"))))
		defer m.Finish()
		if _, err = reportDevices(cmd, c, signer, bytes.NewReader(devices), m.Update); err != nil {
			undo()
		}
	}
	return undo, err
}

// listedDevices returns the devices that the checks find, one in each line, or nil.
func (o *benchCheckOptions) listedDevices() []byte {
	switch {
	case o.Hits == 0:
		return nil
	case o.Customers > 0:
		return benchload.ListedDevices(o.Customers)
	}
	return []byte(load.BenchListed())
}

// ruleSource returns the benchmark's rule set, or nil if the active one stays.
func (o *benchCheckOptions) ruleSource() []byte {
	switch {
	case o.rules > 0:
		return load.BenchRules(o.rules)
	case o.Customers > 0:
		return benchload.Rules(industry.Source)
	}
	return nil
}

func activateBenchRules(cmd *cobra.Command, c *client.Client, signer *client.Author, rules []byte) (undo func(), err error) {
	undo = func() {}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil {
		return undo, err
	}
	version, err := c.PublishRules(cmd.Context(), signer, rules)
	if err != nil {
		return undo, err
	}
	if sets.Active != 0 {
		undo = func() { restoreRules(cmd, c, signer, sets.Active) }
	}
	if _, err := client.ActivateRules(cmd.Context(), signer, version); err != nil {
		undo() // the rules may be in force despite the error
		return undo, err
	}
	return undo, nil
}

// restoreRules activates an earlier rule set again, even if the benchmark was interrupted.
func restoreRules(cmd *cobra.Command, c *client.Client, signer *client.Author, version uint32) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(cmd.Context()), restoreRulesTimeout)
	defer cancel()
	sets, err := c.RuleSets(ctx)
	if err == nil && sets.Active != version {
		_, err = client.ActivateRules(ctx, signer, version)
	}
	if err != nil {
		cli.Note(cmd, "the benchmark's rules may still be active: %v; run risknet rules activate %d", err, version)
	}
}
