//go:build upgrade

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

const dailyLimit = `name: own
on_error: {pre: step_up, in: step_up, post: observe}
counters: {year: {by: payer, only: paid, window: 366d}}
rules:
  - id: yearly
    phase: [pre, in]
    when: counters.year.amount + payment.amount > 100000
    advice: limit
    limit: 100000 - counters.year.amount
    reason: {en: Above the limit., zh: 超过限额。}
  - id: daily
    phase: [pre, in]
    when: payment.currency == "CNY" && payer.paid_amount_today + payment.amount > 100000
    advice: limit
    limit: 100000 - payer.paid_amount_today
    reason: {en: Above the limit., zh: 超过限额。}
`

// The positions of member-1's nodes in the network of startSiblings. The tests upgrade only the first.
const (
	upgraded = 1
	old      = 2
)

func startSiblings(t *testing.T, oldProgram string) *mixedNetwork {
	t.Helper()
	return startReleasedNetwork(t, oldProgram, "--institutions", "hub,member-1,member-1")
}

// publishDailyLimit picks a time zone in which it is about noon, so that the day does not end during the test.
func (n *mixedNetwork) publishDailyLimit(program string) {
	n.t.Helper()
	n.writeFile("own.yaml", fmt.Sprintf("utc_offset: \"%+03d:00\"\n%s", 12-time.Now().UTC().Hour(), dailyLimit))
	n.wantResult(program, "member-1", "", "rules", "publish", "--here", "own.yaml", "--no-trial", "--yes")
}

func TestSiblingsKeepTheirCountsThroughUpgradeAndRollback(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startSiblings(t, oldProgram)
	n.publishDailyLimit(oldProgram)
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
			return strings.Count(out, `"limit_amount":`+amount) == 3 && !strings.Contains(out, "too few payments") && !strings.Contains(out, `"stale":true`)
		})
	}
	pay := func(node int, id, phase, amount string) {
		t.Helper()
		n.wantResult(oldProgram, "member-1", "", checkAt(node, id, phase, amount)...)
	}

	pay(upgraded, "before", "pre", "10000")
	n.restartNode(upgraded, newProgram)
	await.Condition(t, "the upgraded node is stale for the limit", func() bool {
		out, _ := n.run(oldProgram, "member-1", checkAt(upgraded, "too-much", "in", "200000")...)
		return strings.Contains(out, `"stale":true`)
	})
	pay(old, "old", "pre", "5000")
	pay(old, "declined", "pre", "7000")
	_, _ = n.run(oldProgram, "member-1", "decision", "outcome", "declined", "--transaction", "declined", "--endpoint", n.nodes[old].API) // it cannot tell the other node
	wantLeft(old, "85000")

	n.stopNode(old)
	release := n.holdConversion(old)
	n.startNode(old, newProgram)
	wantLeft(upgraded, "85000")
	pay(upgraded, "old", "in", "5000")
	pay(upgraded, "before", "in", "10000")
	pay(upgraded, "new", "pre", "20000")
	wantLeft(upgraded, "65000")
	release()
	wantLeft(old, "65000")
	wantLeft(upgraded, "65000")

	n.stopNode(old)
	n.stopNode(upgraded)
	n.startNode(upgraded, oldProgram)
	n.startNode(old, oldProgram)
	wantLeft(old, "65000")
}

// holdConversion puts a pipe in the place of a stopped node's declared counter. So the node converts until release.
func (n *mixedNetwork) holdConversion(node int) (release func()) {
	n.t.Helper()
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(n.nodes[node].Config), "data", "velocity", "declared", "*.counter"))
	if len(files) != 1 {
		n.t.Fatalf("got the counters %v", files)
	}
	data, err := os.ReadFile(files[0])
	if err = errors.Join(err, os.Rename(files[0], files[0]+".held"), syscall.Mkfifo(files[0], 0o600)); err != nil {
		n.t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.WriteFile(files[0], data, 0o600), os.Rename(files[0]+".held", files[0])); err != nil {
			n.t.Fatal(err)
		}
	}
}

