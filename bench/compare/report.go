package main

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"text/template"

	"github.com/risknet/risknet/jobs/explain"
)

//go:embed page.tmpl
var pageTemplate string

// writeReport writes the page in both languages, and its plot.
func (m *measurement) writeReport() error {
	page, err := m.page()
	if err != nil {
		return err
	}
	chinese, err := m.chinesePage()
	if err != nil {
		return err
	}
	if err := os.WriteFile(m.siblingPath(chineseExtension), chinese, 0o644); err != nil {
		return err
	}
	if err := m.drawPlot(); err != nil {
		return err
	}
	fmt.Println("writing", m.pagePath)
	return os.WriteFile(m.pagePath, page, 0o644)
}

func (m *measurement) page() ([]byte, error) { return m.render(pageTemplate) }

func (m *measurement) render(text string) ([]byte, error) { return m.renderWith(text, m.find) }

// pageRows returns the names of the rows that the page shows.
var pageRows = sync.OnceValue(func() (names []string) {
	var empty measurement
	_, _ = empty.renderWith(pageTemplate, func(name string) *result { // a test renders the template
		names = append(names, name)
		return empty.find(name)
	})
	return names
})

func (m *measurement) renderWith(text string, find func(row string) *result) ([]byte, error) {
	functions := template.FuncMap{
		"ours":   func(name string) string { return find(name).ourFigure() },
		"alone":  func(name string) string { return find(name).cellsAlone() },
		"beside": func(name string) string { return find(name).cellsBesidePeer() },
		"runs":   func(name string) string { return find(name).runs() },
		"file":   func(extension string) string { return filepath.Base(m.siblingPath(extension)) },
		"growth": growthRowName,
		"tail":   tailRowName,
		"n":      explain.FormatNumber[int],
	}
	var page bytes.Buffer
	err := template.Must(template.New("page").Funcs(functions).Parse(text)).Execute(&page, m.summary())
	return page.Bytes(), err
}

// summary is the data of page.tmpl.
type summary struct {
	conditions
	Days             string
	SustainedSeconds float64
	ServerCounts     []int
	FailedRows       []string
	HasPlot          bool
	// LoweredRates counts the attempts at the realistic load in which the node skipped work.
	LoweredRates int
}

func (m *measurement) summary() summary {
	s := summary{conditions: m.conditions, ServerCounts: growthServerCounts}
	s.SustainedSeconds = sustainedFactor * m.Seconds
	s.HasPlot = len(m.plottedResults()) > 0
	var days []string
	for _, r := range m.results {
		days = append(days, r.On)
		if r.Begun > len(r.Ours) {
			s.FailedRows = append(s.FailedRows, r.Row)
		}
		if r.Unit == "attempts" {
			for _, attempts := range r.Ours {
				s.LoweredRates += int(attempts) - 1
			}
		}
	}
	s.Days = describeDays(days)
	return s
}

func describeDays(days []string) string {
	slices.Sort(days)
	days = slices.Compact(days)
	if len(days) > 2 {
		return days[0] + " to " + days[len(days)-1]
	}
	return strings.Join(days, " and ")
}

func (r *result) cellsAlone() string { return r.cells(r.ourFigure()) }

func (r *result) cellsBesidePeer() string { return r.cells(r.ourFigure(), r.peerFigure()) }

func (r *result) cells(figures ...string) string {
	return strings.Join(append(figures, r.runs(), "`"+r.Row+"`"), " | ")
}

func (r *result) ourFigure() string {
	switch {
	case len(r.Ours) > 0:
		return formatSpread(r.Ours, r.Unit)
	case r.Begun > 0:
		return "failed"
	}
	return cmp.Or(r.Missing, "not measured")
}

func (r *result) peerFigure() string {
	if r.Peer == "" {
		return ""
	}
	return r.Peer + ": " + r.theirFigure()
}

func (r *result) theirFigure() string {
	if len(r.Theirs) == 0 {
		return cmp.Or(r.Missing, "not measured")
	}
	return formatSpread(r.Theirs, r.Unit)
}

func (r *result) runs() string {
	failed := r.Begun - len(r.Ours)
	if failed == 0 {
		return strconv.Itoa(r.Begun)
	}
	text := fmt.Sprintf("%d, **%d failed**", r.Begun, failed)
	if len(r.Causes) > 0 {
		text += ": " + strings.Join(slices.Compact(slices.Clone(r.Causes)), "; ")
	}
	return text
}

// line is what a person sees while the rest is measured.
func (r *result) line() string {
	return strings.TrimSuffix(r.Row+": "+r.ourFigure()+"; "+r.peerFigure(), "; ")
}

// formatSpread returns the median, and the lowest and highest value if they differ.
func formatSpread(values []float64, unit string) string {
	text := formatValue(median(values))
	switch {
	case isRate(unit):
		text += "/s"
	case unit == "%":
		text += unit
	default:
		text += " " + unit
	}
	lowest, highest := formatValue(slices.Min(values)), formatValue(slices.Max(values))
	if lowest == highest {
		return text
	}
	return fmt.Sprintf("%s (%s–%s)", text, lowest, highest)
}

func isRate(unit string) bool { return strings.HasSuffix(unit, "/s") }

// formatValue has three digits that say something.
func formatValue(f float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.3g", f), 64)
	if rounded >= 100 {
		return explain.FormatNumber(int(math.Round(rounded)))
	}
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
