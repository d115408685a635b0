//go:build guides

package testnet

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// A metric reports the time of the last verified backup, and survives a restart.
func TestMetricShowsTimeOfLastVerifiedBackup(t *testing.T) {
	n := start(t, 1, 1)
	n.report("hub", "n1", risk.KindIP, testIPs(0, 20)...)
	backupTime := func() time.Time {
		t.Helper()
		match := regexp.MustCompile(`(?m)^risknet_backup_timestamp_seconds (.+)$`).FindStringSubmatch(n.metrics("n1"))
		if match == nil {
			t.Fatal("the node has no metric of its last backup")
		}
		seconds, err := strconv.ParseFloat(match[1], 64)
		n.must(err)
		return time.UnixMilli(int64(seconds * 1000))
	}
	if !strings.Contains(n.metrics("n1"), "\nrisknet_hub 1\n") {
		t.Error("the hub's node does not have the metric risknet_hub 1")
	}

	file, err := os.Create(filepath.Join(t.TempDir(), "n1.backup"))
	n.must(err)
	defer file.Close()
	backupStart := time.Now().Truncate(time.Millisecond)
	c := n.client("hub", "n1")
	_, err = c.Backup(n.ctx, file)
	n.must(err)
	backupEnd := time.Now()
	if backupAt := backupTime(); backupAt.Unix() != 0 {
		t.Errorf("the metric is %s before the backup was verified, want 0", backupAt)
	}

	_, err = file.Seek(0, 0)
	n.must(err)
	info, err := node.VerifyBackup(n.ctx, file, t.TempDir())
	n.must(err)
	if err := c.ConfirmBackup(n.ctx, info.Size+1, info.Root[:]); err == nil || !strings.Contains(err.Error(), fmt.Sprint("no record of a backup with ledger size ", info.Size+1)) {
		t.Errorf("confirming a nonexistent backup: got %v, want an error", err)
	}
	n.must(n.Kill("n1")) // the node may restart while a large backup is verified
	n.startAndAwaitReady("n1")
	n.must(n.client("hub", "n1").ConfirmBackup(n.ctx, info.Size, info.Root[:]))
	if backupAt := backupTime(); backupAt.Before(backupStart) || backupAt.After(backupEnd) {
		t.Errorf("backup started at %s, but got metric %s", backupStart, backupAt)
	}
	n.must(n.Kill("n1"))
	n.startAndAwaitReady("n1")
	if backupAt := backupTime(); backupAt.Before(backupStart) || backupAt.After(backupEnd) {
		t.Errorf("after a restart: got metric %s, want the time of the backup", backupAt)
	}
}
