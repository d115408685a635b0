//go:build !linux

package system

// CountDescriptors returns zeros, because descriptors are counted only on Linux.
func CountDescriptors() (open, limit int) { return 0, 0 }
