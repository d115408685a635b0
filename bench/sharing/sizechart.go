package main

import (
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/plotutil"
	"gonum.org/v1/plot/vg"
)

// plotSizes draws counts, because a share of the many honest payments would hide their cost.
func plotSizes(runs []sizeRun, path string) error {
	var scam, honest plotter.XYs
	var sizes []string
	for i, r := range runs {
		scam = append(scam, plotter.XY{X: float64(i), Y: float64(r.Scam.Stopped)})
		honest = append(honest, plotter.XY{X: float64(i), Y: float64(r.Honest.Stopped)})
		sizes = append(sizes, strconv.Itoa(r.Institutions))
	}
	p := plot.New()
	p.X.Label.Text, p.Y.Label.Text = "institutions", "payments stopped"
	p.Y.Min, p.Y.Max = 0, float64(runs[0].Scam.All)
	p.Legend.Top, p.Legend.Left = true, true
	p.NominalX(sizes...)
	p.Add(plotter.NewGrid())
	if err := plotutil.AddLinePoints(p, "at honest merchants", honest, "to scams", scam); err != nil {
		return err
	}
	return p.Save(18*vg.Centimeter, 10*vg.Centimeter, path)
}
