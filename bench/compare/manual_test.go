package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func loadManualResults(t *testing.T) *measurement {
	t.Helper()
	t.Chdir("../..")
	m, err := loadMeasurement(manualPage)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestTheManualHasTheRawResults(t *testing.T) {
	page, err := loadManualResults(t).page()
	if err != nil || string(page) != readText(t, manualPage) {
		t.Errorf("%s differs from its raw results (%v); run go run ./bench/compare --report", manualPage, err)
	}
	if strings.Contains(string(page), "not measured") {
		t.Errorf("%s has a row that was not measured", manualPage)
	}
}

func TestTheChinesePageHasTheSameFigures(t *testing.T) {
	m := loadManualResults(t)
	path := m.siblingPath(chineseExtension)
	if page, err := m.chinesePage(); err != nil || string(page) != readText(t, path) {
		t.Errorf("%s differs from its raw results (%v); run go run ./bench/compare --report", path, err)
	}
	figure := regexp.MustCompile(`{{(ours|theirs|alone|beside|peerOnly|runs|times) .*?}}`)
	if got, want := figure.FindAllString(chineseTemplate, -1), figure.FindAllString(pageTemplate, -1); !slices.Equal(got, want) {
		t.Errorf("page.zh-CN.tmpl shows\n%q\nbut page.tmpl shows\n%q", got, want)
	}
}

func TestTheManualGivesTheCauseOfEveryFailedRun(t *testing.T) {
	m := loadManualResults(t)
	chinese, err := m.chinesePage()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range m.results {
		if failed := r.Begun - len(r.Ours); len(r.Causes) != failed {
			t.Errorf(`%s has %d failed runs, but %d "causes" in the raw results`, r.Row, failed, len(r.Causes))
		}
		for _, cause := range r.Causes {
			if !strings.Contains(r.runs(), cause) || strings.Contains(string(chinese), cause) {
				t.Errorf("%s: the cause %q is not shown, or is missing from chineseTerms", r.Row, cause)
			}
		}
	}
}

// repeatedRows measure the same checks as the rows that have Redis as their baseline.
var repeatedRows = []string{"real-json-cpu", "real-batch-cpu"}

// A row cannot be left out because the peer wins it. The peer of a paired row is our own release.
func TestTheManualShowsEveryRow(t *testing.T) {
	m := loadManualResults(t)
	before, _ := m.page()
	for _, name := range rowNames() {
		if isPairedRow(name) || slices.Contains(repeatedRows, name) {
			continue
		}
		r := m.find(name)
		r.Ours = slices.Repeat([]float64{77_777}, max(1, len(r.Ours)))
		r.Theirs = slices.Repeat([]float64{77_777}, len(r.Theirs))
		after, _ := m.page()
		if slices.Equal(before, after) {
			t.Errorf("page.tmpl does not show the row %s", name)
		}
		before = after
	}
}

// The README's paragraph on speed must have exactly these figures, in this order.
func TestTheReadmeHasTheMediansOfTheRawResults(t *testing.T) {
	m := loadManualResults(t)
	ours := func(row string) string { return formatValue(median(m.find(row).Ours)) }
	const latencyLoad, payment = "300", "payment-json-cpu"
	want := []string{ours("real-json"), latencyLoad, ours(tailRowName("rest", 99)), ours(payment), formatValue(median(m.find(payment).Theirs))}
	paragraph := regexp.MustCompile(`docs/results/speed.*`)
	figure := regexp.MustCompile(`\b\d+([,.]\d+)*`)
	for _, path := range []string{"README.md", "README.zh-CN.md"} {
		if got := figure.FindAllString(paragraph.FindString(readText(t, path)), -1); !slices.Equal(got, want) {
			t.Errorf("%s has the figures %q on speed, want %q", path, got, want)
		}
	}
}
