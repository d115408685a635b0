package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
	"github.com/risknet/risknet/store/lthash"
)

// Verified summarizes what VerifyAll has read.
type Verified struct {
	Head       risk.Head
	Index      uint64
	Records    uint64
	Listings   uint64
	Links      uint64
	Bodies     uint64
	Leaves     uint64 // leaves of this replica, from LedgerFrom on
	LedgerFrom uint64
}

// VerifyAll reads the entire newest state and verifies that it is consistent. It covers the table
// checksums, the digest of the records, the links, bodies and due times, the ledger's leaves and
// hashes, and the digest in the last leaf. It reports the first inconsistency as ErrDamaged.
// VerifyAll is slow, but it is safe for concurrent use, even while commands are applied.
func (s *Store) VerifyAll(ctx context.Context) (Verified, error) {
	var seen Verified
	err := s.pacedScanNewest(ctx, func(ctx context.Context, m *meta, txn *badger.Txn) error {
		v := verifier{ctx: ctx, meta: m, txn: txn, hasher: lthash.NewHasher(), keyedHasher: lthash.NewKeyedHasher()}
		if pace.IsPaced(ctx) {
			v.hasher = lthash.NewBackgroundHasher()
		}
		err := v.runAllChecks()
		seen = v.seen
		return err
	})
	return seen, err
}

// verifier checks one version of the state. It reports any invalid data as damage.
type verifier struct {
	ctx               context.Context
	meta              *meta
	txn               *badger.Txn
	hasher            *lthash.Hasher
	lanes             Lanes
	smallTableRecords uint64
	keyedHasher       *lthash.KeyedHasher
	due               lthash.Multiset // sum over the due times of the records
	scan              *listingScan
	seen              Verified
}

func damageErrorf(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrDamaged, fmt.Errorf(format, args...))
}

func (v *verifier) runAllChecks() error {
	v.seen = Verified{Head: v.meta.head, Index: v.meta.version(), LedgerFrom: v.meta.gen.firstStoredLeaf.Load()}
	defer func() {
		if v.scan != nil {
			v.scan.close()
		}
	}()
	for _, part := range []func() error{v.checkTableFiles, v.checkStoredPosition, v.startListingScan, v.checkAllRecords, v.checkTotals, v.checkLinkSums, v.checkDueIndex, v.checkLedgerLeaves, v.checkLastLeafDigest} {
		if err := part(); err != nil {
			return err
		}
	}
	return nil
}

// checkTableFiles verifies the tables on disk, bypassing badger's caches.
func (v *verifier) checkTableFiles() error {
	g := v.meta.gen
	return checkFiles(v.ctx, g.dir, g.db.Opts())
}

// checkStoredPosition verifies that the position on disk is the same as in memory.
func (v *verifier) checkStoredPosition() error {
	raw, err := get(v.txn, []byte(keyMeta))
	if err != nil {
		return err
	}
	want, err := v.meta.encode()
	if err != nil {
		return err
	}
	if v.meta.version() > 0 && string(raw) != string(want) {
		return damageErrorf("the position on disk differs from the position in memory")
	}
	return checkNoLostTxn(v.meta, v.txn)
}

// startListingScan reads the links. The listings that they point to are verified with the other
// records.
func (v *verifier) startListingScan() (err error) {
	v.scan, err = scanListings(v.ctx, v.meta, v.txn)
	return err
}

