//go:build guides

package testnet

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// A recovery restarts a lost network from the data of one node. An acknowledged command may be only
// in that node's Raft log, and not yet in its state. So Inspect must show the operator where the
// log ends. Also, Recover must contact every node named in the state, even if the address lists
// (peers.json) are lost.
func TestRecoveryReadsLogAndAsksOtherNodes(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 20)...)
	n.awaitEqualRoots()
	n.must(n.Kill("n3"))
	state, older := filepath.Join(n.dir("n3"), "data", "state"), t.TempDir()
	n.must(os.CopyFS(older, os.DirFS(state)))
	n.startAndAwaitReady("n3")
	n.report("member-1", "n2", risk.KindIP, testIPs(20, 20)...)
	n.awaitEqualRoots()
	n.must(n.Kill("n3"))
	n.must(os.RemoveAll(state))
	n.must(os.CopyFS(state, os.DirFS(older)))

	configOf := func(name string) config.Config {
		planned, err := n.planned(name)
		n.must(err)
		cfg, err := config.Load(planned.Config)
		n.must(err)
		return cfg
	}
	cfg := configOf("n3")
	for _, dir := range []string{cfg.Anchor, cfg.Data} {
		n.must(os.Remove(filepath.Join(dir, "peers.json")))
	}
	cfg.Founding = ""
	n.awaitLeader() // without a leader the network counts as down
	info, err := node.Recover(n.ctx, cfg, node.RecoverOptions{}, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "the network is still running") || info.Asked.Nodes != 2 || info.Asked.Answered != 2 {
		t.Errorf("recovery while the network is running: %+v, %v", info.Asked, err)
	}
	n.must(n.Kill("n1"))
	n.must(n.Kill("n2"))
	upToDate, err := node.Inspect(n.ctx, configOf("n2"))
	n.must(err)
	inspected, err := node.Inspect(n.ctx, cfg) // Inspect also contacts the other nodes
	n.must(err)
	if inspected.Asked != (node.PeerSurvey{Nodes: 2}) {
		t.Errorf("inspection while the network is down: %+v", inspected.Asked)
	}
	if inspected.State.Index >= upToDate.State.Index || inspected.Last != inspected.Log || inspected.Last.Index < upToDate.State.Index || inspected.Last.Term != upToDate.Last.Term {
		t.Errorf("node with the older state: %+v; up-to-date node: %+v", inspected, upToDate)
	}
	recovered, err := node.Recover(n.ctx, cfg, node.RecoverOptions{}, slog.New(slog.DiscardHandler))
	if err != nil || recovered.Listings != 40 {
		t.Errorf("the recovered node has %d listings of 40, %v", recovered.Listings, err)
	}
}