func TestReleasedSiblingSharesIdentityChecks(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startSiblings(t, oldProgram)
	n.writeFile("listed.txt", "0102/4711\n")
	n.wantResult(oldProgram, "hub", "", "list", "import", "--kind", "merchant", "--code", "12", "--yes", "listed.txt")
	n.restartNode(upgraded, newProgram)
	n.wantEqualRoots(newProgram)
	for _, place := range []string{"payer.device=a8f5f167f44f4964", "payee.terminal=0102/T-1"} {
		for from, to := range map[int]int{upgraded: old, old: upgraded} {
			payment := strings.Fields("--subject payer.card=6222021234567894 --subject payee.merchant=0102/4711 --amount 800 --currency CNY -o json")
			payment = append(payment, "--subject", place+n.nodes[from].Name, "--transaction-id", n.nodes[from].Name+place[:5])
			check := slices.Concat([]string{"check", "--endpoint", n.nodes[to].API, "--time", beijingTime(12)}, payment)
			attest := slices.Concat([]string{"attest", "add", "--identity", "passed", "--endpoint", n.nodes[from].API}, payment)
			n.awaitOutput(`"advice":"step_up"`, newProgram, "member-1", check...)
			n.wantResult(newProgram, "member-1", "", attest...)
			n.awaitOutput(`"rule":"identity_check"`, newProgram, "member-1", check...)
		}
	}
}

// namedListLimit limits payments to the merchants on a named list. Its parameter is the limit.
const namedListLimit = `name: own
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - id: grey-payee
    phase: [pre, in]
    when: '"grey" in payee.lists && payee.habit_payments < 3000'
    advice: limit
    limit: "%d"
    brake: off
    reason: {en: The payee is on our grey list., zh: 收款方在本机构灰名单内。}
`

// Both commands replace the own rules and two private lists at both siblings. Each change must reach the
// other sibling, and the last one must survive a rollback.
func TestOwnRulesAndListsChangeAtEitherSibling(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startSiblings(t, oldProgram)
	n.restartNode(upgraded, newProgram)
	var version ownControlsVersion
	for _, program := range []string{oldProgram, newProgram} {
		for _, node := range []int{upgraded, old} {
			version++
			n.replaceOwnControls(program, node, version)
			n.wantOwnControls(oldProgram, version)
		}
	}
	n.stopNode(old) // the node that is rolled back must find the changes in its own data
	n.stopNode(upgraded)
	n.startNode(upgraded, oldProgram)
	n.wantOwnControlsAt(oldProgram, upgraded, version)
}

// ownControlsVersion numbers the changes of an institution's rules and lists. Each has its own values.
type ownControlsVersion int

func (v ownControlsVersion) limit() int { return 1000 * int(v) }

func (v ownControlsVersion) greyMerchant() string { return fmt.Sprint("0102/grey-", v) }

func (v ownControlsVersion) deniedMerchant() string { return fmt.Sprint("0102/denied-", v) }

func (n *mixedNetwork) replaceOwnControls(program string, node int, version ownControlsVersion) {
	n.t.Helper()
	run := func(command string) {
		n.t.Helper()
		n.wantResult(program, "member-1", "", append(strings.Fields(command), "--yes", "--endpoint", n.nodes[node].API)...)
	}
	n.writeFile("grey.txt", version.greyMerchant()+"\n")
	n.writeFile("denied.txt", version.deniedMerchant()+"\n")
	n.writeFile("own.yaml", fmt.Sprintf(namedListLimit, version.limit()))
	run("list import --kind merchant --only-here list:grey --sync grey.txt")
	run("list import --kind merchant --only-here deny --sync denied.txt")
	run("rules publish --here --no-trial own.yaml")
}

func (n *mixedNetwork) wantOwnControls(program string, version ownControlsVersion) {
	n.t.Helper()
	n.wantOwnControlsAt(program, upgraded, version)
	n.wantOwnControlsAt(program, old, version)
}

// wantOwnControlsAt waits until a node applies a version, and nothing of the version before.
func (n *mixedNetwork) wantOwnControlsAt(program string, node int, version ownControlsVersion) {
	n.t.Helper()
	previous := version - 1
	for merchant, want := range map[string]string{
		version.greyMerchant():    fmt.Sprintf(`"limit_amount":%d,`, version.limit()),
		version.deniedMerchant():  `"advice":"deny"`,
		previous.greyMerchant():   `"advice":"allow"`,
		previous.deniedMerchant(): `"advice":"allow"`,
	} {
		n.awaitOutput(want, program, "member-1", "check", "--endpoint", n.nodes[node].API,
			"--subject", "payee.merchant="+merchant, "--amount", "9900", "--currency", "CNY", "-o", "json")
	}
}
