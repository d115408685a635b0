package losses

import (
	"os"
	"path/filepath"
	"testing"
)

// removeStaged deletes the manifest first. The rest must neither be merged nor stop the start.
func TestHalfRemovedBackupIsDiscarded(t *testing.T) {
	dataDir := t.TempDir()
	b := &staged{dir: filepath.Join(dataDir, StagingDir, "1")}
	if err := os.MkdirAll(b.kindDir(escrowsKind), 0o700); err != nil {
		t.Fatal(err)
	}
	if list, err := listStaged(dataDir); err != nil || len(list) != 0 {
		t.Fatalf("got %d backups to merge (%v), want none", len(list), err)
	}
	if exists(b.dir) {
		t.Error("the rest of the backup remains")
	}
}
