package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// verifyLog reads all entries.
func verifyLog(log raft.LogStore) error { return verifyEntriesAfter(0)(log) }

// verifyEntriesFrom returns a function that reads the entries needed to continue from a state.
func verifyEntriesFrom(at Position) func(log raft.LogStore) error {
	return verifyEntriesAfter(max(at.Index, 1) - 1)
}

// verifyEntriesAfter returns a function that reads all entries after an index.
//
// At the start, this function reads the entries that are not in the state yet, before raft reads
// them. It also reads the last entry that is in the state, because the log and the state are
// compared there. Damage in earlier entries loses no acknowledged data, because the state has them.
// They are only kept for servers that are late, and can have half a gigabyte after an import. So
// they are read while raft is running; see verifyAppliedEntries.
func verifyEntriesAfter(index uint64) func(log raft.LogStore) error {
	return func(log raft.LogStore) error {
		first, last, err := firstAndLastIndex(log)
		if err != nil || last == 0 {
			return err
		}
		term := uint64(0)
		for i := max(first, index+1); i <= last; i++ {
			if term, err = verifyEntry(log, i, term); err != nil {
				return err
			}
		}
		return nil
	}
}

// verifyEntry reads an entry, and verifies that its term is not lower than that of the entry before
// it.
func verifyEntry(log raft.LogStore, index, before uint64) (term uint64, err error) {
	var entry raft.Log
	if err := log.GetLog(index, &entry); err != nil {
		return 0, fmt.Errorf("entry %d: %w", index, classifyOpenError(err))
	}
	if entry.Index != index || entry.Term < before {
		return 0, fmt.Errorf("%w: in place of entry %d there is entry %d of term %d", ErrDamaged, index, entry.Index, entry.Term)
	}
	return entry.Term, nil
}

// verifyAppliedEntries reads the entries that were not read at the start. The state has all of them. Damage
// stops this server in the same way as damage that is found at the start.
func (r *Replica) verifyAppliedEntries(upTo uint64) {
	term := uint64(0)
	for index := uint64(1); index <= upTo; index++ {
		first, last, err := firstAndLastIndex(r.disk)
		if index = max(index, first); err != nil || index > min(upTo, last) {
			return
		}
		term, err = verifyEntry(r.disk.logStore, index, term)
		select {
		case <-r.raftStopped:
			return
		case <-r.stopping:
			return
		default:
		}
		if err == nil || r.cutMeanwhile(index, err) {
			continue
		}
		cure := damageRemedy
		if !errors.Is(err, ErrDamaged) { // the disk cannot read the entry, but the entry may be intact
			cure = "check the disk, then restart the node"
		}
		r.disk.log.Error("the log cannot be read: this server applies nothing more", "error", err)
		_ = r.fsm.fail(fmt.Errorf("read the log: %w; %s", err, cure))
		return
	}
}

// cutMeanwhile reports whether an entry could not be read because it was deleted from the log
// meanwhile.
func (r *Replica) cutMeanwhile(index uint64, err error) bool {
	first, last, failed := firstAndLastIndex(r.disk)
	return errors.Is(err, wal.ErrClosed) || failed == nil && (index < first || index > last)
}
