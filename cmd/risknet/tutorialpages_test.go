package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// guideSteps lists the pages of the guide in order.
var guideSteps = []string{
	"replay", "first-check", "own-rules", "shadow", "outcomes",
	"partner", "shared-fraud", "false-positive", "jobs", "limit", "go-live",
}

const (
	backtestReference = "../../docs/reference/backtest.md"
	integratingGuide  = "../../docs/integrate/check.md"
)

func tutorialPath(name string) string { return "../../docs/start/" + name + ".md" }

// chinesePagePath returns the path of a page's Chinese translation.
func chinesePagePath(path string) string { return strings.TrimSuffix(path, ".md") + ".zh-CN.md" }

func readBlocks(t *testing.T, path string) []guideBlock {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	blocks := guideBlocks(string(text))
	if len(blocks) < 5 {
		t.Fatalf("found only %d blocks in %s", len(blocks), path)
	}
	return blocks
}

var spacesPattern = regexp.MustCompile(` +`)

// matchesOutput reports whether the documented output matches the actual output. In the documented
// output, "…" matches any text within a line, or any number of lines if it stands alone. Runs of
// spaces are collapsed, because column widths vary.
func matchesOutput(documented, actual string) bool {
	pattern := `^`
	for line := range strings.Lines(documented) {
		if line == "…\n" {
			pattern += `(?:.*\n)*`
			continue
		}
		parts := strings.Split(collapseSpaces(line), "…")
		for i := range parts {
			parts[i] = regexp.QuoteMeta(parts[i])
		}
		pattern += strings.Join(parts, `.*`) + `\n`
	}
	var text strings.Builder
	for line := range strings.Lines(actual) {
		text.WriteString(collapseSpaces(line) + "\n")
	}
	return regexp.MustCompile(pattern + `$`).MatchString(text.String())
}

func collapseSpaces(line string) string {
	return spacesPattern.ReplaceAllString(strings.TrimSpace(line), " ")
}

// volatilePattern matches text that changes between runs: hashes, ids, times, ages, addresses and
// the test's directory.
var volatilePattern = regexp.MustCompile(`\b[0-9a-f]{16,}\b|\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?Z?|\b\d+ ?ms\b|127\.0\.0\.1:\d+|/\S*/try\b`)

func maskVolatile(actual string) string { return volatilePattern.ReplaceAllString(actual, "…") }

// Only the English pages are run, so the Chinese pages must have identical blocks.
func TestPagesHaveTheSameBlocksInBothLanguages(t *testing.T) {
	pages := []string{integratingGuide, backtestReference}
	for _, name := range guideSteps {
		pages = append(pages, tutorialPath(name))
	}
	for _, page := range pages {
		english, chinese := readBlocks(t, page), readBlocks(t, chinesePagePath(page))
		if len(english) != len(chinese) {
			t.Errorf("%s has %d blocks, and in Chinese %d", page, len(english), len(chinese))
			continue
		}
		for i, b := range english {
			if c := chinese[i]; b.kind != c.kind || b.file != c.file || b.text != c.text {
				t.Errorf("%s:%d differs from the English block at line %d\n%s--- English\n%s", chinesePagePath(page), c.line, b.line, c.text, b.text)
			}
		}
	}
}

func TestEachGuideStepLinksToTheNext(t *testing.T) {
	for i, next := range guideSteps[1:] {
		text, err := os.ReadFile(tutorialPath(guideSteps[i]))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(string(text), "]("+next+".md).\n") {
			t.Errorf("%s does not end with a link to %s", guideSteps[i], next)
		}
	}
}

// commandLine matches the first line of a command. Further lines are indented, or close a function.
var commandLine = regexp.MustCompile(`(?m)^[^\s}]`)

func TestGuideIsShort(t *testing.T) {
	const limit = 67
	count := 0
	for _, name := range guideSteps {
		for _, b := range readBlocks(t, tutorialPath(name)) {
			if b.kind == "sh" {
				count += len(commandLine.FindAllString(b.text, -1))
			}
		}
	}
	if count == 0 || count > limit {
		t.Errorf("the guide has %d commands, and at most %d are allowed", count, limit)
	}
}

// An own list expires unless it is imported again.
func TestNightlyJobRenewsEveryListInTheGuide(t *testing.T) {
	var nightly string
	var imports []string
	for _, name := range guideSteps {
		for _, b := range readBlocks(t, tutorialPath(name)) {
			if b.file == "nightly.sh" {
				nightly = b.text
			} else if isShell(b) {
				imports = append(imports, listImportPattern.FindAllString(b.text, -1)...)
			}
		}
	}
	if len(imports) == 0 {
		t.Fatal("found no import in the guide")
	}
	for _, command := range imports {
		if !strings.Contains(nightly, command) {
			t.Errorf("nightly.sh does not repeat %q", command)
		}
	}
}

var listImportPattern = regexp.MustCompile(`risknet list import .*`)

func TestMatchesOutput(t *testing.T) {
	for name, test := range map[string]struct {
		documented, actual string
		want               bool
	}{
		"equal texts":                          {"a b\n", "a b\n", true},
		"wider columns":                        {" a  b\n", " a    b  \n", true},
		"a part that differs":                  {"size 9, age …\n", "size 9, age 12 ms\n", true},
		"… is within a line":                   {"size …\n", "size 9\nage 12 ms\n", false},
		"lines left out":                       {"a\n…\nd\n", "a\nb\nc\nd\n", true},
		"no lines left out":                    {"a\n…\n", "a\n", true},
		"another number":                       {"size 9, age …\n", "size 10, age 12 ms\n", false},
		"an error that the page does not have": {"", "risknet: no\n", false},
		"more lines than on the page":          {"a\n", "a\nb\n", false},
		"fewer lines than on the page":         {"a\nb\n", "a\n", false},
		"a dot in the page":                    {"1.2\n", "1x2\n", false},
	} {
		if got := matchesOutput(test.documented, test.actual); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if got := maskVolatile("size 9, root 6675be0b07d8c184, age 104 ms at 2026-12-18T18:20:53Z\n"); got != "size 9, root …, age … at …\n" {
		t.Error(got)
	}
}
