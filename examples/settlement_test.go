//go:build examples

package examples

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// The settlement example answers requests to withhold the payment for a purchase order, and fails
// over to a second node when the first node dies.
func TestSettlementSystemAnswersHolds(t *testing.T) {
	installed.Require(t, "python3")
	n := startNetwork(t)
	n.issueCertificate("settlement")
	ordersFile := n.path("orders.csv")
	if err := os.WriteFile(ordersFile, []byte("order,paid_by,amount,state\nA-0,hub,100,open\nA-1,hub,8000,open\nA-2,member-9,10000,open\nA-3,hub,10000,settled\nbad,hub,90.00 yuan,open\nA-4,hub,500,open\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n.runAs("member-1", "partner", "accept", "hub", "--amount", "10000", "--currency", "CNY")
	script := filepath.Join(n.copyExample(t, "python"), "settlement.py")

	// With another certificate, the example stops and releases nothing. The hold waits for the right one.
	n.issueCertificate("payments")
	n.run("hold", "ask", "A-0", "--partner", "member-1", "--amount", "100", "--currency", "CNY", "--code", "12")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	refused := exec.CommandContext(ctx, "python3", script, "payments", ordersFile, n.nodes[1].HTTP, n.nodes[2].HTTP)
	var message strings.Builder
	refused.Dir, refused.Env, refused.Stderr = n.dir, environmentWithBadProxy(), &message
	actions, err := refused.Output()
	if refused.ProcessState.ExitCode() != 1 || len(actions) != 0 || !strings.Contains(message.String(), "settlement_systems: [settlement, payments]") {
		t.Fatalf("got %v, actions %q and message %q; want exit code 1, no action and the line to add", err, actions, &message)
	}

	w := n.watch(t, "python3", script, "settlement", ordersFile, n.nodes[1].HTTP, n.nodes[2].HTTP)
	waitForLine := func(want string) {
		t.Helper()
		w.waitForLine(t, want)
	}
	waitForLine("A-0 held ")
	for _, order := range []struct{ number, want string }{{"A-1", "A-1 held "}, {"A-2", "A-2 refused not_your_customer"}, {"A-3", "A-3 refused already_settled"}, {"nobodys", "nobodys refused unknown_order"}} {
		n.run("hold", "ask", order.number, "--partner", "member-1", "--amount", "10000", "--currency", "CNY", "--code", "12")
		waitForLine(order.want)
	}
	n.run("hold", "ask", "bad", "--partner", "member-1", "--amount", "10000", "--currency", "CNY", "--code", "12")
	waitForLine("order bad: invalid literal for int() with base 10: '90.00 yuan'; no further money is withheld")
	n.run("testnet", "kill", "--dir", "net", "--node", "n2")
	n.run("hold", "ask", "A-4", "--partner", "member-1", "--amount", "10000", "--currency", "CNY", "--code", "12")
	waitForLine("A-4 held ")
	n.run("hold", "ask", "A-4", "--partner", "member-1", "--amount", "9999", "--currency", "CNY", "--code", "12")
	waitForLine("A-4 refused no_balance") // the order's full amount is already held
	n.run("hold", "withdraw", "A-1")
	waitForLine("A-1 released cleared")
}
