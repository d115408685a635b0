//go:build upgrade

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/releases"
	"github.com/risknet/risknet/risk"
)

// Both programs publish rules while the nodes are upgraded one by one. A new protocol comes into force
// only after all nodes are upgraded.
func TestProgramsCanBeMixedUntilProtocolIsRaised(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startMixedNetwork(t, oldProgram, newProgram)
	n.makeOneKeyProfile()
	n.wantResult(oldProgram, "hub", "", "rules", "publish", n.writeNumberedRuleSet(2), "--activate", "--yes")
	n.wantResult(newProgram, "hub", "", "rules", "publish", n.writeNumberedRuleSet(3), "--activate", "--yes")
	n.wantEqualRoots(newProgram)
	n.wantBrake(newProgram, "watching")
	if releases.Newest().Protocol < risk.ProtocolVersion {
		n.wantResult(newProgram, "hub", "would stop n1", "cluster", "protocol", "--raise", fmt.Sprint(risk.ProtocolVersion), "--yes")
	}

	n.restartNode(0, newProgram)
	n.restartNode(2, newProgram)
	n.raiseProtocol(newProgram, int(risk.ProtocolVersion))
	n.wantResult(newProgram, "one", "a new rule set must be signed with 2 hub keys, but you are using only 1", "rules", "publish", n.writeNumberedRuleSet(4), "--activate", "--yes")
	n.wantResult(newProgram, "one", "", "rules", "rollback", "2", "--yes")
	n.wantResult(newProgram, "one", "", "rules", "off", "stop-large", "--yes")
	n.wantResult(newProgram, "hub", "", "rules", "publish", n.writeNumberedRuleSet(4), "--activate", "--yes")
	n.wantEqualRoots(newProgram)
	n.wantBrake(newProgram, "watching")
	n.wantResult(newProgram, "hub", "", "audit", "verify", "--state")
}

// wantBrake waits for a state of the brake at the node of member-1. The brake reverts rules that stop too
// many payments.
func (n *mixedNetwork) wantBrake(program, want string) {
	n.t.Helper()
	n.awaitOutput(`"state":"`+want+`"`, program, "member-1", "rules", "brake", "-o", "json")
}

// raiseProtocol repeats the raise until it is in force. The command refuses while a node is too
// slow to answer.
func (n *mixedNetwork) raiseProtocol(program string, protocol int) {
	n.t.Helper()
	ctx := await.Context(n.t)
	for n.protocol(program) < protocol {
		out, err := n.run(program, "hub", "cluster", "protocol", "--raise", fmt.Sprint(protocol), "--yes")
		if err != nil && !loop.Pause(ctx, pollInterval) {
			n.t.Fatalf("the protocol was not raised to %d: %v: %s", protocol, err, out)
		}
	}
}

// protocol returns the network's protocol version.
func (n *mixedNetwork) protocol(program string) int {
	n.t.Helper()
	protocol, err := strconv.Atoi(n.awaitMatch(`"protocol":(\d+)`, program, "hub", "cluster", "protocol", "-o", "json"))
	if err != nil {
		n.t.Fatal(err)
	}
	return protocol
}

// makeOneKeyProfile creates the profile "one", which has only one of the hub's keys.
func (n *mixedNetwork) makeOneKeyProfile() {
	n.t.Helper()
	text, err := os.ReadFile(filepath.Join(n.dir, "profiles", "hub.yaml"))
	if err == nil {
		text = regexp.MustCompile(`(?m)^cosigning_keys:\n( +- .*\n)+`).ReplaceAll(text, nil)
		err = os.WriteFile(filepath.Join(n.dir, "profiles", "one.yaml"), text, 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *mixedNetwork) writeNumberedRuleSet(i int) string {
	n.t.Helper()
	file := filepath.Join(n.dir, fmt.Sprintf("rules%d.yaml", i))
	text := fmt.Sprintf(`name: set %d
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: stop-large, phase: [in], when: payment.amount >= 500, advice: deny, reason: {en: large, zh: 大额}}
`, i)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		n.t.Fatal(err)
	}
	return file
}

// wantResult runs a command. It expects an error containing wantError, or success if wantError is
// empty.
func (n *mixedNetwork) wantResult(program, profile, wantError string, args ...string) {
	n.t.Helper()
	out, err := n.run(program, profile, args...)
	if (err == nil) != (wantError == "") || !strings.Contains(out, wantError) {
		n.t.Fatalf("%s %v: %v: %s\nwant %q", filepath.Base(program), args, err, out, wantError)
	}
}

// wantEqualRoots waits until all nodes have the same state.
func (n *mixedNetwork) wantEqualRoots(program string) {
	n.t.Helper()
	ctx := await.Context(n.t)
	for {
		out, err := n.run(program, "hub", "cluster", "status", "-o", "json")
		if err == nil && hasEqualRoots(out, len(n.nodes)) {
			return
		}
		if !loop.Pause(ctx, pollInterval) {
			n.t.Fatalf("the nodes have different states: %v: %s", err, out)
		}
	}
}

// hasEqualRoots reports whether the output of "cluster status" has the same root for all nodes.
func hasEqualRoots(status string, nodes int) bool {
	var rows []struct {
		Size uint64 `json:"size"`
		Root string `json:"root"`
	}
	_, array, _ := strings.Cut(status, "[")
	if err := json.NewDecoder(strings.NewReader("[" + array)).Decode(&rows); err != nil || len(rows) != nodes {
		return false
	}
	return rows[0].Root != "" && len(slices.Compact(rows)) == 1
}
