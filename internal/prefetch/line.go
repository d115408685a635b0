//go:build amd64 || arm64

package prefetch

import "unsafe"

// line is one instruction in assembly.
//
//go:noescape
func line(address unsafe.Pointer)