func (v *verifier) checkAllRecords() error {
	for _, table := range tables {
		err := walk(v.txn, []byte{table}, func(item *badger.Item) error {
			if err := pace.Step(v.ctx); err != nil {
				return err
			}
			return item.Value(func(value []byte) error { return v.record(item, value) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (v *verifier) walk(prefix []byte, visit func(key, value []byte) error) error {
	return walk(v.txn, prefix, func(item *badger.Item) error {
		if err := pace.Step(v.ctx); err != nil {
			return err
		}
		raw, err := item.ValueCopy(nil)
		if err == nil {
			raw, err = stripInlineBody(item.Key(), raw)
		}
		if err != nil {
			return damageErrorf("%x: %w", item.Key(), err)
		}
		return visit(item.KeyCopy(nil), raw)
	})
}

func (v *verifier) record(item *badger.Item, raw []byte) error {
	key := item.Key()
	value, err := stripInlineBody(key, raw)
	if err != nil {
		return damageErrorf("record %x: %w", key, err)
	}
	v.lanes.Add(v.hasher, key, value)
	v.seen.Records++
	table := key[0]
	if isCachedTable(table) {
		v.smallTableRecords++
		if string(v.meta.smallTables[table][string(key)]) != string(value) {
			return damageErrorf("record %x differs from its copy in memory", key)
		}
	}
	due, err := risk.DueOf(key, value)
	if err != nil {
		return damageErrorf("record %x: %w", key, err)
	}
	if due != 0 {
		v.due.Add(v.keyedHasher, dueKey(due, key))
	}
	if err := v.checkBody(item, raw); err != nil {
		return damageErrorf("record %x: %w", key, err)
	}
	return nil
}

// checkBody verifies the body of a listing, earlier version, rule set, protection or text record.
func (v *verifier) checkBody(item *badger.Item, value []byte) error {
	switch key := item.Key(); key[0] {
	case risk.TableListings:
		v.seen.Listings++
		v.seen.Bodies++
		return v.scan.verifyNext(risk.ParseListingRecordKey(key), item.Version(), value)
	case risk.TableRuleSets:
		set, err := risk.ReadRuleSet(key, value)
		if err != nil {
			return err
		}
		v.seen.Bodies++
		return verifyBody(v.txn, risk.ItemID{Leaf: set.Leaf}, set.Commitment)
	case risk.TableProtections:
		p, err := risk.ReadProtection(key, value)
		if err != nil {
			return err
		}
		v.seen.Bodies++
		return verifyBody(v.txn, p.ID, p.Commitment)
	case risk.TableTextRecords:
		c, err := risk.ReadTextRecord(key, value)
		if err != nil {
			return err
		}
		v.seen.Bodies++
		return verifyBody(v.txn, c.ID, c.Commitment)
	case risk.TableEarlierVersions:
		bodies, err := verifyEarlierVersion(v.txn, key, value)
		v.seen.Bodies += bodies
		return err
	default:
		return nil
	}
}

// checkTotals verifies the digest and the record counts. This detects a scan that stopped early at
// a damaged block.
func (v *verifier) checkTotals() error {
	m := v.meta
	switch {
	case v.seen.Listings != m.listings:
		return damageErrorf("%d of %d listings can be read", v.seen.Listings, m.listings)
	case v.smallTableRecords != m.smallTableRecords:
		return damageErrorf("%d of %d records of the small tables can be read", v.smallTableRecords, m.smallTableRecords)
	case v.lanes != m.lanes:
		return damageErrorf("its %d records do not match the digest %s", v.seen.Records, m.lanes.Digest())
	}
	if bodies := v.scan.bodies.count() + v.scan.inlineBodies; bodies != v.seen.Bodies {
		return damageErrorf("there are %d bodies for %d records that need a body", bodies, v.seen.Bodies)
	}
	return pace.Step(v.ctx)
}

func (v *verifier) checkLinkSums() error {
	v.seen.Links = v.scan.links.Count
	if err := v.scan.compareSums(); err != nil {
		return damageErrorf("%w", err)
	}
	return nil
}

// checkDueIndex verifies that the index contains the due time (deletion time) of every record. It
// compares two sums. If they differ, it looks up each entry to find the wrong one.
func (v *verifier) checkDueIndex() error {
	var index lthash.Multiset
	err := walkDue(v.txn, func(due int64, key []byte) error {
		index.Add(v.keyedHasher, dueKey(due, key))
		return pace.Step(v.ctx)
	})
	if err != nil || index == v.due {
		return err
	}
	v.ctx = pace.FullSpeed(v.ctx) // the state is damaged
	for _, table := range []byte{risk.TableListings, risk.TableCommandOutcomes} {
		if err := v.walk([]byte{table}, v.checkIndexed); err != nil {
			return err
		}
	}
	if err := walkDue(v.txn, v.checkDueEntry); err != nil {
		return err
	}
	return damageErrorf("the index of due times has %d entries for %d records", index.Count, v.due.Count)
}

// checkIndexed verifies that the index contains the due time of a record.
func (v *verifier) checkIndexed(key, value []byte) error {
	due, err := risk.DueOf(key, value)
	if err != nil || due == 0 {
		return err
	}
	if found, err := isDueAt(v.txn, due, key); err != nil || !found {
		return damageErrorf("record %x is due at %d but is missing from the index of due times; %v", key, due, err)
	}
	return nil
}

// checkDueEntry verifies that an index entry matches its record's due time.
func (v *verifier) checkDueEntry(at int64, key []byte) error {
	if !isWellFormedKey(key) {
		return damageErrorf("entry %x of the index of due times names no record", dueKey(at, key))
	}
	value, err := getRecord(v.txn, key)
	due := int64(0)
	if err == nil && value != nil {
		due, err = risk.DueOf(key, value)
	}
	if err != nil || due == 0 || due != at {
		return damageErrorf("entry %x of the index of due times does not match its record; %v", dueKey(at, key), err)
	}
	return nil
}

// checkLedgerLeaves verifies this replica's leaves by rebuilding the tree from them. It compares
// each computed hash with the stored one, and finally compares the root.
func (v *verifier) checkLedgerLeaves() error {
	edge, err := ledger.EdgeAt(v.seen.LedgerFrom, v.meta.gen.hashes(v.txn))
	if err != nil {
		return err
	}
	leaves := cursorAt(v.txn, numberedKey(prefixLeaf, edge.Size()))
	defer leaves.close()
	hashes := cursorAt(v.txn, numberedKey(prefixHash, ledger.StoredCount(edge.Size())))
	defer hashes.close()
	var newHashes []ledger.Hash
	var pack *unpackedTile
	for i := edge.Size(); i < v.meta.head.Size; i++ {
		leaf, err := leaves.get(numberedKey(prefixLeaf, i))
		packed := err == nil && leaf == nil
		if packed {
			if pack == nil || pack.tile != i/ledger.TileWidth {
				if pack, err = unpack(v.txn, i/ledger.TileWidth); err != nil {
					return err
				}
			}
			if pack != nil {
				leaf = pack.leaves[i%ledger.TileWidth]
			}
		}
		if err != nil || leaf == nil {
			return damageErrorf("leaf %d is missing: %v", i, err)
		}
		newHashes = edge.Append(newHashes[:0], ledger.LeafHash(leaf))
		for j, hash := range newHashes {
			if packed && j < tileLevel {
				continue // the hash was deleted when the tile was packed
			}
			index := ledger.StoredCount(i) + uint64(j)
			switch stored, err := hashes.get(numberedKey(prefixHash, index)); {
			case err != nil:
				return damageErrorf("hash %d of the tree: %w", index, err)
			case !bytes.Equal(stored, hash[:]):
				return damageErrorf("leaf %d does not match hash %d of the tree", i, index)
			}
		}
		v.seen.Leaves++
		if err := pace.Step(v.ctx); err != nil {
			return err
		}
	}
	if edge != v.meta.edge {
		return damageErrorf("the leaves starting at %d do not match the root at ledger size %d", v.seen.LedgerFrom, v.meta.head.Size)
	}
	return nil
}

func (v *verifier) checkLastLeafDigest() error {
	if v.meta.head.Size == 0 {
		return nil
	}
	raw, err := v.meta.gen.leaf(v.txn, v.meta.head.Size-1)
	if err != nil {
		return err
	}
	leaf, err := risk.DecodeLeaf(raw)
	if err != nil {
		return damageErrorf("invalid last leaf: %w", err)
	}
	if leaf.State != v.lanes.Digest() {
		return damageErrorf("the state digest in the last leaf does not match the records")
	}
	return nil
}

func has(txn *badger.Txn, key []byte) (bool, error) {
	_, err := txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return false, nil
	}
	return err == nil, err
}
