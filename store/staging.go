package store

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/risk"
)

const stagingDir = "staging"

// Staging receives an image (a Raft snapshot) while the old state is in use. It builds a new state
// as the image arrives, and does not store the image itself.
type Staging struct {
	store         *Store
	dir           string // directory of the new state
	incomingPipe  *imagePipe
	checkedWriter spaceCheckingWriter // checks for free disk space, then writes to the pipe
	end           sync.Once

	head *imageHead // valid after incomingPipe.done is closed
	err  error
}

// Stage prepares to receive an image.
func (s *Store) Stage() (*Staging, error) {
	parent := filepath.Join(s.dir, stagingDir)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "image-*")
	if err != nil {
		return nil, err
	}
	in := &imagePipe{filledChunks: make(chan []byte, pipeChunkCount), transferAborted: make(chan struct{}), storeClosing: s.closingSignal, done: make(chan struct{})}
	st := &Staging{store: s, dir: dir, incomingPipe: in, checkedWriter: spaceCheckingWriter{to: in, room: s.opts.Room}}
	s.backgroundTasks.Go(func() {
		defer close(in.done)
		st.head, st.err = s.receive(dir, decompressIfNeeded(in, s.opts.Room))
	})
	return st, nil
}

// Write consumes the next bytes of the image. It fails if there is no disk space. If the image is
// invalid, [Staging.Install] reports that.
func (st *Staging) Write(p []byte) (int, error) { return st.checkedWriter.Write(p) }

// Discard removes the received data. It does not affect a state that was installed.
func (st *Staging) Discard() error {
	st.end.Do(func() { close(st.incomingPipe.transferAborted) })
	<-st.incomingPipe.done
	return os.RemoveAll(st.dir)
}

// Head returns the head of the image's ledger. It is valid once Install calls accept.
func (st *Staging) Head() risk.Head { return st.head.meta.head }

// Install verifies the received image, and replaces the state with it. It fails if the image is not
// at the wanted position, or if accept returns an error for the image's node records. On success,
// the new state is on disk and in use. After an error, either the old state is still in use or the
// store has stopped; see [Store.Err].
func (st *Staging) Install(want Position, accept func(nodes []*risk.NodeRecord) error) error {
	st.end.Do(st.incomingPipe.close)
	<-st.incomingPipe.done
	s := st.store
	// If we crash here, the next start removes the received data, and the image is sent again.
	fault.Point("store: stage written")
	err := st.err
	if err == nil {
		err = st.head.checkPosition(&want)
	}
	if err != nil {
		return fmt.Errorf("install an image: %w", err)
	}
	name, err := s.prepareNextStateName()
	if err != nil {
		return err
	}
	dir := filepath.Join(s.dir, name)
	if err := os.Rename(st.dir, dir); err != nil {
		return fmt.Errorf("install an image: %w", err)
	}
	m, err := s.openReceived(dir, st.head.completedScan)
	if err == nil {
		if err = m.checkNodeRecords(accept); err != nil {
			err = errors.Join(err, m.gen.close())
		}
	}
	if err != nil {
		return errors.Join(fmt.Errorf("install an image: %w", err), os.RemoveAll(dir))
	}
	return s.switchTo(name, m)
}

// switchTo switches to a new state, which must be complete and on disk.
func (s *Store) switchTo(name string, m *meta) error {
	// If we crash here, the next start removes the new directory.
	fault.Point("store: restore before CURRENT")
	if err := s.setCurrent(name); err != nil {
		if now, readErr := s.currentStateName(); readErr != nil || now == name {
			// CURRENT may point to either state, so keep both for the next start.
			return s.fail(errors.Join(fmt.Errorf("switch to the restored state: %w", err), m.gen.close()))
		}
		return errors.Join(err, m.gen.close(), os.RemoveAll(m.gen.dir))
	}
	// If we crash here, the next start opens the new state.
	fault.Point("store: restore after CURRENT")
	old := s.committed.Load().gen
	s.setState(m)
	defer s.backgroundTasks.Go(func() { s.removeOldState(old) })
	if err := s.opts.OnRestore(); err != nil {
		return s.fail(fmt.Errorf("switch to the restored state: %w", err))
	}
	return nil
}

const (
	pipeChunkBytes = 1 << 20
	pipeChunkCount = 4
)

// imagePipe is a pipe that transfers an image in large pieces, so that the receiver and the goroutine
// that builds the state rarely wait for each other.
type imagePipe struct {
	chunk           []byte        // the piece that is being filled
	filledChunks    chan []byte   // closed after the last piece
	transferAborted chan struct{} // closed if the rest of the image will not come
	storeClosing    chan struct{} // closed when the store closes
	done            chan struct{} // closed when the reader has ended
	rest            []byte        // rest of the piece that is being read
}

// Write always accepts everything. If the reader has failed, it has already recorded the error.
func (q *imagePipe) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if q.chunk == nil {
			q.chunk = make([]byte, 0, pipeChunkBytes)
		}
		n := min(len(rest), cap(q.chunk)-len(q.chunk))
		q.chunk, rest = append(q.chunk, rest[:n]...), rest[n:]
		if len(q.chunk) == cap(q.chunk) {
			q.flush()
		}
	}
	return len(p), nil
}

func (q *imagePipe) flush() {
	select {
	case q.filledChunks <- q.chunk:
	case <-q.done:
	}
	q.chunk = nil
}

// close marks the end of the image.
func (q *imagePipe) close() {
	q.flush()
	close(q.filledChunks)
}

var errTransferInterrupted = errors.New("the image transfer was interrupted")

func (q *imagePipe) Read(p []byte) (int, error) {
	for len(q.rest) == 0 {
		select {
		case chunk, more := <-q.filledChunks:
			if !more {
				return 0, io.EOF
			}
			q.rest = chunk
		case <-q.transferAborted:
			return 0, errTransferInterrupted
		case <-q.storeClosing:
			return 0, errStateClosed
		}
	}
	n := copy(p, q.rest)
	q.rest = q.rest[n:]
	return n, nil
}
