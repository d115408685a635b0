package store

import "io"

// roomPart is the number of bytes after which roomy asks for disk space again.
const roomPart = 1 << 20

// spaceCheckingWriter asks for disk space before it writes. The state is mapped into memory, and if the disk
// became full, the process would end.
type spaceCheckingWriter struct {
	to   io.Writer
	room func(bytes uint64) error
	left int
}

func (w *spaceCheckingWriter) Write(p []byte) (int, error) {
	if len(p) > w.left {
		part := max(roomPart, len(p))
		if err := w.room(uint64(part)); err != nil {
			return 0, err
		}
		w.left = part
	}
	n, err := w.to.Write(p)
	w.left -= n
	return n, err
}
