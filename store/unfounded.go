package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/risk"
)

// A network's first command, the founding command, specifies the protocol version. The first
// release of risknet rejects that command if the version is 3 or later, and then rejects every
// later command too. The result is an "unfounded" state: it is empty although the log has been
// read. The log still contains the commands, so a newer release can apply them.
//
// The current release never creates an unfounded state. If it does not support the protocol
// version, it stops at the founding command instead; see checkFounding.

// IgnoredAllCommands reports whether the state is empty even though commands were read from the log.
func (s *Store) IgnoredAllCommands() bool {
	m := s.committed.Load()
	return m.head.Size == 0 && m.latestTimestamp > 0
}

// CloseAndDiscardEmpty closes an unfounded state and discards it. After the next Open, the log is
// applied from the beginning. If the state is not unfounded, CloseAndDiscardEmpty only closes it
// and returns an error.
func (s *Store) CloseAndDiscardEmpty() error {
	if !s.IgnoredAllCommands() {
		return errors.Join(fmt.Errorf("the state in %s was not discarded, because it has a ledger or has not read any commands", s.dir), s.Close())
	}
	name, err := s.prepareNextStateName()
	if err = errors.Join(err, s.Close()); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(s.dir, name), 0o700); err != nil {
		return err
	}
	// If we crash here, the next start opens the old state, which is still unfounded.
	return s.setCurrent(name)
}

// checkFounding returns a fatal error if the command founds this store's network with a protocol
// version that this release does not support.
func (s *Store) checkFounding(res *risk.Result) error {
	if res.Refusal == nil || res.Command == nil || res.ID != s.opts.Network {
		return nil
	}
	if p, ok := res.Command.Params.(*risk.FoundNetwork); ok && p.Protocol > risk.ProtocolVersion {
		return &risk.TooOldError{Version: p.Protocol}
	}
	return nil
}
