//go:build guides

package testnet

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// shortLog makes nodes truncate their logs after a few entries.
func shortLog(c *config.Config) {
	shortElections(c)
	c.Raft.TrailingLogs, c.Raft.SnapshotThreshold, c.Raft.SnapshotInterval = 16, 8, 100*time.Millisecond
}

// truncateLog sends reports until a node with shortLog can no longer rebuild its state from its log.
func (n *network) truncateLog(name string) {
	n.t.Helper()
	for first := uint64(1); first <= 1; first, _ = n.Node(name).Log() {
		n.report("hub", "n1", risk.KindIP, testIPs(9000, 1)...)
	}
}

// killOnceAnchored waits until the anchor, which is saved in the background, has the node's ledger size.
func (n *network) killOnceAnchored(name string) {
	n.t.Helper()
	size := n.Node(name).Head().Size
	n.waitUntil(name+" has saved its anchor", func() bool {
		text, _ := os.ReadFile(filepath.Join(n.dir(name), "anchor", "head")) // a missing file fails to parse
		anchor, err := ledger.ParseAnchor(text)
		return err == nil && anchor.Size >= size
	})
	n.must(n.Kill(name))
}

func (n *network) remove(name, path string) {
	n.t.Helper()
	n.must(os.RemoveAll(filepath.Join(n.dir(name), path)))
}

func (n *network) wantListedAt(name string, addresses []string) {
	n.t.Helper()
	for _, address := range addresses {
		if answer := n.check(name, "ip", address, 0); !answer.Listed {
			n.t.Errorf("%s: %s answers %v", address, name, answer)
		}
	}
}

func (n *network) wantStartToAdviseRecovery(name string) {
	n.t.Helper()
	if err := n.Start(name); err == nil || !strings.Contains(err.Error(), "risknet cluster recover") {
		n.t.Fatalf("the start ends with %v, want the advice to recover", err)
	}
}

func (n *network) recoverAndStart(name string) {
	n.t.Helper()
	_, err := node.Recover(n.ctx, n.loadConfig(name), node.RecoverOptions{}, n.Log)
	n.must(err)
	n.startAndAwaitReady(name)
}

func TestSoleNodeRebuildsItsStateFromItsLog(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Voters: 1, Tune: func(c *config.Config) { c.Disk.VerifyEvery = time.Second }})
	n.report("hub", "n1", risk.KindIP, testIPs(0, 5)...)
	server := n.serverID("n1")
	for name, damage := range map[string]func(){
		"manifest":        func() { n.overwrite("n1", manifestPattern) },
		"table":           func() { n.damageTable("n1") },
		"missing CURRENT": func() { n.remove("n1", "data/state/CURRENT") },
		"missing state":   func() { n.remove("n1", "data/state") },
	} {
		t.Log(name)
		n.must(n.Stop())
		damage()
		n.startAndAwaitReady("n1")
		n.wantListedAt("n1", testIPs(0, 5))
	}
	running := n.Node("n1")
	n.damageTable("n1")
	n.waitUntil("the running node is reopened", func() bool { return n.Node("n1") != running })
	n.must(n.AwaitReady(n.ctx, "n1"))
	n.wantListedAt("n1", testIPs(0, 5))
	if n.serverID("n1") != server {
		t.Error("the node has a new incarnation, although its log was intact")
	}
}

