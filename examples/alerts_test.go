//go:build examples

package examples

import (
	"path/filepath"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// The connections are dropped without being closed. A client without keepalive probes would wait
// forever for the next alert.
func TestAlertsContinueAfterConnectionsWereLost(t *testing.T) {
	installed.Require(t, "node", "node/node_modules/@grpc/grpc-js")
	n := startNetwork(t)
	n.addRelays()
	n.issueCertificate("alerts")
	alerts := n.watch(t, "node", filepath.Join(n.copyExample(t, "node"), "alerts.mjs"), "alerts", n.nodes[2].API)
	for i, merchant := range []string{"0102/4713", "0102/4714"} {
		transaction := []string{"A-1", "A-2"}[i]
		n.runAs("member-1", "check", "--subject", "payee.merchant="+merchant, "--transaction-id", transaction, "--amount", "9900", "--currency", "CNY")
		n.report("merchant", merchant)
		alerts.waitForLine(t, transaction+": listed, step_up instead of allow")
		n.dropConnections()
	}
}
