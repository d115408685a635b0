// Package statemachine adapts package store to package consensus, so that neither imports the other.
// It applies Raft log entries to the store, and sends and receives snapshots. Both packages use the
// term "image" for a snapshot.
package statemachine

import (
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// Machine wraps a store as a Raft state machine.
type Machine struct {
	store         *store.Store
	onSync        func() // called after the state is synced to disk
	verifyServers func(position consensus.Position, nodes []*risk.NodeRecord) error
	// ValidateSnapshot returns an error if a received snapshot must not be installed. head is the
	// size and root of the snapshot's ledger. The field may be nil if the machine never receives
	// snapshots.
	ValidateSnapshot func(head risk.Head, nodes []*risk.NodeRecord) error
	OnRefusal        func(err error) // called if a snapshot is refused or fails to install; may be nil
}

// New returns a Machine for s. onSync is called after the state is synced to disk. verifyServers
// checks a snapshot's Raft configuration against the node records in the snapshot. It may be nil if
// the machine never receives snapshots.
func New(s *store.Store, onSync func(), verifyServers func(consensus.Position, []*risk.NodeRecord) error) *Machine {
	return &Machine{store: s, onSync: onSync, verifyServers: verifyServers}
}

// Position returns the position of the last applied entry.
func (m *Machine) Position() consensus.Position { return ToConsensusPosition(m.store.Position()) }

// LastAt returns the time of the most recent change, the highest timestamp of any applied entry.
func (m *Machine) LastAt() int64 { return m.store.LastAt() }

// ApplyBatch applies entries in order.
func (m *Machine) ApplyBatch(entries []consensus.Entry) ([]any, error) {
	batch := Entries(entries)
	results := make([]any, len(entries))
	for i, applied := range m.store.Apply(batch) {
		results[i] = applied
	}
	return results, m.store.Err()
}

// Entries converts Raft log entries to store entries.
func Entries(entries []consensus.Entry) []store.Entry {
	batch := make([]store.Entry, len(entries))
	for i, e := range entries {
		batch[i] = store.Entry{Index: e.Index, Term: e.Term, Data: e.Data}
		switch e.Kind {
		case consensus.Command:
			batch[i].Kind = store.Command
		case consensus.Configuration:
			batch[i].Kind = store.Configuration
		default:
			batch[i].Kind = store.Other
		}
	}
	return batch
}

// Sync flushes the state to disk.
func (m *Machine) Sync() error {
	err := m.store.Sync()
	if err == nil {
		m.onSync()
	}
	return err
}

// ToConsensusPosition converts a store position to a consensus position.
func ToConsensusPosition(p store.Position) consensus.Position {
	return consensus.Position{Index: p.Index, Term: p.Term, Configuration: p.Configuration, ConfigurationIndex: p.ConfigurationIndex}
}

// OpenImage creates a snapshot for another node. After each megabyte it calls checkStillNeeded, and
// aborts on an error.
func (m *Machine) OpenImage(checkStillNeeded func() error) (consensus.Image, error) {
	image, err := m.store.OpenImage(checkStillNeeded)
	if err != nil {
		return nil, err
	}
	return imageAdapter{image}, nil
}

// imageAdapter adapts a store.Image to consensus.Image.
type imageAdapter struct{ *store.Image }

func (i imageAdapter) Position() consensus.Position { return ToConsensusPosition(i.Image.Position()) }

// StageImage prepares to receive a snapshot from another node.
func (m *Machine) StageImage() (consensus.Staging, error) {
	st, err := m.store.Stage()
	if err != nil {
		return nil, err
	}
	return staging{st, m}, nil
}

type staging struct {
	*store.Staging
	machine *Machine
}

// Install installs the snapshot. The state's digest does not cover the Raft configuration, so
// Install verifies the configuration separately against the snapshot's node records.
func (s staging) Install(position consensus.Position) error {
	validate := func(nodes []*risk.NodeRecord) error {
		if err := s.machine.verifyServers(position, nodes); err != nil {
			return err
		}
		return s.machine.ValidateSnapshot(s.Head(), nodes)
	}
	err := s.Staging.Install(store.Position{Index: position.Index, Term: position.Term, Configuration: position.Configuration, ConfigurationIndex: position.ConfigurationIndex}, validate)
	if err == nil {
		s.machine.onSync()
	}
	if err != nil && s.machine.OnRefusal != nil {
		s.machine.OnRefusal(err)
	}
	return err
}
