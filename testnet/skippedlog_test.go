//go:build guides

package testnet

import (
	"crypto/ed25519"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// corruptState stops a node and simulates the damage that release v0.1.0 causes in a network
// created with protocol 3. That release skips the entries that it cannot read. As a result, the
// Raft log is complete, but the state is empty and marked as up to date.
func (n *network) corruptState(name string) {
	n.t.Helper()
	_, lastIndex := n.Node(name).Log()
	term := n.Node(name).Status().Term
	var servers raft.Configuration
	for _, p := range n.Plan.Nodes {
		servers.Servers = append(servers.Servers, raft.Server{ID: raft.ServerID(n.serverID(p.Name)), Address: raft.ServerAddress(p.Raft)})
	}
	n.must(n.Kill(name))
	dir := filepath.Join(n.dir(name), "data", "state")
	n.must(os.RemoveAll(dir))
	state, err := store.Open(dir, store.Options{Logger: slog.New(slog.DiscardHandler)})
	n.must(err)
	key, now := ed25519.NewKeyFromSeed(make([]byte, 32)), time.Now().UnixMilli()
	signer := risk.Signer{Reporter: risk.ID{1}, Key: risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}.ID(), Algorithm: risk.Ed25519}
	signed, err := risk.Sign(&risk.Command{Network: risk.Hash{1}, Author: risk.ID{1}, Time: now, NotAfter: now + 1, Params: &risk.CloseEpoch{Epoch: 1}, Signers: []risk.Signer{signer}}, nil, key)
	n.must(err)
	entry := &risk.Entry{At: now, Signed: signed}
	for _, applied := range state.Apply([]store.Entry{
		{Index: lastIndex - 1, Term: term, Kind: store.Configuration, Data: raft.EncodeConfiguration(servers)},
		{Index: lastIndex, Term: term, Kind: store.Command, Data: entry.Encode()}}) {
		n.must(applied.Err)
	}
	if !state.IgnoredAllCommands() {
		n.t.Fatalf("the state is %+v, with leaves %d", state.Position(), state.Head().Size)
	}
	n.must(state.Close())
}

// An old release skipped all entries of the Raft log. The node must apply them when it restarts.
func TestNodeReplaysSkippedLog(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "", risk.KindIP, "192.0.2.1")
	n.awaitEqualRoots()
	serverID := n.serverID("n3")
	n.corruptState("n3")
	n.startAndAwaitReady("n3")
	if n.serverID("n3") != serverID {
		t.Errorf("the node continues as server %s, want %s", n.serverID("n3"), serverID)
	}
	n.awaitEqualRoots()
	n.wantWholeLedger("n3")
}

// If the Raft log has been truncated too, the node cannot repair itself. Its alarm must describe a
// remedy that works.
func TestAlarmWhenSkippedLogIsTruncated(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) {
		cfg.Raft.TrailingLogs, cfg.Raft.SnapshotThreshold, cfg.Raft.SnapshotInterval = 4, 8, 100*time.Millisecond
	}})
	for firstIndex := uint64(1); firstIndex == 1; firstIndex, _ = n.Node("n3").Log() {
		n.report("member-1", "n2", risk.KindIP, testIPs(0, 100)...)
	}
	n.corruptState("n3")
	n.must(n.Start("n3"))
	data := filepath.Join(n.dir("n3"), "data")
	alarms := strings.Join(n.Node("n3").Status().Alarms, "\n")
	for _, want := range []string{"a program older than the network's protocol", "delete only the directories state and raft in " + data} {
		if !strings.Contains(alarms, want) {
			t.Errorf("the alarms lack %q: %s", want, alarms)
		}
	}
	n.must(n.Kill("n3"))
	n.must(os.RemoveAll(filepath.Join(data, "state")))
	n.must(os.RemoveAll(filepath.Join(data, "raft")))
	n.startAndAwaitReady("n3")
	n.awaitEqualRoots()
}
