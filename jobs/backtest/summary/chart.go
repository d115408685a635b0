package summary

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/simulation"
)

// Chart plots the frauds that each policy stops against its false positives.
type Chart struct {
	Payments, Frauds int
	Policies         []Policy
	Tallies          map[string]*simulation.Tally // by Policy.Key
	// IsChinese applies only to SVG, which the viewer renders. The embedded fonts lack Chinese glyphs.
	IsChinese bool
}

const (
	chartWidth  = 18 * vg.Centimeter
	chartHeight = 14 * vg.Centimeter
	margin      = 3 * vg.Millimeter
)

// Policies often have equal results, so the later markers are outlines that hide nothing.
var markers = []draw.GlyphDrawer{draw.CircleGlyph{}, draw.SquareGlyph{}, draw.TriangleGlyph{}, draw.CrossGlyph{}, draw.PlusGlyph{}}

// Save writes the chart in the format of the file's extension, such as .svg or .png.
func (c Chart) Save(path string) error {
	format := strings.ToLower(strings.TrimPrefix(filepath.Ext(path), "."))
	canvas, err := draw.NewFormattedCanvas(chartWidth, chartHeight, format)
	if err != nil {
		return err
	}
	c.IsChinese = c.IsChinese && format == "svg"
	p, legend := c.newPlot(), plot.NewLegend()
	legend.Left, legend.Padding = true, vg.Millimeter
	for i, policy := range c.Policies {
		tally := c.Tallies[policy.Key]
		point := plotter.XY{X: float64(max(1, tally.Stopped)), Y: float64(tally.Caught())}
		marker, err := plotter.NewScatter(plotter.XYs{point})
		if err != nil {
			return err
		}
		marker.GlyphStyle = draw.GlyphStyle{Color: plotutil.DarkColors[i], Radius: vg.Points(5), Shape: markers[i]}
		p.Add(marker)
		p.X.Max = max(p.X.Max, 2*point.X)
		legend.Add(c.text(i18n.Textf("%s: %s stopped, %s",
			policy.Name, i18n.Count(tally.Caught(), "fraud"), i18n.Count(tally.Stopped, "false positive"))), marker)
	}
	area := draw.Crop(draw.New(canvas), margin, -margin, margin, -margin)
	legend.Draw(area)
	p.Draw(draw.Crop(area, 0, 0, legend.Rectangle(area).Size().Y+margin, 0))

	var image bytes.Buffer
	if _, err := canvas.WriteTo(&image); err != nil {
		return err
	}
	return os.WriteFile(path, image.Bytes(), 0o666)
}

func (c Chart) newPlot() *plot.Plot {
	p := plot.New()
	p.Title.Text = c.text(i18n.Textf("{chart}%s, %s", i18n.Count(c.Payments, "payment"), i18n.Count(c.Frauds, "fraud")))
	p.X.Label.Text = c.text(i18n.Textf("{column}false positives"))
	p.Y.Label.Text = c.text(i18n.Textf("{column}frauds stopped"))
	p.X.Min, p.X.Max = 1, 10
	p.Y.Min, p.Y.Max = 0, float64(c.Frauds)
	p.X.Scale = plot.LogScale{}
	p.X.Tick.Marker, p.Y.Tick.Marker = plot.TickerFunc(falsePositiveTicks), plot.TickerFunc(fraudTicks)
	p.Add(plotter.NewGrid())
	return p
}

func (c Chart) text(t i18n.Text) string { return t.In(c.IsChinese, nil) }

func fraudTicks(low, high float64) []plot.Tick {
	return labelCounts(plot.DefaultTicks{}.Ticks(low, high))
}

// falsePositiveTicks marks that zero is drawn at 1, because a logarithmic scale has no zero.
func falsePositiveTicks(low, high float64) []plot.Tick {
	ticks := labelCounts(plot.LogTicks{}.Ticks(low, high))
	ticks[0].Label = "≤1"
	return ticks
}

// labelCounts labels only whole numbers, with thousands separators.
func labelCounts(ticks []plot.Tick) []plot.Tick {
	for i, tick := range ticks {
		ticks[i].Label = ""
		if count := int(tick.Value); !tick.IsMinor() && float64(count) == tick.Value {
			ticks[i].Label = i18n.Number(count)
		}
	}
	return ticks
}
