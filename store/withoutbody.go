package store

import (
	"context"
	"maps"
	"slices"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// VisitListingsWithoutBody calls visit for each listing that is in force at the given time but is
// missing a body (the listing's content) that payment checks need. The missing body is either the
// listing's own, or the body that overrides it; see [risk.Listing.ContentItem].
//
// This happens only after a replay of the ledger. A replay rebuilds an earlier state, but some
// bodies may have been destroyed since then.
//
// The argument bodyWithSubject lets visit identify the listing's subject. It is the listing's own body if
// that still exists, or else the body of an earlier version. If neither exists, bodyWithSubject.Erased() is
// true.
func (s *Store) VisitListingsWithoutBody(ctx context.Context, now int64, visit func(l *risk.Listing, bodyWithSubject risk.Body) error) error {
	return s.scanNewest(func(_ *meta, txn *badger.Txn) error {
		return walk(txn, []byte{risk.TableListings}, func(item *badger.Item) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return visitItemRecord(item, func(key, record []byte) error {
				if risk.InForceUntil(record) <= now {
					return nil
				}
				l, err := risk.ReadListing(risk.ParseListingRecordKey(key), record)
				if err != nil {
					return damageErrorf("listing %x: %w", key, err)
				}
				bodyWithSubject, err := readBody(txn, l.Rev)
				if err != nil {
					return err
				}
				body := bodyWithSubject
				if overrideID := l.ContentItem(); overrideID != (risk.ItemID{}) {
					if body, err = readBody(txn, overrideID); err != nil {
						return err
					}
				}
				if !bodyWithSubject.Erased() && !body.Erased() {
					return nil
				}
				if bodyWithSubject.Erased() {
					if bodyWithSubject, err = earlierBody(txn, l.ID); err != nil {
						return err
					}
				}
				return visit(l, bodyWithSubject)
			})
		})
	})
}

// earlierBody returns the body of an earlier version of the listing; see [risk.EarlierVersion]. It
// returns an erased body if none remains.
func earlierBody(txn *badger.Txn, id risk.ListingID) (body risk.Body, err error) {
	err = walk(txn, id.AppendTo([]byte{risk.TableEarlierVersions}), func(item *badger.Item) error {
		return item.Value(func(raw []byte) error {
			e, err := risk.ReadEarlierVersion(item.Key(), raw)
			if err != nil {
				return damageErrorf("earlier version of listing %s: %w", id, err)
			}
			if body.Erased() {
				body, err = readBody(txn, e.Listing.Rev)
			}
			return err
		})
	})
	return body, err
}

// ProtectionsWithoutBody returns the protections that are in force at the given time but whose
// bodies were destroyed. A protected subject cannot be blocked on reports alone. Only the
// protection's body identifies that subject. Such bodies are missing only after a replay of the
// ledger.
func (s *Store) ProtectionsWithoutBody(now int64) (list []*risk.Protection, err error) {
	err = s.queryNewest(func(m *meta, txn *badger.Txn) error {
		list = nil
		records := m.smallTables[risk.TableProtections]
		for _, key := range slices.Sorted(maps.Keys(records)) {
			p, err := risk.ReadProtection([]byte(key), records[key])
			if err != nil {
				return damageErrorf("protection %x: %w", key, err)
			}
			if !p.ActiveAt(now) {
				continue
			}
			body, err := readBody(txn, p.ID)
			if err != nil {
				return err
			}
			if body.Erased() {
				list = append(list, p)
			}
		}
		return nil
	})
	return list, err
}
