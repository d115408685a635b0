package main

import (
	"fmt"
	"image/color"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
)

// writeReport writes a Markdown table with the latest saved figures of all rows, in the order of
// the suites, and a plot of the ratios. Everything from the existing report's first "## " heading
// onward is preserved, because that part is not generated.
func writeReport(opts options) error {
	latest, err := loadResults(opts)
	if err != nil {
		return err
	}
	var list []reportRow
	for _, s := range suitesOf(opts) {
		for _, t := range s.trials {
			for _, r := range t.rows {
				list = append(list, findResult(latest, r))
			}
		}
	}
	if err := plotRatios(list, opts.siblingPath(".svg")); err != nil {
		return err
	}
	text := formatTable(opts, list)
	if before, err := os.ReadFile(opts.out); err == nil {
		if _, remarks, found := strings.Cut(string(before), "\n## "); found {
			text += "\n## " + remarks
		}
	}
	return os.WriteFile(opts.out, []byte(text), 0o644)
}

// reportRow is a row with its latest figures, and when and where they were measured.
type reportRow struct {
	measuredRow
	day, machine string
}

// findResult returns the saved figures of a row. It ignores figures that were saved with a
// different description, because the description includes the size of the benchmark.
func findResult(latest []result, r row) reportRow {
	for _, l := range latest {
		if l.Row == r.name && (l.What == r.what || l.What == "") {
			return reportRow{measuredRow{row: r, peerValues: l.Theirs, ourValues: l.Ours, missingReason: l.Missing}, l.On, l.Machine}
		}
	}
	return reportRow{measuredRow: measuredRow{row: r, missingReason: "not measured yet"}}
}

func formatTable(opts options, list []reportRow) string {
	var b strings.Builder
	var machines []string
	for i := range list {
		if m := list[i].machine; m != "" && !slices.Contains(machines, m) {
			machines = append(machines, m)
		}
	}
	fmt.Fprintf(&b, "# Speed\n\nThe manual has [a summary](../../docs/results/speed.md) of this report.\n\nThe command `go run ./bench/compare` generates this table in about an hour. To measure only some rows, add a flag such as `--rows unary,stream`. Clients and servers shared one machine. The measurements ran on %s. Each figure is the median of several runs; the last column shows the number of runs and the date. Each run measures risknet and its peer in turn, and the ratio is the median of the per-run ratios. For time and memory, a ratio above 1 means that risknet uses more than the peer.\n\n",
		strings.Join(machines, " and "))
	b.WriteString("| row | what | peer | peer's result | our result | unit | ratio | target | reached | runs, day |\n|---|---|---|---|---|---|---|---|---|---|\n")
	for i := range list {
		m := &list[i]
		theirs, ours, ratio, reached := "", formatValue(median(m.ourValues)), "", ""
		if len(m.peerValues) > 0 {
			theirs, ratio = formatValue(median(m.peerValues)), fmt.Sprintf("%.2f", m.ratio())
		}
		switch {
		case m.missingReason != "":
			ours, theirs, reached = "", "", m.missingReason
		case m.target() != "":
			reached = map[bool]string{true: "yes", false: "**no**"}[m.reached()]
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %d, %s |\n",
			m.name, m.what, m.peer, theirs, ours, m.unit, ratio, m.target(), reached, len(m.ourValues), m.day)
	}
	fmt.Fprintf(&b, "\n![ratio of ours to the peer's, by row](%s)\n", filepath.Base(opts.siblingPath(".svg")))
	return b.String()
}

func describeMachine() string { return fmt.Sprintf("%d cores (%s)", runtime.NumCPU(), cpuName()) }

func cpuName() string {
	text, _ := os.ReadFile("/proc/cpuinfo")
	for line := range strings.Lines(string(text)) {
		if name, found := strings.CutPrefix(line, "model name"); found {
			return strings.Trim(name, ":\t \n")
		}
	}
	return runtime.GOARCH
}

// plotRatios draws a bar chart of the ratios of risknet's results to the alternatives' results. It
// omits rows that have no ratio or have an absolute upper limit.
func plotRatios(list []reportRow, path string) error {
	p := plot.New()
	p.Title.Text, p.Y.Label.Text, p.Y.Min = "risknet relative to its peer", "ratio", 0
	var ratios plotter.Values
	var names []string
	for i := range list {
		if m := &list[i]; m.missingReason == "" && len(m.peerValues) > 0 && m.maxResult == 0 {
			ratios, names = append(ratios, m.ratio()), append(names, m.name)
		}
	}
	if len(ratios) == 0 {
		return nil
	}
	bars, err := plotter.NewBarChart(ratios, vg.Points(20))
	if err != nil {
		return err
	}
	bars.Color = color.RGBA{R: 0x1f, G: 0x6f, B: 0xb4, A: 0xff}
	line, err := plotter.NewLine(plotter.XYs{{X: -0.5, Y: 1}, {X: float64(len(ratios)) - 0.5, Y: 1}})
	if err != nil {
		return err
	}
	p.Add(bars, line)
	p.NominalX(names...)
	return p.Save(22*vg.Centimeter, 9*vg.Centimeter, path)
}
