package durable

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"syscall"
)

var unavailable = []syscall.Errno{
	syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.ENOSPC, syscall.EDQUOT,
	syscall.EROFS, syscall.EAGAIN, syscall.EACCES,
}

// IsUnavailable reports whether err means that the machine refuses access to a file for now, because
// file descriptors, memory, disk space or permissions are lacking. Such an error says nothing about
// the file's content, so the caller must not treat the file as damaged.
//
// It also searches the error's text, because badger does not wrap its errors.
func IsUnavailable(err error) bool {
	if err == nil {
		return false
	}
	isCause := func(cause syscall.Errno) bool { return isCausedBy(err, cause) }
	return errors.Is(err, fs.ErrPermission) || slices.ContainsFunc(unavailable, isCause)
}

// IsOutOfMemory reports whether the system had no memory for an operation, such as mapping a file.
func IsOutOfMemory(err error) bool { return err != nil && isCausedBy(err, syscall.ENOMEM) }

func isCausedBy(err error, cause syscall.Errno) bool {
	return errors.Is(err, cause) || strings.Contains(err.Error(), cause.Error())
}
