package consensus

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// LogSummary describes the entries of a log.
type LogSummary struct {
	First, Last uint64 // indexes of the first and the last entry; zero if there are none
	LastTerm    uint64 // of the last entry
	Term        uint64 // highest term that this server has known; zero if there is none
}

// Inspect reads the whole log of a server that is not running. An empty or missing directory has no
// entries. Inspect neither adds nor removes entries, but like each opening it completes changes
// that a crash has interrupted.
//
// For a damaged log, the error is ErrDamaged. If the log was restored from an old copy, it is
// valid, and Inspect cannot notice that entries are missing.
func Inspect(dir string) (held LogSummary, err error) {
	err = withExistingLog(dir, verifyLog, func(log logStore) (err error) { held, err = summarizeLog(log); return err })
	return held, err
}

// InspectFirstAndLast is a quick Inspect, for use before Start. It reads only the first and the last entry,
// because Start reads the rest.
func InspectFirstAndLast(dir string) (held LogSummary, err error) {
	unread := func(raft.LogStore) error { return nil }
	err = withExistingLog(dir, unread, func(log logStore) (err error) { held, err = summarizeLog(log); return asDamageOf(err) })
	return held, err
}

// asDamageOf is classifyOpenError for an error that may be nil.
func asDamageOf(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("consensus: inspect the log: %w", classifyOpenError(err))
}

// withExistingLog opens a log and calls read, unless there is no log.
func withExistingLog(dir string, verify func(raft.LogStore) error, read func(logStore) error) error {
	_, err := os.Stat(dir)
	fresh := errors.Is(err, fs.ErrNotExist)
	if err == nil {
		fresh, err = isFresh(dir)
	}
	if fresh {
		return nil
	}
	if err != nil {
		return fmt.Errorf("consensus: inspect the log: %w", err)
	}
	log, err := openLogWith(filepath.Clean(dir), newRaftLogger(slog.New(slog.DiscardHandler)), verify)
	if err != nil {
		return fmt.Errorf("consensus: %w", err)
	}
	return errors.Join(read(log), log.Close())
}

// LastEntry is the last entry of a log or a state.
type LastEntry struct{ Term, Index uint64 }

// Prospect is what Recover would continue with. Use the server whose Last is highest, first by term
// and then by index: it has all acknowledged entries that the remaining servers still have. Raft
// elects leaders by the same order. The state alone is not enough, because a follower learns of a
// commit only after it has the entry.
type Prospect struct{ Log, State, Last LastEntry }

// PreviewRecovery reads the log of a server that is not running, for a machine at the given position. Like
// Inspect, it does not change the entries.
func PreviewRecovery(dir string, at Position) (Prospect, error) {
	state := LastEntry{Term: at.Term, Index: at.Index}
	p := Prospect{State: state, Last: state}
	err := withExistingLog(dir, verifyEntriesFrom(at), func(log logStore) error {
		held, err := summarizeLog(log)
		if err != nil {
			return asDamageOf(err)
		}
		superseded, err := isSuperseded(log, at)
		if p.Log = (LastEntry{Term: held.LastTerm, Index: held.Last}); !superseded && p.Log.Index > at.Index {
			p.Last = p.Log
		}
		return err
	})
	return p, err
}

func summarizeLog(log logStore) (held LogSummary, err error) {
	if held.First, err = log.FirstIndex(); err != nil {
		return held, err
	}
	if held.Last, err = log.LastIndex(); err != nil {
		return held, err
	}
	if held.Last == 0 {
		held.First = 0
	} else {
		var entry raft.Log
		if err = log.GetLog(held.Last, &entry); err != nil {
			return held, err
		}
		held.LastTerm = entry.Term
	}
	held.Term, err = storedTerm(log)
	return held, err
}

// PeerProgress is the last known state of another server's log, from the time when this server was the
// leader.
type PeerProgress struct {
	Term uint64 // term in which this server was the leader
	Last uint64 // last entry that the other server has confirmed
}

// LastSeen also returns data from earlier terms of this process.
func (r *Replica) LastSeen(server string) (PeerProgress, bool) {
	c, ok := r.peers.lastSeenInAnyTerm(server)
	return PeerProgress{Term: c.term, Last: c.matched}, ok
}
