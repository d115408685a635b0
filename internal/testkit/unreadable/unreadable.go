// Package unreadable injects read errors. Unlike file permissions, they also affect root.
package unreadable

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// File makes every read of an existing file fail, although it can still be opened for reading,
// replaced and removed. It does so by swapping the file for a link to a directory.
//
// restore puts the file back. It fails the test if the file was replaced or removed in the meantime.
func File(t testing.TB, path string) (restore func()) {
	t.Helper()
	dir := t.TempDir()
	// On some file systems, a directory's size is the length of its names. The file must not look empty.
	original := filepath.Join(dir, strings.Repeat("x", 100))
	if err := errors.Join(os.Rename(path, original), os.Symlink(dir, path)); err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		if _, err := os.Readlink(path); err != nil {
			t.Fatalf("%s was replaced or removed after a read error", filepath.Base(path))
		}
		if err := os.Rename(original, path); err != nil {
			t.Fatal(err)
		}
	}
}
