//go:build !linux

package hugepages

// advise does nothing, because only Linux takes such advice.
func advise([]byte) {}
