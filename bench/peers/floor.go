package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
)

// importFloor is the time in seconds that Badger alone needs to store listings for three nodes on
// one machine. It is a lower bound for an import, which also runs Raft and computes signatures and
// hashes.
type importFloor struct {
	TwoRecords float64 `json:"two_records_s"` // id -> listing, and token (hashed identifier) -> id
	OneRecord  float64 `json:"one_record_s"`  // token -> listing
}

// The sizes are those of a listing that `risknet list import` creates with its default flags.
const (
	listingBytes       = 465
	tokenIndexKeyBytes = 37
	floorNodes         = 3
)

// appealText is filler. It imitates the text that is the same in all listings of an import.
const appealText = "Ask for the report to be looked at again, and say what is wrong with it. "

// measureImportFloor measures both layouts and prints the result.
func measureImportFloor(listings int) error {
	var floor importFloor
	var errTwo, errOne error
	floor.TwoRecords, errTwo = storeAtEachNode(listings, func(batch *badger.WriteBatch, n uint64) error {
		id := binary.BigEndian.AppendUint64([]byte{'l', 0, 0}, n)
		return errors.Join(batch.Set(id, listingValue(n)), batch.Set(tokenIndexKey(n), id[1:]))
	})
	floor.OneRecord, errOne = storeAtEachNode(listings, func(batch *badger.WriteBatch, n uint64) error {
		return batch.Set(tokenIndexKey(n), listingValue(n))
	})
	if err := errors.Join(errTwo, errOne); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(&floor)
}

func tokenIndexKey(n uint64) []byte {
	token := tokenOf(n)
	return append(append(make([]byte, 0, tokenIndexKeyBytes), 'f', 1), token[:]...)[:tokenIndexKeyBytes]
}

// listingValue returns a stand-in for an encoded listing: 64 bytes that differ for each listing,
// padded with repeated text.
func listingValue(n uint64) []byte {
	value := make([]byte, 0, listingBytes+len(appealText))
	for part := range uint64(4) {
		token := tokenOf(n + part<<40)
		value = append(value, token[:]...)
	}
	for len(value) < listingBytes {
		value = append(value, appealText...)
	}
	return value[:listingBytes]
}

// storeAtEachNode fills one database per node, all concurrently, and returns the seconds that the
// slowest took.
func storeAtEachNode(listings int, add func(*badger.WriteBatch, uint64) error) (float64, error) {
	var wg sync.WaitGroup
	var errs [floorNodes]error
	var elapsed [floorNodes]time.Duration
	start := time.Now()
	for node := range floorNodes {
		wg.Go(func() { elapsed[node], errs[node] = storeListings(listings, add, start) })
	}
	wg.Wait()
	return max(elapsed[0], elapsed[1], elapsed[2]).Seconds(), errors.Join(errs[:]...)
}

// storeListings fills a new database, and returns the time from start until the last listing was
// stored.
func storeListings(listings int, add func(*badger.WriteBatch, uint64) error, start time.Time) (_ time.Duration, err error) {
	dir, err := os.MkdirTemp("", "risknet-peers-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	db, err := openBadger(dir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	batch := db.NewWriteBatch()
	defer batch.Cancel()
	for n := range uint64(listings) {
		if err := add(batch, n); err != nil {
			return 0, err
		}
	}
	err = batch.Flush()
	return time.Since(start), err
}
