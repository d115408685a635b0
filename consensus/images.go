package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/sys/fault"
)

// maxImages is the number of images that are sent at the same time.
const maxImages = 2

// The ids of the snapshots in this store.
const (
	stateID  = "state"
	stagedID = "staged"
)

// images is raft's snapshot store. It has exactly one snapshot, which is the machine itself at its
// present position. An incoming image is staged, and replaces the machine's state when it is
// installed.
type images struct {
	machine  Machine
	counts   *imageCounts
	kept     *kept
	leadsIn  func() uint64   // see Replica.leadsIn
	sending  chan struct{}   // has a value for each image that is being sent
	stopping <-chan struct{} // closed when the replica stops

	hasEntry func(index, term uint64) bool // see errImageNotNeeded

	mu     sync.Mutex
	staged *stagedImage
}

var _ raft.SnapshotStore = (*images)(nil)

func newImages(machine Machine, counts *imageCounts, kept *kept, leadsIn func() uint64, stopping <-chan struct{}) *images {
	return &images{machine: machine, counts: counts, kept: kept, leadsIn: leadsIn, sending: make(chan struct{}, maxImages), stopping: stopping}
}

// meta describes a position to raft. The size is known only when the image is open.
func meta(id string, at Position, size int64) (*raft.SnapshotMeta, error) {
	conf, err := decodeConfiguration(at.Configuration)
	if err != nil {
		return nil, fmt.Errorf("state at %d: %w", at.Index, err)
	}
	return &raft.SnapshotMeta{
		Version:            raft.SnapshotVersionMax,
		ID:                 id,
		Index:              at.Index,
		Term:               at.Term,
		Configuration:      conf,
		ConfigurationIndex: at.ConfigurationIndex,
		Size:               size,
	}, nil
}

// List returns the position of the machine. Raft starts after it, and does not ask for a restore.
func (s *images) List() ([]*raft.SnapshotMeta, error) {
	at := s.machine.Position()
	if at.Index == 0 {
		return nil, nil
	}
	m, err := meta(stateID, at, 0)
	if err != nil {
		return nil, err
	}
	return []*raft.SnapshotMeta{m}, nil
}

// Open makes an image to send, or returns the staged image for Restore. Raft uses the index, the
// term and the size that Open returns, and not those of List. So an image can be newer than the
// listing.
func (s *images) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if id == stagedID {
		return s.openStaged()
	}
	select {
	case s.sending <- struct{}{}:
	case <-s.stopping:
		return nil, nil, ErrStopped
	}
	term := s.leadsIn()
	if term == 0 {
		<-s.sending
		return nil, nil, errReignOver
	}
	// This is done before the image is made, because the log may be cut meanwhile. The
	// image has this position or a later one.
	release := s.kept.hold(s.machine.Position().Index)
	wanted := func() error {
		if s.leadsIn() != term {
			return errReignOver
		}
		return nil
	}
	image, err := s.machine.OpenImage(wanted)
	if err != nil {
		release()
		<-s.sending
		return nil, nil, fmt.Errorf("open image: %w", err)
	}
	m, err := meta(stateID, image.Position(), image.Size())
	out := &outgoing{Image: image, left: image.Size(), counts: s.counts, wanted: wanted, done: func() { release(); <-s.sending }}
	if err = cmp.Or(err, wanted()); err != nil {
		out.Close()
		return nil, nil, err
	}
	return m, out, nil
}

func (s *images) openStaged() (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	staged := s.staged
	s.staged = nil
	s.mu.Unlock()
	if staged == nil {
		return nil, nil, errors.New("open image: nothing is staged")
	}
	m, err := meta(stagedID, staged.at, staged.size)
	if err != nil {
		staged.Close()
		return nil, nil, err
	}
	return m, staged, nil
}

// Create begins either a local snapshot or an image from the leader. For a local snapshot nothing
// is written (see localSnapshot.Persist). An image begins with the first write.
func (s *images) Create(_ raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	at := Position{
		Index: index, Term: term,
		Configuration: raft.EncodeConfiguration(conf), ConfigurationIndex: confIndex,
	}
	return &snapshotSink{store: s, at: at}, nil
}

// errReignOver ends the transfer of an image if the sender no longer leads. Otherwise raft would
// send the whole image, and the other server would read all of it and then refuse it. Meanwhile, it
// would get nothing from the new leader.
var errReignOver = errors.New("open image: this server does not lead, or leads in another term")

// outgoing is an image that is being sent. It frees its slot at the end.
type outgoing struct {
	Image
	wanted func() error
	left   int64 // bytes not yet read
	counts *imageCounts
	once   sync.Once
	done   func()
}

func (o *outgoing) Read(p []byte) (int, error) {
	if err := o.wanted(); err != nil {
		return 0, err
	}
	n, err := o.Image.Read(p)
	o.left -= int64(n)
	return n, err
}

func (o *outgoing) Close() error {
	err := o.Image.Close()
	o.once.Do(func() {
		if o.left == 0 {
			o.counts.sent.Add(1)
		}
		o.done()
	})
	return err
}

// snapshotSink is the sink for a local snapshot or for an image from the leader.
type snapshotSink struct {
	store   *images
	at      Position
	local   bool
	staging Staging
	size    int64
}

func (in *snapshotSink) ID() string {
	if in.local {
		return stateID
	}
	return stagedID
}

func (in *snapshotSink) Write(p []byte) (int, error) {
	if in.staging == nil {
		// Raft's main loop is calling, so no entry is appended between this test and the installation.
		if in.store.hasEntry(in.at.Index, in.at.Term) {
			return 0, quietError{errImageNotNeeded}
		}
		staging, err := in.store.machine.StageImage()
		if err != nil {
			return 0, fmt.Errorf("stage image: %w", err)
		}
		in.staging = staging
	}
	n, err := in.staging.Write(p)
	in.size += int64(n)
	return n, err
}

// Close ends the transfer. Raft then opens the staged image and restores it.
func (in *snapshotSink) Close() error {
	if in.local {
		return nil
	}
	if in.staging == nil {
		return errors.New("stage image: it has no bytes")
	}
	// If we crash here, the old state stays, and the staged image is deleted later.
	fault.Point("consensus: image staged")
	in.store.mu.Lock()
	old := in.store.staged
	in.store.staged = &stagedImage{staging: in.staging, at: in.at, size: in.size}
	in.store.mu.Unlock()
	if old != nil {
		return old.Close() // raft stopped between the transfer and the restore
	}
	return nil
}

func (in *snapshotSink) Cancel() error {
	if in.staging == nil {
		return nil
	}
	return in.staging.Discard()
}

// stagedImage is an image that raft passes to delivery.Restore without reading it.
type stagedImage struct {
	staging Staging
	at      Position
	size    int64
}

func (*stagedImage) Read([]byte) (int, error) { return 0, io.EOF }
func (s *stagedImage) Close() error           { return s.staging.Discard() }
