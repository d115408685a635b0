package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/store/sst"
)

// ErrDamaged means that data is missing or wrong, because the disk or a program has failed. After
// this error, a check must not answer that a subject is not listed.
var ErrDamaged = errors.New("the store is damaged")

// cure is the last part of messages about damage.
const cure = "remove state and raft from the node's data directory so that it joins again, or restore a backup"

// caught turns a panic of badger, which damaged data can cause, into an error. Panics of our own
// code continue, because otherwise the node would seem to have a damaged disk.
func (g *generation) caught(err *error) {
	p := recover()
	if p == nil {
		return
	}
	if !panickedInBadger() {
		panic(p)
	}
	g.log.Error("badger has panicked", "panic", p, "dir", g.dir)
	*err = fmt.Errorf("%w: badger cannot read what it wrote: %v", ErrDamaged, p)
}

// panickedInBadger reports whether the panic comes from badger's code, and not from ours.
func panickedInBadger() bool {
	var pcs [128]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs[:])]) // without the functions that handle the panic
	for {
		frame, more := frames.Next()
		switch {
		case strings.HasPrefix(frame.Function, "github.com/dgraph-io/"):
			return true
		case strings.HasPrefix(frame.Function, "github.com/risknet/"):
			return false
		case !more:
			return false
		}
	}
}

// openError distinguishes damage from other reasons why badger cannot open a directory: a full
// disk, another process, or missing rights.
func openError(dir string, err error) error {
	what := fmt.Errorf("open the state in %s: %w", dir, err)
	if errors.Is(err, fs.ErrPermission) || strings.Contains(err.Error(), "Another process is using") {
		return what
	}
	for _, cause := range []error{syscall.ENOSPC, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.EROFS, syscall.EAGAIN, syscall.EWOULDBLOCK} {
		if errors.Is(err, cause) {
			return what
		}
	}
	return fmt.Errorf("%w: %w; %s", ErrDamaged, what, cure)
}

// checkFiles verifies every table of an open state. Badger itself verifies a block only when it
// first reads it. Tables that are not in the manifest are ignored: a crash has left them, or they
// were merged meanwhile.
func checkFiles(dir string, options badger.Options) error {
	manifest, err := readManifest(dir, options)
	if err != nil {
		return err
	}
	return checkTables(dir, manifest, func(id uint64) bool {
		manifest, err := readManifest(dir, options)
		_, named := manifest.Tables[id]
		return err != nil || named
	})
}

func readManifest(dir string, options badger.Options) (badger.Manifest, error) {
	f, err := os.Open(filepath.Join(dir, badger.ManifestFilename))
	if err != nil {
		return badger.Manifest{}, err
	}
	defer f.Close()
	manifest, _, err := badger.ReplayManifestFile(f, 0, options)
	if err != nil {
		return badger.Manifest{}, fmt.Errorf("%w: %s: %w; %s", ErrDamaged, f.Name(), err, cure)
	}
	return manifest, nil
}

// checkTables skips a table that is no longer in the manifest. Badger has merged it into others,
// and truncates its file before it removes it.
func checkTables(dir string, manifest badger.Manifest, named func(id uint64) bool) error {
	return inParallel(refsOf(dir, manifest), func(t *sst.Checker, ref tableRef) error {
		if err := t.CheckAll(ref.path, ref.compression); err != nil && named(ref.id) {
			return ref.damaged(err)
		}
		return nil
	})
}

// checkNew returns an error if there are tables without a manifest. The manifest is the first file
// of a state. If it was lost, badger would remove all tables.
func checkNew(dir string) error {
	for _, pattern := range []string{"*.sst", "*.mem", "KEYREGISTRY"} {
		if there, _ := filepath.Glob(filepath.Join(dir, pattern)); len(there) > 0 {
			return fmt.Errorf("%w: %s holds a state and no file %s; %s", ErrDamaged, dir, badger.ManifestFilename, cure)
		}
	}
	return nil
}
