package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// The index of due times says when each record may be deleted. A report of 512 subjects makes 512
// listings that end at the same time. So listings share a key if they have the same due time and
// were created by the same command (ledger leaf). The key's value is a bitmap of up to 64 listings.
// One key per listing would account for a quarter of an import's writes.

// dueEntry is one record in the index.
type dueEntry struct {
	due int64
	key []byte
}

// dueKey returns the index key for a record other than a listing. Within a table, the keys sort by
// due time, then by record key. Listings follow the same order, but use dueGroupKey.
func dueKey(due int64, key []byte) []byte {
	dst := append(make([]byte, 0, dueKeyPrefixBytes+len(key)), prefixDueTime, key[0])
	dst = binary.BigEndian.AppendUint64(dst, uint64(due))
	return append(dst, key...)
}

const (
	dueKeyPrefixBytes = 1 + 1 + 8 // length of the part before the record's key
	dueGroupItems     = 64
	dueGroupBytes     = dueKeyPrefixBytes + 1 + 8 + 1
	itemOffset        = 1 + 8 // offset of the item number in a listing's key
)

// dueGroupID is the key of a group of listings in the index.
type dueGroupID [dueGroupBytes]byte

// dueGroupKey returns the key of a listing's group, and the listing's bit in the group's bitmap.
// The key ends with the listing's leaf number, followed by one byte for its item number divided by
// 64.
func dueGroupKey(due int64, listing []byte) (key dueGroupID, bit uint64) {
	item := binary.BigEndian.Uint16(listing[itemOffset:])
	key[0], key[1] = prefixDueTime, listing[0]
	binary.BigEndian.PutUint64(key[2:], uint64(due))
	copy(key[dueKeyPrefixBytes:], listing[:itemOffset])
	key[dueGroupBytes-1] = byte(item / dueGroupItems)
	return key, 1 << (item % dueGroupItems)
}

// eachDue visits the entries that are stored under one key, in order. The key passed to visit is
// valid only until the next call.
func eachDue(key, value []byte, visit func(due int64, key []byte) error) error {
	if len(key) <= dueKeyPrefixBytes {
		return damageErrorf("entry %x of the index of due times names no record", key)
	}
	due := int64(binary.BigEndian.Uint64(key[2:]))
	if key[1] != risk.TableListings {
		return visit(due, key[dueKeyPrefixBytes:])
	}
	if len(key) != dueGroupBytes || len(value) != 8 {
		return damageErrorf("entry %x of the index of due times names no record", key)
	}
	record := append(make([]byte, 0, itemOffset+2), key[dueKeyPrefixBytes:dueKeyPrefixBytes+itemOffset]...)
	first := uint16(key[dueGroupBytes-1]) * dueGroupItems
	for remaining := binary.BigEndian.Uint64(value); remaining != 0; remaining &= remaining - 1 {
		item := first + uint16(bits.TrailingZeros64(remaining))
		if err := visit(due, binary.BigEndian.AppendUint16(record, item)); err != nil {
			return err
		}
	}
	return nil
}

// walkDue visits the whole index, in no particular order.
func walkDue(txn *badger.Txn, visit func(due int64, key []byte) error) error {
	return walk(txn, []byte{prefixDueTime}, func(item *badger.Item) error {
		return item.Value(func(value []byte) error { return eachDue(item.Key(), value, visit) })
	})
}

// isDueAt reports whether an entry is in the index.
func isDueAt(txn *badger.Txn, due int64, key []byte) (bool, error) {
	if key[0] != risk.TableListings {
		return has(txn, dueKey(due, key))
	}
	at, bit := dueGroupKey(due, key)
	raw, err := get(txn, at[:])
	return err == nil && len(raw) == 8 && binary.BigEndian.Uint64(raw)&bit != 0, err
}

// dueGroup is a group of listings that a transaction has read or changed. It is written when the
// transaction commits.
type dueGroup struct{ bits uint64 }

// dueGroup returns a listing's group, including this transaction's changes. It skips the disk read
// for a new leaf, which cannot have a stored group.
func (c *stateTxn) dueGroup(due int64, listing []byte) (g *dueGroup, bit uint64, err error) {
	key, bit := dueGroupKey(due, listing)
	if g = c.dueGroups[key]; g != nil {
		return g, bit, nil
	}
	g = &dueGroup{}
	if binary.BigEndian.Uint64(listing[1:]) < c.store.committed.Load().head.Size {
		raw, err := get(c.txn, bytes.Clone(key[:])) // a copy, so that the key stays on the stack
		if err != nil {
			return nil, 0, err
		}
		if len(raw) == 8 {
			g.bits = binary.BigEndian.Uint64(raw)
		}
	}
	c.dueGroups[key] = g
	c.bytes += int64(len(key) + 8 + entryOverhead)
	c.writes++
	return g, bit, nil
}

