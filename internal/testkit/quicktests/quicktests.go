// Package quicktests speeds up tests that write a lot of data or start whole nodes.
//
// These tests do not depend on a real disk, so their files are kept in memory if the machine has
// enough free memory.
package quicktests

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/sys/system"
)

const (
	memoryDir    = "/dev/shm" // where Linux keeps files in memory
	minFreeBytes = 4 << 30    // free bytes needed; each node reserves 64 MiB for its log

	dirPrefix = "rn" // short, because socket paths have a length limit
	// gcPercent is the default for GOGC. It is high, because most test allocations are short-lived.
	gcPercent = 400
)

// Tests runs the tests of a package.
type Tests struct{ m *testing.M }

// New wraps the argument of TestMain.
func New(m *testing.M) Tests { return Tests{m} }

// Run runs the tests and returns the exit code.
func (t Tests) Run() int {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	dir, err := useMemoryDir()
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot keep test files in memory, so tests will run more slowly on disk:", err)
		return t.m.Run()
	}
	code := t.m.Run()
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// useMemoryDir creates a directory in memory and points TMPDIR at it.
func useMemoryDir() (dir string, err error) {
	free, err := system.FreeBytes(memoryDir)
	if err != nil {
		return "", err
	}
	if free < minFreeBytes {
		return "", fmt.Errorf("%s has only %d MiB of free space, but %d MiB are required", memoryDir, free>>20, minFreeBytes>>20)
	}
	if err := removeLeftovers(); err != nil {
		return "", err
	}
	dir = filepath.Join(memoryDir, dirPrefix+strconv.Itoa(os.Getpid()))
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	return dir, os.Setenv("TMPDIR", dir)
}

// removeLeftovers removes the directories of test processes that were killed.
func removeLeftovers() error {
	dirs, err := filepath.Glob(filepath.Join(memoryDir, dirPrefix+"[0-9]*"))
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		pid, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), dirPrefix))
		if err != nil {
			continue
		}
		_, err = os.Stat(fmt.Sprintf("/proc/%d", pid))
		if errors.Is(err, fs.ErrNotExist) || pid == os.Getpid() {
			if err := os.RemoveAll(dir); err != nil {
				return err
			}
		}
	}
	return nil
}

// Dir creates a temporary directory for the nodes of a test. Its path is short, because a node
// creates a socket there, and socket paths are limited to 107 bytes.
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "n")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
