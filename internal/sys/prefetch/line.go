//go:build amd64 || arm64

package prefetch

import "unsafe"

// line executes a prefetch instruction. It is implemented in assembly.
//
//go:noescape
func line(address unsafe.Pointer)

// lines is like line for an array of at least one address, but loads them for writing.
//
//go:noescape
func lines(addresses *uintptr, count int)
