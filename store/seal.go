package store

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/risknet/risknet/risk"
)

// Fingerprint returns a hash of the state. It is cheap to compute, because it does not read the
// listings. It covers the log position, the state's digest, and the records that decide whether
// commands are accepted: institutions, keys, nodes and rules.
//
// A caller can save the fingerprint when it closes the store, and compare it at the next startup.
// If the fingerprints differ, [Store.Rescan] determines whether the state is still valid.
func (s *Store) Fingerprint() (risk.Hash, error) {
	m := s.committed.Load()
	hash := sha256.New()
	writePart := func(b []byte) {
		hash.Write(binary.BigEndian.AppendUint32(nil, uint32(len(b))))
		hash.Write(b)
	}
	position, err := m.encode()
	if err != nil {
		return risk.Hash{}, err
	}
	writePart(position)
	for _, table := range tables {
		records := m.smallTables[table]
		for _, key := range slices.Sorted(maps.Keys(records)) {
			writePart([]byte(key))
			writePart(records[key])
		}
	}
	return risk.Hash(hash.Sum(nil)), nil
}
