//go:build !linux

package hugepages

// advise does nothing, because MADV_HUGEPAGE exists only on Linux.
func advise([]byte) {}
