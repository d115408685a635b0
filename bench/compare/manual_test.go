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
	figure := regexp.MustCompile(`{{(ours|theirs|alone|beside|peerOnly|paired|runs|times) .*?}}`)
	if got, want := figure.FindAllString(chineseTemplate, -1), figure.FindAllString(pageTemplate, -1); !slices.Equal(got, want) {
		t.Errorf("page.zh-CN.tmpl shows\n%q\nbut page.tmpl shows\n%q", got, want)
	}
}

// A row cannot be left out because the peer wins it.
func TestTheManualShowsEveryRow(t *testing.T) {
	m := loadManualResults(t)
	before, _ := m.page()
	for _, name := range rowNames() {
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

func TestTheReadmeHasTheMediansOfTheRawResults(t *testing.T) {
	m := loadManualResults(t)
	var want []string
	for _, name := range []string{"real-json", "real-unary", "real-batch", "protect-p50"} {
		want = append(want, formatValue(median(m.find(name).Ours)))
	}
	for _, path := range []string{"README.md", "README.zh-CN.md"} {
		_, rest, _ := strings.Cut(readText(t, path), m.siblingPath("."))
		line, _, _ := strings.Cut(rest, "\n")
		if got := regexp.MustCompile(`\d+([,.]\d+)*`).FindAllString(line, -1); !slices.Equal(got, want) {
			t.Errorf("%s has the figures %q on speed, want %q", path, got, want)
		}
	}
}

func TestTheReadmeHasTheLatencyOfTheRawResults(t *testing.T) {
	m := loadManualResults(t)
	p50, _, _ := strings.Cut(m.find(tailRowName("rest", 50)).ourFigure(), " ")
	p99, _, _ := strings.Cut(m.find(tailRowName("rest", 99)).ourFigure(), " ")
	wantOnPage(t, readText(t, "README.md"), "median "+p50+" ms, p99 "+p99+" ms")
	wantOnPage(t, readText(t, "README.zh-CN.md"), "中位数 "+p50+" 毫秒，p99 为 "+p99+" 毫秒")
}
