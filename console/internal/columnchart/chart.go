// Package columnchart draws stacked columns as SVG.
package columnchart

import (
	"fmt"
	"html/template"
	"math"
	"strconv"
	"strings"
)

// Chart is a stacked column chart. Its SVG has no viewBox: widths are in percent and heights in
// pixels. The chart therefore fits any page width without scaling the text. Colors come from
// classes in console.css.
type Chart struct {
	Label           string // a sentence for screen readers
	Height          int    // height of the tallest column, in pixels
	Columns         []Column
	HasScale        bool // draw grid lines and leave room for column labels
	AlignsWithScale bool // leave the same left margin as a chart with a scale
}

// Column covers one period, such as an hour. Its parts are stacked.
type Column struct {
	Tooltip    string
	AxisLabel  string // text under the column; most columns have none
	Annotation string // explains an unusual column; usually empty
	Parts      []ColumnPart
}

type ColumnPart struct {
	Class string
	Count uint64
}

// StoppedColumnParts returns the parts of a column of stopped payments. All charts use it, so their
// colors are consistent.
func StoppedColumnParts(stepUp, limited, refused uint64) []ColumnPart {
	return []ColumnPart{{"verify", stepUp}, {"limit", limited}, {"stop", refused}}
}

func (c *Column) Sum() (n uint64) {
	for _, p := range c.Parts {
		n += p.Count
	}
	return n
}

const (
	axisLabelHeight  = 20  // height of the labels below the columns, in pixels
	annotationHeight = 14  // height of a column's annotation, in pixels
	columnWidthRatio = 0.8 // fraction of its slot that a column fills
	minPartHeight    = 0.8 // minimum height of a non-zero part, in pixels
	partSpacing      = 1.0 // space between two parts, in pixels
)

// SVG renders the chart.
func (c *Chart) SVG() template.HTML {
	var svg strings.Builder
	top, height := 0, c.Height
	if c.HasScale {
		top = annotationHeight
		height = annotationHeight + c.Height + axisLabelHeight
	}
	fmt.Fprintf(&svg, `<svg class="chart%s" height="%d" role="img" aria-label="%s">`,
		map[bool]string{true: " axis"}[c.HasScale || c.AlignsWithScale], height+1, template.HTMLEscapeString(c.Label))
	bottom := float64(top + c.Height)
	highest := uint64(1)
	for i := range c.Columns {
		highest = max(highest, c.Columns[i].Sum())
	}
	pixelsPerUnit := float64(c.Height) / float64(highest)
	if c.HasScale {
		for step, n := scaleStep(highest), uint64(0); n+step <= highest; {
			n += step
			y := bottom - float64(n)*pixelsPerUnit
			fmt.Fprintf(&svg,
				`<line x1="0" x2="100%%" y1="%.1f" y2="%.1f"/><text x="-6" y="%.1f" text-anchor="end">%s</text>`, y, y, y+4,
				formatAxisNumber(n))
		}
	}
	slotWidth := 100 / float64(max(1, len(c.Columns)))
	for i := range c.Columns {
		c.Columns[i].write(&svg, float64(i)*slotWidth, slotWidth, bottom, pixelsPerUnit)
	}
	fmt.Fprintf(&svg, `<line x1="0" x2="100%%" y1="%.0f" y2="%.0f"/></svg>`, bottom, bottom)
	return template.HTML(svg.String()) //nolint:gosec // all text is escaped
}

// write draws a column in the slot that starts at x. A column with an Annotation gets a marker line
// and a label. In the right half of the chart, the label goes to the left of the line so that it
// fits.
func (c *Column) write(svg *strings.Builder, x, slotWidth, bottom, pixelsPerUnit float64) {
	fmt.Fprintf(svg, `<g><title>%s</title>`, template.HTMLEscapeString(c.Tooltip))
	y := bottom
	for _, p := range c.Parts {
		if p.Count == 0 {
			continue
		}
		height := max(minPartHeight, float64(p.Count)*pixelsPerUnit)
		y -= height
		fmt.Fprintf(svg, `<rect class="%s" x="%s%%" width="%s%%" y="%.1f" height="%.1f"/>`,
			template.HTMLEscapeString(p.Class), FormatPercent(x+slotWidth*(1-columnWidthRatio)/2),
			FormatPercent(slotWidth*columnWidthRatio), y, max(minPartHeight, height-partSpacing))
	}
	svg.WriteString(`</g>`)
	middle := x + slotWidth/2
	if c.AxisLabel != "" {
		position, anchor := middle, "middle"
		if x == 0 {
			position, anchor = 0, "start"
		}
		fmt.Fprintf(svg, `<text x="%s%%" y="%.0f" text-anchor="%s">%s</text>`, FormatPercent(position), bottom+15, anchor,
			template.HTMLEscapeString(c.AxisLabel))
	}
	if c.Annotation != "" {
		position := x + slotWidth
		anchor := "start"
		textPosition := x + slotWidth + 1
		if middle > 50 {
			position = x
			anchor = "end"
			textPosition = x - 1
		}
		fmt.Fprintf(svg,
			`<line class="mark" x1="%s%%" x2="%s%%" y1="0" y2="%.0f"/><text class="strong" x="%s%%" y="10" text-anchor="%s">%s</text>`,
			FormatPercent(position), FormatPercent(position), bottom, FormatPercent(textPosition), anchor,
			template.HTMLEscapeString(c.Annotation))
	}
}

func FormatPercent(x float64) string { return strconv.FormatFloat(math.Round(100*x)/100, 'f', -1, 64) }

// scaleStep returns the distance between grid lines. It is 1, 2 or 5 times a power of ten, chosen
// to give at most four lines.
func scaleStep(highest uint64) uint64 {
	for power := uint64(1); ; power *= 10 {
		for _, step := range [...]uint64{power, 2 * power, 5 * power} {
			if highest/step < 5 {
				return step
			}
		}
	}
}

// formatAxisNumber abbreviates an axis label, for example 20000 as "20k".
func formatAxisNumber(n uint64) string {
	for _, unit := range [...]struct {
		size uint64
		name string
	}{{1e9, "G"}, {1e6, "M"}, {1e3, "k"}} {
		if n >= 10*unit.size || n >= unit.size && n%unit.size == 0 {
			return strconv.FormatFloat(float64(n)/float64(unit.size), 'f', -1, 64) + unit.name
		}
	}
	return strconv.FormatUint(n, 10)
}
