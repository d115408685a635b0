//go:build linux

package node

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// Before a node votes, it must record the raft term in its anchor, a set of files outside the data
// directory. That write must succeed even on a full disk.
func TestAnchorIsWrittenOnAFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64k"); err != nil {
		t.Skip("only root can make a small disk: ", err)
	}
	defer func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	}()
	path := filepath.Join(dir, headFile)
	if err := replaceOrOverwrite(path, []byte("the longer text of yesterday")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, 1<<20), 0o600); !isDiskFull(err) {
		t.Fatalf("the disk is not full: %v", err)
	}
	if err := replaceOrOverwrite(path, []byte("the text of today")); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != "the text of today" {
		t.Errorf("got %q, %v; want the new text", text, err)
	}
	if err := replaceOrOverwrite(filepath.Join(dir, "new"), []byte("x")); !isDiskFull(err) {
		t.Errorf("creating a file: got %v, want a disk-full error", err)
	}
}
