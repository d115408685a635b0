//go:build guides

package node_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// fakeAuditNetwork lets an auditor read the ledgers of a simulated network; see node.FakeCluster.
type fakeAuditNetwork struct {
	audit.Network
	t       *testing.T
	address string
}

func (network fakeAuditNetwork) Ledger(n *risk.NodeRecord, key ledger.Verifier) *audit.Log {
	text, err := ledger.VerifierKey(key.Name(), n.LogKey.Bytes[:])
	if err != nil {
		network.t.Fatal(err)
	}
	log, err := audit.OpenLog(network.address+"/"+n.Name, text, network.TLS)
	if err != nil {
		network.t.Fatal(err)
	}
	return log
}

// The leader backdates a command by ten minutes. In a large network, only a few nodes cosign each
// ledger checkpoint. Their signatures must still prove the backdating, even if the auditor reads
// the ledger from the dishonest leader.
func TestAuditorDetectsBackdatingInLargeNetwork(t *testing.T) {
	t.Parallel()
	cluster := node.NewFakeCluster(t, 300, 5)
	server := httptest.NewUnstartedServer(cluster.Ledgers())
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	nodes := fakeAuditNetwork{audit.Network{TLS: server.Client().Transport.(*http.Transport).TLSClientConfig}, t, strings.TrimPrefix(server.URL, "https://")}
	leader := cluster.Members[0]
	monitors := map[string]*audit.Monitor{}
	for _, member := range []*node.Member{leader, cluster.Members[200]} {
		key, err := ledger.NewVerifier(cluster.Origin(), member.Record.LogKey.Bytes[:])
		if err != nil {
			t.Fatal(err)
		}
		monitor := &audit.Monitor{Log: nodes.Ledger(member.Record, key), Network: cluster.ID(), Dir: t.TempDir(), Nodes: nodes, Now: cluster.Now}
		monitors[member.Record.Name] = monitor
		defer monitor.Close()
	}
	pollMonitors := func() map[string][]audit.Alarm {
		cluster.Round(time.Second)
		alarmsByNode := map[string][]audit.Alarm{}
		for name, m := range monitors {
			alarms, err := m.Poll(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			alarmsByNode[name] = alarms
		}
		return alarmsByNode
	}
	for name, alarms := range pollMonitors() {
		if len(alarms) > 0 {
			t.Errorf("the monitor at %s raises alarms about an honest network: %v", name, alarms)
		}
	}
	cluster.AddLeaf(leader, cluster.Now().Add(-10*time.Minute))
	for name, alarms := range pollMonitors() {
		if len(alarms) != 1 {
			t.Fatalf("monitor at %s: got alarms %v, want one", name, alarms)
		}
		finding, err := audit.VerifyEvidence(alarms[0].Evidence, cluster.ID(), alarms[0].Leaf)
		if err != nil {
			t.Fatalf("the evidence of the monitor at %s for %q: %v", name, alarms[0].Text, err)
		}
		if finding.Kind != audit.Backdated || !slices.Equal(finding.Accused, []string{leader.Record.Name}) {
			t.Errorf("monitor at %s: got finding %s, want backdating by the leader", name, finding.Text)
		}
	}
}
