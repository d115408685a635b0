package store

import (
	"errors"
	"fmt"
	"maps"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// reader reads the state for queries. Its methods that change the state return an error.
type reader struct {
	meta *meta
	txn  *badger.Txn // nil if only small tables are read
}

var errReadOnly = errors.New("a read-only transaction cannot change the state")

func (r *reader) Record(key []byte) ([]byte, error) {
	if isCachedTable(key[0]) {
		return r.meta.smallTables[key[0]][string(key)], nil
	}
	return getRecord(r.txn, key)
}

func (r *reader) Put(risk.Change) error                        { return errReadOnly }
func (r *reader) Due(byte, int64, int) ([][]byte, error)       { return nil, nil }
func (r *reader) Link(risk.ListingKey, risk.ListingID) error   { return errReadOnly }
func (r *reader) Unlink(risk.ListingKey, risk.ListingID) error { return errReadOnly }
func (r *reader) KeepBody(risk.ItemID, risk.Body) error        { return errReadOnly }
func (r *reader) DropBody(risk.ItemID) error                   { return errReadOnly }
func (r *reader) Body(id risk.ItemID) (risk.Body, error)       { return readBody(r.txn, id) }
func (r *reader) Find(k risk.ListingKey) (risk.ItemID, bool, error) {
	l, err := findLink(r.txn, k)
	return l.to, l.exists, err
}

// stateTxn is one transaction, which applies one or more whole commands. Package risk reads and
// changes the state through it.
type stateTxn struct {
	store                 *Store
	meta                  *meta // a copy for this transaction
	txn                   *badger.Txn
	bytes                 int64
	writes                int64
	changed               map[byte]bool   // small tables that were changed
	pendingInForceChanges []inForceChange // listing changes, for the count of listings in force

	hasChangedSuspension bool // see [TransactionChanges.SuspensionsChanged]

	replaying bool // set during a replay, when bodies may be missing

	earliestDueTimes [dueSlots]int64
	addedDueTimes    [dueSlots][]dueEntry // due times that this transaction has added
	removedDueTimes  map[string]bool      // removed due times, except for listings; see isDropped

	recent           cachedListing            // the listing that was read or written last
	ahead            readAheadState           // the listing that may be read next
	canGuess         bool                     // links need not always be read; see guessLink
	unwrittenListing pendingListing           // a new listing whose body has not been stored yet
	dueGroups        map[dueGroupID]*dueGroup // groups of due times that were read or changed

	slab            slab                                // memory for keys and values
	links           map[risk.ListingKey]*link           // links that were read or changed
	linkPool        []link                              // memory for more links
	modifiedLinks   []*link                             // links that this transaction has written or removed
	additionalLinks map[risk.ListingKey][]*link         // links of additional listings, by shared key
	measureChanges  map[risk.ListingID]map[risk.ID]bool // measures per listing: true if added, false if removed
	requiredRecords map[string]uint64                   // records that must exist, with their version or 0

	lastModifiedLinks map[risk.Token]*link // by token; see link.previous
}

// dueSlot returns a table's index in the arrays earliestDueTimes and addedDueTimes. They have one
// element for each table whose records have a due time, after which they may be deleted.
func dueSlot(table byte) int {
	switch table {
	case risk.TableListings:
		return 0
	case risk.TableProtections:
		return 1
	case risk.TableTextRecords:
		return 2
	case risk.TableComplaints:
		return 3
	case risk.TableFindings:
		return 4
	case risk.TableEarlierVersions:
		return 5
	case risk.TableWitnesses:
		return 6
	default:
		return 7
	}
}

const dueSlots = 8

func (s *Store) begin() *stateTxn {
	m := s.committed.Load()
	if clear(s.links); s.links == nil {
		s.links = map[risk.ListingKey]*link{}
	}
	if clear(s.lastModifiedLinks); s.lastModifiedLinks == nil {
		s.lastModifiedLinks = map[risk.Token]*link{}
	}
	net, err := risk.LoadNetwork(&reader{meta: m})
	return &stateTxn{canGuess: s.opts.Sum != nil && err == nil && net != nil && net.Resets == 0, ahead: readAheadState{changed: map[risk.ListingID]bool{}},
		store: s, meta: m.cloneForTxn(), txn: m.gen.db.NewTransactionAt(m.version(), true),
		changed: map[byte]bool{}, pendingInForceChanges: s.inForceChanges[:0], earliestDueTimes: s.earliestDueTimes, removedDueTimes: map[string]bool{}, links: s.links, additionalLinks: map[risk.ListingKey][]*link{}, measureChanges: map[risk.ListingID]map[risk.ID]bool{}, requiredRecords: map[string]uint64{}, dueGroups: map[dueGroupID]*dueGroup{},
		lastModifiedLinks: s.lastModifiedLinks}
}

// end discards the changes if they were not committed.
func (c *stateTxn) end() {
	c.ahead.close()
	c.txn.Discard()
}

// entryOverhead is badger's overhead per entry in bytes, beyond the key and value.
const entryOverhead = 32

func (c *stateTxn) set(key, value []byte) error {
	c.bytes += int64(len(key) + len(value) + entryOverhead)
	c.writes++
	c.recordWrite(key, value)
	return c.txn.Set(key, value)
}

func (c *stateTxn) delete(key []byte) error {
	c.bytes += int64(len(key) + entryOverhead)
	c.writes++
	c.recordWrite(key, nil)
	return c.txn.Delete(key)
}

// Record returns the value of a record, or nil if there is none. If a block is damaged, badger
// reports that the record does not exist. That is an error if an index says that it must exist.
func (c *stateTxn) Record(key []byte) ([]byte, error) {
	if isCachedTable(key[0]) {
		return c.meta.smallTables[key[0]][string(key)], nil
	}
	if err := c.flushPendingListing(); err != nil {
		return nil, err
	}
	want, mustExist := c.requiredRecords[string(key)]
	raw, version, err := c.read(key)
	switch {
	case err != nil:
		return nil, err
	case raw == nil && !mustExist:
		return nil, nil
	case raw == nil:
		return nil, fmt.Errorf("%w: an index points to record %x, which is missing", ErrDamaged, key)
	case mustExist && want != 0 && version != want:
		return nil, fmt.Errorf("%w: record %x has version %d, but its link has version %d", ErrDamaged, key, version, want)
	}
	return stripInlineBody(key, raw)
}

// Put writes or deletes a record, and updates the digest and the due time.
func (c *stateTxn) Put(ch risk.Change) error {
	if alter := c.store.opts.alter; alter != nil && ch.New != nil {
		ch.New = alter(ch.Key, ch.New)
	}
	if ch.Old != nil {
		c.meta.lanes.Remove(c.store.hasher, ch.Key, ch.Old)
	}
	if ch.New != nil {
		c.meta.lanes.Add(c.store.hasher, ch.Key, ch.New)
	}
	if isCachedTable(ch.Key[0]) {
		c.putSmall(&ch)
	}
	switch ch.Key[0] {
	case risk.TableListings:
		adjustRecordCount(&c.meta.listings, &ch)
		c.pendingInForceChanges = append(c.pendingInForceChanges, newInForceChange(&ch))
		if risk.IsSuspendedRecord(ch.Old) || risk.IsSuspendedRecord(ch.New) {
			c.hasChangedSuspension = true
		}
	case risk.TableActs:
		c.trackMeasureChange(&ch)
	}
	if err := errors.Join(c.flushPendingListing(), c.reschedule(&ch)); err != nil {
		return err
	}
	if ch.New == nil {
		delete(c.requiredRecords, string(ch.Key))
		return c.delete(ch.Key)
	}
	if _, ok := c.requiredRecords[string(ch.Key)]; ok {
		c.requiredRecords[string(ch.Key)] = 0 // this transaction has changed the record
	}
	if ch.Key[0] != risk.TableListings {
		return c.set(ch.Key, ch.New)
	}
	if ch.Old != nil { // relink may need the old value of the listing
		if err := c.relink(&ch); err != nil {
			return err
		}
	}
	return c.putListing(&ch)
}

func (c *stateTxn) putSmall(ch *risk.Change) {
	table := ch.Key[0]
	records := c.meta.smallTables[table]
	if !c.changed[table] { // the table is still shared with readers, so copy it
		c.changed[table] = true
		if records = maps.Clone(records); records == nil {
			records = map[string][]byte{}
		}
		c.meta.smallTables[table] = records
	}
	if ch.New == nil {
		delete(records, string(ch.Key))
	} else {
		records[string(ch.Key)] = ch.New
	}
	adjustRecordCount(&c.meta.smallTableRecords, ch)
}

func adjustRecordCount(n *uint64, ch *risk.Change) {
	if ch.Old == nil {
		*n++
	}
	if ch.New == nil {
		*n--
	}
}
