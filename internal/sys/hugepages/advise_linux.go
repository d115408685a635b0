package hugepages

import "syscall"

// advise asks the kernel to use huge pages for the given memory, which must be zero.
func advise(memory []byte) {
	_ = syscall.Madvise(memory, syscall.MADV_HUGEPAGE) // if the kernel refuses, ordinary pages work too
	// Memory that the heap has used before keeps its small pages until they are given back.
	_ = syscall.Madvise(memory, syscall.MADV_DONTNEED)
}
