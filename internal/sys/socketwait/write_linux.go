package socketwait

import (
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// rawWrite passes arguments and results, so that a write does not allocate.
type rawWrite struct {
	mu     sync.Mutex
	send   func(fd uintptr) (isDone bool)
	unsent []byte
}

// Write tries one raw system call; see stampedConn. It leaves a full socket and all errors to package net.
func (c *stampedConn) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return c.Conn.Write(p)
	}
	w := &c.write
	w.mu.Lock()
	defer w.mu.Unlock()
	w.unsent = p
	_ = c.raw.Write(w.send) // sends nothing after the deadline or Close
	sent := len(p) - len(w.unsent)
	w.unsent = nil
	if sent == len(p) {
		return sent, nil
	}
	n, err := c.Conn.Write(p[sent:])
	return sent + n, err
}

// tryToSend uses sendto, which skips the checks that the kernel makes for a write to a file.
func (w *rawWrite) tryToSend(fd uintptr) (isDone bool) {
	sent, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&w.unsent[0])), uintptr(len(w.unsent)), unix.MSG_NOSIGNAL, 0, 0)
	if errno == 0 {
		w.unsent = w.unsent[sent:]
	}
	return true
}
