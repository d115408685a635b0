package store

import (
	"context"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// Records calls begin with the head of the ledger, and then calls visit for every replicated record
// of the newest state on disk, in key order. The last leaf contains the digest of these records, so
// a caller can verify them without trusting this replica. If a record cannot be read, the error is
// ErrDamaged.
func (s *Store) Records(ctx context.Context, begin func(risk.Head) error, visit func(key, value []byte) error) error {
	return s.scanNewest(func(m *meta, txn *badger.Txn) error {
		if err := begin(m.head); err != nil {
			return err
		}
		v := verifier{ctx: ctx, meta: m, txn: txn}
		listings, smallTableRecords := uint64(0), uint64(0)
		for _, table := range tables {
			err := v.walk([]byte{table}, func(key, value []byte) error {
				switch {
				case table == risk.TableListings:
					listings++
				case isCachedTable(table):
					smallTableRecords++
				}
				return visit(key, value)
			})
			if err != nil {
				return err
			}
		}
		if listings != m.listings || smallTableRecords != m.smallTableRecords {
			return damageErrorf("%d of %d listings and %d of %d records of the small tables can be read", listings, m.listings, smallTableRecords, m.smallTableRecords)
		}
		return nil
	})
}

// Bodies returns the bodies of a leaf's items, in order. Deleted bodies are returned as erased.
func (s *Store) Bodies(leaf uint64) ([]risk.Body, error) {
	encoded, err := s.Leaf(leaf)
	if err != nil {
		return nil, err
	}
	if encoded == nil {
		return nil, fmt.Errorf("leaf %d: %w", leaf, ErrNotHeld)
	}
	decoded, err := risk.DecodeLeaf(encoded)
	if err != nil {
		return nil, damageErrorf("leaf %d: %w", leaf, err)
	}
	command, err := risk.DecodeCommand(decoded.Header)
	if err != nil {
		return nil, damageErrorf("leaf %d: %w", leaf, err)
	}
	bodies := make([]risk.Body, len(command.Items))
	err = s.queryNewest(func(_ *meta, txn *badger.Txn) error {
		for i := range bodies {
			var err error
			if bodies[i], err = readBody(txn, risk.ItemID{Leaf: leaf, Item: uint16(i)}); err != nil {
				return err
			}
		}
		return nil
	})
	return bodies, err
}

// Lanes is the multiset hash of the state.
type Lanes = lthash.Lanes

// Sum computes the digest of a state from its records, in any order.
type Sum struct {
	lanes  Lanes
	hasher *lthash.Hasher
}

// NewSum returns an empty Sum.
func NewSum() *Sum { return &Sum{hasher: lthash.NewHasher()} }

// Add adds a record.
func (s *Sum) Add(key, value []byte) { s.lanes.Add(s.hasher, key, value) }

// Digest returns the digest of a state with the records that were added.
func (s *Sum) Digest() risk.Hash { return s.lanes.Digest() }
