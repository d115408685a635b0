package durable

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"
)

// IsReadError reports whether loading a file failed in the operating system, as opposed to the file
// being missing or invalid. The file may be intact, so it must not be truncated, replaced or removed.
//
// Like [IsUnavailable], it also searches the error's text, because badger does not wrap its errors.
func IsReadError(err error) bool {
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return false
	}
	_, isPathError := errors.AsType[*fs.PathError](err)
	return isPathError || IsUnavailable(err) || isCausedBy(err, syscall.EIO)
}

// WithReadAdvice adds instructions for the operator to a read error.
func WithReadAdvice(err error) error {
	return fmt.Errorf("%w; check the disk and the file's permissions, then retry; if the file stays unreadable, move it away to continue without its contents", err)
}
