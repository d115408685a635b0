//go:build upgrade

package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

const yearlyLimit = `name: yearly
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  spent: {by: payer, only: paid, window: 366d}
rules:
  - id: yearly
    phase: [pre, in]
    when: payment.currency == "CNY" && counters.spent.amount + payment.amount > 100000
    advice: limit
    limit: 100000 - counters.spent.amount
    reason: {en: Above the limit., zh: 超过限额。}
`

func TestHubsCountersDecideAlikeAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	institutions := []string{"hub", "member-1", "member-2", "member-3"}
	const small = 3
	n := startReleasedNetwork(t, oldProgram, "--nodes", "4", "--institutions", strings.Join(institutions, ","))
	pay := func(id, amount string) []string {
		return strings.Fields("check --subject payer.phone=13906030001 --currency CNY -o json --amount " + amount + " --transaction-id " + id)
	}
	var rows strings.Builder
	rows.WriteString("transaction_id,amount,currency,payer.phone\n")
	for i := range 80_000 { // more than the small node can count
		fmt.Fprintf(&rows, "R-%d,100,CNY,%d\n", i, 13907000000+i)
	}
	n.writeFile("rows.csv", rows.String())
	for _, institution := range institutions {
		n.wantResult(oldProgram, institution, "", pay("before", "60000")...)
		n.wantResult(oldProgram, institution, "", "check", "--file", "rows.csv")
	}

	for i := range institutions[:small] {
		n.restartNode(i, newProgram)
	}
	n.stopNode(small)
	node := exec.Command(newProgram, "node", "run", "--config", n.nodes[small].Config)
	node.Env = append(os.Environ(), "RISKNET_NODE_DYNAMICS_BYTES=1048576")
	n.startProcess(small, node)
	n.wantEqualRoots(newProgram)
	n.writeFile("yearly.yaml", yearlyLimit)
	publish := []string{"rules", "publish", "yearly.yaml", "--activate", "--no-trial", "--yes"}
	n.raiseProtocol(newProgram, int(risk.ProtocolVersion))
	n.wantResult(newProgram, "hub", "", publish...)

	awaitText := func(text, institution string, args ...string) {
		t.Helper()
		await.Condition(t, institution+" prints "+text, func() bool {
			out, _ := n.run(newProgram, institution, args...) // a limit and an alarm have exit codes
			return strings.Contains(out, text)
		})
	}
	for _, institution := range institutions[:small] {
		awaitText(`"limit_amount":40000}`, institution, pay("too-much", "200000")...)
	}
	awaitText("set dynamics.bytes: ", institutions[small], "status")
	n.awaitOutput(`"advice":"allow"`, newProgram, institutions[small], pay("after", "50000")...)
}

func TestCounterThatBeginsDuringTheUpgradeHasThePaymentsOfBothNodes(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startSiblings(t, oldProgram)
	n.restartNode(upgraded, newProgram)
	n.writeFile("own.yaml", yearlyLimit)
	n.wantResult(newProgram, "member-1", "", "rules", "publish", "--only-here", "own.yaml", "--no-trial", "--yes", "--endpoint", n.nodes[upgraded].API)
	payAt := func(node int, id, amount string) []string {
		command := "check --subject payer.phone=13906030001 --currency CNY -o json --amount " + amount
		return append(strings.Fields(command), "--transaction-id", id, "--endpoint", n.nodes[node].API)
	}
	wantLeft := func(amount string, nodes ...int) {
		t.Helper()
		for _, node := range nodes {
			await.Condition(t, n.nodes[node].Name+" offers "+amount, func() bool {
				out, _ := n.run(oldProgram, "member-1", payAt(node, "too-much", "200000")...) // limit has an exit code
				return strings.Contains(out, `"limit_amount":`+amount+"}")
			})
		}
	}
	wantLeft("100000", old)
	n.wantResult(oldProgram, "member-1", "", payAt(upgraded, "new", "10000")...)
	n.wantResult(oldProgram, "member-1", "", payAt(old, "old", "20000")...)
	n.restartNode(old, newProgram)
	wantLeft("70000", upgraded, old)
}
