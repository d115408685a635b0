//go:build guides

package testnet

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

func (n *network) loadConfig(name string) config.Config {
	n.t.Helper()
	planned, err := n.planned(name)
	n.must(err)
	cfg, err := config.Load(planned.Config)
	n.must(err)
	return cfg
}

// A network is recovered from n1 alone, and then the other nodes start with their old data. While
// only n2 is back, it cannot confirm that n1 is the leader. Once n3 is back too, the two form a
// majority of the old network, which causes a split brain. Each node's alarm must suggest a command
// that resolves it.
func TestSplitBrainAfterRecoveryReportsRemedy(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 5)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2", "n3"} {
		n.must(n.Kill(name))
	}
	_, err := node.Recover(n.ctx, n.loadConfig("n1"), node.RecoverOptions{}, slog.New(slog.DiscardHandler))
	n.must(err)
	n.startAndAwaitReady("n1")
	hasRemedy := func(row *apiv1.StatusRow, text string) bool {
		alarms := strings.Join(row.Alarms, "\n")
		return strings.Contains(alarms, text) && strings.Contains(alarms, "risknet node rejoin --config node.yaml --yes")
	}
	n.must(n.Start("n2"))
	n.awaitStatus("n1", "n2 reports why it has no leader", func(rows map[string]*apiv1.StatusRow) bool {
		return hasRemedy(rows["n2"], "too few of the voters that this node knows confirm it")
	})
	n.must(n.Start("n3"))
	n.awaitStatus("n1", "all nodes report two networks, and their checks are stale", func(rows map[string]*apiv1.StatusRow) bool {
		for _, row := range rows {
			if !hasRemedy(row, "two networks run under one name") || row.AgeMs < 1e12 {
				return false
			}
		}
		return true
	})
	n.must(n.Kill("n2"))
	n.must(n.Kill("n3"))
	// Recover must refuse, because the network is still running.
	if _, err := node.Recover(n.ctx, n.loadConfig("n3"), node.RecoverOptions{}, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "the network is still running") {
		t.Errorf("a third network was created beside a running one: %v", err)
	}
	for _, name := range []string{"n2", "n3"} {
		info, err := node.Rejoin(n.ctx, n.loadConfig(name))
		if err != nil || info.Commands != 0 {
			t.Fatalf("Rejoin(%s) = %+v, %v; want no commands and no error", name, info, err)
		}
	}
	n.startAndAwaitReady("n2")
	n.startAndAwaitReady("n3")
	n.awaitVoters(3)
	n.awaitStatus("n1", "no alarm is left", func(rows map[string]*apiv1.StatusRow) bool {
		return len(rows["n1"].Alarms)+len(rows["n2"].Alarms)+len(rows["n3"].Alarms) == 0
	})
	n.awaitEqualRoots()
}

// logBuffer collects the log output of nodes.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *logBuffer) contains(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}

// After a recovery, one voter returns with old data and the third node is lost. Too few nodes
// remain to rebuild the voter automatically, so it must suggest a command that lets it rejoin.
func TestVoterWithOldBackupRejoinsRecoveredNetwork(t *testing.T) {
	n := start(t, 3, 3)
	n.must(n.Kill("n2"))
	data, oldData := filepath.Join(n.dir("n2"), "data"), filepath.Join(t.TempDir(), "data")
	n.copyPath(data, oldData)
	n.startAndAwaitReady("n2")
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 5)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2", "n3"} {
		n.must(n.Kill(name))
	}
	n.must(os.RemoveAll(data))
	n.copyPath(oldData, data)
	_, err := node.Recover(n.ctx, n.loadConfig("n1"), node.RecoverOptions{}, slog.New(slog.DiscardHandler))
	n.must(err)
	n.startAndAwaitReady("n1")

	ctx, stop := context.WithCancel(n.ctx)
	defer stop()
	log, done := &logBuffer{}, make(chan error, 1)
	go func() {
		done <- node.Serve(ctx, n.loadConfig("n2"), node.Environment{}, slog.New(slog.NewTextHandler(log, nil)), nil)
	}()
	n.waitUntil("n2 reports what to do", func() bool { return log.contains("risknet node rejoin --config node.yaml --yes") })
	stop()
	if err := <-done; err == nil {
		t.Error("Serve returned nil for a node with untrusted data, want an error")
	}
	_, err = node.Rejoin(n.ctx, n.loadConfig("n2"))
	n.must(err)
	n.startAndAwaitReady("n2")
	n.awaitEqualRoots()
}
