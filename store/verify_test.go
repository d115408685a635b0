package store

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// If any stored value is lost or changed, VerifyAll must find and name it. A link is an index
// entry, a body is a listing's content, and a leaf is a ledger entry.
func TestVerifyAllNamesAWrongRecord(t *testing.T) {
	log := newTestLog()
	publishManyLeaves(log, 3)
	command := log.publish(log.bank, "", 2).ID()
	id := risk.ListingID{Leaf: 3}
	record := recordWithoutBody(t, log, id)
	for what, one := range map[string]struct {
		key      []byte
		value    []byte // nil deletes the key
		wantText string
	}{
		"a listing is lost":                           {risk.ListingRecordKey(id), nil, "1 of 2 listings"},
		"an institution is lost":                      {append([]byte{risk.TableInstitutions}, log.acquirer.id[:]...), nil, "small tables"},
		"a command's outcome is lost":                 {append([]byte{risk.TableCommandOutcomes}, command[:]...), nil, "do not match the digest"},
		"a link is lost":                              {log.lookupKeyOf(1), nil, "1 of 2 links"},
		"a link leads elsewhere":                      {log.lookupKeyOf(1), risk.ItemID{Leaf: 6}.AppendTo(nil), "listing 6.0"},
		"a link leads nowhere":                        {log.lookupKeyOf(1), listingAt(1<<48+3, 0).AppendTo(nil), "listing 281474976710659.0"},
		"a body is lost":                              {risk.ListingRecordKey(id), joinListing(record, nil), "body 3.0"},
		"a body is changed":                           {risk.ListingRecordKey(id), joinListing(record, make([]byte, 40)), "body 3.0"},
		"a body is there twice":                       {bodyKey(id), make([]byte, 40), "3 bodies for 2"},
		"a listing is cut short":                      {risk.ListingRecordKey(id), joinListing(record, nil)[:20], "cut short"},
		"a body too many":                             {bodyKey(risk.ItemID{Leaf: 1}), make([]byte, 40), "3 bodies for 2"},
		"the index of due times has an extra key":     {dueIndexKey(startTime, id), []byte{0, 0, 0, 0, 0, 0, 0, 1}, "of the index of due times"},
		"a leaf is lost":                              {numberedKey(prefixLeaf, 2), nil, "leaf 2"},
		"a leaf is changed":                           {numberedKey(prefixLeaf, 2), []byte{1}, "leaf 2"},
		"a hash is lost":                              {numberedKey(prefixHash, ledger.StoredIndex(1, 0)), nil, "hash 2"},
		"a hash is changed":                           {numberedKey(prefixHash, ledger.StoredIndex(1, 0)), make([]byte, 32), "hash 2"},
		"the position is changed":                     {[]byte(keyMeta), []byte{1}, "position"},
		"the marker of the last transaction is wrong": {numberedKey(prefixLastTxn, 2), []byte{}, "after entry 2"},
	} {
		t.Run(what, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{})
			defer s.Close()
			mustApply(t, s, log.entries)
			if v := verifyAll(t, s); v.Listings != 2 || v.Links != 2 || v.Bodies != 2 || v.Leaves != s.Head().Size {
				t.Fatalf("verified %+v", v)
			}
			c := s.begin()
			err := c.delete(one.key)
			if one.value != nil {
				err = c.set(one.key, one.value)
			}
			if err := errors.Join(err, c.txn.CommitAt(s.Version(), nil)); err != nil {
				t.Fatal(err)
			}
			if _, err := s.VerifyAll(ctx); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), one.wantText) {
				t.Errorf("verified: %v; want it to name %q", err, one.wantText)
			}
		})
	}
}

