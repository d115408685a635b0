package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

func TestSnapshotNeedsSpaceForItselfAndItsState(t *testing.T) {
	cfg := config.Config{Disk: config.Disk{Reserve: 1000}}
	d, err := openDisk(&cfg, func(string) (uint64, error) { return 1200, nil })
	if err != nil {
		t.Fatal(err)
	}
	if err := d.requireSpaceForState(100); err != nil {
		t.Errorf("an image that fits twice: %v", err)
	}
	if err := d.requireSpaceForState(101); err == nil || !strings.Contains(err.Error(), "202 are needed in addition to disk.reserve (1000 bytes)") {
		t.Errorf("an image that fits once: %v", err)
	}
}

func TestVerifyBackupRemovesAllTemporaryFiles(t *testing.T) {
	dir := t.TempDir()
	killedDir, runningDir := filepath.Join(dir, verifyPrefix+"killed"), filepath.Join(dir, verifyPrefix+"running")
	for _, path := range []string{killedDir, runningDir} {
		if err := os.MkdirAll(filepath.Join(path, "state"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	lock, err := lockData(runningDir)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	emptyFile, err := os.Create(filepath.Join(t.TempDir(), "none"))
	if err != nil {
		t.Fatal(err)
	}
	defer emptyFile.Close()
	if _, err := VerifyBackup(t.Context(), emptyFile, dir); !errors.Is(err, store.ErrArchive) {
		t.Errorf("what is no backup answers %v", err)
	}
	remaining, err := os.ReadDir(dir)
	if err != nil || len(remaining) != 1 || remaining[0].Name() != filepath.Base(runningDir) {
		t.Errorf("left are %v (%v), want the one that is under way", remaining, err)
	}
}

func TestBackupIsUnpackedOnlyIfThereIsSpace(t *testing.T) {
	huge, err := os.Create(filepath.Join(t.TempDir(), "huge"))
	if err != nil {
		t.Fatal(err)
	}
	defer huge.Close()
	if err := huge.Truncate(1 << 43); err != nil { // a hole
		t.Fatal(err)
	}
	dir := t.TempDir()
	expectRefusal := func(key string, err error) {
		t.Helper()
		if err == nil || !strings.HasPrefix(err.Error(), key) || !strings.Contains(err.Error(), "may be needed to unpack") {
			t.Errorf("a backup of 8 TiB: %v", err)
		}
	}
	_, err = VerifyBackup(t.Context(), huge, dir)
	expectRefusal("scratch: ", err)
	cfg := config.Config{Data: dir, Anchor: dir, ID: risk.ID{1}.String(), Network: risk.Hash{1}.String()}
	_, err = Restore(t.Context(), cfg, huge)
	expectRefusal("data: ", err)
}

func TestAlarmAboutRecordsOutlastsTheRemovalOfASegment(t *testing.T) {
	d := &disk{reserve: 1000}
	for _, step := range []struct {
		freeBytes uint64
		want      bool
	}{{2000, false}, {1999, true}, {2060, true}, {2125, false}} {
		if d.updateRecordSpace(step.freeBytes); d.capsRecords.Load() != step.want {
			t.Errorf("with %d free bytes: the alarm is %t", step.freeBytes, !step.want)
		}
	}
}
