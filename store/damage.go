package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/store/sst"
)

// ErrDamaged means that data is missing or wrong, because the disk or a program has failed. After
// this error, a check must not answer that a subject is not listed.
var ErrDamaged = alarmkind.StoreDamaged.Errorf("the store is damaged")

// damageRemedy is appended to error messages about damage.
const damageRemedy = "keep the files, because a node rebuilds its state from a complete log or from the other nodes"

// recoverBadgerPanic converts a panic in badger into an error, because damaged data can cause such
// panics. Panics in our own code propagate, so that a bug is not mistaken for a damaged disk.
func (g *generation) recoverBadgerPanic(err *error) {
	p := recover()
	if p == nil {
		return
	}
	if !panickedInBadger() {
		panic(p)
	}
	g.log.Error("badger has panicked", "panic", p, "dir", g.dir)
	*err = fmt.Errorf("%w: the database (badger) cannot read its own data: %v", ErrDamaged, p)
}

// panickedInBadger reports whether the panic comes from badger's code, and not from ours.
func panickedInBadger() bool {
	var pcs [128]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs[:])]) // skip the frames that handle the panic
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
// disk, another process, or missing permissions.
func openError(dir string, err error) error {
	wrapped := fmt.Errorf("open the state in %s: %w", dir, err)
	if strings.Contains(err.Error(), "Another process is using") {
		return wrapped
	}
	return damagedUnlessUnavailable(wrapped)
}

// damagedUnlessUnavailable converts an error from reading a file into ErrDamaged, unless the file
// may be intact. The difference matters, because damaged data is discarded.
func damagedUnlessUnavailable(err error) error {
	if durable.IsUnavailable(err) {
		return err
	}
	return fmt.Errorf("%w: %w; %s", ErrDamaged, err, damageRemedy)
}

// checkFiles verifies every table of an open state. Badger itself verifies a block only when it
// first reads it. Tables that are not in the manifest are ignored: they were left over from a crash
// or have since been merged.
func checkFiles(ctx context.Context, dir string, options badger.Options) error {
	manifest, err := readManifest(dir, options)
	if err != nil {
		return err
	}
	return checkTables(ctx, dir, manifest, func(id uint64) bool {
		manifest, err := readManifest(dir, options)
		_, inManifest := manifest.Tables[id]
		return err != nil || inManifest
	})
}

func readManifest(dir string, options badger.Options) (badger.Manifest, error) {
	f, err := os.Open(filepath.Join(dir, badger.ManifestFilename))
	if err != nil {
		return badger.Manifest{}, err
	}
	defer f.Close()
	// Badger reports a read error in the header as a wrong magic number, so read the header first.
	if _, err := f.ReadAt(make([]byte, 8), 0); err != nil && !errors.Is(err, io.EOF) {
		return badger.Manifest{}, damagedUnlessUnavailable(err)
	}
	manifest, _, err := badger.ReplayManifestFile(f, 0, options)
	if err != nil {
		return badger.Manifest{}, fmt.Errorf("%w: %s: %w; %s", ErrDamaged, f.Name(), err, damageRemedy)
	}
	return manifest, nil
}

// checkTables verifies the tables in the manifest. It ignores errors in a table that has since left
// the manifest, because badger truncates the file of a merged table before removing it.
func checkTables(ctx context.Context, dir string, manifest badger.Manifest, inManifest func(id uint64) bool) error {
	checkTable := func(t *sst.Checker, ref tableRef) error {
		if err := t.CheckAll(ref.path, ref.compression); err != nil && inManifest(ref.id) {
			return ref.damaged(err)
		}
		return pace.Step(ctx)
	}
	refs := manifestTables(dir, manifest)
	if !pace.IsPaced(ctx) {
		return inParallel(refs, checkTable)
	}
	var checker sst.Checker
	for _, ref := range refs {
		if err := checkTable(&checker, ref); err != nil {
			return err
		}
	}
	return nil
}

// checkNoDatabaseFiles verifies that a directory without a manifest contains no database files.
// Badger creates the manifest first, so such files mean that it was lost. Opening the directory
// would then delete all tables.
func checkNoDatabaseFiles(dir string) error {
	for _, pattern := range []string{"*.sst", "*.mem", "KEYREGISTRY"} {
		if matches, _ := filepath.Glob(filepath.Join(dir, pattern)); len(matches) > 0 {
			return fmt.Errorf("%w: %s contains state data but no %s file; %s", ErrDamaged, dir, badger.ManifestFilename, damageRemedy)
		}
	}
	return nil
}
