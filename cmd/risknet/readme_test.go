package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

const readme = "../../README.md"

// readmeCommands lists the README's commands. TestReadmeGuide runs the first, and .ci/run runs the
// second.
var readmeCommands = []string{"go run ./cmd/risknet demo\n", "go test ./...\n"}

func TestReadmeIsShortAndHasOnlyTestedCommands(t *testing.T) {
	for _, path := range []string{readme, chinesePagePath(readme)} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(text), "\n"); n > 85 {
			t.Errorf("%s has %d lines, and at most 85 are allowed; put the rest into a page under docs", path, n)
		}
		var commands []string
		for _, block := range guideBlocks(string(text)) {
			if !isShell(block) {
				continue
			}
			for line := range strings.Lines(block.text) {
				command, _, _ := strings.Cut(line, "#")
				commands = append(commands, strings.TrimSpace(command)+"\n")
			}
		}
		if !slices.Equal(commands, readmeCommands) {
			t.Errorf("%s has the commands %q, not %q", path, commands, readmeCommands)
		}
	}
}
