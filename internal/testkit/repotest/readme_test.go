package repotest

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var (
	figureLine    = regexp.MustCompile(`(?m)^\| \[[^]]+\]\((docs/results/[^#)]+)[^)]*\)(.*)$`)
	numberPattern = regexp.MustCompile(`(\d[\d,]*(?:\.\d+)?)( 万)?`)
)

// parseFigure returns a number and its count of significant digits. Trailing zeros of an integer do
// not count, because they may come from rounding.
func parseFigure(match []string) (value float64, digits int) {
	number := strings.ReplaceAll(match[1], ",", "")
	value, _ = strconv.ParseFloat(number, 64)
	if match[2] != "" {
		value *= 10_000
	}
	if !strings.Contains(number, ".") {
		number = strings.TrimRight(number, "0")
	}
	return value, len(strings.TrimLeft(strings.ReplaceAll(number, ".", ""), "0"))
}

// Each measurement in the README must also appear on the results page that its line links to.
func TestReadmeFiguresMatchResults(t *testing.T) {
	for _, path := range []string{"README.md", "README.zh-CN.md"} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		compared := 0
		for _, line := range figureLine.FindAllStringSubmatch(string(text), -1) {
			page, err := os.ReadFile(line[1])
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range numberPattern.FindAllStringSubmatch(line[2], -1) {
				value, digits := parseFigure(match)
				if compared++; !hasFigure(string(page), value, digits) {
					t.Errorf("%s contains the number %s, which is missing from %s", path, match[0], line[1])
				}
			}
		}
		if compared < 10 {
			t.Errorf("%s: only %d figures were found; the patterns are broken", path, compared)
		}
	}
}

// Each row on sharing must repeat one whole run, so that frauds and false positives belong together.
// The Handbook's amount rule is not one of a node's default rules.
func TestReadmeShowsSharingAtDefaultSettings(t *testing.T) {
	results := strings.ReplaceAll(readText(t, "docs/results/sharing.md"), "**", "")
	for _, run := range []string{"`sample`", "`ethereum`", "`handbook`, `--without-amount-rule`", "`featurespace`"} {
		row := regexp.MustCompile(`(?m)^\| ` + run + ` (\|.*)$`).FindStringSubmatch(results)
		if row == nil {
			t.Fatalf("docs/results/sharing.md has no row for %s", run)
		}
		for _, path := range []string{"README.md", "README.zh-CN.md"} {
			if !strings.Contains(readText(t, path), row[1]) {
				t.Errorf("%s lacks the figures of %s: %s", path, run, row[1])
			}
		}
	}
}

// bench/sharing does not measure the sample. Its source is the output in the guide, whose commands a test runs.
func TestSampleOnThePageOnSharingMatchesTheGuide(t *testing.T) {
	guide, want := readText(t, "docs/start/replay.md"), ""
	for _, policy := range []string{"risknet", "risknet without sharing", "plain blacklist without sharing", "plain blacklist, shared"} {
		match := regexp.MustCompile(`(?m)^ ` + policy + ` +([\d,]+) \(.*?\) +([\d,]+) `).FindStringSubmatch(guide)
		if match == nil {
			t.Fatalf("the guide has no row for %s", policy)
		}
		want += " " + match[1] + " / " + match[2] + " |"
	}
	if results := strings.ReplaceAll(readText(t, "docs/results/sharing.md"), "**", ""); !strings.Contains(results, want) {
		t.Errorf("docs/results/sharing.md lacks the guide's figures:%s", want)
	}
}

// hasFigure reports whether a page contains value, rounded to the given significant digits.
func hasFigure(page string, value float64, digits int) bool {
	for _, match := range numberPattern.FindAllStringSubmatch(page, -1) {
		if number, _ := parseFigure(match); strconv.FormatFloat(number, 'e', digits-1, 64) == strconv.FormatFloat(value, 'e', digits-1, 64) {
			return true
		}
	}
	return false
}
