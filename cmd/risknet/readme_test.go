package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

const readme = "../../README.md"

// readmeCommands lists the commands of the README's first block. TestReadmeGuide runs the first, and
// .ci/run runs the second. TestReadmeGuideAfterTheDemo runs the other blocks.
var readmeCommands = []string{"go run -v ./cmd/risknet demo\n", "go test ./...\n"}

func TestReadmeIsShortAndHasOnlyTestedCommands(t *testing.T) {
	for _, path := range []string{readme, chinesePagePath(readme)} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(text), "\n"); n > 150 {
			t.Errorf("%s has %d lines, and at most 150 are allowed; put the rest into a page under docs", path, n)
		}
		var commands []string
		for line := range strings.Lines(readBlocks(t, path)[0].text) {
			command, _, _ := strings.Cut(line, "#")
			commands = append(commands, strings.TrimSpace(command)+"\n")
		}
		if !slices.Equal(commands, readmeCommands) {
			t.Errorf("%s has the commands %q, not %q", path, commands, readmeCommands)
		}
	}
}

// Only the English README is run. The first block differs in its comments.
func TestReadmeHasTheSameBlocksInBothLanguages(t *testing.T) {
	english, chinese := readBlocks(t, readme)[1:], readBlocks(t, chinesePagePath(readme))[1:]
	if !slices.EqualFunc(english, chinese, func(a, b guideBlock) bool { return a.text == b.text }) {
		t.Errorf("the English blocks are\n%v\nbut the Chinese ones are\n%v", english, chinese)
	}
}
