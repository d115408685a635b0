package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/store"
)

// dataDir is a data directory that this process has locked.
type dataDir struct {
	path string
	lock *os.File
	dir  *os.File // kept open to detect deletion
}

func openDataDir(path string) (*dataDir, error) {
	lock, err := lockData(path)
	if err != nil {
		return nil, err
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return &dataDir{path: path, lock: lock, dir: dir}, nil
}

// close releases the lock.
func (d *dataDir) close() error {
	if d == nil {
		return nil
	}
	return errors.Join(d.dir.Close(), d.lock.Close())
}

// missingError returns an error if the data directory was deleted or unmounted while the node was
// running. Writes to open files would still succeed, but would be lost.
func (d *dataDir) missingError() error {
	if d == nil {
		return nil
	}
	opened, err := d.dir.Stat()
	if err != nil {
		return nil // d was closed during shutdown
	}
	current, err := os.Stat(d.path)
	if err == nil && os.SameFile(opened, current) {
		if _, err = os.Stat(filepath.Join(d.path, "state")); err == nil {
			return nil
		}
	}
	return fmt.Errorf("the data directory of this node is gone: %s was deleted, or its volume is not mounted. Remount the volume and start the node, or start it with an empty directory to rebuild it from its peers", d.path)
}

// missingDataGraceSeconds is how long a node keeps running after losing its data directory. The
// delay lets another node become leader, and lets this node tell its peers why it is stopping.
const missingDataGraceSeconds = 4

// closeStoreTimeout is the timeout for closing the store. Without it, the database would retry forever on
// a disk that refuses new files.
const closeStoreTimeout = 30 * time.Second

// closeStore closes the store. If the last changes cannot be flushed, the next start replays them
// from the raft log.
func closeStore(s *store.Store) error {
	closed := make(chan error, 1)
	go func() { closed <- s.Close() }()
	select {
	case err := <-closed:
		return err
	case <-time.After(closeStoreTimeout):
		return fmt.Errorf("%w: the state could not be written within %s; check the disk, then restart the node", consensus.ErrDisk, closeStoreTimeout)
	}
}
