//go:build upgrade

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/releases"
)

const dailyLimit = `name: own
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: daily
    phase: [pre, in]
    when: payment.currency == "CNY" && payer.paid_amount_today + payment.amount > 100000
    advice: limit
    limit: 100000 - payer.paid_amount_today
    reason: {en: Above the limit., zh: 超过限额。}
`

// One node of an institution is upgraded, and its sibling still runs v0.4.0.
func TestSiblingOfAnEarlierReleaseKeepsItsCounts(t *testing.T) {
	t.Parallel()
	const upgraded, old = 1, 2
	oldProgram, newProgram := releases.Before(10).Program(t), releases.CurrentProgram(t)
	n := startReleasedNetwork(t, oldProgram, "--institutions", "hub,member-1,member-1")
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("own.yaml", dailyLimit)
	n.wantResult(oldProgram, "member-1", "", "rules", "publish", "--here", "own.yaml", "--no-trial", "--yes")
	checkAt := func(node int, id, phase, amount string) []string {
		return []string{
			"check", "--endpoint", n.nodes[node].API, "--subject", "payer.phone=13906030001", "--subject", "payee.merchant=0102/7103",
			"--transaction-id", id, "--phase", phase, "--amount", amount, "--currency", "CNY", "-o", "json",
		}
	}
	wantLeft := func(node int, amount string) {
		t.Helper()
		await.Condition(t, n.nodes[node].Name+" offers "+amount, func() bool {
			out, _ := n.run(oldProgram, "member-1", checkAt(node, "too-much", "in", "200000")...) // limit has an exit code
			return strings.Contains(out, `"limit_amount":`+amount+",") && !strings.Contains(out, "too few payments")
		})
	}
	pay := func(node int, id, phase, amount string) {
		t.Helper()
		n.wantResult(oldProgram, "member-1", "", checkAt(node, id, phase, amount)...)
	}

	pay(upgraded, "before", "pre", "10000")
	n.upgradeNode(upgraded, newProgram)
	wantLeft(upgraded, "90000")
	pay(upgraded, "before", "in", "10000")
	pay(upgraded, "new", "pre", "20000")
	wantLeft(old, "70000")
	pay(old, "new", "in", "20000")
	pay(old, "old", "pre", "5000")
	wantLeft(upgraded, "65000")
	pay(upgraded, "old", "in", "5000")
	wantLeft(upgraded, "65000")

	// The sibling loses its counters, and copies them from the upgraded node.
	n.stopNode(old)
	if err := os.RemoveAll(filepath.Join(filepath.Dir(n.nodes[old].Config), "data", "velocity")); err != nil {
		t.Fatal(err)
	}
	n.startProcess(old, exec.Command(oldProgram, "node", "run", "--config", n.nodes[old].Config))
	wantLeft(old, "65000")

	write("new.yaml", strings.Replace(dailyLimit, "when: ", "when: payee.refund_count_7d > 3 && ", 1))
	n.wantResult(newProgram, "member-1", "upgrade the node first", "rules", "publish", "--endpoint", n.nodes[upgraded].API, "--here", "new.yaml", "--no-trial", "--yes")
	write("vip.csv", "merchant\n0102/7103\n")
	n.wantResult(newProgram, "member-1", "upgrade it first", "list", "import", "--endpoint", n.nodes[upgraded].API, "--only-here", "list:vip", "vip.csv")
}
