package testnet

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// dir is a node's own directory.
func (n *network) dir(name string) string {
	n.t.Helper()
	planned, err := n.planned(name)
	if err != nil {
		n.t.Fatal(err)
	}
	return planned.Dir
}

func (n *network) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// restart starts a node and waits until it is ready.
func (n *network) restart(name string) {
	n.t.Helper()
	n.must(n.Start(name))
	n.must(n.AwaitReady(n.ctx, name))
}

func (n *network) copy(from, to string) {
	n.t.Helper()
	if out, err := exec.Command("cp", "-a", "--sparse=always", from, to).CombinedOutput(); err != nil {
		n.t.Fatalf("%v: %s", err, out)
	}
}

// server is the id under which a node takes part in raft.
func (n *network) server(name string) string {
	n.t.Helper()
	return n.Node(name).Server()
}

// awaitVoters waits until so many nodes vote.
func (n *network) awaitVoters(want int) {
	n.t.Helper()
	n.must(awaitVoters(n.ctx, n.client(hubName, ""), want))
}

func TestVoterWithOldBackupIsRebuilt(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, values(0, 200)...)
	n.awaitEqualRoots()
	before := n.server("n2")
	n.must(n.Kill("n2"))
	data, backup := filepath.Join(n.dir("n2"), "data"), filepath.Join(t.TempDir(), "data")
	n.copy(data, backup)
	n.restart("n2")
	last := n.report("member-1", "n2", risk.KindIP, values(200, 1000)...)
	if last.Accepted != 1000 {
		t.Fatalf("result %+v", last)
	}
	n.awaitEqualRoots()
	n.must(n.Kill("n2"))
	n.must(os.RemoveAll(data))
	n.copy(backup, data)
	n.restart("n2")
	if n.server("n2") == before {
		t.Errorf("n2 goes on as %s, although its directory was old", n.server("n2"))
	}
	for _, value := range []string{"198.18.0.7", "198.18.4.100"} {
		if a := n.check("n2", "ip", value, last.Size); !a.Listed {
			t.Errorf("%s is answered %v from the lost past", value, a)
		}
	}
	n.awaitEqualRoots()
	n.awaitVoters(3)
}

func TestLostDataDirectoryIsRebuilt(t *testing.T) {
	n := startQuick(t, 3, 3)
	last := n.report("member-1", "n2", risk.KindIP, values(0, 200)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2"} { // n1 is the founder
		before := n.server(name)
		n.must(n.Kill(name))
		n.must(os.RemoveAll(filepath.Join(n.dir(name), "data")))
		n.restart(name)
		if n.server(name) == before {
			t.Errorf("%s goes on as %s", name, n.server(name))
		}
		if a := n.check(name, "ip", "198.18.0.7", last.Size); !a.Listed {
			t.Errorf("%s answers %v", name, a)
		}
		n.awaitEqualRoots()
		n.awaitVoters(3)
	}
}

// A node that lost its anchor too cannot know which lives it has lived, and must
// not go on under one of them.
func TestNodeWithoutDataGetsNewServerID(t *testing.T) {
	n := start(t, 3, 3)
	last := n.report("member-1", "n2", risk.KindIP, values(0, 50)...)
	n.awaitEqualRoots()
	for range 2 {
		before := n.server("n3")
		n.must(n.Kill("n3"))
		for _, name := range []string{"data", "anchor"} {
			n.must(os.RemoveAll(filepath.Join(n.dir("n3"), name)))
		}
		n.restart("n3")
		if n.server("n3") == before {
			t.Errorf("n3 goes on as %s with an empty disk", before)
		}
		if a := n.check("n3", "ip", "198.18.0.7", last.Size); !a.Listed {
			t.Errorf("n3 answers %v", a)
		}
		n.awaitEqualRoots()
		n.awaitVoters(3)
	}
}

// A node that has only just begun has heard of nothing, so it says nothing.
func TestRebuiltNodeAnswersOnlyOnceItHasState(t *testing.T) {
	n := startQuick(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, values(0, 50)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2", "n3"} { // nobody is left to bring it up to date
		n.must(n.Kill(name))
	}
	n.must(os.RemoveAll(filepath.Join(n.dir("n3"), "data")))
	n.must(n.Start("n3"))
	n.wantNoAnswer("n3", "member-2")
	for _, name := range []string{"n1", "n2"} {
		n.must(n.Start(name))
	}
	n.must(n.AwaitReady(n.ctx, "n3"))
	if a := n.check("n3", "ip", "198.18.0.7", 0); !a.Listed {
		t.Errorf("n3 is ready and answers %v", a)
	}
}

func TestNodeWithoutAnchorIsRebuiltByOtherNodes(t *testing.T) {
	for name, harm := range map[string]func(n *network, anchor string){
		"missing": func(n *network, anchor string) { n.must(os.RemoveAll(anchor)) },
		"damaged": func(n *network, anchor string) { flip(n, filepath.Join(anchor, "head")) },
		"incarnation damaged": func(n *network, anchor string) {
			flip(n, filepath.Join(anchor, "incarnation"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := start(t, 3, 3)
			last := n.report("member-1", "n2", risk.KindIP, values(0, 50)...)
			n.awaitEqualRoots()
			n.must(n.Kill("n3"))
			harm(n, filepath.Join(n.dir("n3"), "anchor"))
			n.restart("n3")
			if a := n.check("n3", "ip", "198.18.0.7", last.Size); !a.Listed {
				t.Errorf("n3 answers %v", a)
			}
			n.awaitEqualRoots()
			n.awaitVoters(3)
		})
	}
}

// No check reads the damaged data, and the node finds the damage anyway.
func TestDamagedTableIsFoundWhileNodeRuns(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(c *node.Config) {
		c.Disk.VerifyEvery = time.Second
	}})
	last := n.report("member-1", "n2", risk.KindIP, values(0, 500)...)
	n.awaitEqualRoots()
	n.must(n.Kill("n3"))
	n.restart("n3") // now what it holds is in tables
	before := n.server("n3")
	n.damageTable("n3")
	n.until("n3 begins another life", func() bool { return n.Node("n3").Server() != before })
	n.must(n.AwaitReady(n.ctx, "n3"))
	if a := n.check("n3", "ip", "198.18.0.7", last.Size); !a.Listed {
		t.Errorf("n3 answers %v", a)
	}
	n.awaitEqualRoots()
}

func flip(n *network, file string) {
	text, err := os.ReadFile(file)
	n.must(err)
	text[len(text)/2] ^= 4
	n.must(os.WriteFile(file, text, 0o600))
}

func TestSwappedDirectoriesAreRefused(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, values(0, 50)...)
	n.awaitEqualRoots()
	a, b := filepath.Join(n.dir("n2"), "data"), filepath.Join(n.dir("n3"), "data")
	swap := func() {
		t.Helper()
		n.must(os.Rename(a, a+".x"))
		n.must(os.Rename(b, a))
		n.must(os.Rename(a+".x", b))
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
	n.restart("n2")
	n.restart("n3")
	n.awaitEqualRoots()
}

func TestTwoProcessesCannotShareDataDirectory(t *testing.T) {
	n := start(t, 1, 1)
	err := n.Start("n1")
	if err == nil || !strings.Contains(err.Error(), "another process uses") {
		t.Errorf("a second n1 started: %v", err)
	}
	if a := n.check("n1", "ip", "203.0.113.9", 0); a.Advice != "allow" {
		t.Errorf("the first one suffered: %v", a)
	}
}
