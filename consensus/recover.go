package consensus

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/risknet/risknet/fault"
)

// RecoverConfig names the server that continues alone.
type RecoverConfig struct {
	Dir string // the log of a server that is not running
	// Server is the only voter of the network from now on. It has a new id, and the address where
	// others will reach it.
	Server Server
	Term   uint64       // optional: the highest term known from elsewhere
	Logger *slog.Logger // default: slog.Default
}

// recoverBatch is how many entries a recovery applies at a time.
const recoverBatch = 256

// Recover makes this server the only voter of its network, for an operator who has lost the
// majority for good. The server must not be running.
//
// The machine gets all entries that the log still has. The last of them may not have been committed
// before, and are committed now. Entries that only the lost servers had are lost. Then comes a
// configuration with Server alone, in a term higher than any that this server knew. When the server
// is started under its new id, it finds this configuration and leads at once. The others join again
// with empty data and new ids.
//
// None of the other old servers may ever run again under its old id, because enough of them
// together would be a second network. A recovery may be repeated, also after an interruption.
func Recover(cfg RecoverConfig, machine Machine) error {
	if cfg.Dir == "" || cfg.Server.ID == "" || len(cfg.Server.ID) > maxID || cfg.Server.Address == "" {
		return errors.New("recover: the directory of the log, or the server's id or address, is missing or too long; give all three")
	}
	log, err := openLog(cfg.Dir, newRaftLogger(or(cfg.Logger, slog.Default()).With("room", "consensus")))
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
	if err := applyRest(log, machine); err != nil {
		return err
	}
	// If we crash here, the machine holds the same entries as the log does.
	fault.Point("consensus: recovery applied the log")
	entry, err := soleVoter(log, cfg, machine.Position())
	if err != nil {
		return err
	}
	// The term comes first: a server must never have entries of a term that it does not know.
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

// VisitUnapplied visits, in order, the entries that Recover would apply to a machine at the given
// position. Like PreviewRecovery, it changes nothing.
func VisitUnapplied(dir string, at Position, visit func(Entry) error) error {
	unread := func(raft.LogStore) error { return nil } // Foresee has verified the entries
	return inspect(dir, unread, func(log logStore) error {
		superseded, err := isSuperseded(log, at)
		if err != nil || superseded {
			return err
		}
		return visitBehind(log, at.Index, visit)
	})
}

// visitBehind visits the commands and configurations that come after an entry.
func visitBehind(log logStore, after uint64, visit func(Entry) error) error {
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

// applyRest applies the rest of the log to the machine, and syncs the machine to disk.
func applyRest(log logStore, machine Machine) error {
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
	err := visitBehind(log, machine.Position().Index, func(e Entry) error {
		if batch = append(batch, e); len(batch) == recoverBatch {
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

// termsApart is the distance between the terms of a recovered network and the old terms. A server
// that still runs may have later entries than this log, and raft treats two entries with the same
// index and term as one. The distance is enough for 18 hours with an election each second, and 16
// recoveries stay within maxTermsAhead.
const termsApart = 1 << 16

// soleVoter returns the configuration that makes one server the whole network. Its index and its
// term are higher than all others.
func soleVoter(log logStore, cfg *RecoverConfig, at Position) (Entry, error) {
	held, err := holdings(log)
	if err != nil {
		return Entry{}, err
	}
	if held.Last == 0 && at.Index == 0 {
		return Entry{}, errors.New("there is no log and no state; recover a server that has them")
	}
	voter := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(cfg.Server.ID), Address: raft.ServerAddress(cfg.Server.Address)}
	return Entry{
		Index: max(held.Last, at.Index) + 1,
		Term:  max(cfg.Term, held.Term, held.LastTerm, at.Term) + termsApart,
		Kind:  Configuration,
		Data:  raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{voter}}),
	}, nil
}
