package velocity

import (
	"errors"
	"io"
	"os"
	"time"
)

// checkedReader records read errors, which findBlocks and block.read skip like damage.
type checkedReader struct {
	io.ReaderAt
	err error // the last read error
}

func (r *checkedReader) ReadAt(buf []byte, offset int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(buf, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// keepUnreadFile protects a file from removal after a read error, so that the next start can load it.
// The protection ends maxFileAge after the last write, so that expired counters still leave the disk.
func (l *Log) keepUnreadFile(number uint32, cause error) {
	l.opts.Logger.Warn("cannot read a file of velocity counters; check the disk, then restart the node to load it", "error", cause)
	writtenAt := l.opts.Now()
	if info, err := os.Stat(l.path(number)); err == nil {
		writtenAt = info.ModTime()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.keepUntil == nil {
		l.keepUntil = map[uint32]time.Time{}
	}
	l.keepUntil[number] = writtenAt.Add(maxFileAge)
}
