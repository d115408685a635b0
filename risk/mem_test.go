package risk

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// memState is a [State] in memory. It refuses a change with a wrong old value or due time,
// because a real store relies on the changes alone to update its digest of all records.
type memState struct {
	records        map[string][]byte
	dues           map[string]int64
	byDue          []dueKey // sorted by (due, key)
	recordMultiset map[string]int
	index          map[ListingKey][]ListingID
	keysByToken    map[Token][]ListingKey // every key that was ever in the index
	bodies         map[ItemID]Body

	failAt int // only this call fails; 0 for none
	calls  int
	onCall func() // may be nil
}

var (
	_ ParallelFinder = (*memState)(nil)
	_ SubjectFinder  = (*memState)(nil)
)

type dueKey struct {
	due int64
	key string
}

func (a dueKey) compare(b dueKey) int {
	return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(a.key, b.key))
}

var errBroken = errors.New("the disk is gone")

func newMemState() *memState {
	return &memState{records: map[string][]byte{}, dues: map[string]int64{}, recordMultiset: map[string]int{},
		index: map[ListingKey][]ListingID{}, keysByToken: map[Token][]ListingKey{}, bodies: map[ItemID]Body{}}
}

func (m *memState) clone() *memState {
	c := *m
	c.records, c.dues, c.recordMultiset = maps.Clone(m.records), maps.Clone(m.dues), maps.Clone(m.recordMultiset)
	c.byDue, c.bodies = slices.Clone(m.byDue), maps.Clone(m.bodies)
	c.keysByToken = maps.Clone(m.keysByToken)
	c.index = map[ListingKey][]ListingID{}
	for key, ids := range m.index {
		c.index[key] = slices.Clone(ids)
	}
	return &c
}

func (m *memState) countCall() error {
	m.calls++
	if m.onCall != nil {
		m.onCall()
	}
	if m.calls == m.failAt {
		return errBroken
	}
	return nil
}

func (m *memState) Record(key []byte) ([]byte, error) { return m.records[string(key)], m.countCall() }

func (m *memState) Put(c Change) error {
	key := string(c.Key)
	switch previous, isCurrent := m.records[key]; {
	case m.countCall() != nil:
		return errBroken
	case isCurrent != (c.Old != nil) || !bytes.Equal(previous, c.Old):
		return fmt.Errorf("a change of %x has the old value %x, but %x is stored", key, c.Old, previous)
	case m.dues[key] != c.OldDue:
		return fmt.Errorf("a change of %x has the old due time %d, but %d is stored", key, c.OldDue, m.dues[key])
	case c.NewDue < 0 || c.OldDue < 0:
		return fmt.Errorf("a change of %x has a due time before 1970", key)
	}
	if err := m.checkProtocolOfTable(c); err != nil {
		return err
	}
	m.removeRecord(c)
	if c.New == nil {
		return nil
	}
	m.records[key] = slices.Clone(c.New)
	m.recordMultiset[key+string(c.New)]++
	if c.NewDue != 0 {
		m.dues[key] = c.NewDue
		at, _ := slices.BinarySearchFunc(m.byDue, dueKey{c.NewDue, key}, dueKey.compare)
		m.byDue = slices.Insert(m.byDue, at, dueKey{c.NewDue, key})
	}
	return nil
}

func (m *memState) removeRecord(c Change) {
	if c.Old == nil {
		return
	}
	key := string(c.Key)
	if m.recordMultiset[key+string(c.Old)]--; m.recordMultiset[key+string(c.Old)] == 0 {
		delete(m.recordMultiset, key+string(c.Old))
	}
	if at, found := slices.BinarySearchFunc(m.byDue, dueKey{c.OldDue, key}, dueKey.compare); found {
		m.byDue = slices.Delete(m.byDue, at, at+1)
	}
	delete(m.records, key)
	delete(m.dues, key)
}

func (m *memState) Due(table byte, now int64, limit int) ([][]byte, error) {
	var keys [][]byte
	for _, d := range m.byDue {
		if d.due <= now && d.key[0] == table && len(keys) < limit {
			keys = append(keys, []byte(d.key))
		}
	}
	return keys, m.countCall()
}

func (m *memState) Count(table byte) (int, error) { return m.count(table), m.countCall() }

