package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/risknet/risknet/internal/sys/durable"
)

// A node that starts without data reads the ledger from the beginning; this is the initial sync.
// Until it finishes, the node has no record of members that joined later, although one of them may
// be the leader. So during the initial sync it accepts any server with a valid certificate. This is
// safe because the node has no data to lose, and answers no payment checks until it has compared
// its ledger with its peers.

// initialSync tracks whether the initial sync is in progress. A marker file preserves this state
// across restarts.
type initialSync struct {
	file      string
	isRunning atomic.Bool
}

const initialSyncFile = "initial-sync"

// load is called at startup. It begins an initial sync if the node has no data, and resumes one if
// the marker file exists. The file is in markerDir, which is outside the data directory.
func (s *initialSync) load(markerDir string, hasNoData bool) error {
	s.file = filepath.Join(markerDir, initialSyncFile)
	if hasNoData {
		if err := replaceOrOverwrite(s.file, nil); err != nil && !isDiskFull(err) {
			return err
		}
	}
	_, err := os.Stat(s.file)
	s.isRunning.Store(hasNoData || err == nil)
	return nil
}

// finish ends the initial sync, if any. It is called whenever the node has caught up with the
// leader.
func (s *initialSync) finish() error {
	if !s.isRunning.Swap(false) {
		return nil
	}
	if err := os.Remove(s.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return durable.SyncDir(filepath.Dir(s.file))
}
