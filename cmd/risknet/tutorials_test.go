//go:build guides

package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet"
)

var rewritePages = flag.Bool("rewrite", false, "write what the tutorials' commands print into the tutorials")

// buildCommand appears once on each page. The tests skip it, because the program is already built.
const buildCommand = "go build -o risknet ./cmd/risknet\n"

// compareWithPage compares the actual output of a page's blocks with the documented output. A text block that
// follows commands must show their complete output; see [matchesOutput]. With -rewrite, it updates the page in
// both languages.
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
	for _, part := range []string{"docs", "examples", "sdk"} {
		if err := os.Symlink(filepath.Join(module, part), filepath.Join(dir, part)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "go.work"), fmt.Appendf(nil, "go 1.27.0\n\nuse %q\n", module), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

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
