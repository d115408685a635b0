//go:build !linux

package descriptors

// Count returns zeros, because descriptors are counted only on Linux.
func Count() (open, limit int) { return 0, 0 }
