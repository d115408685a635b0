package try

import (
	"context"
	"fmt"
	"image/color"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/spf13/cobra"
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

func NewBenchCommand() *cobra.Command {
	return cli.NewCommandGroup("bench", "Measure the speed of a running network",
		newBenchCheckCommand(),
		newBenchPublishCommand(),
		newBenchImportCommand(),
	)
}

// restoreRulesTimeout limits how long restoreRules may take.
const restoreRulesTimeout = 30 * time.Second

// prepareNetwork adds the listings that checks will find, and activates the benchmark's rules. The
// returned function restores the previous rule set. l.Hits is the fraction of the checked
// identifiers that should be listed.
func prepareNetwork(cmd *cobra.Command, c *client.Client, l client.Load, ruleCount int) (undo func(), err error) {
	undo = func() {}
	if l.Hits == 0 && ruleCount == 0 {
		return undo, nil
	}
	signer, err := client.NewAuthor(cmd.Context(), c)
	if err != nil {
		return undo, err
	}
	if l.Hits > 0 {
		if _, err := reportDevices(cmd, c, signer, strings.NewReader(client.BenchListed()), nil); err != nil {
			return undo, err
		}
	}
	if ruleCount == 0 {
		return undo, nil
	}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil {
		return undo, err
	}
	version, err := c.PublishRules(cmd.Context(), signer, client.BenchRules(ruleCount))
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

// reportDevices reports the devices read from in, even if they are already listed. The listings
// expire in one hour.
func reportDevices(cmd *cobra.Command, c *client.Client, sender client.Sender, in io.Reader, progress func(int)) (client.ImportResult, error) {
	template := client.NewReport(risk.KindDevice, wallclock.Now())
	if err := template.Set("expires", "1h"); err != nil {
		return client.ImportResult{}, err
	}
	lines, err := template.OpenRows(in, wallclock.Now(), client.RowOptions{Format: client.FormatValues})
	if err != nil {
		return client.ImportResult{}, err
	}
	keys, err := c.Keyring(cmd.Context())
	if err != nil {
		return client.ImportResult{}, err
	}
	im := &client.Importer{Template: template, Keys: keys, To: sender, Progress: progress}
	return im.Run(cmd.Context(), lines)
}

type benchPublishJSON struct {
	P50        float64 `json:"p50_ms"`
	P99        float64 `json:"p99_ms"`
	Max        float64 `json:"max_ms"`
	OwnNodeP50 float64 `json:"own_p50_ms"`
	OwnNodeP99 float64 `json:"own_p99_ms"`
	LiftP50    float64 `json:"lift_p50_ms"`
	LiftP99    float64 `json:"lift_p99_ms"`
	Count      int     `json:"count"`
	Nodes      int     `json:"nodes"`
	Failures   int     `json:"failures"`
	Every      float64 `json:"every_ms"`
}

func newBenchPublishCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "publish",
		Short: "Measure how long it takes until a new or lifted listing reaches every node",
		Long: `Measure how long it takes until a change to the list reaches every node. The benchmark reports
made-up devices one at a time, and then lifts (removes) each listing. Any listing that is not lifted
expires after an hour.

Each measurement starts when the report or lift is sent. It ends when every node has answered a check
with the new data. These checks are sent in advance and wait at the nodes, so the time to send them
is not included.`,
		Example: "  risknet bench publish --count 100 --every 100ms -o json",
		Args:    cobra.NoArgs,
	}
	count := cmd.Flags().Int("count", 100, "number of devices to report")
	interval := cli.DurationFlag(cmd, "every", 0,
		"time between two reports; each listing is lifted after half of this time; 0s means no pauses")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *count < 1 {
			return cli.Usagef("count: must be at least 1")
		}
		pace := client.Pace{Count: *count, Every: time.Duration(*interval)}
		if pace.Every < 0 {
			return cli.Usagef("every: must not be negative")
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			m := cli.NewMeter(cmd, "publish", int64(*count))
			defer m.Finish()
			pace.Done = m.Update
			latencies, err := c.MeasurePublish(cmd.Context(), signer, pace)
			m.Finish()
			if err != nil {
				return err
			}
			out := benchPublishJSON{
				millisAt(latencies.All, 50),
				millisAt(latencies.All, 99),
				millisAt(latencies.All, 100),
				millisAt(latencies.Own, 50),
				millisAt(latencies.Own, 99),
				millisAt(latencies.AllLift, 50),
				millisAt(latencies.AllLift, 99),
				*count,
				latencies.Nodes,
				latencies.Failures,
				float64(pace.Every.Microseconds()) / 1000,
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "time to reach all %d nodes: reports p50 %.1f ms, p99 %.1f ms (your node: p50 %.1f ms); lifts p50 %.1f ms, p99 %.1f ms; %d of %d failed\n",
					out.Nodes, out.P50, out.P99, out.OwnNodeP50, out.LiftP50, out.LiftP99, out.Failures, 2*out.Count)
			})
		})
	}
	return cmd
}

func millisAt(h *hdrhistogram.Histogram, percentile float64) float64 {
	return float64(h.ValueAtPercentile(percentile)) / 1000
}

