// Package shared replicates records among the nodes of one institution, outside of Raft. Examples
// are draft commands and complaints. Records can be read and changed at any node.
//
// Each record has an ID, and the last write wins, even if it is a removal. A node acknowledges a
// change once it is on the local disk. Every second, each node pulls newer records from the
// institution's other nodes by comparing checksums. The exchange keeps no state between rounds, so
// it does not matter how long a node was down.
//
// Each record has about 130 bytes of memory overhead, so pack many small items into one record. For
// example, store a million merchants in a hundred records.
//
//   - store.go: opens one [Set] per kind of record
//   - set.go: reads and changes records
//   - memory.go: holds records in memory, with checksums and expiry
//   - file.go: defines the disk and wire format
//   - peers.go: replicates records between nodes
package shared

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
)

// Kind describes a kind of record. Name and TombstoneRetention must never change, because nodes
// running different releases compare their records.
type Kind struct {
	Name string // also the name of the file
	// MaxRecords and MaxBytes limit the number of records and the total size of their values. They
	// apply only to local writes. Records from other nodes are always accepted.
	MaxRecords, MaxBytes int
	// TombstoneRetention is how long a removed record's tombstone is kept. A node that was down for
	// longer misses the removal and can bring the record back, so the retention should be at least
	// the lifetime of a record.
	TombstoneRetention time.Duration
	// OnChange, if not nil, is called with changed records in the order in which this node saved
	// them, whether the change was local or replicated. It must not change records of the same
	// kind.
	OnChange func([]Record)
	// Count, if not nil, returns the number of things that a backup reports for the kind. Otherwise it
	// reports the number of records.
	Count func() int
}

// Store holds a node's shared records and replicates them to the institution's other nodes.
type Store struct {
	apiv1.UnimplementedSharedRecordsServer
	*env.Env
	processID uint64 // tiebreaker for changes with the same timestamp
	copyStep  *owndata.CopyStep

	mu   sync.Mutex
	sets map[string]*Set
}

// New returns a store for the node's data directory.
func New(e *env.Env) *Store {
	s := &Store{Env: e, sets: map[string]*Set{}}
	s.processID = binary.BigEndian.Uint64(e.ID[:]) ^ uint64(e.Now().UnixNano())
	s.copyStep = s.newCopyStep()
	return s
}

// Open reads the records of a kind. Each kind must be opened once, before [Store.Run].
func (s *Store) Open(kind Kind) (*Set, error) {
	dir := filepath.Join(s.Config.Data, "shared")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("%s: %w", kind.Name, err)
	}
	set := &Set{store: s, kind: kind, path: filepath.Join(dir, kind.Name)}
	if err := set.load(); err != nil {
		return nil, fmt.Errorf("%s: %w", kind.Name, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sets[kind.Name] = set
	set.register()
	return set, nil
}

// lookupSet returns the set for a kind, or nil if this release does not know the kind.
func (s *Store) lookupSet(kind string) *Set {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sets[kind]
}

func (s *Store) allSets() (sets []*Set) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, set := range s.sets {
		sets = append(sets, set)
	}
	return sets
}

// Close closes the files. The store must not be used afterwards.
func (s *Store) Close() error {
	if s == nil { // the node failed to open
		return nil
	}
	var errs []error
	for _, set := range s.allSets() {
		set.writeLock.Lock()
		errs = append(errs, set.file.Close())
		set.writeLock.Unlock()
	}
	return errors.Join(errs...)
}
