package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/durable"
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
	return alarmkind.DataGone.Errorf("the data directory of this node is gone: %s was deleted, or its volume is not mounted. Remount the volume and start the node, or start it with an empty directory to rebuild it from its peers", d.path)
}

// missingDataGraceSeconds is how long a node keeps running without its data directory, counted while
// another node is the leader. That leader has this time to ask why the node is stopping.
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

// dataLockTimeout is how long lockData waits for the lock. A process that was just killed still holds
// the lock until all its threads have exited.
const dataLockTimeout = 2 * time.Second

// lockData locks a data directory, so that no second process can use it.
func lockData(data string) (*os.File, error) { return lockDataWithTimeout(dataLockTimeout, data) }

func lockDataWithTimeout(timeout time.Duration, data string) (*os.File, error) {
	lock, err := durable.Lock(data, timeout)
	if errors.Is(err, durable.ErrLocked) {
		return nil, problem.Errorf("data: another process uses %s; stop that process first, or use a different directory", data)
	}
	if err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	return lock, nil
}

// openStore opens the store. A release that is too old for the network's protocol ignores every
// command and leaves the store empty. After an upgrade, openStore detects this and replaces the
// store, so that the raft log is applied again from the beginning.
func (n *Node) openStore() (err error) {
	dir, options := filepath.Join(n.cfg.Data, "state"), store.Options{
		Network: n.network, Logger: n.log,
		OnCut: n.applyStoreChanges,                  // called after each transaction
		Lacks: n.isUnlisted, Sum: n.listingChecksum, // in-memory lookups that save disk reads
		OnRestore: n.reloadState, Room: n.disk.requireSpace}
	if n.store, err = store.Open(dir, options); err != nil {
		return err
	}
	if err := abandonClean(&n.cfg, n.log); err != nil {
		return err
	}
	if !n.store.IgnoredAllCommands() {
		return nil
	}
	raftLog, err := consensus.InspectFirstAndLast(filepath.Join(n.cfg.Data, "raft"))
	if err != nil {
		return err
	}
	if raftLog.First != 1 {
		n.recovery.setWaitReason(fmt.Errorf("this node was first started with a program older than the network's protocol. That program ignored all log entries, and the oldest entries have since been deleted. Stop this node, delete only the directories state and raft in %s, and start it again. The other nodes then restore its data", n.cfg.Data))
		return nil
	}
	n.log.Warn("an older version of this program could not apply any commands, so this node is replaying its log from the start", "entries", raftLog.Last)
	emptyStore := n.store
	n.store = nil
	if err := emptyStore.CloseAndDiscardEmpty(); err != nil {
		return err
	}
	n.store, err = store.Open(dir, options)
	return err
}
