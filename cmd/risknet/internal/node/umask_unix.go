//go:build unix

package node

import "syscall"

// setPrivateUmask makes new files accessible only to their owner.
func setPrivateUmask() { syscall.Umask(0o077) }
