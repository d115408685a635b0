package store

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// trackMeasureChange records that this transaction has changed an act on a listing.
func (c *stateTxn) trackMeasureChange(ch *risk.Change) {
	of, by := risk.ParseMeasureRecordKey(ch.Key)
	if c.measureChanges[of] == nil {
		c.measureChanges[of] = map[risk.ID]bool{}
	}
	c.measureChanges[of][by] = ch.New != nil
}

// Takers returns the institutions that have acted on a listing, from the data on disk and from the
// changes of this transaction. An iterator over the transaction itself would sort all its writes.
// The listing's record has their number. If there are fewer, data is damaged.
func (c *stateTxn) Takers(listing risk.ListingID, n int) ([]risk.ID, error) {
	txn := c.meta.gen.db.NewTransactionAt(c.store.committed.Load().version(), false)
	defer txn.Discard()
	mine := c.measureChanges[listing]
	var list []risk.ID
	for by := range maps.Keys(mine) {
		if mine[by] {
			list = append(list, by)
		}
	}
	it := txn.NewIterator(badger.IteratorOptions{Prefix: listing.AppendTo([]byte{risk.TableActs})})
	defer it.Close()
	committed := 0
	for it.Rewind(); it.Valid() && committed < n; it.Next() {
		_, by := risk.ParseMeasureRecordKey(it.Item().Key())
		if _, moved := mine[by]; !moved {
			list, committed = append(list, by), committed+1
		}
	}
	slices.SortFunc(list, func(a, b risk.ID) int { return bytes.Compare(a[:], b[:]) })
	if len(list) < n {
		return nil, damageErrorf("%d acts on listing %s can be read, and it counts %d", len(list), listing, n)
	}
	for _, by := range list[:n] {
		c.requiredRecords[string(listing.AppendTo([]byte{risk.TableActs}))+string(by[:])] = 0
	}
	return list[:n], nil
}

// Count returns the number of protections.
func (c *stateTxn) Count(table byte) (int, error) { return len(c.meta.smallTables[table]), nil }

func (r *reader) Takers(risk.ListingID, int) ([]risk.ID, error) { return nil, errReadOnly }
func (r *reader) Count(table byte) (int, error)                 { return len(r.meta.smallTables[table]), nil }

// MaxLifetimes returns the maximum lifetimes of listings by code.
func (s *Store) MaxLifetimes() (risk.MaxLifetimes, error) { return risk.LoadMaxLifetimes(s.state()) }

// Protections returns the protections of the newest state, including ended ones, in the order in
// which they began. It also returns the version of this state. There are few protections, so nodes
// that answer checks keep them in memory. They read them again when a [TransactionChanges] reports a change.
func (s *Store) Protections() (list []*risk.ProtectionDetail, version uint64, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		list, version = nil, m.version()
		records := m.smallTables[risk.TableProtections]
		for _, key := range slices.Sorted(maps.Keys(records)) {
			one, err := protectedIn(txn, []byte(key), records[key])
			if errors.Is(err, errErased) && s.replayed.Load() {
				continue // its body with the token was destroyed
			}
			if err != nil {
				return damageErrorf("protection %x: %w", key, err)
			}
			list = append(list, one)
		}
		return nil
	})
	return list, version, err
}

var errErased = errors.New("its body is gone")

func protectedIn(txn *badger.Txn, key, value []byte) (*risk.ProtectionDetail, error) {
	p, err := risk.ReadProtection(key, value)
	if err != nil {
		return nil, err
	}
	body, err := readBody(txn, p.ID)
	if err != nil {
		return nil, err
	}
	if body.Erased() {
		return nil, errErased
	}
	if err := checkCommitment(&body, p.ID, p.Commitment); err != nil {
		return nil, err
	}
	content, err := risk.DecodeProtectionBody(body.Data)
	if err != nil {
		return nil, err
	}
	return &risk.ProtectionDetail{Protection: *p, Body: *content}, nil
}
