package consensus

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/internal/sys/fault"
)

// RecoverConfig configures Recover.
type RecoverConfig struct {
	Dir string // log directory; its server must not be running
	// Server becomes the network's only voter. It must have a new id, and an address that other
	// servers can reach.
	Server Server
	Term   uint64       // optional: the highest term known from other sources
	Logger *slog.Logger // default: slog.Default
}

// recoveryBatchSize is how many entries a recovery applies at a time.
const recoveryBatchSize = 256

// Recover makes this server the only voter of its network. Use it when a majority of the voters is
// permanently lost. The server must not be running.
//
// Recover applies all remaining log entries to the machine, including any that were never
// committed. Entries stored only on the lost servers are gone. Recover then applies a configuration
// that contains only cfg.Server, with a term higher than any this server has seen. When the server
// starts under its new id, it becomes leader immediately. The other servers must rejoin with an empty
// log, an empty state and a new id.
//
// Never restart the other servers under their old ids: enough of them could form a second network.
// It is safe to run Recover again, even after an interruption.
func Recover(cfg RecoverConfig, machine Machine) error {
	if cfg.Dir == "" || cfg.Server.ID == "" || len(cfg.Server.ID) > maxID || cfg.Server.Address == "" {
		return errors.New("recover: the log directory, server id and address are all required, and the id must not be too long")
	}
	logger := newRaftLogger(or(cfg.Logger, slog.Default()).With("room", "consensus"))
	log, err := openLogWith(cfg.Dir, logger, verifyEntriesFrom(machine.Position()))
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	err = recoverLog(log, &cfg, machine)
	if err = errors.Join(err, log.Close()); err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	return nil
}

func recoverLog(log logStore, cfg *RecoverConfig, machine Machine) error {
	if err := reconcileLog(log, machine.Position()); err != nil {
		return err
	}
	if err := applyRemainingEntries(log, machine); err != nil {
		return err
	}
	// If we crash here, the machine holds the same entries as the log does.
	fault.Point("consensus: recovery applied the log")
	entry, err := newSoleVoterEntry(log, cfg, machine.Position())
	if err != nil {
		return err
	}
	// Store the term first: a server must never have entries from a term later than its own.
	if err := log.SetUint64([]byte(keyTerm), entry.Term); err != nil {
		return fmt.Errorf("store term %d: %w", entry.Term, err)
	}
	// If we crash here, this server still belongs to the old network.
	fault.Point("consensus: recovery stored the term")
	if _, err := machine.ApplyBatch([]Entry{entry}); err != nil {
		return fmt.Errorf("apply the configuration: %w", err)
	}
	if err := machine.Sync(); err != nil {
		return fmt.Errorf("sync the state at %d: %w", entry.Index, err)
	}
	// If we crash here, the next start drops the log, because the state is ahead of it.
	fault.Point("consensus: recovery stored the configuration")
	if err := reconcileLog(log, machine.Position()); err != nil {
		return err
	}
	fault.Point("consensus: recovery dropped the log")
	return nil
}

// VisitUnapplied calls visit, in order, for each entry that Recover would apply to a machine at the
// given position. Like PreviewRecovery, it changes nothing.
func VisitUnapplied(dir string, at Position, visit func(Entry) error) error {
	skipVerify := func(raft.LogStore) error { return nil } // PreviewRecovery has verified the entries
	return withExistingLog(dir, skipVerify, func(log logStore) error {
		superseded, err := isSuperseded(log, at)
		if err != nil || superseded {
			return err
		}
		return visitAfter(log, at.Index, visit)
	})
}

// visitAfter calls visit for each command and configuration entry with an index greater than after.
func visitAfter(log logStore, after uint64, visit func(Entry) error) error {
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	for index := after + 1; index <= last; index++ {
		var l raft.Log
		if err := log.GetLog(index, &l); err != nil {
			return fmt.Errorf("read entry %d of the log: %w", index, err)
		}
		if l.Type == raft.LogCommand || l.Type == raft.LogConfiguration {
			if err := visit(entryOf(&l)); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyRemainingEntries applies the rest of the log to the machine, and syncs the machine to disk.
func applyRemainingEntries(log logStore, machine Machine) error {
	var batch []Entry
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		if _, err := machine.ApplyBatch(batch); err != nil {
			return fmt.Errorf("apply entries %d to %d: %w", batch[0].Index, batch[len(batch)-1].Index, err)
		}
		batch = batch[:0]
		return nil
	}
	err := visitAfter(log, machine.Position().Index, func(e Entry) error {
		if batch = append(batch, e); len(batch) == recoveryBatchSize {
			return flush()
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := flush(); err != nil {
		return err
	}
	return machine.Sync()
}

// recoveryTermJump is how far a recovery advances the term. A surviving old server may have newer
// entries than this log, and raft considers entries identical if their index and term match. The
// new terms must therefore not overlap the old ones. Even with one election per second, the old
// servers would need 18 hours to advance this far. Sixteen jumps still fit within maxTermsAhead.
const recoveryTermJump = 1 << 16

// newSoleVoterEntry returns a configuration entry with cfg.Server as the only member. The entry's
// index and term are higher than any in the log or the state.
func newSoleVoterEntry(log logStore, cfg *RecoverConfig, at Position) (Entry, error) {
	stored, err := summarizeLog(log)
	if err != nil {
		return Entry{}, err
	}
	if stored.Last == 0 && at.Index == 0 {
		return Entry{}, errors.New("there is no log and no state; run the recovery on a server that still has its data")
	}
	voter := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(cfg.Server.ID), Address: raft.ServerAddress(cfg.Server.Address)}
	return Entry{
		Index: max(stored.Last, at.Index) + 1,
		Term:  max(cfg.Term, stored.Term, stored.LastTerm, at.Term) + recoveryTermJump,
		Kind:  Configuration,
		Data:  raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{voter}}),
	}, nil
}
