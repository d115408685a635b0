//go:build guides

package testnet

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// dir returns a node's own directory.
func (n *network) dir(name string) string {
	n.t.Helper()
	planned, err := n.planned(name)
	if err != nil {
		n.t.Fatal(err)
	}
	return planned.Dir
}

// startAndAwaitReady starts a node and waits until it is ready.
func (n *network) startAndAwaitReady(name string) {
	n.t.Helper()
	n.must(n.Start(name))
	n.must(n.AwaitReady(n.ctx, name))
}

func (n *network) copyPath(from, to string) {
	n.t.Helper()
	if out, err := exec.Command("cp", "-a", "--sparse=always", from, to).CombinedOutput(); err != nil {
		n.t.Fatalf("%v: %s", err, out)
	}
}

// serverID returns a node's Raft server id. The id changes whenever the node's data is rebuilt.
func (n *network) serverID(name string) string {
	n.t.Helper()
	return n.Node(name).Server()
}

// awaitVoters waits until the network has at least want voters.
func (n *network) awaitVoters(want int) {
	n.t.Helper()
	n.must(awaitVoters(n.ctx, n.client(hubName, ""), want))
}

func TestVoterWithOldBackupIsRebuilt(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 200)...)
	n.awaitEqualRoots()
	before := n.serverID("n2")
	n.must(n.Kill("n2"))
	data, backup := filepath.Join(n.dir("n2"), "data"), filepath.Join(t.TempDir(), "data")
	n.copyPath(data, backup)
	n.startAndAwaitReady("n2")
	last := n.report("member-1", "n2", risk.KindIP, testIPs(200, 1000)...)
	if last.Accepted != 1000 {
		t.Fatalf("result %+v", last)
	}
	n.awaitEqualRoots()
	n.must(n.Kill("n2"))
	n.must(os.RemoveAll(data))
	n.copyPath(backup, data)
	n.startAndAwaitReady("n2")
	if n.serverID("n2") == before {
		t.Errorf("n2 kept the server id %s, although its data directory was outdated", n.serverID("n2"))
	}
	for _, value := range []string{"198.18.0.7", "198.18.4.100"} {
		if answer := n.check("n2", "ip", value, last.Size); !answer.Listed {
			t.Errorf("%s is not listed after the rebuild: %v", value, answer)
		}
	}
	n.awaitEqualRoots()
	n.awaitVoters(3)
}

func TestLostDataDirectoryIsRebuilt(t *testing.T) {
	n := startWithShortElections(t, 3, 3)
	last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 200)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2"} { // n1 has founded the network
		before := n.serverID(name)
		n.must(n.Kill(name))
		n.must(os.RemoveAll(filepath.Join(n.dir(name), "data")))
		n.startAndAwaitReady(name)
		if n.serverID(name) == before {
			t.Errorf("%s kept the server id %s", name, n.serverID(name))
		}
		if answer := n.check(name, "ip", "198.18.0.7", last.Size); !answer.Listed {
			t.Errorf("%s answers %v", name, answer)
		}
		n.awaitEqualRoots()
		n.awaitVoters(3)
	}
}

// A node that has lost both its data and its anchor (a separate record of its progress) cannot know
// its earlier server ids. Even so, it must not reuse any of them.
func TestNodeWithoutDataGetsNewServerID(t *testing.T) {
	n := start(t, 3, 3)
	last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 50)...)
	n.awaitEqualRoots()
	for range 2 {
		before := n.serverID("n3")
		n.must(n.Kill("n3"))
		for _, name := range []string{"data", "anchor"} {
			n.must(os.RemoveAll(filepath.Join(n.dir("n3"), name)))
		}
		n.startAndAwaitReady("n3")
		if n.serverID("n3") == before {
			t.Errorf("n3 kept the server id %s, although it lost its data", before)
		}
		if answer := n.check("n3", "ip", "198.18.0.7", last.Size); !answer.Listed {
			t.Errorf("n3 answers %v", answer)
		}
		n.awaitEqualRoots()
		n.awaitVoters(3)
	}
}