// All records are there and intact, but some are in a wrong place. Counting them would not reveal
// this, and a checksum would not say which records are affected. VerifyAll must name them, even for
// listings that were revised or replaced.
func TestVerifyAllNamesAMisplacedRecord(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 0, 1, 2) // leaf 3
	log.publish(log.acquirer, "worse", 0)  // leaf 4
	log.liftAll(3, 2)
	log.publish(log.acquirer, "again", 1, 3) // leaf 6
	first, old, unchangedID := listingAt(3, 0), listingAt(3, 1), listingAt(3, 2)
	relistedID, due, dueBitmap := listingAt(6, 0), findDueKey(t, log, unchangedID), []byte{0, 0, 0, 0, 0, 0, 0, 4}
	for what, one := range map[string]struct {
		lost, put, value []byte
		wantText         string
	}{
		"the body of a revision is lost":              {lost: bodyKey(listingAt(4, 0)), wantText: "body 4.0"},
		"the body of a revision is changed":           {put: bodyKey(listingAt(4, 0)), value: make([]byte, 40), wantText: "body 4.0"},
		"a revision's body is under the original id":  {lost: bodyKey(listingAt(4, 0)), put: bodyKey(first), value: make([]byte, 40), wantText: "body 3.0"},
		"the body with a lift's reason is lost":       {lost: bodyKey(listingAt(5, 0)), wantText: "body 5.0"},
		"a listing's record has lost its body":        {put: risk.ListingRecordKey(relistedID), value: joinListing(recordWithoutBody(t, log, relistedID), nil), wantText: "body 6.0"},
		"a revised listing's record still has a body": {put: risk.ListingRecordKey(first), value: joinListing(recordWithoutBody(t, log, first), make([]byte, 40)), wantText: "stored with its first body"},
		"a link leads to an older listing":            {put: log.lookupKeyOf(1), value: old.AppendTo(nil), wantText: "listing 6.0"},
		"a link is stored under the wrong subject":    {lost: log.lookupKeyOf(1), put: log.lookupKeyOf(9), value: relistedID.AppendTo(nil), wantText: "listing 6.0"},
		"the link of an unchanged listing is moved":   {lost: log.lookupKeyOf(2), put: log.lookupKeyOf(9), value: unchangedID.AppendTo(nil), wantText: "listing 3.2"},
		"a link is written again":                     {put: log.lookupKeyOf(2), value: unchangedID.AppendTo(nil), wantText: "listing 3.2"},
		"a due key has the wrong time":                {lost: due, put: dueIndexKey(startTime, unchangedID), value: dueBitmap, wantText: "30002 is due"},
		"a due key names another listing":             {lost: due, put: dueIndexKey(startTime, listingAt(9, 9)), value: dueBitmap, wantText: "30002 is due"},
		"a due bitmap has the wrong item":             {put: due, value: []byte{0, 0, 0, 0, 0, 0, 0, 2}, wantText: "30002 is due"},
		"a due bitmap has an extra item":              {put: due, value: []byte{0, 0, 0, 0, 0, 0, 1, 4}, wantText: "30008 of the index of due times"},
		"a due bitmap is truncated":                   {put: due, value: []byte{0, 0, 5}, wantText: "names no record"},
		"a due key names no record":                   {put: []byte{prefixDueTime, risk.TableListings}, value: []byte{}, wantText: "names no record"},
		"a due key names a record without a due time": {put: dueKey(1, append([]byte{risk.TableInstitutions}, log.acquirer.id[:]...)), value: []byte{}, wantText: "index of due times"},
		"a hash of the tree has an extra byte":        {put: numberedKey(prefixHash, 3), value: make([]byte, 33), wantText: "hash 3"},
	} {
		t.Run(what, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{})
			defer s.Close()
			for i := range log.entries { // commit each entry as a separate version
				mustApply(t, s, log.entries[i:i+1])
			}
			// There are two more bodies than listings. One holds the reason for the lift, and the
			// other holds the original text of the revised listing.
			if v := verifyAll(t, s); v.Listings != 5 || v.Links != 4 || v.Bodies != 7 {
				t.Fatalf("verified %+v", v)
			}
			c := s.begin()
			var err error
			if one.lost != nil {
				err = c.delete(one.lost)
			}
			if one.put != nil {
				err = errors.Join(err, c.set(one.put, one.value))
			}
			if err := errors.Join(err, c.txn.CommitAt(s.Version(), nil)); err != nil {
				t.Fatal(err)
			}
			if _, err := s.VerifyAll(ctx); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), one.wantText) {
				t.Errorf("verified: %v; want it to name %q", err, one.wantText)
			}
		})
	}
}

func listingAt(leaf uint64, item uint16) risk.ListingID {
	return risk.ListingID{Leaf: leaf, Item: item}
}

// recordWithoutBody returns the record of a listing without its body.
func recordWithoutBody(t *testing.T, log *testLog, id risk.ListingID) (record []byte) {
	t.Helper()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	mustApply(t, s, log.entries)
	err := s.queryNewest(func(_ *meta, txn *badger.Txn) (err error) {
		record, err = getRecord(txn, risk.ListingRecordKey(id))
		return err
	})
	if err != nil || record == nil {
		t.Fatalf("listing %s has no record: %v", id, err)
	}
	return record
}

// dueIndexKey returns the key of a listing in the index of due times.
func dueIndexKey(due int64, id risk.ListingID) []byte {
	key, _ := dueGroupKey(due, risk.ListingRecordKey(id))
	return key[:]
}

// findDueKey applies the log to a new store, and returns the listing's key in the index of due
// times.
func findDueKey(t *testing.T, log *testLog, id risk.ListingID) []byte {
	t.Helper()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	mustApply(t, s, log.entries)
	var found []byte
	err := s.queryNewest(func(_ *meta, txn *badger.Txn) error {
		return walkDue(txn, func(due int64, key []byte) error {
			if bytes.Equal(key, risk.ListingRecordKey(id)) {
				found = dueIndexKey(due, id)
			}
			return nil
		})
	})
	if err != nil || found == nil {
		t.Fatalf("listing %s is never due: %v", id, err)
	}
	return found
}

// A new listing replaces an old one, and then the network's time is set back. The new listing can
// now be deleted first, which leaves the old listing without a link. That is not damage.
func TestAListingWithoutALinkAfterAResetOfTimeIsNoDamage(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 1)
	log.now += 30 * day // the clock is wrong
	newer := log.publish(log.acquirer, "", 1)
	log.now = startTime + minute
	log.propose(log.hub, &risk.ResetTime{Time: log.now}, nil, nil)
	log.lift(log.acquirer, listingAt(4, 0))
	log.now += 180*day + minute
	log.publish(log.acquirer, "", 2)
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	mustApply(t, s, log.entries)
	if id := firstListingIDOf(t, log, newer); id != listingAt(4, 0) {
		t.Fatalf("the newer listing is %s", id)
	}
	if v := verifyAll(t, s); v.Listings != 2 || v.Links != 1 {
		t.Errorf("verified %+v; want the older listing without a link", v)
	}
	imaged := openFromSnapshotOf(t, t.TempDir(), s)
	defer imaged.Close()
	verifyAll(t, imaged)
}

func TestVerifyAllStopsWhenItIsCancelled(t *testing.T) {
	log := newTestLog()
	s := openStore(t, t.TempDir(), Options{})
	defer s.Close()
	verifyAll(t, s) // an empty one
	mustApply(t, s, log.entries)
	if _, err := s.VerifyAll(cancelledContext()); err == nil || errors.Is(err, ErrDamaged) {
		t.Errorf("verified: %v", err)
	}
}
