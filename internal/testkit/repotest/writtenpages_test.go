package repotest

import (
	"regexp"
	"strings"
	"testing"
)

// maxManualWords limits the written English pages. Lower it when the manual shrinks.
const maxManualWords = 64_100

var generatedMark = regexp.MustCompile(`generated.*go generate`)

// writtenPages returns the text of each English page below docs that go generate does not write.
func writtenPages(t *testing.T) map[string]string {
	t.Helper()
	// The test cache misses TestMain's change of directory, and would not notice an edited page.
	t.Chdir(".")
	pages := map[string]string{}
	for _, path := range manualPages(t) {
		if !strings.HasPrefix(path, "docs/") || strings.HasSuffix(path, chineseSuffix) || strings.Contains(path, "/commands/") {
			continue
		}
		if text := readText(t, path); !generatedMark.MatchString(text) {
			pages[path] = text
		}
	}
	if len(pages) < 60 {
		t.Fatalf("only %d written pages were found; the filter is broken", len(pages))
	}
	return pages
}

func TestManualDoesNotGrow(t *testing.T) {
	words := 0
	for _, text := range writtenPages(t) {
		words += len(strings.Fields(text))
	}
	t.Logf("the written pages have %d words", words)
	if words > maxManualWords {
		t.Errorf("the written pages have %d words, and at most %d are allowed; replace sentences instead of adding them", words, maxManualWords)
	}
}
