//go:build !unix

package testnet

import (
	"errors"
	"syscall"
)

// These are the numbers of the signals on Linux.
const (
	sigStop     = syscall.Signal(0x13)
	sigContinue = syscall.Signal(0x12)
)

func kill(int, syscall.Signal) error { return errors.ErrUnsupported }

func newSession() *syscall.SysProcAttr { return nil }
