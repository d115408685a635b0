//go:build unix

package main

import "syscall"

// keepPrivate makes new files accessible only to their owner.
func keepPrivate() { syscall.Umask(0o077) }