// All voters are lost, and the non-voters have more data than the last backup. A recovery from this
// backup reports the data that would be lost, and can fetch it.
func TestRecoveryFetchesNewerDataFromOtherNode(t *testing.T) {
	n := start(t, 5, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 20)...)
	n.awaitEqualRoots()
	backup, err := os.Create(filepath.Join(t.TempDir(), "n1.backup"))
	n.must(err)
	defer backup.Close()
	_, err = n.client("hub", "n1").Backup(n.ctx, backup)
	n.must(err)
	n.report("member-1", "n2", risk.KindIP, testIPs(20, 20)...)
	n.awaitEqualRoots()
	for _, name := range []string{"n1", "n2", "n3"} {
		n.must(n.Kill(name))
		n.deleteData(name)
	}
	planned, err := n.planned("n1")
	n.must(err)
	cfg, err := config.Load(planned.Config)
	n.must(err)
	_, err = backup.Seek(0, io.SeekStart)
	n.must(err)
	restored, err := node.Restore(n.ctx, cfg, backup)
	n.must(err)

	log, fullSize := slog.New(slog.DiscardHandler), n.Node("n4").Head().Size
	inspected, err := node.Inspect(n.ctx, cfg)
	n.must(err)
	if m := inspected.MissingData; m.Size != fullSize || m.Leaves != fullSize-restored.Size || m.Forked || m.Since.IsZero() || m.Cosigners == "" {
		t.Errorf("the backup has %d ledger entries and Inspect reports %+v as missing, but n4 has %d entries", restored.Size, m, fullSize)
	}
	// If the requests to the other nodes are interrupted, the recovery must stop.
	interrupted, interrupt := context.WithCancel(n.ctx)
	interrupt()
	if _, err := node.Recover(interrupted, cfg, node.RecoverOptions{}, log); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted recovery returns %v", err)
	}
	if _, err := node.Recover(n.ctx, cfg, node.RecoverOptions{}, log); err == nil || !strings.Contains(err.Error(), "--fetch-from "+inspected.MissingData.Node) {
		t.Errorf("the recovery returns %v, want a hint to use --fetch-from", err)
	}
	if _, err := node.Recover(n.ctx, cfg, node.RecoverOptions{FetchFrom: "n3"}, log); err == nil {
		t.Error("fetching from a stopped node succeeded, want an error")
	}
	if again, err := node.Inspect(n.ctx, cfg); err != nil || again.Size != restored.Size {
		t.Errorf("after the refusals the node has %d ledger entries, %v", again.Size, err)
	}
	recovered, err := node.Recover(n.ctx, cfg, node.RecoverOptions{FetchFrom: "n5"}, log)
	n.must(err)
	if recovered.Listings != 40 || recovered.Size != fullSize {
		t.Errorf("the recovered node has %d of 40 listings, and %d of %d ledger entries", recovered.Listings, recovered.Size, fullSize)
	}
	again, err := node.Recover(n.ctx, cfg, node.RecoverOptions{FetchFrom: "n5"}, log) // repeated, as after a crash
	if err != nil || again.Size != fullSize {
		t.Errorf("the repeated recovery results in %d ledger entries, %v", again.Size, err)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		n.must(n.Start(name))
	}
	n.awaitEqualRoots()
}

// A node claims to have newer data, but no other node confirms this. The claim may be false, so the
// recovery names the node and continues.
func TestUnconfirmedSizeDoesNotStopRecovery(t *testing.T) {
	n := start(t, 4, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 20)...)
	n.awaitEqualRoots()
	backup, err := os.Create(filepath.Join(t.TempDir(), "n1.backup"))
	n.must(err)
	defer backup.Close()
	_, err = n.client("hub", "n1").Backup(n.ctx, backup)
	n.must(err)
	n.report("member-1", "n2", risk.KindIP, testIPs(20, 20)...)
	n.awaitEqualRoots()
	for _, name := range n.runningNames() {
		n.must(n.Kill(name))
	}
	n.deleteData("n1")
	planned, err := n.planned("n4")
	n.must(err)
	cfg, err := config.Load(planned.Config)
	n.must(err)
	if err := os.Remove(filepath.Join(cfg.Data, "cosigned")); !errors.Is(err, fs.ErrNotExist) {
		n.must(err)
	}
	n.must(n.Start("n4"))
	planned, err = n.planned("n1")
	n.must(err)
	cfg, err = config.Load(planned.Config)
	n.must(err)
	_, err = backup.Seek(0, io.SeekStart)
	n.must(err)
	restored, err := node.Restore(n.ctx, cfg, backup)
	n.must(err)
	n.waitUntil("n4 reports the size of its ledger", func() bool {
		inspected, err := node.Inspect(n.ctx, cfg)
		n.must(err)
		return inspected.ClaimedData.Node == "n4" && inspected.ClaimedData.Size > restored.Size && inspected.MissingData.Node == ""
	})
	log := slog.New(slog.DiscardHandler)
	if _, err := node.Recover(n.ctx, cfg, node.RecoverOptions{FetchFrom: "n4"}, log); err == nil || !strings.Contains(err.Error(), "no node of another institution confirms the ledger of n4") {
		t.Errorf("fetching from n4 returns %v, want a refusal", err)
	}
	if info, err := node.Recover(n.ctx, cfg, node.RecoverOptions{}, log); err != nil || info.Size != restored.Size {
		t.Errorf("the recovery results in %d ledger entries, %v", info.Size, err)
	}
}

