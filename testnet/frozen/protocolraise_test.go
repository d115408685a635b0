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

// The nodes of a released network are upgraded one by one. The protocol version can be raised only
// after all of them are upgraded. Activating a new rule set takes one signing key before version 5,
// and two from then on.
func TestProgramsCanBeMixedUntilProtocolIsRaised(t *testing.T) {
	t.Parallel()
	oldProgram := releases.Before(risk.ProtocolVersion).Program(t)
	newProgram := releases.CurrentProgram(t)
	n := startMixedNetwork(t, oldProgram, newProgram)
	n.makeOneKeyProfile() // the profile "one" signs with a single hub key
	protocol := n.protocol(newProgram)
	latestProtocol := int(risk.ProtocolVersion)
	profile := "hub"
	if protocol < 5 {
		profile = "one"
	}
	n.wantResult(oldProgram, profile, "", "rules", "publish", n.writeNumberedRuleSet(2), "--activate", "--yes")
	n.wantResult(newProgram, profile, "", "rules", "publish", n.writeNumberedRuleSet(3), "--activate", "--yes")
	if protocol < 5 {
		n.wantResult(newProgram, "one", fmt.Sprintf("this needs protocol 5, but the network uses protocol %d; publish a rule set without the rule", protocol), "rules", "off", "stop-large", "--yes")
		n.wantResult(newProgram, "one", "use risknet rules activate 2", "rules", "rollback", "2", "--yes")
	}
	n.wantEqualRoots(newProgram)
	if protocol < 5 { // older protocols do not record the activation time
		n.wantBrake(newProgram, "idle")
	} else {
		n.wantBrake(newProgram, "watching")
	}
	if protocol < latestProtocol {
		n.wantResult(newProgram, "hub", fmt.Sprintf("raise: protocol %d would stop n1", protocol+1), "cluster", "protocol", "--raise", fmt.Sprint(protocol+1), "--yes")
	}

	n.upgradeNode(0, newProgram)
	n.upgradeNode(2, newProgram)
	for protocol++; protocol <= latestProtocol; protocol++ {
		n.raiseProtocol(newProgram, protocol)
	}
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
	for {
		out, err := n.run(program, "hub", "cluster", "protocol", "--raise", fmt.Sprint(protocol), "--yes")
		if n.protocol(program) == protocol {
			return
		}
		if !loop.Pause(ctx, pollInterval) {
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