type benchImportJSON struct {
	PerSecond float64 `json:"per_s"`
	Seconds   float64 `json:"seconds"`
	Accepted  int     `json:"accepted"`
	Rejected  int     `json:"rejected"`
	Size      uint64  `json:"size"`
}

func newBenchImportCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "import",
		Short:   "Measure how many new listings the network accepts per second",
		Long:    "Report made-up devices, and measure how many listings the network accepts per second.\nThe listings expire after an hour.",
		Example: "  risknet bench import --count 100000 -o json",
		Args:    cobra.NoArgs,
	}
	count := cmd.Flags().Int("count", 100_000, "number of devices to report")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *count < 1 {
			return cli.Usagef("count: must be at least 1")
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			m := cli.NewMeter(cmd, "import", int64(*count))
			defer m.Finish()
			start := time.Now()
			result, err := reportDevices(cmd, c, signer, client.BenchValues(*count, start), m.Update)
			m.Finish()
			if err != nil {
				return err
			}
			seconds := time.Since(start).Seconds()
			out := benchImportJSON{
				float64(result.Accepted) / seconds, seconds, result.Accepted, result.Rejected, result.Size,
			}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "%s listings per second (%s in %.1f s)\n",
					cli.FormatCount(int64(out.PerSecond)), cli.FormatCount(out.Accepted), out.Seconds)
			})
		})
	}
	return cmd
}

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
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Measure how fast one node answers checks",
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
			"  risknet bench check --mode client --rate 50000 --plot latency.svg",
		Args: cobra.NoArgs,
	}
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
		return cli.Usagef("bench: a flag is out of range; --duration must be positive, --subjects 1 to %d, --hits 0 to 1, --rules 0 to %d, and --callers 0 or more",
			risk.MaxSubjects, risk.MaxRules)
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
		cli.Printf(w, "scheduled %s checks per second; %s checks were still unsent at the end\n",
			cli.FormatCount(int64(out.Rate)), cli.FormatCount(out.Unsent))
	}
	if out.NotStored > 0 {
		cli.Printf(w, "the node did not store %s of its %s answers as decisions; its setting decisions.allowed limits how many \"allow\" answers it stores per second, and its log shows failed writes\n",
			cli.FormatCount(out.NotStored), cli.FormatCount(out.ServerChecks))
	}
}

// namedLatency is a line of a plot of latencies, in microseconds.
type namedLatency struct {
	name    string
	latency *hdrhistogram.Histogram
}

// validatePlotFile returns an error unless the file ends in .svg or .png. An empty path means no plot.
func validatePlotFile(path string) error {
	switch filepath.Ext(path) {
	case "", ".svg", ".png":
		if path == "" || filepath.Ext(path) != "" {
			return nil
		}
	}
	return cli.Usagef("plot: %q; name a file that ends in .svg or .png", path)
}

// plotLatency draws latencies over their percentiles, as HdrHistogram does: each decade
// to the right is one more nine.
func plotLatency(path, title string, lines []namedLatency) error {
	p := plot.New()
	p.Title.Text = title
	p.X.Label.Text, p.Y.Label.Text = "percentile", "latency, ms"
	p.X.Scale, p.Y.Scale = plot.LogScale{}, plot.LogScale{}
	p.Y.Tick.Marker = plot.LogTicks{Prec: -1}
	p.Add(plotter.NewGrid())
	p.Legend.Top, p.Legend.Left = true, true
	colors := []color.Color{color.RGBA{R: 0x1f, G: 0x6f, B: 0xb4, A: 0xff}, color.RGBA{R: 0x99, G: 0x99, B: 0x99, A: 0xff}}
	nines := 1
	for i, one := range lines {
		line, err := plotter.NewLine(percentiles(one.latency))
		if err != nil {
			return err
		}
		line.Color, line.Width = colors[i%len(colors)], vg.Points(1.5)
		p.Add(line)
		p.Legend.Add(one.name, line)
		nines = max(nines, int(math.Ceil(math.Log10(float64(one.latency.TotalCount()+1)))))
	}
	p.X.Min, p.X.Max = 1, math.Pow10(nines)
	p.X.Tick.Marker = plot.ConstantTicks(ninesTicks(nines))
	return p.Save(18*vg.Centimeter, 12*vg.Centimeter, path)
}

// percentiles returns the points of the plot. The percentile p is at x = 1/(1-p), with ten points for each
// further nine.
func percentiles(h *hdrhistogram.Histogram) (points plotter.XYs) {
	total := float64(h.TotalCount())
	for i := 0; ; i++ {
		x := math.Pow(10, float64(i)/10)
		points = append(points, plotter.XY{X: x, Y: float64(max(1, h.ValueAtPercentile(100*(1-1/x)))) / 1000})
		if x > total {
			return points
		}
	}
}

func ninesTicks(nines int) (ticks []plot.Tick) {
	labels := []string{"0", "90%", "99%", "99.9%", "99.99%", "99.999%", "99.9999%", "99.99999%"}
	for i := 0; i <= nines && i < len(labels); i++ {
		ticks = append(ticks, plot.Tick{Value: math.Pow10(i), Label: labels[i]})
	}
	return ticks
}
