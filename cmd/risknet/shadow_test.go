//go:build guides

package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestShadowGuide runs the commands in docs/shadow.md. They need an institution in the "shadow"
// stage, which runs a node but does not yet act on the results of its checks.
func TestShadowGuide(t *testing.T) {
	runWholeGuideWithSetup(t, admissionCommands(t), shadowPage, 6)
}

// admissionCommands extracts from docs/operations.md the commands that advance the sample
// institution acme to the "shadow" stage. It changes the ports so that they do not clash with those
// in the tests of other pages.
func admissionCommands(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(page), "\n## Let an institution in\n")
	if !found {
		t.Fatal("docs/operations.md has no section on admitting an institution")
	}
	commands := ""
	for _, b := range guideBlocks(section) {
		if commands += b.text; strings.Contains(b.text, "--to shadow") {
			break
		}
	}
	lines := slices.Collect(strings.Lines(commands))
	last := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, "--to shadow") })
	if last < 0 {
		t.Fatal("docs/operations.md has no command with --to shadow")
	}
	commands = strings.ReplaceAll(strings.Join(lines[:last+1], ""), "127.0.0.1:140", "127.0.0.1:143")
	return "set -euo pipefail\nrisknet testnet up --dir net --nodes 3\nexport RISKNET_PROFILE=net/profiles/hub.yaml\n" +
		"trap 'kill ${acme:-}' EXIT\n" + commands
}