func TestLogIsNotReplayedIfDivergedOrRolledBack(t *testing.T) {
	t.Parallel()
	editAnchor := func(n *network, edit func(*ledger.Anchor)) {
		path := filepath.Join(n.dir("n1"), "anchor", "head")
		text, err := os.ReadFile(path)
		n.must(err)
		anchor, err := ledger.ParseAnchor(text)
		n.must(err)
		edit(&anchor)
		text, err = anchor.MarshalBinary()
		n.must(err)
		n.must(os.WriteFile(path, text, 0o600))
	}
	for name, prepare := range map[string]func(n *network){
		"rolled back":     func(n *network) { editAnchor(n, func(a *ledger.Anchor) { a.LogIndex += 10 }) },
		"another history": func(n *network) { editAnchor(n, func(a *ledger.Anchor) { a.Root[0]++ }) },
		"diverged": func(n *network) {
			n.must(os.WriteFile(filepath.Join(n.dir("n1"), "data", "doubt"), []byte("it has diverged, signs nothing more"), 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := startWithOptions(t, Options{Nodes: 1, Voters: 1})
			n.must(n.Stop())
			prepare(n)
			n.overwrite("n1", manifestPattern)
			n.wantStartToAdviseRecovery("n1")
			if _, err := node.Recover(n.ctx, n.loadConfig("n1"), node.RecoverOptions{}, n.Log); err == nil || !strings.Contains(err.Error(), "risknet node restore") {
				t.Errorf("the recovery ends with %v, want the advice to restore a backup", err)
			}
			if moved, _ := filepath.Glob(filepath.Join(n.dir("n1"), "data", "aside-*")); len(moved) > 0 {
				t.Errorf("data was moved to %s", moved)
			}
		})
	}
}

func TestSoleVoterThatLosesItsLogIsRecoveredFromItsState(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 2, Voters: 1})
	for i, damage := range []func(){
		func() { n.overwrite("n1", "data/raft/meta") },
		func() { n.overwrite("n1", "data/raft/*.wal") },
		func() { n.remove("n1", "data/raft") },
	} {
		n.report("hub", "n1", risk.KindIP, testIPs(i, 1)...)
		n.awaitEqualRoots()
		server := n.serverID("n1")
		n.must(n.Kill("n1"))
		damage()
		n.wantStartToAdviseRecovery("n1")
		n.recoverAndStart("n1")
		n.wantListedAt("n1", testIPs(0, i+1))
		if n.serverID("n1") == server {
			t.Errorf("case %d: the node has kept its incarnation without its votes", i)
		}
	}
	// The member follows without a rejoin. The first report can arrive in its third snapshot in a row,
	// which makes it reopen. The second shows that it still follows after that.
	for i := range 2 {
		n.report("hub", "n1", risk.KindIP, testIPs(10+i, 1)...)
		n.awaitEqualRoots()
	}
}

func TestRecoveryWithoutLogRefusesAnOldState(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Voters: 1})
	n.must(n.Stop())
	state, older := filepath.Join(n.dir("n1"), "data", "state"), filepath.Join(t.TempDir(), "state")
	n.copyPath(state, older)
	n.startAndAwaitReady("n1")
	n.report("hub", "n1", risk.KindIP, testIPs(0, 1)...)
	n.must(n.Stop())
	n.remove("n1", "data/state")
	n.copyPath(older, state)
	n.overwrite("n1", "data/raft/mark")
	if _, err := node.Recover(n.ctx, n.loadConfig("n1"), node.RecoverOptions{}, n.Log); err == nil || !strings.Contains(err.Error(), "--without-it") {
		t.Fatalf("the recovery ends with %v, want a refusal", err)
	}
	_, err := node.Recover(n.ctx, n.loadConfig("n1"), node.RecoverOptions{AcceptLoss: true}, n.Log)
	n.must(err)
}

func TestTruncatedLogAddsItsCommandsToABackup(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Voters: 1, Tune: shortLog})
	n.truncateLog("n1")
	backup, err := os.Create(filepath.Join(t.TempDir(), "n1.backup"))
	n.must(err)
	defer backup.Close()
	_, err = n.client("hub", "n1").Backup(n.ctx, backup)
	n.must(err)
	n.report("hub", "n1", risk.KindIP, testIPs(0, 5)...)
	n.must(n.Stop())
	n.remove("n1", "data/state")
	n.wantStartToAdviseRecovery("n1")

	raftDir, saved := filepath.Join(n.dir("n1"), "data", "raft"), filepath.Join(n.dir("n1"), "saved")
	n.must(os.Rename(raftDir, saved))
	_, err = backup.Seek(0, io.SeekStart)
	n.must(err)
	_, err = node.Restore(n.ctx, n.loadConfig("n1"), backup)
	n.must(err)
	n.must(os.Rename(saved, raftDir))
	n.recoverAndStart("n1")
	n.wantListedAt("n1", testIPs(0, 5))
}

