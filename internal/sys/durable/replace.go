// Package durable replaces files atomically: after a crash, a file has either the old or the new
// content. It can also lock a data directory for one process.
package durable

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"runtime"
)

// Replacement holds the options for replacing a file. The zero value suits most files.
type Replacement struct {
	// Mode is the mode of the file; 0 means 0600.
	Mode os.FileMode
	// TempSuffix is the suffix of the temporary file with the new content; "" means ".new". After a crash
	// the temporary file may remain, and the next replacement overwrites it.
	TempSuffix string

	// OnWritten is called after the temporary file has been synced. A crash at this point leaves the
	// old content. Tests use it to inject crashes.
	OnWritten func()
	// OnRenamed is called after the rename and before the directory is synced. A crash at this point
	// leaves either the old or the new content.
	OnRenamed func()
}

// ReplaceFile atomically replaces or creates a file with mode 0600.
func ReplaceFile(path string, data []byte) error { return Replacement{}.Write(path, data) }

// Write replaces or creates a file. If it returns nil, the new content is on disk.
func (r Replacement) Write(path string, data []byte) error {
	temp := path + cmp.Or(r.TempSuffix, ".new")
	if err := writeSynced(temp, data, cmp.Or(r.Mode, 0o600)); err != nil {
		return err
	}
	if r.OnWritten != nil {
		r.OnWritten()
	}
	if err := os.Rename(temp, path); err != nil {
		return err
	}
	if r.OnRenamed != nil {
		r.OnRenamed()
	}
	return SyncDir(filepath.Dir(path))
}

// writeSynced writes a file and syncs it. If that fails, for example because the disk is full, it
// removes the file.
func writeSynced(path string, data []byte, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	if _, err = f.Write(data); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// SyncDir syncs a directory's entries to disk. Without it, a new or renamed file may be missing
// after a power failure, even if its content was synced.
func SyncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync a directory, but journals renames
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
