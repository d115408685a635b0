package store

import (
	"context"
	"errors"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listinghint"
)

// changedHints returns a hint for each element of [TransactionChanges.Linked]. It must run before the commit, while
// the changed records can be read from the transaction's memory.
func (c *stateTxn) changedHints(networkTime int64) []listinghint.Change {
	changes := make([]listinghint.Change, 0, len(c.modifiedLinks))
	var last risk.ListingID // a plain link follows the first link of its listing
	var hint listinghint.Hint
	for _, l := range c.modifiedLinks {
		if !l.exists {
			continue
		}
		if l.to != last {
			last, hint = l.to, readHint(c.txn, l.to, networkTime)
		}
		changes = append(changes, listinghint.Change{Hint: hint, IsNew: l.version == 0})
	}
	return changes
}

// readHint ignores errors. Without a hint, a check reads the listing itself and reports the damage.
func readHint(txn *badger.Txn, id risk.ListingID, networkTime int64) listinghint.Hint {
	hint := listinghint.Unknown
	if item, err := txn.Get(risk.ListingRecordKey(id)); err == nil {
		_ = item.Value(func(raw []byte) error {
			detail, err := decodeListingDetail(txn, id, raw)
			if err == nil {
				hint = listinghint.ForListing(detail, networkTime)
			}
			return err
		})
	}
	return hint
}

var errOtherToken = errors.New("the listing belongs to another token")

// SoleStanding is like [Reader.Standing] for a token whose only listing has the given id. It skips the search for the
// token's links, and computes their checksum from the record. It is for this module's use.
func (r *Reader) SoleStanding(version uint64, kind risk.Kind, token risk.Token, id risk.ListingID) (list []risk.ListingDetail, sum uint16, err error) {
	err = r.gen.view(version, func(txn *badger.Txn) error {
		item, err := txn.Get(risk.ListingRecordKey(id))
		if err != nil {
			return err
		}
		raw, err := item.ValueCopy(nil)
		if err != nil {
			return err
		}
		detail, err := decodeListingDetail(txn, id, raw)
		if err != nil {
			return err
		}
		key, ok := linkKeyUnder(detail, token)
		if !ok || key.Kind != kind {
			return errOtherToken
		}
		var buffer [risk.ListingKeyBytes + risk.ItemIDBytes]byte
		list, sum = []risk.ListingDetail{*detail}, linkSum(key.AppendTo(buffer[:0]), item.Version())
		return addReputations(r.stateAt(version, txn), list)
	})
	return list, sum, err
}

// SoleListings calls yield for each token that has exactly one listing. It is for this module's use.
func (r *Reader) SoleListings(ctx context.Context, version uint64, yield func(risk.Kind, risk.Token, listinghint.Hint) error) error {
	return r.gen.pacedScan(ctx, version, func(ctx context.Context, txn *badger.Txn) error {
		var current Key
		var id risk.ListingID
		links := 0
		finishToken := func() error {
			if links != 1 {
				return nil
			}
			return yield(current.Kind, current.Token, listinghint.ForID(id))
		}
		err := walkLinks(txn, func(item *badger.Item) error {
			if k := risk.ParseListingKey(item.Key()[1:]); k.Kind != current.Kind || k.Token != current.Token {
				if err := finishToken(); err != nil {
					return err
				}
				current, links = Key{k.Kind, k.Token}, 0
			}
			l, err := readLink(item)
			id = l.to
			links++
			return errors.Join(err, pace.Step(ctx))
		})
		if err != nil {
			return err
		}
		return finishToken()
	})
}

// ListingHints calls yield for each token of each linked listing, with the hint for that listing alone. It reads in
// storage order, which is far faster than following the links. It is for this module's use.
func (r *Reader) ListingHints(ctx context.Context, version uint64, yield func(risk.Kind, risk.Token, listinghint.Hint) error) error {
	return r.gen.pacedScan(ctx, version, func(ctx context.Context, txn *badger.Txn) error {
		state := r.stateAt(version, txn)
		network, err := risk.LoadNetwork(state)
		if err != nil || network == nil {
			return err
		}
		clock, err := risk.LoadClock(state)
		if err != nil {
			return err
		}
		var raw []byte
		return walk(txn, []byte{risk.TableListings}, func(item *badger.Item) (err error) {
			if err := pace.Step(ctx); err != nil {
				return err
			}
			if raw, err = item.ValueCopy(raw); err != nil {
				return err
			}
			detail, err := decodeListingDetail(txn, risk.ParseListingRecordKey(item.Key()), raw)
			if err != nil || !isLinked(txn, detail, network, clock.Time) {
				return nil // checks read such a listing themselves, and report any damage
			}
			kind, hint := detail.Listing.Item.Kind, listinghint.ForListing(detail, clock.Time)
			for _, token := range detail.Body.OtherTokens() {
				if err := yield(kind, token, hint); err != nil {
					return err
				}
			}
			return yield(kind, detail.Body.Token, hint)
		})
	})
}

// isLinked needs no lookup for most listings, because only an ended listing can have been replaced. That does
// not hold once the network's time has been set back.
func isLinked(txn *badger.Txn, detail *risk.ListingDetail, network *risk.Network, networkTime int64) bool {
	if network.Resets == 0 && !detail.Listing.StateAt(networkTime).Terminal() {
		return true
	}
	l, err := findLink(txn, detail.Key())
	return err == nil && l.exists && l.to == detail.Listing.ID
}