func (c *stateTxn) writeDueGroups() error {
	for at, g := range c.dueGroups {
		err, key := error(nil), append(c.slab.allocate(len(at)), at[:]...)
		if g.bits == 0 {
			err = c.txn.Delete(key)
		} else {
			err = c.txn.Set(key, binary.BigEndian.AppendUint64(c.slab.allocate(8), g.bits))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *stateTxn) reschedule(ch *risk.Change) error {
	if ch.OldDue == ch.NewDue {
		return nil
	}
	if ch.OldDue != 0 {
		if err := c.dropDue(ch.OldDue, ch.Key); err != nil {
			return err
		}
	}
	if ch.NewDue == 0 {
		return nil
	}
	slot := dueSlot(ch.Key[0])
	c.addedDueTimes[slot] = append(c.addedDueTimes[slot], dueEntry{ch.NewDue, ch.Key})
	c.earliestDueTimes[slot] = min(c.earliestDueTimes[slot], ch.NewDue)
	return c.setDue(ch.NewDue, ch.Key)
}

func (c *stateTxn) setDue(due int64, key []byte) error {
	if key[0] != risk.TableListings {
		delete(c.removedDueTimes, string(dueKey(due, key)))
		return c.set(dueKey(due, key), nil)
	}
	g, bit, err := c.dueGroup(due, key)
	if err == nil {
		g.bits |= bit
	}
	return err
}

func (c *stateTxn) dropDue(due int64, key []byte) error {
	if key[0] != risk.TableListings {
		c.removedDueTimes[string(dueKey(due, key))] = true
		return c.delete(dueKey(due, key))
	}
	g, bit, err := c.dueGroup(due, key)
	if err != nil {
		return err
	}
	if g.bits&bit == 0 { // writing back an incomplete group would lose its other listings
		return damageErrorf("record %x is due at %d but is missing from the index of due times", key, due)
	}
	g.bits &^= bit
	return nil
}

// isDropped reports whether this transaction has removed an entry from the index.
func (c *stateTxn) isDropped(due int64, key []byte) bool {
	if key[0] != risk.TableListings {
		return c.removedDueTimes[string(dueKey(due, key))]
	}
	at, bit := dueGroupKey(due, key)
	g := c.dueGroups[at]
	return g != nil && g.bits&bit == 0
}

// Due returns the keys of records that may be deleted, sorted by due time and then by key. The
// result includes entries that this transaction has added.
//
// c.earliestDueTimes holds a lower bound on the due times, so most calls return without reading the
// index. After a read, Due sets the bound to the earliest due time found, because the caller may
// not delete all of the returned records.
func (c *stateTxn) Due(table byte, now int64, limit int) ([][]byte, error) {
	slot := dueSlot(table)
	if now < c.earliestDueTimes[slot] {
		return nil, nil
	}
	found, err := c.committedDue(table, now, limit+1)
	if err != nil {
		return nil, err
	}
	for _, e := range c.addedDueTimes[slot] {
		if !c.isDropped(e.due, e.key) {
			found = append(found, e)
		}
	}
	slices.SortFunc(found, func(a, b dueEntry) int { // as dueKey orders them
		return cmp.Or(cmp.Compare(a.due, b.due), bytes.Compare(a.key, b.key))
	})
	found = slices.CompactFunc(found, func(a, b dueEntry) bool { return a.due == b.due && bytes.Equal(a.key, b.key) })
	c.earliestDueTimes[slot] = math.MaxInt64
	var keys [][]byte
	for i, e := range found {
		if i == 0 {
			c.earliestDueTimes[slot] = e.due
		}
		if e.due > now || len(keys) == limit {
			break
		}
		keys = append(keys, e.key)
		c.requiredRecords[string(e.key)] = 0
	}
	return keys, nil
}

// committedDue reads the index as it was before this transaction, up to and including the first
// entry that is not due yet. It starts at c.earliestDueTimes to avoid the thousands of deleted
// keys before that time, which badger would skip one by one.
func (c *stateTxn) committedDue(table byte, now int64, limit int) (found []dueEntry, err error) {
	txn := c.meta.gen.db.NewTransactionAt(c.store.committed.Load().version(), false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{prefixDueTime, table}})
	defer it.Close()
	enough := false
	collect := func(due int64, key []byte) error {
		if !enough && !c.isDropped(due, key) {
			found = append(found, dueEntry{due, bytes.Clone(key)})
			enough = due > now || len(found) == limit
		}
		return nil
	}
	for it.Seek(dueKey(c.earliestDueTimes[dueSlot(table)], []byte{table})); it.Valid() && !enough && err == nil; it.Next() {
		key := it.Item().Key()
		err = it.Item().Value(func(value []byte) error { return eachDue(key, value, collect) })
	}
	return found, err
}
