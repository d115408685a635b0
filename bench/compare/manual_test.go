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
	figure := regexp.MustCompile(`{{(ours|alone|beside|runs) .*?}}`)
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

// A row cannot be left out because the peer wins it. These rows have a further peer, or repeat a row of the page.
var repeatedRows = regexp.MustCompile(`^(paired-|tail-|import-1m-floor|redis-16)`)

func TestTheManualShowsEveryRowThatThePeerWins(t *testing.T) {
	for _, r := range loadManualResults(t).results {
		isLost := len(r.speedups()) > 0 && median(r.speedups()) < 1
		if isLost && !repeatedRows.MatchString(r.Row) && !slices.Contains(pageRows(), r.Row) {
			t.Errorf("page.tmpl does not show the row %s", r.Row)
		}
	}
	for _, name := range pageRows() {
		if !slices.Contains(rowNames(), name) {
			t.Errorf("no benchmark measures the row %s", name)
		}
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
