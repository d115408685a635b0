//go:build guides

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

// A transcript types the commands of the pages for the risk desk and for engineers. It has what a
// reader does not need to see: the set-up, the waiting, and further assertions. Its lines are:
//
//	# a comment
//	$ a command of the test; adjacent commands are one step
//	@ PAGE TEXT | OLD=NEW | ...
//	output
//
// The line with @ types the page's only block of commands that contains TEXT, after replacing each
// placeholder OLD. A step must print the output that follows it (see [matchesOutput]), or the
// output that the page shows. The files of a page are saved before its first command.
const transcriptPattern = "testdata/transcripts/*.txt"

// transcriptSetup runs before each transcript. The directory is the one that the tutorials use.
const transcriptSetup = `mkdir try && cd try
as() { export RISKNET_PROFILE=net/profiles/$1.yaml; }
by() { risknet --profile "net/profiles/$1.yaml" "${@:2}"; }
await() { until "${@:2}" 2>&1 | grep -q -- "$1"; do sleep 0.2; done; }
`

type transcriptStep struct {
	line     int // in the transcript
	commands string
	output   string
	typed    pageBlock // zero for commands of the test
}

// pageBlock identifies a block by its page, relative to docs, and its line.
type pageBlock struct {
	page string
	line int
}

func TestTranscripts(t *testing.T) {
	t.Parallel()
	for _, path := range findFiles(t, transcriptPattern) {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".txt"), func(t *testing.T) {
			t.Parallel()
			runTranscript(t, path)
		})
	}
}

func TestTranscriptsTypeAllCommandsOfTheirFolders(t *testing.T) {
	isTyped := map[pageBlock]bool{}
	for _, path := range findFiles(t, transcriptPattern) {
		for _, step := range readTranscript(t, path) {
			isTyped[step.typed] = true
		}
	}
	for _, path := range slices.Concat(findFiles(t, "../../docs/desk/*.md"), findFiles(t, "../../docs/integrate/*.md")) {
		if path == integratingGuide || strings.HasSuffix(path, ".zh-CN.md") {
			continue
		}
		page := strings.TrimPrefix(path, "../../docs/")
		for _, b := range readPageBlocks(t, page) {
			if isShell(b) && !isTyped[pageBlock{page, b.line}] {
				t.Errorf("docs/%s:%d: no transcript types these commands\n%s", page, b.line, b.text)
			}
		}
	}
}

func runTranscript(t *testing.T, path string) {
	steps := readTranscript(t, path)
	blocks := make([]guideBlock, len(steps))
	for i, step := range steps {
		blocks[i] = guideBlock{kind: "sh", text: step.commands}
	}
	dir := makeCloneDir(t)
	stopNetworkAtEnd(t, dir)
	script := transcriptSetup + buildScript(blocks)
	if strings.Contains(script, "curl ") {
		installed.Require(t, "curl")
	}
	out, err := runGuide(await.Context(t), dir, script)
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	for i, actual := range splitOutput(out, len(steps)) {
		if step := steps[i]; !matchesOutput(step.output, actual) {
			t.Errorf("%s:%d: the output differs\n%s--- want\n%s--- printed\n%s", path, step.line, step.commands, step.output, actual)
		}
	}
}

func readTranscript(t *testing.T, path string) []transcriptStep {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var steps []transcriptStep
	hasFiles := map[string]bool{}
	number, afterCommand := 0, false
	for line := range strings.Lines(string(text)) {
		number++
		command, isCommand := strings.CutPrefix(line, "$ ")
		switch {
		case isCommand && afterCommand:
			steps[len(steps)-1].commands += command
		case isCommand:
			steps = append(steps, transcriptStep{line: number, commands: command})
		case strings.HasPrefix(line, "@ "):
			step := findPageStep(t, strings.TrimSpace(line[2:]))
			step.line = number
			if page := step.typed.page; !hasFiles[page] {
				hasFiles[page] = true
				step.commands = saveFilesCommands(readPageBlocks(t, page)) + step.commands
			}
			steps = append(steps, step)
		case line != "\n" && !strings.HasPrefix(line, "#"):
			steps[len(steps)-1].output += line
		}
		afterCommand = isCommand
	}
	return steps
}

// findPageStep returns the step for a reference of the form "PAGE TEXT | OLD=NEW | ...".
func findPageStep(t *testing.T, reference string) transcriptStep {
	t.Helper()
	parts := strings.Split(reference, " | ")
	page, text, _ := strings.Cut(parts[0], " ")
	blocks := readPageBlocks(t, page)
	hasText := func(b guideBlock) bool { return isShell(b) && strings.Contains(b.text, text) }
	i := slices.IndexFunc(blocks, hasText)
	if i < 0 || slices.ContainsFunc(blocks[i+1:], hasText) {
		t.Fatalf("docs/%s must have exactly one block of commands with %q", page, text)
	}
	step := transcriptStep{commands: blocks[i].text, typed: pageBlock{page, blocks[i].line}}
	for _, replacement := range parts[1:] {
		placeholder, value, _ := strings.Cut(replacement, "=")
		step.commands = strings.ReplaceAll(step.commands, placeholder, value)
	}
	if i+1 < len(blocks) && blocks[i+1].kind == "text" {
		step.output = blocks[i+1].text
	}
	return step
}

// saveFilesCommands returns the commands that save the blocks that have a file name.
func saveFilesCommands(blocks []guideBlock) string {
	commands := ""
	for _, b := range blocks {
		if b.file != "" {
			commands += "cat > " + b.file + " <<'END OF FILE'\n" + b.text + "END OF FILE\n"
		}
	}
	return commands
}

func readPageBlocks(t *testing.T, page string) []guideBlock {
	t.Helper()
	text, err := os.ReadFile("../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	return guideBlocks(string(text))
}

func findFiles(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	return paths
}
