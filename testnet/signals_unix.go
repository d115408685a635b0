//go:build unix

package testnet

import "syscall"

const (
	sigStop     = syscall.SIGSTOP
	sigContinue = syscall.SIGCONT
)

func kill(pid int, s syscall.Signal) error { return syscall.Kill(pid, s) }

// newSession returns attributes that start a process in its own session, so that it survives
// closing the terminal.
func newSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
