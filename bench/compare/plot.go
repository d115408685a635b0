package main

import (
	"image/color"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// speedups says for each run how many times as fast as its peer risknet was.
func (r *result) speedups() (speedups []float64) {
	if len(r.Ours) != len(r.Theirs) || r.Unit == "MiB" {
		return nil
	}
	for i, ours := range r.Ours {
		switch theirs := r.Theirs[i]; {
		case ours <= 0 || theirs <= 0:
		case isRate(r.Unit):
			speedups = append(speedups, ours/theirs)
		default:
			speedups = append(speedups, theirs/ours)
		}
	}
	return speedups
}

func (m *measurement) plottedResults() []*result {
	return slices.DeleteFunc(slices.Clone(m.results), func(r *result) bool {
		return len(r.speedups()) == 0 || isPairedRow(r.Row)
	})
}

// drawPlot draws a dot for each run of the rows that have a peer.
func (m *measurement) drawPlot() error {
	var names []string
	var points plotter.XYs
	for _, r := range slices.Backward(m.plottedResults()) {
		for _, speedup := range r.speedups() {
			points = append(points, plotter.XY{X: speedup, Y: float64(len(names))})
		}
		names = append(names, r.Row+" ("+r.Peer+")")
	}
	if len(points) == 0 {
		return nil
	}
	dots, err := plotter.NewScatter(points)
	if err != nil {
		return err
	}
	dots.Shape = draw.CircleGlyph{}
	dots.Color = color.NRGBA{R: 0x1f, G: 0x6f, B: 0xb4, A: 0xa0}
	equal, err := plotter.NewLine(plotter.XYs{{X: 1, Y: -0.5}, {X: 1, Y: float64(len(names)) - 0.5}})
	if err != nil {
		return err
	}
	grid := plotter.NewGrid()
	grid.Horizontal.Color, grid.Vertical.Color = color.Gray{Y: 0xe0}, color.Gray{Y: 0xe0}

	p := plot.New()
	p.X.Label.Text = "speed relative to the baseline; below 1, the baseline is faster"
	p.X.Scale, p.X.Tick.Marker = plot.LogScale{}, plot.LogTicks{Prec: -1}
	p.X.Min, p.X.Max = 0.1, 10 // Add widens the range
	p.Add(grid, equal, dots)
	p.NominalY(names...)
	height := vg.Length(2+0.5*float64(len(names))) * vg.Centimeter
	return p.Save(20*vg.Centimeter, height, m.siblingPath(".svg"))
}
