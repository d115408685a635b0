package try

import (
	"image/color"
	"io"
	"math"
	"path/filepath"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/spf13/cobra"
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/load"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

func NewBenchCommand() *cobra.Command {
	return cli.NewCommandGroup("bench", "Measure the speed of a running network",
		newBenchCheckCommand(),
		newBenchPublishCommand(),
		newBenchImportCommand(),
	)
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
		pace := load.Pace{Count: *count, Every: time.Duration(*interval)}
		if pace.Every < 0 {
			return cli.Usagef("every: must not be negative")
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			m := cli.NewMeter(cmd, "publish", int64(*count))
			defer m.Finish()
			pace.Done = m.Update
			latencies, err := load.MeasurePublish(cmd.Context(), c, signer, pace)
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
			result, err := reportDevices(cmd, c, signer, load.BenchValues(*count, start), m.Update)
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
	return cli.Usagef("plot: %q; specify a file that ends in .svg or .png", path)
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