// An interrupted restore removes its temporary files, so that the next restore succeeds. Neither an
// empty state directory nor the leftovers of a killed restore may block a restore.
func TestInterruptedRestoreCanBeRepeated(t *testing.T) {
	n := start(t, 3, 3)
	n.report("member-1", "n2", risk.KindIP, testIPs(0, 20)...)
	n.awaitEqualRoots()
	backup, err := os.Create(filepath.Join(t.TempDir(), "n3.backup"))
	n.must(err)
	defer backup.Close()
	_, err = n.client("member-2", "n3").Backup(n.ctx, backup)
	n.must(err)
	n.must(n.Kill("n3"))
	planned, err := n.planned("n3")
	n.must(err)
	cfg, err := config.Load(planned.Config)
	n.must(err)
	for _, name := range []string{"state", "raft"} {
		n.must(os.RemoveAll(filepath.Join(cfg.Data, name)))
	}
	n.must(os.MkdirAll(filepath.Join(cfg.Data, "state"), 0o700))
	n.must(os.MkdirAll(filepath.Join(cfg.Data, "restoring", "state-1"), 0o700)) // left by a killed restore

	interrupted, interrupt := context.WithCancel(n.ctx)
	interrupt()
	restore := func(ctx context.Context) error {
		_, err := backup.Seek(0, io.SeekStart)
		n.must(err)
		_, err = node.Restore(ctx, cfg, backup)
		return err
	}
	if err := restore(interrupted); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted restore: %v", err)
	}
	if _, err := os.Stat(filepath.Join(cfg.Data, "restoring")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the interrupted restore left its unpacked files: %v", err)
	}
	n.must(restore(n.ctx))
	n.startAndAwaitReady("n3")
	n.awaitEqualRoots()
}

// Backups must not overlap, because each needs as much disk space as the node's state.
func TestOnlyOneBackupRunsAtOnce(t *testing.T) {
	n := start(t, 1, 1)
	n.report("hub", "n1", risk.KindIP, testIPs(0, 4000)...) // more than the connection can buffer
	started, resume := make(chan struct{}), make(chan struct{})
	first := make(chan error, 1)
	c := n.client("hub", "n1")
	go func() {
		_, err := c.Backup(n.ctx, writerFunc(func(p []byte) (int, error) {
			select {
			case started <- struct{}{}:
			default:
			}
			<-resume
			return len(p), nil
		}))
		first <- err
	}()
	<-started
	if _, err := n.client("hub", "n1").Backup(n.ctx, io.Discard); err == nil || !strings.Contains(err.Error(), "another backup is running") {
		t.Errorf("a second backup while the first is running: %v", err)
	}
	close(resume)
	n.must(<-first)
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// The disk may be full only because of files left by a backup, a snapshot or a restore.
func TestLeftoverFilesAreRemovedBeforeFreeSpaceIsMeasured(t *testing.T) {
	n := start(t, 1, 1)
	n.must(n.Stop())
	planned, err := n.planned("n1")
	n.must(err)
	cfg, err := config.Load(planned.Config)
	n.must(err)
	var leftovers []string
	for _, dir := range []string{"restoring", "state/images", "state/staging", "state/state-9"} {
		dir = filepath.Join(cfg.Data, filepath.FromSlash(dir))
		leftovers = append(leftovers, dir)
		n.must(os.MkdirAll(filepath.Join(dir, "something"), 0o700))
	}
	freeSpace := func(string) (uint64, error) {
		for _, dir := range leftovers {
			if _, err := os.Stat(dir); err == nil {
				return 0, nil
			}
		}
		return 1 << 40, nil
	}
	reopened, err := node.New(n.ctx, cfg, node.Environment{Free: freeSpace}, n.Log)
	n.must(err)
	ended, end := context.WithCancel(n.ctx)
	end()
	n.must(reopened.Run(ended))
}
