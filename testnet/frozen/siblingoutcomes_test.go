//go:build upgrade

package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
)

func TestOutcomesWaitUntilTheSiblingIsUpgraded(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startSiblings(t, oldProgram)
	n.publishDailyLimit(oldProgram)
	n.restartNode(upgraded, newProgram)

	checkAt := func(node int, id, amount string) []string {
		return []string{
			"check", "--endpoint", n.nodes[node].API, "--subject", "payer.phone=13906030001", "--subject", "payee.merchant=0102/7103",
			"--transaction-id", id, "--amount", amount, "--currency", "CNY", "-o", "json",
		}
	}
	fresh := []int{old} // the other is stale for limits until both are upgraded
	wantLeft := func(amount string) {
		t.Helper()
		for _, node := range fresh {
			await.Condition(t, n.nodes[node].Name+" offers "+amount, func() bool {
				out, _ := n.run(oldProgram, "member-1", checkAt(node, "too-much", "200000")...) // limit has an exit code
				return strings.Contains(out, `"limit_amount":`+amount+",") && !strings.Contains(out, "too few payments")
			})
		}
	}
	pay := func(node int, id, amount, card string) {
		t.Helper()
		n.wantResult(oldProgram, "member-1", "", append(checkAt(node, id, amount), "--subject", "payer.card="+card)...)
	}
	report := func(id string, results ...string) {
		t.Helper()
		for _, result := range results {
			await.Condition(t, "both nodes take "+result, func() bool {
				_, err := n.run(oldProgram, "member-1", "decision", "outcome", result, "--transaction", id, "--endpoint", n.nodes[upgraded].API)
				return err == nil
			})
		}
	}
	const firstCard, secondCard = "6222021234567894", "6222020000000015"
	wantLeft("100000")

	pay(old, "two-cards", "30000", firstCard)
	pay(old, "waits", "5000", firstCard)
	report("two-cards", "approved")
	report("waits", "declined")
	wantLeft("65000")
	n.restartNode(old, newProgram)
	fresh = append(fresh, upgraded)
	wantLeft("70000")
	pay(upgraded, "two-cards", "30000", secondCard)
	wantLeft("40000")
	report("two-cards", "declined", "charged_back")
	wantLeft("70000")
	for card, isCharged := range map[string]bool{firstCard: true, secondCard: false} {
		out, err := n.run(newProgram, "member-1", "decision", "list", "--outcome", "charged_back", "--subject", "payer.card="+card, "-o", "json")
		if err != nil || strings.Contains(out, "two-cards") != isCharged {
			t.Errorf("card %s: the chargeback is on the wrong card: %v\n%s", card, err, out)
		}
	}

	pay(old, "retry", "20000", firstCard)
	report("retry", "declined")
	pay(old, "retry", "20000", firstCard)
	report("retry", "approved", "declined")
	wantLeft("50000")

	pay(upgraded, "double-click", "10000", firstCard)
	pay(old, "double-click", "10000", firstCard)
	report("double-click", "approved", "declined")
	wantLeft("40000")

	_, _ = n.run(oldProgram, "member-1", checkAt(upgraded, "against-the-advice", "45000")...) // limit has an exit code
	report("against-the-advice", "approved")
	wantLeft("0")
}

func TestBothNodesHaveAllFindingsAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	oldProgram, newProgram := upgradePrograms(t)
	n := startSiblings(t, oldProgram)
	runAt := func(node int, command, want string) {
		t.Helper()
		await.Condition(t, command+" prints "+want, func() bool {
			out, err := n.run(oldProgram, "member-1", append(strings.Fields(command), "--endpoint", n.nodes[node].API, "-o", "json")...)
			return err == nil && strings.Contains(out, want)
		})
	}
	const parties = " --subject payer.phone=13906030001 --subject payee.merchant=0102/7103"
	runAt(upgraded, "check --transaction-id before"+parties, "")
	runAt(old, "decision outcome confirmed_fraud --transaction before", "")
	n.restartNode(upgraded, newProgram)

	date := time.Now().AddDate(0, 0, -60).Format(time.DateOnly)
	runAt(upgraded, "decision outcome confirmed_fraud --transaction late --transaction-date "+date+parties, "")
	n.restartNode(old, newProgram)
	for _, id := range []string{"before", "late"} {
		listed := fmt.Sprintf(`"transaction_id":%q`, id)
		runAt(old, "decision list --since 90d --outcome confirmed_fraud", listed)
		runAt(old, "decision outcome confirmed_good --transaction "+id, "")
		runAt(upgraded, "decision list --since 90d --outcome confirmed_good", listed)
	}
}
