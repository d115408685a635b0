package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/await"
	"github.com/risknet/risknet/testnet"
)

var rewritePages = flag.Bool("rewrite", false, "write what the tutorials' commands print into the tutorials")

var tutorials = []string{"first-check", "acquirer", "hub", "auditor"}

const (
	integratingGuide = "../../docs/integrating.md"
	shadowPage       = "../../docs/shadow.md"
)

func tutorialPath(name string) string { return "../../docs/tutorials/" + name + ".md" }

// chinesePagePath returns the path of a page's Chinese translation.
func chinesePagePath(path string) string { return strings.TrimSuffix(path, ".md") + ".zh-CN.md" }

// buildCommand appears once on each page. The tests skip it, because the program is already built.
const buildCommand = "go build -o risknet ./cmd/risknet\n"

// TestTutorials runs all commands of each tutorial in one shell, as a reader would. A code block
// labeled with a file name is saved to that file. A text block that follows commands must show
// their complete output; see [matchesOutput].
func TestTutorials(t *testing.T) {
	t.Parallel()
	for _, name := range tutorials {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runAndComparePage(t, tutorialPath(name), readBlocks(t, tutorialPath(name)))
		})
	}
}

// runAndComparePage runs a page's blocks and compares the actual output with the documented output.
// With -rewrite, it updates the page in both languages.
func runAndComparePage(t *testing.T, path string, blocks []guideBlock) {
	t.Helper()
	compareWithPage(t, path, blocks, runBlocks(t, blocks))
}

func compareWithPage(t *testing.T, path string, blocks []guideBlock, actual []string) {
	t.Helper()
	updatedBlocks := slices.Clone(blocks)
	for i, b := range blocks {
		documented, hasOutput := "", i+1 < len(blocks) && blocks[i+1].kind == "text"
		if hasOutput {
			documented = blocks[i+1].text
		}
		if !isShell(b) || matchesOutput(documented, actual[i]) {
			continue
		}
		t.Errorf("%s:%d: the output differs from the page\n%s--- shown\n%s--- printed\n%s", path, b.line, b.text, documented, actual[i])
		if hasOutput {
			updatedBlocks[i+1].text = maskVolatile(actual[i])
		}
	}
	if *rewritePages {
		replaceBlocks(t, path, updatedBlocks)
		if _, err := os.Stat(chinesePagePath(path)); err == nil {
			replaceBlocks(t, chinesePagePath(path), updatedBlocks)
		}
	}
}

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

// runBlocks runs the blocks in one shell, and returns the output of each block.
func runBlocks(t *testing.T, blocks []guideBlock) []string {
	t.Helper()
	dir := makeCloneDir(t)
	stopNetworkAtEnd(t, dir)
	script := buildScript(blocks)
	if !strings.Contains(script, buildCommand) {
		t.Fatalf("the page lacks the command %s", buildCommand)
	}
	script = strings.Replace(script, buildCommand, "", 1)
	out, err := runGuide(await.Context(t), dir, script)
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	return splitOutput(out, len(blocks))
}

// stopNetworkAtEnd stops the test network during cleanup, in case the page fails before stopping
// it.
func stopNetworkAtEnd(t *testing.T, clone string) {
	t.Cleanup(func() {
		if p, err := testnet.Load(filepath.Join(clone, "try", "net")); err == nil {
			if err := p.Down(); err != nil {
				t.Error(err)
			}
		}
	})
}

// buildScript joins blocks into a script. The script prints a marker before each block for
// [splitOutput].
func buildScript(blocks []guideBlock) string {
	script := ""
	for i, b := range blocks {
		script += fmt.Sprintf("echo '%s%d'\n", blockMark, i)
		if b.file != "" {
			script += fmt.Sprintf("cat > %s <<'END OF FILE'\n%sEND OF FILE\n", b.file, b.text)
		} else if isShell(b) {
			script += b.text
		}
	}
	return script
}

func splitOutput(out string, blockCount int) []string {
	actual := make([]string, blockCount)
	for i := range actual {
		_, rest, _ := strings.Cut(out, fmt.Sprintf("%s%d\n", blockMark, i))
		actual[i], _, _ = strings.Cut(rest, blockMark)
	}
	return actual
}

// makeCloneDir creates a directory with the parts of a clone that the tutorials need: docs,
// examples, and a go.work file for the reader's program.
func makeCloneDir(t *testing.T) string {
	t.Helper()
	module, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, part := range []string{"docs", "examples"} {
		if err := os.Symlink(filepath.Join(module, part), filepath.Join(dir, part)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "go.work"), fmt.Appendf(nil, "go 1.26.0\n\nuse %q\n", module), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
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

// replaceBlocks rewrites the text blocks of a page.
func replaceBlocks(t *testing.T, path string, blocks []guideBlock) {
	t.Helper()
	page, err := os.ReadFile(path)
	if err != nil {
		t.Error(err)
		return
	}
	blockCount := 0
	text := fencedBlock.ReplaceAllStringFunc(string(page), func(block string) string {
		if blockCount++; blockCount <= len(blocks) && blocks[blockCount-1].kind == "text" && strings.HasPrefix(block, "```text\n") {
			return "```text\n" + blocks[blockCount-1].text + "```"
		}
		return block
	})
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Error(err)
	}
}

// Only the English pages are run, so the Chinese pages must have identical blocks.
func TestPagesHaveTheSameBlocksInBothLanguages(t *testing.T) {
	pages := []string{integratingGuide, shadowPage}
	for _, name := range tutorials {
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
