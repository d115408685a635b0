package hugepages

import "syscall"

// advise asks the kernel to use huge pages for the given memory.
func advise(memory []byte) {
	_ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE) // if the kernel refuses, ordinary pages work too
}