// A node that starts without data knows no listings, so it must not answer checks until it has
// received the state.
func TestRebuiltNodeAnswersOnlyOnceItHasState(t *testing.T) {
	n := startWithShortElections(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 50)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2", "n3"} { // so that no node can send data to n3
		n.must(n.Kill(name))
	}
	n.must(os.RemoveAll(filepath.Join(n.dir("n3"), "data")))
	n.must(n.Start("n3"))
	n.wantNoDataError("n3", "member-2")
	for _, name := range []string{"n1", "n2"} {
		n.must(n.Start(name))
	}
	n.must(n.AwaitReady(n.ctx, "n3"))
	if answer := n.check("n3", "ip", "198.18.0.7", 0); !answer.Listed {
		t.Errorf("n3 is ready and answers %v", answer)
	}
}

// The anchor is a separate directory that records how far a node's data had advanced. Without it,
// the node cannot know whether its data is outdated.
func TestNodeWithoutAnchorIsRebuiltByOtherNodes(t *testing.T) {
	for name, damage := range map[string]func(n *network, anchor string){
		"missing": func(n *network, anchor string) { n.must(os.RemoveAll(anchor)) },
		"damaged": func(n *network, anchor string) { flipBit(n, filepath.Join(anchor, "head")) },
		"incarnation damaged": func(n *network, anchor string) {
			flipBit(n, filepath.Join(anchor, "incarnation"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := start(t, 3, 3)
			last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 50)...)
			n.awaitEqualRoots()
			n.must(n.Kill("n3"))
			damage(n, filepath.Join(n.dir("n3"), "anchor"))
			n.startAndAwaitReady("n3")
			if answer := n.check("n3", "ip", "198.18.0.7", last.Size); !answer.Listed {
				t.Errorf("n3 answers %v", answer)
			}
			n.awaitEqualRoots()
			n.awaitVoters(3)
		})
	}
}

// The node finds the damage even though no check reads the damaged data.
func TestDamagedTableIsFoundWhileNodeRuns(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(c *config.Config) {
		shortLog(c)
		c.Disk.VerifyEvery = time.Second
	}})
	n.truncateLog("n3")
	last := n.report("member-1", "n2", risk.KindIP, testIPs(0, 500)...)
	n.awaitEqualRoots()
	n.must(n.Kill("n3"))
	n.startAndAwaitReady("n3") // its data is now in the store's table files
	before := n.serverID("n3")
	n.damageTable("n3")
	n.waitUntil("n3 has a new server id", func() bool { return n.Node("n3").Server() != before })
	n.must(n.AwaitReady(n.ctx, "n3"))
	if answer := n.check("n3", "ip", "198.18.0.7", last.Size); !answer.Listed {
		t.Errorf("n3 answers %v", answer)
	}
	n.awaitEqualRoots()
}

func flipBit(n *network, file string) {
	text, err := os.ReadFile(file)
	n.must(err)
	text[len(text)/2] ^= 4
	n.must(os.WriteFile(file, text, 0o600))
}

func TestSwappedDirectoriesAreRefused(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 50)...)
	n.awaitEqualRoots()
	data2, data3 := filepath.Join(n.dir("n2"), "data"), filepath.Join(n.dir("n3"), "data")
	swap := func() {
		t.Helper()
		n.must(os.Rename(data2, data2+".x"))
		n.must(os.Rename(data3, data2))
		n.must(os.Rename(data2+".x", data3))
	}
	n.must(n.Kill("n2"))
	n.must(n.Kill("n3"))
	swap()
	for _, name := range []string{"n2", "n3"} {
		if err := n.Start(name); err == nil || !strings.Contains(err.Error(), "belongs to node") {
			t.Errorf("%s started in the other's directory: %v", name, err)
		}
	}
	swap()
	n.startAndAwaitReady("n2")
	n.startAndAwaitReady("n3")
	n.awaitEqualRoots()
}

func TestTwoProcessesCannotShareDataDirectory(t *testing.T) {
	n := start(t, 1, 1)
	err := n.Start("n1")
	if err == nil || !strings.Contains(err.Error(), "another process uses") {
		t.Errorf("a second n1 started: %v", err)
	}
	if answer := n.check("n1", "ip", "203.0.113.9", 0); answer.Advice != "allow" {
		t.Errorf("the first n1 no longer answers correctly: %v", answer)
	}
}
