//go:build guides

package testnet

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// overwrite replaces the content of a node's files that match the patterns.
func (n *network) overwrite(name string, patterns ...string) {
	n.t.Helper()
	for _, pattern := range patterns {
		files, err := filepath.Glob(filepath.Join(n.dir(name), pattern))
		if n.must(err); len(files) == 0 {
			n.t.Fatalf("%s has no file %s", name, pattern)
		}
		for _, file := range files {
			n.must(os.WriteFile(file, []byte("damaged\n"), 0o600))
		}
	}
}

const manifestPattern = "data/state/state-*/MANIFEST"

func TestNodeRebuildsItselfIfItsStateAndItsAnchorAreDamaged(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortElections})
	for i, damaged := range [][]string{
		{"data/incarnation"},
		{"anchor/incarnation"},
		{"anchor/head"},
		{"data/incarnation", "data/peers.json", "anchor/incarnation", "anchor/head"},
	} {
		last := n.report("member-1", "n2", risk.KindIP, testIPs(i, 1)...)
		n.awaitEqualRoots()
		before := n.Node("n3").Server()
		n.must(n.Kill("n3"))
		n.overwrite("n3", append(damaged, manifestPattern)...)
		n.startAndAwaitReady("n3")
		if n.Node("n3").Server() == before {
			t.Errorf("%s: n3 has kept its server id", damaged)
		}
		if answer := n.check("n3", "ip", testIPs(i, 1)[0], last.Size); !answer.Listed {
			t.Errorf("%s: n3 answers %v", damaged, answer)
		}
		n.must(n.awaitPlannedVoters(n.ctx))
	}
}

// The damaged list is still valid JSON, but names a voter that does not exist.
func TestDamagedListOfPeersDoesNotBlockARebuild(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortElections})
	n.awaitEqualRoots()
	n.must(n.Kill("n3"))
	peersFile := filepath.Join(n.dir("n3"), "anchor", "peers.json")
	peers, err := os.ReadFile(peersFile)
	n.must(err)
	n.must(os.WriteFile(peersFile, bytes.Replace(peers, []byte(`"n2"`), []byte(`"o2"`), 1), 0o600))
	n.overwrite("n3", "anchor/head")
	n.must(n.start(n.ctx, "n3"))
	n.must(n.AwaitReady(n.ctx, "n3"))
}

func TestSoleNodeWithDamagedFilesNamesTheCure(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Voters: 1})
	n.must(n.Kill("n1"))
	n.overwrite("n1", "anchor/head", "data/incarnation", manifestPattern)
	if err := n.Start("n1"); err == nil || !strings.Contains(err.Error(), "risknet node restore") {
		t.Errorf("the start ends with %v, want the command that restores a backup", err)
	}
}

// tablesForCompaction is the number of new tables at which badger starts a compaction.
const tablesForCompaction = 5

// countNewTables counts the tables in level 0. Those from a snapshot or a compaction are in deeper levels.
func (n *network) countNewTables(dir string) (count int) {
	n.t.Helper()
	file, err := os.Open(filepath.Join(dir, badger.ManifestFilename))
	n.must(err)
	defer file.Close()
	manifest, _, err := badger.ReplayManifestFile(file, 0, badger.DefaultOptions(dir))
	n.must(err)
	for _, table := range manifest.Tables {
		if table.Level == 0 {
			count++
		}
	}
	return count
}

// loseTables stops a node, and arranges that its next compaction cannot create its files. Each stop
// leaves one table, so the compaction begins soon after the next start.
func (n *network) loseTables(name string) {
	n.t.Helper()
	state := filepath.Join(n.dir(name), "data", "state", "state-*")
	for i := 0; ; i++ {
		n.report("hub", "n1", risk.KindIP, testIPs(10*i, 10)...)
		n.awaitEqualRoots()
		n.must(n.Kill(name))
		tables, err := filepath.Glob(filepath.Join(state, "*.sst"))
		n.must(err)
		if len(tables) > 0 && n.countNewTables(filepath.Dir(tables[0])) >= tablesForCompaction {
			var lastID int
			_, err := fmt.Sscanf(filepath.Base(tables[len(tables)-1]), "%d.sst", &lastID)
			n.must(err)
			n.must(os.Mkdir(filepath.Join(filepath.Dir(tables[0]), fmt.Sprintf("%06d.sst", lastID+1)), 0o700))
			return
		}
		n.startAndAwaitReady(name)
	}
}

func TestNodeThatLosesATableSaysSoAndRebuildsItself(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortLog})
	n.truncateLog("n3")
	before := n.Node("n3").Server()
	n.loseTables("n3")
	alarm := &logWatcher{words: [][]byte{[]byte("alarm"), []byte(store.ErrDamaged.Error())}, done: make(chan struct{})}
	n.Log = slog.New(slog.NewTextHandler(alarm, nil))
	n.must(n.Start("n3"))
	select {
	case <-alarm.done:
	case <-n.ctx.Done():
		t.Fatal("n3 raises no alarm")
	}
	n.waitUntil("n3 begins another incarnation", func() bool { return n.Node("n3").Server() != before })
	n.must(n.AwaitReady(n.ctx, "n3"))
	n.awaitEqualRoots()
	if answer := n.check("n3", "ip", testIPs(3, 1)[0], 0); !answer.Listed {
		t.Errorf("a listed address: n3 answers %v", answer)
	}
	if answer := n.check("n3", "ip", testIPs(5000, 1)[0], 0); answer.Advice != risk.Allow.String() {
		t.Errorf("an address that is not listed: n3 answers %v", answer)
	}
}

func TestSoleNodeThatLosesATableKeepsItsFiles(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Voters: 1, Tune: shortLog})
	n.truncateLog("n1")
	n.loseTables("n1")
	cfg, err := config.Load(filepath.Join(n.dir("n1"), "node.yaml"))
	n.must(err)
	for range 2 {
		err := node.Serve(n.ctx, cfg, node.Environment{}, n.Log, nil)
		if err == nil || !strings.Contains(err.Error(), "risknet node restore") {
			t.Fatalf("the node ends with %v, want the command that restores a backup", err)
		}
	}
	for _, kept := range []string{"state/CURRENT", "raft/mark"} {
		if _, err := os.Stat(filepath.Join(cfg.Data, kept)); err != nil {
			t.Error(err)
		}
	}
}
