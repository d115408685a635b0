package durable

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestCrashLeavesOldOrNewFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := ReplaceFile(path, []byte("old")); err != nil {
		t.Fatal(err)
	}
	var written, renamed bool
	err := Replacement{
		TempSuffix: ".next",
		OnWritten: func() {
			written = true
			if old, next := readFile(t, path), readFile(t, path+".next"); old != "old" || next != "new" {
				t.Errorf("before the rename: got file %q and temporary file %q, want old and new", old, next)
			}
		},
		OnRenamed: func() {
			renamed = true
			if got := readFile(t, path); got != "new" {
				t.Errorf("after the rename: got %q, want new", got)
			}
		},
	}.Write(path, []byte("new"))
	if err != nil || !written || !renamed {
		t.Errorf("got error %v, OnWritten called: %t, OnRenamed called: %t; want no error and both called", err, written, renamed)
	}
	if leftovers, _ := filepath.Glob(path + ".*"); len(leftovers) > 0 {
		t.Errorf("temporary files remain: %q", leftovers)
	}
}

func TestFileModeIsPrivateByDefault(t *testing.T) {
	dir := t.TempDir()
	for mode, expectedMode := range map[os.FileMode]os.FileMode{0: 0o600, 0o644: 0o644} {
		path, referencePath := filepath.Join(dir, "replaced"), filepath.Join(dir, "other")
		if err := errors.Join((Replacement{Mode: mode}).Write(path, nil), os.WriteFile(referencePath, nil, expectedMode)); err != nil {
			t.Fatal(err)
		}
		got, _ := os.Stat(path)
		want, _ := os.Stat(referencePath)
		if got.Mode() != want.Mode() {
			t.Errorf("Mode %o: got %s, want %s", mode, got.Mode(), want.Mode())
		}
		os.Remove(referencePath)
	}
}

func TestLockIsExclusive(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		lock, err := Lock(dir, 0)
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if _, err := Lock(dir, 2*time.Second); !errors.Is(err, ErrLocked) || time.Since(start) < 2*time.Second {
			t.Errorf("second Lock returned %v after %s, want ErrLocked after 2s", err, time.Since(start))
		}
		time.AfterFunc(time.Second, func() { lock.Close() })
		next, err := Lock(dir, 2*time.Second)
		if err != nil {
			t.Fatalf("Lock failed although the lock was released in time: %v", err)
		}
		next.Close()
	})
}
