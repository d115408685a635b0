package main

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

func newBenchCommand() *cobra.Command {
	return cli.NewCommandGroup("bench", "Measure the speed of a running network",
		newBenchCheckCommand(), newBenchPublishCommand(), newBenchImportCommand())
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
	cmd := &cobra.Command{Use: "publish", Short: "Measure how long it takes until a new or lifted listing reaches every node",
		Long: `Measure how long it takes until a change to the list reaches every node. The benchmark reports
made-up devices one at a time, and then lifts (removes) each listing. Any listing that is not lifted
expires after an hour.

Each measurement starts when the report or lift is sent. It ends when every node has answered a check
with the new data. These checks are sent in advance and wait at the nodes, so the time to send them
is not included.`,
		Example: "  risknet bench publish --count 100 --every 100ms -o json", Args: cobra.NoArgs}
	count := cmd.Flags().Int("count", 100, "number of devices to report")
	interval := cli.DurationFlag(cmd, "every", 0, "time between two reports; each listing is lifted after half of this time; 0s means no pauses")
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
			out := benchPublishJSON{millisAt(latencies.All, 50), millisAt(latencies.All, 99), millisAt(latencies.All, 100),
				millisAt(latencies.Own, 50), millisAt(latencies.Own, 99),
				millisAt(latencies.AllLift, 50), millisAt(latencies.AllLift, 99), *count, latencies.Nodes, latencies.Failures,
				float64(pace.Every.Microseconds()) / 1000}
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
	cmd := &cobra.Command{Use: "import", Short: "Measure how many new listings the network accepts per second",
		Long:    "Report made-up devices, and measure how many listings the network accepts per second.\nThe listings expire after an hour.",
		Example: "  risknet bench import --count 100000 -o json", Args: cobra.NoArgs}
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
			out := benchImportJSON{float64(result.Accepted) / seconds, seconds, result.Accepted, result.Rejected, result.Size}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "%s listings per second (%s in %.1f s)\n", cli.FormatCount(int64(out.PerSecond)), cli.FormatCount(out.Accepted), out.Seconds)
			})
		})
	}
	return cmd
}
