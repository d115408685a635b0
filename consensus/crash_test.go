package consensus

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The mark lags behind the log after a crash between their writes. The next start must advance it,
// because the server then acknowledges those entries, and their loss must not pass as a torn write.
func TestStartAdvancesAMarkThatLagsBehindTheLog(t *testing.T) {
	dir := t.TempDir()
	markPath := filepath.Join(dir, markName)
	log := openTestLog(t, dir)
	appendTo(t, log, 1, 4)
	oldMark, err := os.ReadFile(markPath)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.StoreLog(logEntry(5)), log.Close(), os.WriteFile(markPath, oldMark, 0o600)); err != nil {
		t.Fatal(err)
	}

	log = openTestLog(t, dir)
	last, err := log.LastIndex()
	if err := errors.Join(err, log.Close()); err != nil || last != 5 {
		t.Fatalf("after the crash, the log ends at entry %d (%v), want 5", last, err)
	}

	flipBit(t, dir, "entry 5;")
	log, err = openLog(dir, newSilentRaftLogger())
	if err == nil {
		t.Fatalf("the log opened without entry 5 (closing it: %v)", log.Close())
	}
	if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "ends at entry 4, but entry 5 was previously written to disk") {
		t.Fatalf("got %v, want ErrDamaged for entry 5", err)
	}
}

// A truncation first ends the last file with an index, and then saves the new list of files.
func TestCrashInsideATruncationKeepsAllEntries(t *testing.T) {
	log := openModelledLog(t, t.TempDir())
	log.append(5, 10)
	log.must(log.Close())
	meta := &metaStore{fileSystem: logFS}
	state, err := meta.Load(log.dir)
	log.must(err)
	tail := state.Segments[0]
	tail.MaxIndex, tail.SealTime = 3, tail.CreateTime
	log.must(meta.addMissingIndex(&tail))

	log.open()
	log.verify()
	log.append(1, 10)
	log.dropLast(3)
	log.append(2, 10)
	log.reopen()
	log.verify()
}