func TestMajorityWithDamagedStatesNeedsNoOperator(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortElections})
	n.report("hub", "n1", risk.KindIP, testIPs(0, 5)...)
	n.awaitEqualRoots()
	n.must(n.Stop())
	for _, name := range []string{"n2", "n3"} {
		n.damageTable(name)
		n.must(n.start(n.ctx, name))
	}
	n.must(n.AwaitReady(n.ctx, "n2"))
	n.wantListedAt("n2", testIPs(0, 5))
}

func TestMissingStateOrLogIsRebuiltFromPeers(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortLog})
	n.truncateLog("n3")
	for _, lost := range []string{"data/state", "data/raft"} {
		server := n.serverID("n3")
		n.killOnceAnchored("n3")
		n.remove("n3", lost)
		n.startAndAwaitReady("n3")
		if n.serverID("n3") == server {
			t.Errorf("without %s, the node has kept its incarnation", lost)
		}
		n.must(n.awaitPlannedVoters(n.ctx))
		n.awaitEqualRoots()
	}
}

// The network is recovered from n1, which lacks one command.
func TestRejoinWithUnreadableStateReportsLostCommands(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortElections})
	n.awaitEqualRoots()
	n.killOnceAnchored("n1")
	last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 5)...)
	n.awaitNodeSize("n2", last.Size)
	n.awaitNodeSize("n3", last.Size)
	n.must(n.Stop())
	n.overwrite("n1", manifestPattern)
	n.overwrite("n2", manifestPattern)
	n.overwrite("n3", manifestPattern, "data/raft/meta")
	n.recoverAndStart("n1")
	if info, err := node.Rejoin(n.ctx, n.loadConfig("n2")); err != nil || len(info.OwnCommands) != 1 || info.IsIncomplete {
		t.Fatalf("with a complete log: %+v, %v; want the lost command", info, err)
	}
	if info, err := node.Rejoin(n.ctx, n.loadConfig("n3")); err != nil || !info.IsIncomplete {
		t.Fatalf("without a log: %+v, %v; want a warning", info, err)
	}
	n.startAndAwaitReady("n2")
	n.startAndAwaitReady("n3")
	n.awaitVoters(3)
	n.awaitEqualRoots()
}

// A ready node may be unable to serve its ledger, for example while it fetches the older entries after its own rejoin.
func TestRejoinReadsTheLedgerFromAnyReadyNode(t *testing.T) {
	t.Parallel()
	for _, unreadable := range []string{"n1", "n2"} {
		t.Run(unreadable, func(t *testing.T) {
			t.Parallel()
			n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortElections})
			n.awaitEqualRoots()
			n.killOnceAnchored(unreadable)
			path := filepath.Join(n.dir(unreadable), "node.yaml")
			config, err := os.ReadFile(path)
			n.must(err)
			address := n.loadConfig(unreadable).Listen.HTTP
			n.must(os.WriteFile(path, []byte(strings.ReplaceAll(string(config), address, "127.0.0.1:0")), 0o600))
			n.startAndAwaitReady(unreadable)
			n.killOnceAnchored("n3")
			last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 5)...)
			n.awaitNodeSize("n1", last.Size)
			n.awaitNodeSize("n2", last.Size)

			info, err := node.Rejoin(n.ctx, n.loadConfig("n3"))
			if err != nil || info.Commands != 0 || info.IsIncomplete {
				t.Fatalf("got %+v, %v; want no lost command", info, err)
			}
			n.startAndAwaitReady("n3")
			n.awaitNodeSize("n3", last.Size)
		})
	}
}