// Takers returns the first n institutions that took a measure because of the listing.
func (m *memState) Takers(id ListingID, n int) ([]ID, error) {
	var reporters []ID
	for _, key := range slices.Sorted(maps.Keys(m.records)) {
		if key[0] != TableActs || len(reporters) == n {
			continue
		}
		if of, reporter := ParseMeasureRecordKey([]byte(key)); of == id {
			reporters = append(reporters, reporter)
		}
	}
	if len(reporters) < n {
		return nil, fmt.Errorf("found %d measure records for listing %s, want %d", len(reporters), id, n)
	}
	return reporters, m.countCall()
}

func (m *memState) Find(key ListingKey) (ListingID, bool, error) {
	ids := m.index[key]
	if len(ids) == 0 {
		return ListingID{}, false, m.countCall()
	}
	return ids[len(ids)-1], true, m.countCall()
}

// Beside returns the listings that exist in parallel with the one under key.
func (m *memState) Beside(key ListingKey) ([]ListingID, error) {
	var parallelIDs []ListingID
	for one := range m.index {
		if id := one.Beside; id != (ListingID{}) {
			if one.Beside = (ListingID{}); one == key {
				parallelIDs = append(parallelIDs, id)
			}
		}
	}
	slices.SortFunc(parallelIDs, func(a, b ListingID) int { return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item)) })
	return parallelIDs, m.countCall()
}

func (m *memState) FindAll(key ListingKey) (found []ListingID, err error) {
	for _, one := range m.keysByToken[key.Token] {
		if ids := m.index[one]; len(ids) > 0 && one.Kind == key.Kind && one.Reporter == key.Reporter {
			found = append(found, ids[len(ids)-1])
		}
	}
	return found, m.countCall()
}

func (m *memState) Link(key ListingKey, id ListingID) error {
	ids := m.index[key]
	if at := slices.Index(ids, id); at >= 0 { // a restored listing replaces a newer one
		if at == len(ids)-1 {
			return fmt.Errorf("listing %s is linked twice", id)
		}
		ids = slices.Delete(ids, at, at+1)
	}
	m.index[key] = append(ids, id)
	if keys := m.keysByToken[key.Token]; !slices.Contains(keys, key) {
		m.keysByToken[key.Token] = append(slices.Clip(keys), key)
	}
	return m.countCall()
}

func (m *memState) Unlink(key ListingKey, id ListingID) error {
	at := slices.Index(m.index[key], id)
	if at < 0 {
		// indexClearedListing leaves out a cleared listing that would hide another.
		if l, err := ReadListing(id, m.records[string(listingRecordKey(id))]); err == nil && l.erasurePhase() != 0 {
			return m.countCall()
		}
		return fmt.Errorf("listing %s is not linked", id)
	}
	if m.index[key] = slices.Delete(m.index[key], at, at+1); len(m.index[key]) == 0 {
		delete(m.index, key)
	}
	return m.countCall()
}

func (m *memState) Body(id ItemID) (Body, error) { return m.bodies[id], m.countCall() }

func (m *memState) KeepBody(id ItemID, body Body) error {
	m.bodies[id] = body
	return m.countCall()
}

func (m *memState) DropBody(id ItemID) error {
	delete(m.bodies, id)
	return m.countCall()
}

// digest is a simple substitute for the real state digest. Two digests are equal only if all records are equal.
func (m *memState) digest() Hash {
	h := sha256.New()
	for _, key := range slices.Sorted(maps.Keys(m.records)) {
		value := m.records[key]
		h.Write(putText(putU32(nil, uint32(len(value))), key))
		h.Write(value)
	}
	return Hash(h.Sum(nil))
}

// listings returns all listings in the order of their ids.
func (m *memState) listings() []*Listing {
	var all []*Listing
	for _, key := range slices.Sorted(maps.Keys(m.records)) {
		if key[0] != TableListings {
			continue
		}
		l, err := ReadListing(ParseListingRecordKey([]byte(key)), m.records[key])
		if err != nil {
			panic(err)
		}
		all = append(all, l)
	}
	return all
}

// count returns the number of records in a table.
func (m *memState) count(table byte) int {
	n := 0
	for key := range m.records {
		if key[0] == table {
			n++
		}
	}
	return n
}
