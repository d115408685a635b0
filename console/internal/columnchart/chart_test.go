package columnchart

import (
	"encoding/xml"
	"errors"
	"io"
	"strconv"
	"strings"
	"testing"
)

// svgElement is a parsed SVG element.
type svgElement struct {
	name, text string
	attributes map[string]string
}

// parseElements returns the elements of an SVG document in document order.
func parseElements(t *testing.T, svg string) (elements []*svgElement) {
	t.Helper()
	decoder := xml.NewDecoder(strings.NewReader(svg))
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return elements
		}
		if err != nil {
			t.Fatalf("%v in %s", err, svg)
		}
		switch token := token.(type) {
		case xml.StartElement:
			newElement := &svgElement{name: token.Name.Local, attributes: map[string]string{}}
			for _, a := range token.Attr {
				newElement.attributes[a.Name.Local] = a.Value
			}
			elements = append(elements, newElement)
		case xml.CharData:
			elements[len(elements)-1].text += string(token)
		}
	}
}

func parseNumber(t *testing.T, text string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64)
	if err != nil {
		t.Error(err)
	}
	return n
}

func TestChartHasColumnForEachHour(t *testing.T) {
	c := &Chart{Label: `Most at "02:00"`, Height: 120, HasScale: true}
	for range 23 {
		c.Columns = append(c.Columns, Column{Tooltip: "hour", Parts: []ColumnPart{{"verify", 10}, {"limit", 0}, {"stop", 2}}})
	}
	c.Columns = append(c.Columns, Column{Tooltip: "08:00 · <b>", AxisLabel: "08:00", Annotation: "74 refused", Parts: []ColumnPart{{"verify", 11}, {"limit", 1}, {"stop", 74}}})
	elements := parseElements(t, string(c.SVG()))
	if svg := elements[0]; svg.attributes["role"] != "img" || svg.attributes["aria-label"] != c.Label || svg.attributes["viewBox"] != "" {
		t.Errorf("unexpected svg attributes %v", svg.attributes)
	}
	titles, parts, texts := 0, 0, ""
	for _, e := range elements {
		if e.attributes["style"] != "" {
			t.Errorf("%s has an inline style, which the Content-Security-Policy forbids", e.name)
		}
		switch e.name {
		case "title":
			titles++
		case "text":
			texts += e.text + "|"
		case "rect":
			parts++
			if x, width := parseNumber(t, e.attributes["x"]), parseNumber(t, e.attributes["width"]); !strings.HasSuffix(e.attributes["x"], "%") || x < 0 || width <= 0 || x+width > 100 {
				t.Errorf("a column is outside the chart: %v", e.attributes)
			}
			if y, height := parseNumber(t, e.attributes["y"]), parseNumber(t, e.attributes["height"]); y < annotationHeight-0.1 || height <= 0 || y+height > annotationHeight+120 {
				t.Errorf("a column segment is outside the chart: %v", e.attributes)
			}
		}
	}
	if titles != 24 || parts != 2*23+3 || texts != "20|40|60|80|08:00|74 refused|" {
		t.Errorf("got %d titles, %d parts, texts %q; want 24, 49, the scale and the labels", titles, parts, texts)
	}
}

func TestChartWithoutDataIsEmpty(t *testing.T) {
	for _, c := range []*Chart{{Height: 32}, {Height: 32, HasScale: true, Columns: make([]Column, 24)}} {
		for _, e := range parseElements(t, string(c.SVG())) {
			if e.name == "rect" || strings.Contains(e.text, "NaN") {
				t.Errorf("empty chart has unexpected element %s %v", e.name, e.attributes)
			}
		}
	}
}

func TestChartScaleHasRoundNumbers(t *testing.T) {
	for highest, want := range map[uint64]string{1: "1", 4: "1", 7: "2", 88: "20", 103: "50", 990: "200", 1200: "500", 6400: "2k", 12_000: "5k", 240_000: "50k", 3_000_000: "1M"} {
		if got := formatAxisNumber(scaleStep(highest)); got != want {
			t.Errorf("scale step for %d: got %s, want %s", highest, got, want)
		}
	}
	if got := formatAxisNumber(1500) + " " + formatAxisNumber(12_500); got != "1500 12.5k" {
		t.Error(got)
	}
}
