package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// Glob is like [fs.Glob], but returns an error for an unreadable directory instead of treating it as
// empty. A missing directory has no matches.
func Glob(files fs.FS, pattern string) ([]string, error) {
	recorder := &errorRecorder{FS: files}
	names, err := fs.Glob(recorder, pattern)
	if err := errors.Join(err, recorder.err); err != nil {
		return nil, err
	}
	return names, nil
}

// GlobDir is [Glob] for a directory on disk. The names are relative to dir.
func GlobDir(dir, pattern string) ([]string, error) {
	names, err := Glob(os.DirFS(dir), pattern)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return names, nil
}

// errorRecorder collects the errors that fs.Glob ignores.
type errorRecorder struct {
	fs.FS
	err error
}

func (r *errorRecorder) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(r.FS, name)
	r.record(err)
	return entries, err
}

func (r *errorRecorder) Stat(name string) (fs.FileInfo, error) {
	info, err := fs.Stat(r.FS, name)
	r.record(err)
	return info, err
}

func (r *errorRecorder) record(err error) {
	// A wildcard in the directory part of a pattern can also match regular files.
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		r.err = errors.Join(r.err, err)
	}
}
